package plot

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// mostDots is how many draws a panel has at most: more hide one another.
const mostDots = 2000

// Pairs returns a picture with a dot for each draw of two parameters, for each two of some. Where trajectories diverged dots stand out; diverging is as Trace has it.
func Pairs(all []Parameter, diverging [][]float64) canvas.Picture {
	return canvas.Picture{Name: "Pairs of " + namesOf(all), Draw: func(c *canvas.Canvas) {
		places := diverged(all, diverging)
		all := all
		if len(places) > 0 {
			all = logged(all)
		}
		draws := make([][]float64, len(all))
		axes := make([]axis, len(all))
		for i, p := range all {
			draws[i] = slices.Concat(p.Draws...)
			low, high := bulk(pooled(p.Draws), 2)
			axes[i] = axisOf(0, 1, []float64{low, high})
		}
		y := gap(c, 8)
		if len(places) > 0 {
			y = legend(c, nil, 0, "● divergence") + gap(c, 4)
		}
		if len(all) == 2 {
			p := panel{x: axes[0], y: axes[1]}
			y = title(c, 0, y-gap(c, 4), c.Width, all[1].Name)
			p.y.from, p.y.to = y+lower(c, 380), y
			p.x.from, p.x.to = numbersRoom(c, p.y), c.Width-rightEdge
			p.below(c)
			p.beside(c)
			p.scatter(c, draws[0], draws[1], places, 1.6)
			c.Text((p.left()+p.right())/2, p.bottom()+2*canvas.Line, c.Cut(all[0].Name, canvas.Letter, p.right()-p.left()), canvas.Font{Anchor: canvas.Middle, Bold: true})
			c.Reach(p.bottom() + 2*canvas.Line + gap(c, 6))
			return
		}
		matrix(c, all, draws, axes, places, y)
	}}
}

// logged returns parameters with the logarithms of those that are positive and reach far: trajectories diverge where these are small, in the neck of a funnel.
func logged(all []Parameter) []Parameter {
	const far = 20.0 // from the 0.5 % quantile to that of 99.5 %
	out := slices.Clone(all)
	for i, p := range all {
		sorted := pooled(p.Draws)
		if len(sorted) == 0 || sorted[0] <= 0 || quantile(sorted, 0.995) < far*quantile(sorted, 0.005) {
			continue
		}
		out[i] = Parameter{Name: "log " + p.Name, Draws: make([][]float64, len(p.Draws))}
		for c, chain := range p.Draws {
			for _, x := range chain {
				out[i].Draws[c] = append(out[i].Draws[c], math.Log(x))
			}
		}
	}
	return out
}

// diverged returns the places of divergent draws among those of all chains, one after another.
func diverged(all []Parameter, diverging [][]float64) (places []int) {
	if len(all) == 0 {
		return nil
	}
	at := 0
	for k, chain := range all[0].Draws {
		for t := range chain {
			if k < len(diverging) && t < len(diverging[k]) && diverging[k][t] != 0 {
				places = append(places, at+t)
			}
		}
		at += len(chain)
	}
	return places
}

// scatter draws a dot for each pair of numbers, those of some places larger and above the others.
func (p panel) scatter(c *canvas.Canvas, xs, ys []float64, marked []int, radius float64) {
	var dots, marks []canvas.Point
	n := min(len(xs), len(ys))
	for i := 0; i < n; i += (n + mostDots - 1) / mostDots {
		if finite(xs[i], ys[i]) {
			dots = append(dots, p.point(xs[i], ys[i]))
		}
	}
	for i := 0; i < len(marked); i += (len(marked) + mostDots - 1) / mostDots {
		if k := marked[i]; k < n && finite(xs[k], ys[k]) {
			marks = append(marks, p.point(xs[k], ys[k]))
		}
	}
	const layers = 8 // a layer has one colour however many dots lie on one another
	for k := range layers {
		var layer []canvas.Point
		for i := k; i < len(dots); i += layers {
			layer = append(layer, dots[i])
		}
		c.Dots(canvas.Style{Ink: canvas.First, Alpha: 0.3}, radius, layer...)
	}
	c.Dots(canvas.Style{Ink: canvas.Warn, Alpha: 0.9}, 1.4*radius, marks...)
}

// matrix draws a panel for each two parameters, with densities on the diagonal.
func matrix(c *canvas.Canvas, all []Parameter, draws [][]float64, axes []axis, places []int, top float64) {
	left := 0.0
	for _, a := range axes {
		a.from, a.to = 100, 0
		left = max(left, numbersRoom(c, a))
	}
	n := float64(len(all))
	side := (c.Width - left - rightEdge - 8*(n-1)) / n
	tall := lower(c, side)
	bottom := top
	for row := range all {
		y := top + (tall+gap(c, 8))*float64(row)
		for column := range row + 1 {
			p := panel{x: axes[column], y: axes[row]}
			p.x.from = left + (side+8)*float64(column)
			p.x.to = p.x.from + side
			p.y.from, p.y.to = y+tall, y
			bottom = p.bottom()
			if row == column {
				p.y = share(c, y, bottom)
			}
			if row == len(all)-1 {
				p.below(c)
			} else {
				p.ground(c)
			}
			if row == column {
				if sorted := pooled(all[row].Draws); len(sorted) > 0 {
					low, high := bulk(sorted, 2)
					p.shape(c, sorted, low, high, canvas.First)
				}
				c.Text(p.right(), y+11, c.Cut(all[row].Name, canvas.Letter, side), canvas.Font{Anchor: canvas.End, Bold: true})
			} else {
				if column == 0 {
					p.beside(c)
				}
				p.scatter(c, draws[column], draws[row], places, 1.2)
			}
		}
	}
	c.Reach(bottom + canvas.Line + gap(c, 6))
}
