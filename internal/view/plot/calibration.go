package plot

import (
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Calibrated is a parameter in simulation-based calibration.
type Calibrated struct {
	Name          string
	Flagged       bool
	Ranks         []int     // the number of simulations with each rank
	Truths, Means []float64 // by simulation; nil for no plot of the recovery
}

// Calibration plots for each parameter the difference between the ECDF of its ranks and the uniform CDF, within a
// simultaneous band (Säilynoja, Bürkner and Vehtari 2022), and beside it the posterior means against the true values.
// lower and upper are the band, in simulations with at most each rank but the last.
func Calibration(all []Calibrated, lower, upper []int) canvas.Figure {
	return canvas.Figure{Title: "Rank ECDF and parameter recovery", Draw: func(c *canvas.Canvas) {
		grid(c, 2*len(all), 2, 0, func(i int, left, right, top float64) float64 {
			p := all[i/2]
			if i%2 == 1 && p.Truths == nil {
				return top
			}
			name := p.Name + []string{": rank ECDF − uniform", ": estimate against truth"}[i%2]
			top = title(c, left, top, right-left, name) + gap(c, 6)
			frame := panel{x: axis{from: left, to: right - rightEdge}, y: unitAxis(c, top, top+panelHeight(c, 110))}
			if i%2 == 0 {
				rankECDF(c, p, frame, lower, upper)
			} else {
				recovery(c, p, frame)
			}
			return top + panelHeight(c, 110) + canvas.LineHeight + gap(c, 14)
		})
	}}
}

// drawAxes makes room for the y labels on the left of a panel, and draws both axes.
func (p *panel) drawAxes(c *canvas.Canvas) {
	p.x.from += yLabelWidth(c, p.y)
	p.drawXAxis(c)
	p.drawYAxis(c)
}

func (p Calibrated) ink() canvas.Ink {
	if p.Flagged {
		return canvas.Warn
	}
	return colourOf(0)
}

func rankECDF(c *canvas.Canvas, p Calibrated, frame panel, lower, upper []int) {
	var below []int
	n := 0
	for _, count := range p.Ranks {
		n += count
		below = append(below, n)
	}
	// difference returns the curve of cumulative counts, from rank 0 to 1.
	difference := func(counts []int) []float64 {
		out := make([]float64, len(p.Ranks)+1)
		for rank, count := range counts {
			out[rank+1] = float64(count)/float64(n) - float64(rank+1)/float64(len(p.Ranks))
		}
		return out
	}
	curves := [][]float64{difference(below), difference(lower), difference(upper)}
	low, high := finiteRange(curves...)
	frame.x.low, frame.x.high, frame.y.low, frame.y.high = 0, 1, 1.05*low, 1.05*high
	frame.drawAxes(c)
	lines := make([][]canvas.Point, len(curves))
	for i, curve := range curves {
		for k, y := range curve {
			lines[i] = append(lines[i], frame.point(float64(k)/float64(len(p.Ranks)), y))
		}
	}
	if c.Terminal {
		c.Path(canvas.Style{Ink: canvas.Muted, Width: 1}, lines[1], lines[2])
	} else {
		slices.Reverse(lines[2])
		c.Path(canvas.Style{Ink: canvas.Muted, Alpha: 0.2}, slices.Concat(lines[1], lines[2]))
	}
	c.Path(canvas.Style{Ink: p.ink(), Width: 1.6}, lines[0])
}

func recovery(c *canvas.Canvas, p Calibrated, frame panel) {
	const maxPoints = 500
	truths, means := p.Truths[:min(len(p.Truths), maxPoints)], p.Means[:min(len(p.Means), maxPoints)]
	frame.x, frame.y = axisOf(frame.x.from, frame.x.to, truths, means), axisOf(frame.y.from, frame.y.to, truths, means)
	frame.drawAxes(c)
	c.Path(canvas.Style{Ink: canvas.Muted, Width: 1, Dashed: true},
		[]canvas.Point{frame.point(frame.x.low, frame.x.low), frame.point(frame.x.high, frame.x.high)})
	points := make([]canvas.Point, len(truths))
	for i := range points {
		points[i] = frame.point(truths[i], means[i])
	}
	c.Dots(canvas.Style{Ink: p.ink(), Alpha: 0.5}, 1.8, points...)
}
