package plot

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Forecast is a time series with its predicted continuation, both sorted by time.
type Forecast struct {
	Name   string // "" for the only one
	X, Y   []float64
	Future []float64 // times of the predictions
	Bands  []Band    // one for each of Future
	Actual []float64 // the values that occurred, NaN where unknown; or nil
}

// Band is a predictive median with a 50 % interval, Lower to Upper, and a wider one, Low to High.
type Band struct{ Low, Lower, Middle, Upper, High float64 }

// historyShown limits the history to this many forecast horizons.
const historyShown = 4.0

// recent returns the forecast without its distant history.
func (f Forecast) recent() Forecast {
	if len(f.Future) < 2 || len(f.X) == 0 {
		return f
	}
	from := f.X[len(f.X)-1] - historyShown*(f.Future[len(f.Future)-1]-f.Future[0])
	first, _ := slices.BinarySearch(f.X, from)
	f.X, f.Y = f.X[first:], f.Y[first:]
	return f
}

// Forecasts plots a panel for each series: its history, then the median and two bands. prob is the percentage of the
// wider band.
func Forecasts(x XAxis, y string, all []Forecast, prob string) canvas.Figure {
	return canvas.Figure{Title: "Forecast of " + y, Draw: func(c *canvas.Canvas) {
		columns, height := 1, 300.0
		switch {
		case len(all) > 12:
			columns, height = 3, 100
		case len(all) > 4:
			columns, height = 2, 120
		case len(all) > 1:
			height = 130
		}
		c.Text(0, canvas.LineHeight-2, c.Truncate(y, canvas.FontSize, c.Width/2), canvas.Font{Bold: true})
		forecastLegend(c, prob)
		shown := make([]Forecast, len(all))
		room := 0.0
		var places []float64
		for i, f := range all {
			shown[i] = f.recent()
			places = append(places, shown[i].X...)
			places = append(places, f.Future...)
			room = max(room, yLabelWidth(c, axisOf(panelHeight(c, height), 0, shown[i].values())))
		}
		grid(c, len(all), columns, canvas.LineHeight+gap(c, 8), func(i int, left, right, top float64) float64 {
			if len(all) > 1 {
				top = title(c, left, top, right-left, all[i].Name)
			}
			return shown[i].draw(c, panel{x: x.axis(left+room, right-rightEdge, places), y: axisOf(top+panelHeight(c, height), top, shown[i].values())})
		})
	}}
}

// forecastLegend explains the lines and bands.
func forecastLegend(c *canvas.Canvas, prob string) {
	at := c.Width - rightEdge
	for _, word := range []struct {
		text string
		ink  canvas.Ink
	}{{"forecast: median, 50 % and " + prob + " % intervals", canvas.FirstSeries}, {"history", canvas.Text}} {
		c.Text(at, canvas.LineHeight-2, word.text, canvas.Font{Ink: word.ink, Size: small, Anchor: canvas.End, Bold: true})
		at -= 1.08*c.Measure(word.text, small) + 16
	}
}

// values returns all values that the panel has to cover.
func (f Forecast) values() []float64 {
	out := append(slices.Clone(f.Y), f.Actual...)
	for _, b := range f.Bands {
		out = append(out, b.Low, b.High)
	}
	return out
}

func (f Forecast) draw(c *canvas.Canvas, p panel) float64 {
	p.drawXAxis(c)
	p.drawYAxis(c)
	if len(f.Future) > 0 && len(f.X) > 0 && f.Future[0] > f.X[len(f.X)-1] {
		at := p.x.at((f.X[len(f.X)-1] + f.Future[0]) / 2)
		c.Path(canvas.Style{Ink: canvas.Muted, Width: 1, Dashed: true}, []canvas.Point{{X: at, Y: p.top()}, {X: at, Y: p.bottom()}})
	}
	f.bands(c, p)
	c.Path(canvas.Style{Ink: canvas.Text, Width: 1.2, Alpha: 0.85}, p.polyline(f.X, f.Y)...)
	var rings []canvas.Point
	for i, y := range f.Actual {
		if finite(y) {
			rings = append(rings, p.point(f.Future[i], y))
		}
	}
	if len(rings) > 0 {
		c.Rings(canvas.Style{Ink: canvas.Text}, 2.2, rings...)
	}
	return p.bottom() + canvas.LineHeight + gap(c, apart)
}

// bands draws the predictions; a single one is drawn as an interval.
func (f Forecast) bands(c *canvas.Canvas, p panel) {
	edge := func(of func(Band) float64) (line []canvas.Point) {
		for i, b := range f.Bands {
			if y := of(b); finite(y, f.Future[i]) {
				line = append(line, p.point(f.Future[i], y))
			}
		}
		return line
	}
	low, high := edge(func(b Band) float64 { return b.Low }), edge(func(b Band) float64 { return b.High })
	lower, upper := edge(func(b Band) float64 { return b.Lower }), edge(func(b Band) float64 { return b.Upper })
	middle := edge(func(b Band) float64 { return b.Middle })
	if len(middle) == 1 {
		c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 2}, []canvas.Point{low[0], high[0]})
		c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 5}, []canvas.Point{lower[0], upper[0]})
		return
	}
	slices.Reverse(low)
	slices.Reverse(lower)
	c.Path(canvas.Style{Ink: canvas.FirstSeries, Alpha: 0.18}, append(high, low...))
	c.Path(canvas.Style{Ink: canvas.FirstSeries, Alpha: 0.3}, append(upper, lower...))
	c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 1.8}, middle)
}

// polyline returns a line through points, with gaps at missing values.
func (p panel) polyline(x, y []float64) (parts [][]canvas.Point) {
	var part []canvas.Point
	for i := range x {
		if !finite(x[i], y[i]) {
			parts, part = append(parts, part), nil
			continue
		}
		part = append(part, p.point(x[i], y[i]))
	}
	return append(parts, part)
}

// BandOf returns the Band of some draws; prob is the probability of the wider interval.
func BandOf(draws [][]float64, prob float64) Band {
	sorted := pooled(draws)
	if len(sorted) == 0 {
		nan := math.NaN()
		return Band{nan, nan, nan, nan, nan}
	}
	return Band{numeric.Quantile(sorted, (1-prob)/2), numeric.Quantile(sorted, 0.25), numeric.Quantile(sorted, 0.5), numeric.Quantile(sorted, 0.75), numeric.Quantile(sorted, (1+prob)/2)}
}
