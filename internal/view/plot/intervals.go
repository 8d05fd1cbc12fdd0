package plot

import (
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Interval is a point estimate with its interval.
type Interval struct {
	Name              string
	Low, Middle, High float64
	Observed          float64 // NaN if unknown
}

// Intervals draws a forest plot, with a row for each interval. x labels the axis, and may be "".
func Intervals(rows []Interval, x string) canvas.Figure {
	return canvas.Figure{Title: "Intervals", Draw: func(c *canvas.Canvas) {
		rise := 20.0
		if c.Terminal {
			rise = canvas.LineHeight
		}
		left, top := 0.0, gap(c, 6)
		var all []float64
		names := make([]string, len(rows))
		for i, r := range rows {
			names[i] = r.Name
			all = append(all, r.Low, r.High, r.Observed)
		}
		names = screen.Names(names, int(c.Width/2/c.Measure("n", canvas.FontSize)))
		for _, name := range names {
			left = max(left, c.Measure(name, canvas.FontSize))
		}
		bottom := top + rise*float64(len(rows))
		p := panel{x: axisOf(min(left, c.Width/2)+14, c.Width-12, all), y: axis{low: 0, high: 1, from: bottom, to: top}}
		p.drawXAxis(c)
		if p.x.low < 0 && p.x.high > 0 {
			c.Path(base, []canvas.Point{{X: p.x.at(0), Y: top}, {X: p.x.at(0), Y: bottom}})
		}
		for i, r := range rows {
			y := top + rise*(float64(i)+0.5)
			c.Text(p.left()-10, y+4, names[i], canvas.Font{Anchor: canvas.End, Tooltip: r.Name})
			if !finite(r.Low, r.Middle, r.High) {
				continue
			}
			c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 3}, []canvas.Point{{X: p.x.at(r.Low), Y: y}, {X: p.x.at(r.High), Y: y}})
			c.Dots(canvas.Style{Ink: canvas.FirstSeries}, 4.5, canvas.Point{X: p.x.at(r.Middle), Y: y})
			if finite(r.Observed) {
				c.Rings(canvas.Style{Ink: canvas.Text}, 3, canvas.Point{X: p.x.at(r.Observed), Y: y})
			}
		}
		if x != "" {
			c.Text((p.left()+p.right())/2, bottom+2*canvas.LineHeight, x, canvas.Font{Anchor: canvas.Middle})
			c.Extend(bottom + 2*canvas.LineHeight + gap(c, 6))
		}
	}}
}
