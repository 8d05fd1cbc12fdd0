package tails

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// Resource bounds of an integral.
const (
	doublings = 16 // of the distance from the centre
	// It ends at a term that a component of minMass would exceed even if it were this many times as wide.
	widest = 1e8
)

// line is a family of lines, one through each draw. The position t on a line is the standardised coordinate of its axis,
// or on a ray the Euclidean norm of the standardised coordinates of its axes.
type line struct {
	axes      []int
	site      int      // that has them, or Several
	marginals []normal // of all coordinates
	g         normal   // approximates the distribution of t
	low, high float64  // the range of t in the draws; low is 0 on a ray
}

// linesOf returns the lines in the order of screening: the axes of scalars, the rays, and the axes of the other sites,
// smallest first. Coordinates that are mostly constant in the draws are left out.
//
// A ray misses a component unless that is wide in all of its coordinates. So there is one for each site, and for each size
// one through all sites up to that size, which separates global parameters from local ones.
func linesOf(draws [][]float64, sites []Site) []*line {
	marginals, values := make([]normal, len(draws[0])), make([]float64, len(draws))
	var bySite []*line
	for k, site := range sites {
		l := &line{site: k, marginals: marginals}
		for j := site.Offset; j < site.Offset+site.Size; j++ {
			for i, x := range draws {
				values[i] = x[j]
			}
			if marginals[j] = fitNormal(values); marginals[j].sd > 0 {
				l.axes = append(l.axes, j)
			}
		}
		if len(l.axes) > 0 {
			bySite = append(bySite, l)
		}
	}
	slices.SortStableFunc(bySite, func(a, b *line) int { return len(a.axes) - len(b.axes) })
	var lines, elements []*line
	var upToSize []int
	for k, l := range bySite {
		lines = append(lines, l)
		upToSize = append(upToSize, l.axes...)
		lastOfSize := k == len(bySite)-1 || len(bySite[k+1].axes) > len(l.axes)
		if lastOfSize && k > 0 {
			lines = append(lines, &line{axes: upToSize, site: Several, marginals: marginals})
		}
		for i := 0; i < len(l.axes) && len(l.axes) > 1; i++ {
			elements = append(elements, &line{axes: l.axes[i : i+1], site: l.site, marginals: marginals})
		}
	}
	return append(lines, elements...)
}

// axis returns the coordinate of the line, or Several for a ray.
func (l *line) axis() int {
	if len(l.axes) > 1 {
		return Several
	}
	return l.axes[0]
}

// fit sets g and the range from some draws.
func (l *line) fit(draws [][]float64) {
	values := make([]float64, len(draws))
	for i, x := range draws {
		values[i] = l.cover(x)
	}
	l.g = fitNormal(values)
}

func (l *line) position(x []float64) float64 {
	if j := l.axis(); j != Several {
		return l.marginals[j].standardise(x[j])
	}
	sum := 0.0
	for _, j := range l.axes {
		z := l.marginals[j].standardise(x[j])
		sum += float64(z * z)
	}
	return math.Sqrt(sum)
}

// cover extends the range to a draw, and returns its position. NaN counts as the centre.
func (l *line) cover(x []float64) float64 {
	t := l.position(x)
	if math.IsNaN(t) {
		return 0
	}
	l.low, l.high = min(l.low, t), max(l.high, t)
	return t
}

// move sets dst, a copy of x, to the point at t on the line through x, which itself is at from. It returns the log of the
// ratio of the volume elements.
func (l *line) move(dst, x []float64, from, t float64) float64 {
	if j := l.axis(); j != Several {
		dst[j] = l.marginals[j].mean + float64(l.marginals[j].sd*t)
		return 0
	}
	for _, j := range l.axes {
		centre := l.marginals[j].mean
		dst[j] = centre + (x[j]-centre)*t/from
	}
	return float64(float64(len(l.axes)-1) * math.Log(t/from))
}

// oddsBeyond estimates from one draw the ratio of the mass beyond reach times the range to that within the range.
func (l *line) oddsBeyond(logDensity func([]float64) float64, at probe, reach float64) (sum float64) {
	from := l.position(at.x)
	logWeight := l.g.logDensity(from) - at.logDensity
	for _, edge := range []float64{l.low, l.high} {
		if edge == 0 || math.IsInf(edge, 0) {
			continue
		}
		sum += integrate(len(l.axes), at.offset, func(u float64) float64 {
			t := reach * edge * math.Exp2(u)
			logVolume := l.move(at.moved, at.x, from, t)
			return logDensity(at.moved) + logVolume + logWeight + math.Log(math.Abs(t)*math.Ln2)
		})
	}
	for _, j := range l.axes {
		at.moved[j] = at.x[j]
	}
	return sum
}

// integrate returns the integral of exp f(u) over the doublings u > 0 of a radius in some dimension, on a grid that starts
// at offset. It ends where f is not finite.
func integrate(dimension int, offset float64, f func(u float64) float64) (sum float64) {
	floor := math.Log(minMass) - float64(float64(dimension)*math.Log(widest))
	previous, peak, height := math.Inf(1), 0.0, math.Inf(-1)
	for i := range doublings {
		u := float64(i) + offset
		term := f(u)
		if !numeric.IsFinite(term) || term < floor {
			break
		}
		if term > previous && term > height {
			peak, height = u, term
		}
		previous = term
		sum += math.Exp(term)
	}
	if peak == 0 {
		return sum
	}
	// The mass of a normal component lies in a shell whose log radius has the variance 1 / (2 dimension), which the grid
	// can step over. Bisect towards the peak until the grid resolves it.
	shell := 0.0
	for step := 0.5; step*math.Ln2 > 0.5/math.Sqrt(float64(dimension)); step /= 2 {
		terms := math.Exp(height)
		for _, u := range []float64{peak - step, peak + step} {
			term := f(u)
			if !numeric.IsFinite(term) {
				continue
			}
			terms += math.Exp(term)
			if term > height {
				peak, height = u, term
			}
		}
		shell = step * terms
	}
	return max(sum, shell)
}
