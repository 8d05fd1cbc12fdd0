package plot

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Forecast is a series with what is predicted to follow it. Places are in order.
type Forecast struct {
	Name   string // "" for the only one
	X, Y   []float64
	Later  []float64 // places of what is predicted
	Bands  []Band    // one for each of them
	Actual []float64 // what came of it, NaN where it isn't known; or nil
}

// Band is where a number is predicted to lie: with half of the probability from Lower to Upper, and with most from Low to High.
type Band struct{ Low, Lower, Middle, Upper, High float64 }

// historyShown is how many times as long as the forecast the history beside it is at most.
const historyShown = 4.0

// recent returns a forecast without what lies far back.
func (f Forecast) recent() Forecast {
	if len(f.Later) < 2 || len(f.X) == 0 {
		return f
	}
	from := f.X[len(f.X)-1] - historyShown*(f.Later[len(f.Later)-1]-f.Later[0])
	first, _ := slices.BinarySearch(f.X, from)
	f.X, f.Y = f.X[first:], f.Y[first:]
	return f
}

// Forecasts returns a picture of series, a panel each: the history, then the median and two bands. prob is the probability of the wider one.
func Forecasts(x Across, y string, all []Forecast, prob string) canvas.Picture {
	return canvas.Picture{Name: "Forecast of " + y, Draw: func(c *canvas.Canvas) {
		columns, height := 1, 300.0
		switch {
		case len(all) > 12:
			columns, height = 3, 100
		case len(all) > 4:
			columns, height = 2, 120
		case len(all) > 1:
			height = 130
		}
		c.Text(0, canvas.Line-2, c.Cut(y, canvas.Letter, c.Width/2), canvas.Font{Bold: true})
		key(c, prob)
		shown := make([]Forecast, len(all))
		room := 0.0
		var places []float64
		for i, f := range all {
			shown[i] = f.recent()
			places = append(places, shown[i].X...)
			places = append(places, f.Later...)
			room = max(room, numbersRoom(c, axisOf(lower(c, height), 0, shown[i].values())))
		}
		grid(c, len(all), columns, canvas.Line+gap(c, 8), func(i int, left, right, top float64) float64 {
			if len(all) > 1 {
				top = title(c, left, top, right-left, all[i].Name)
			}
			return shown[i].draw(c, panel{x: x.axis(left+room, right-rightEdge, places), y: axisOf(top+lower(c, height), top, shown[i].values())})
		})
	}}
}

// key says what lines and bands are.
func key(c *canvas.Canvas, prob string) {
	at := c.Width - rightEdge
	for _, word := range []struct {
		text string
		ink  canvas.Ink
	}{{"median, 50 % and " + prob + " % of the forecast", canvas.First}, {"history", canvas.Text}} {
		c.Text(at, canvas.Line-2, word.text, canvas.Font{Ink: word.ink, Size: small, Anchor: canvas.End, Bold: true})
		at -= 1.08*c.Measure(word.text, small) + 16
	}
}

// values returns all that a panel has to show.
func (f Forecast) values() []float64 {
	out := append(slices.Clone(f.Y), f.Actual...)
	for _, b := range f.Bands {
		out = append(out, b.Low, b.High)
	}
	return out
}

func (f Forecast) draw(c *canvas.Canvas, p panel) float64 {
	p.below(c)
	p.beside(c)
	if len(f.Later) > 0 && len(f.X) > 0 && f.Later[0] > f.X[len(f.X)-1] {
		at := p.x.at((f.X[len(f.X)-1] + f.Later[0]) / 2)
		c.Path(canvas.Style{Ink: canvas.Muted, Width: 1, Dashed: true}, []canvas.Point{{X: at, Y: p.top()}, {X: at, Y: p.bottom()}})
	}
	f.bands(c, p)
	c.Path(canvas.Style{Ink: canvas.Text, Width: 1.2, Alpha: 0.85}, p.through(f.X, f.Y)...)
	var rings []canvas.Point
	for i, y := range f.Actual {
		if finite(y) {
			rings = append(rings, p.point(f.Later[i], y))
		}
	}
	if len(rings) > 0 {
		c.Rings(canvas.Style{Ink: canvas.Text}, 2.2, rings...)
	}
	return p.bottom() + canvas.Line + gap(c, apart)
}

// bands draws what is predicted; of a single place, lines.
func (f Forecast) bands(c *canvas.Canvas, p panel) {
	edge := func(of func(Band) float64) (line []canvas.Point) {
		for i, b := range f.Bands {
			if y := of(b); finite(y, f.Later[i]) {
				line = append(line, p.point(f.Later[i], y))
			}
		}
		return line
	}
	low, high := edge(func(b Band) float64 { return b.Low }), edge(func(b Band) float64 { return b.High })
	lower, upper := edge(func(b Band) float64 { return b.Lower }), edge(func(b Band) float64 { return b.Upper })
	middle := edge(func(b Band) float64 { return b.Middle })
	if len(middle) == 1 {
		c.Path(canvas.Style{Ink: canvas.First, Width: 2}, []canvas.Point{low[0], high[0]})
		c.Path(canvas.Style{Ink: canvas.First, Width: 5}, []canvas.Point{lower[0], upper[0]})
		return
	}
	slices.Reverse(low)
	slices.Reverse(lower)
	c.Path(canvas.Style{Ink: canvas.First, Alpha: 0.18}, append(high, low...))
	c.Path(canvas.Style{Ink: canvas.First, Alpha: 0.3}, append(upper, lower...))
	c.Path(canvas.Style{Ink: canvas.First, Width: 1.8}, middle)
}

// through returns the parts of a line through points; where a number is none, there is a gap.
func (p panel) through(x, y []float64) (parts [][]canvas.Point) {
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

// BandOf returns the quantiles of draws; prob is the probability of the wider band.
func BandOf(draws [][]float64, prob float64) Band {
	sorted := pooled(draws)
	if len(sorted) == 0 {
		nan := math.NaN()
		return Band{nan, nan, nan, nan, nan}
	}
	return Band{quantile(sorted, (1-prob)/2), quantile(sorted, 0.25), quantile(sorted, 0.5), quantile(sorted, 0.75), quantile(sorted, (1+prob)/2)}
}
