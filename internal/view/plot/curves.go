package plot

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Series are intervals along an axis.
type Series struct {
	Name   string
	X      []float64
	Points []Interval
}

// Across is what goes from left to right. Groups are the names of the places 0, 1, …, nil where there are numbers: days since 1970 where Dates is set.
type Across struct {
	Name   string
	Groups []string
	Dates  bool
}

// axis returns the one for some places.
func (x Across) axis(from, to float64, places []float64) axis {
	if x.Groups != nil {
		return named(from, to, x.Groups)
	}
	out := axisOf(from, to, places)
	out.days = x.Dates
	return out
}

// besideOther is how far intervals of a group are from one another.
const besideOther = 12.0

// Curves returns a picture with a band for each series, and dots where something was observed. Between groups there is nothing, and each has a line of its own.
func Curves(x Across, y string, all []Series) canvas.Picture {
	return canvas.Picture{Name: y + " by " + x.Name, Draw: func(c *canvas.Canvas) {
		var places, values []float64
		for _, s := range all {
			for i, p := range s.Points {
				places, values = append(places, s.X[i]), append(values, p.Low, p.High, p.Observed)
			}
		}
		p := frame(c, x, y, places, values, legendOf(c, all))
		for i, s := range all {
			aside := 0.0
			if x.Groups == nil {
				s.band(c, p, colourOf(i))
			} else {
				aside = besideOther * (float64(i) - float64(len(all)-1)/2)
				s.lines(c, p, colourOf(i), aside)
				aside += besideOther / 2
			}
			var dots []canvas.Point
			for k, point := range s.Points {
				if finite(point.Observed, s.X[k]) {
					at := p.point(s.X[k], point.Observed)
					dots = append(dots, canvas.Point{X: at.X + aside, Y: at.Y})
				}
			}
			if len(dots) > 0 {
				c.Rings(canvas.Style{Ink: observedInk(len(all), i)}, 2.5, dots...)
			}
		}
	}}
}

// observedInk is the colour of what was observed: that of its series where there are several.
func observedInk(series, i int) canvas.Ink {
	if series == 1 {
		return canvas.Text
	}
	return colourOf(i)
}

// legendOf names several series by their colours, above the frame, and returns where that begins.
func legendOf(c *canvas.Canvas, all []Series) float64 {
	y := canvas.Line + gap(c, 6)
	if len(all) < 2 {
		return y
	}
	x := 0.0
	for i, s := range all {
		if width := c.Measure(s.Name, canvas.Letter) + 16; x > 0 && x+width > c.Width {
			x, y = 0, y+canvas.Line
		}
		c.Text(x, y+canvas.Line-4-gap(c, 2), s.Name, canvas.Font{Ink: colourOf(i), Bold: true})
		x += c.Measure(s.Name, canvas.Letter) + 16
	}
	return y + canvas.Line
}

// frame draws two axes with their names, and returns the panel between them.
func frame(c *canvas.Canvas, x Across, y string, xs, ys []float64, top float64) panel {
	p := panel{y: axisOf(top+lower(c, 340), top, ys)}
	p.x = x.axis(numbersRoom(c, p.y), c.Width-rightEdge, xs)
	p.below(c)
	p.beside(c)
	c.Text(0, canvas.Line-2, c.Cut(y, canvas.Letter, c.Width), canvas.Font{Bold: true})
	if x.Name != "" {
		c.Text((p.left()+p.right())/2, p.bottom()+2*canvas.Line, x.Name, canvas.Font{Anchor: canvas.Middle})
		c.Reach(p.bottom() + 2*canvas.Line + gap(c, 6))
	}
	return p
}

// means returns the intervals from left to right. Those of the same place are one, their mean.
func (s *Series) means() (places []float64, intervals []Interval) {
	order := make([]int, 0, len(s.X))
	for i, p := range s.Points {
		if finite(s.X[i], p.Low, p.Middle, p.High) {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, k int) int { return cmp.Compare(s.X[i], s.X[k]) })
	for first := 0; first < len(order); {
		x, n, sum := s.X[order[first]], 0, Interval{}
		for ; first < len(order) && s.X[order[first]] == x; first++ {
			p := s.Points[order[first]]
			n, sum.Low, sum.Middle, sum.High = n+1, sum.Low+p.Low, sum.Middle+p.Middle, sum.High+p.High
		}
		mean := func(y float64) float64 { return y / float64(n) }
		places, intervals = append(places, x), append(intervals, Interval{Low: mean(sum.Low), Middle: mean(sum.Middle), High: mean(sum.High)})
	}
	return places, intervals
}

// lines draws each interval by itself, so many pixels beside its place.
func (s *Series) lines(c *canvas.Canvas, p panel, ink canvas.Ink, aside float64) {
	places, intervals := s.means()
	var lines [][]canvas.Point
	var dots []canvas.Point
	for i, interval := range intervals {
		x := p.x.at(places[i]) + aside
		lines = append(lines, []canvas.Point{{X: x, Y: p.y.at(interval.Low)}, {X: x, Y: p.y.at(interval.High)}})
		dots = append(dots, canvas.Point{X: x, Y: p.y.at(interval.Middle)})
	}
	if len(dots) > 0 {
		c.Path(canvas.Style{Ink: ink, Width: 3}, lines...)
		c.Dots(canvas.Style{Ink: ink}, 4.5, dots...)
	}
}

// band draws the intervals as one, with a line through their middle.
func (s *Series) band(c *canvas.Canvas, p panel, ink canvas.Ink) {
	places, intervals := s.means()
	var high, middle, low []canvas.Point
	for i, interval := range intervals {
		high, middle, low = append(high, p.point(places[i], interval.High)), append(middle, p.point(places[i], interval.Middle)), append(low, p.point(places[i], interval.Low))
	}
	if len(middle) == 0 {
		return
	}
	slices.Reverse(low)
	c.Path(canvas.Style{Ink: ink, Alpha: 0.2}, append(high, low...))
	c.Path(canvas.Style{Ink: ink, Width: 2}, middle)
}

// Scatter returns a picture with a dot for each pair of numbers, without an axis of their own for each parameter as Pairs has.
func Scatter(x, y string, xs, ys []float64) canvas.Picture {
	return Pairs([]Parameter{{Name: x, Draws: [][]float64{xs}}, {Name: y, Draws: [][]float64{ys}}}, nil)
}
