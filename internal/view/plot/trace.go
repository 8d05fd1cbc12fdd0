package plot

import (
	"strings"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Trace plots each parameter's draws in order, a line for each chain, with the chains' densities beside them. diverging
// has the shape of the draws and is non-zero at divergent transitions; it may be nil.
func Trace(all []Parameter, diverging [][]float64) canvas.Figure {
	return canvas.Figure{Title: "Traces of " + namesOf(all), Draw: func(c *canvas.Canvas) {
		chains, of := shownChains(all, maxChains), 0
		for _, p := range all {
			of = max(of, len(p.Draws))
		}
		places := divergences(diverging)
		mark := ""
		if len(places) > 0 {
			mark = "| divergence"
		}
		y := legend(c, chains, of, mark)
		left := 0.0
		axes := make([]axis, len(all))
		for i, p := range all {
			low, high := bulk(pooled(p.Draws), 2)
			axes[i] = axisOf(panelHeight(c, 84), 0, []float64{low, high})
			left = max(left, yLabelWidth(c, axes[i]))
		}
		for i, p := range all {
			y = title(c, left, y, c.Width-left, p.Name)
			up := axes[i]
			up.from, up.to = y+up.from, y
			wide := 0.8 * (c.Width - left)
			trace(c, panel{x: axis{0, float64(max(2, longest(p.Draws)) - 1), left, left + wide, nil, false}, y: up}, p, chains, places, i == len(all)-1)
			marginal(c, left+wide+6, c.Width-rightEdge, up, p, chains)
			y = up.from + gap(c, apart)
			if i == len(all)-1 {
				c.Extend(y + gap(c, 6))
			}
		}
	}}
}

func namesOf(all []Parameter) string {
	var names []string
	for _, p := range all {
		names = append(names, p.Name)
	}
	return strings.Join(names, ", ")
}

func longest(draws [][]float64) (n int) {
	for _, chain := range draws {
		n = max(n, len(chain))
	}
	return n
}

// divergences returns the indices of the draws at which any chain diverged.
func divergences(diverging [][]float64) (at []int) {
	for t := range longest(diverging) {
		for _, chain := range diverging {
			if t < len(chain) && chain[t] != 0 {
				at = append(at, t)
				break
			}
		}
	}
	return at
}

func trace(c *canvas.Canvas, p panel, of Parameter, chains, diverged []int, last bool) {
	p.drawYAxis(c)
	if last {
		p.drawXAxis(c)
	} else {
		p.baseline(c)
	}
	for i, chain := range chains {
		if chain < len(of.Draws) {
			c.Path(canvas.Style{Ink: colourOf(i), Width: 0.8, Alpha: 0.85}, p.line(of.Draws[chain])...)
		}
	}
	var marks [][]canvas.Point
	for _, t := range diverged {
		x := p.x.at(float64(t))
		if n := len(marks); n > 0 && x-marks[n-1][0].X < 1 {
			continue // would overlap the previous mark
		}
		marks = append(marks, []canvas.Point{{X: x, Y: p.bottom() - 6}, {X: x, Y: p.bottom()}})
	}
	if len(marks) > 0 {
		c.Path(canvas.Style{Ink: canvas.Warn, Width: 1.5}, marks...)
	}
}

// line returns a polyline through values, with gaps at missing ones. Of several values in one pixel column it keeps the
// minimum and the maximum, which looks the same.
func (p panel) line(numbers []float64) (parts [][]canvas.Point) {
	var part []canvas.Point
	end := func() {
		if len(part) > 0 {
			parts = append(parts, part)
		}
		part = nil
	}
	for first := 0; first < len(numbers); {
		x := p.x.at(float64(first))
		low, high, n := first, first, first
		for n < len(numbers) && p.x.at(float64(n)) < x+1 && finite(numbers[n]) {
			if numbers[n] < numbers[low] {
				low = n
			}
			if numbers[n] > numbers[high] {
				high = n
			}
			n++
		}
		if n == first { // only missing values
			end()
			first++
			continue
		}
		part = append(part, p.point(float64(min(low, high)), numbers[min(low, high)]))
		if low != high {
			part = append(part, p.point(float64(max(low, high)), numbers[max(low, high)]))
		}
		first = n
	}
	end()
	return parts
}

// marginal draws the density of each chain along a vertical axis.
func marginal(c *canvas.Canvas, left, right float64, up axis, of Parameter, chains []int) {
	var curves []curve
	most := 0.0
	low, high := bulk(pooled(of.Draws), 2)
	for _, chain := range chains {
		var draws []float64
		if chain < len(of.Draws) {
			draws = pooled(of.Draws[chain : chain+1])
		}
		d := densityOf(draws, low, high)
		_, peak := finiteRange(d.y)
		curves, most = append(curves, d), max(most, peak)
	}
	across := axis{low: 0, high: most, from: left, to: right}
	for i, d := range curves {
		line := make([]canvas.Point, len(d.x))
		for k := range d.x {
			line[k] = canvas.Point{X: across.at(d.y[k]), Y: up.at(d.x[k])}
		}
		c.Path(canvas.Style{Ink: colourOf(i), Width: 1.2}, line)
	}
	c.Path(base, []canvas.Point{{X: left, Y: up.from}, {X: left, Y: up.to}})
}
