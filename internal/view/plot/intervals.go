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

// IntervalPanel is a set of intervals that share an axis.
type IntervalPanel struct {
	Title  string // may be ""
	Rows   []Interval
	Covers []float64 // values that the axis must include, such as 0
}

// Intervals draws a forest plot, with a row for each interval. x labels the axis, and may be "".
func Intervals(rows []Interval, x string) canvas.Figure {
	return IntervalPanels([]IntervalPanel{{Rows: rows}}, x)
}

// IntervalPanels draws forest plots below each other, each with its own axis. x is a label below the last; it may be "".
func IntervalPanels(panels []IntervalPanel, x string) canvas.Figure {
	return canvas.Figure{Title: "Intervals", Draw: func(c *canvas.Canvas) {
		var names []string
		for _, p := range panels {
			for _, r := range p.Rows {
				names = append(names, r.Name)
			}
		}
		names = screen.Names(names, int(c.Width/2/c.Measure("n", canvas.FontSize)))
		left, y := 0.0, gap(c, 6)
		for _, name := range names {
			left = max(left, c.Measure(name, canvas.FontSize))
		}
		left = min(left, c.Width/2) + 14
		for i, p := range panels {
			if i > 0 {
				y += canvas.LineHeight + gap(c, 14) // the labels of the axis above
			}
			if p.Title != "" {
				c.Text(0, y+canvas.LineHeight-4, c.Truncate(p.Title, canvas.FontSize, c.Width), canvas.Font{Bold: true})
				y += canvas.LineHeight + gap(c, 2)
			}
			y, names = p.draw(c, names, left, y), names[len(p.Rows):]
		}
		if x != "" {
			c.Text((left+c.Width-12)/2, y+2*canvas.LineHeight, x, canvas.Font{Anchor: canvas.Middle})
			c.Extend(y + 2*canvas.LineHeight + gap(c, 6))
		}
	}}
}

// draw draws the rows with the leading names, and returns where their axis is.
func (k *IntervalPanel) draw(c *canvas.Canvas, names []string, left, top float64) (bottom float64) {
	rise := 20.0
	if c.Terminal {
		rise = canvas.LineHeight
	}
	var all []float64
	for _, r := range k.Rows {
		all = append(all, r.Low, r.High, r.Observed)
	}
	bottom = top + rise*float64(len(k.Rows))
	p := panel{x: axisOf(left, c.Width-12, all, k.Covers), y: axis{low: 0, high: 1, from: bottom, to: top}}
	p.drawXAxis(c)
	if p.x.low < 0 && p.x.high > 0 {
		c.Path(base, []canvas.Point{{X: p.x.at(0), Y: top}, {X: p.x.at(0), Y: bottom}})
	}
	for i, r := range k.Rows {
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
	return bottom
}
