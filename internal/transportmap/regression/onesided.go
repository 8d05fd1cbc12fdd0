package regression

// This file handles coefficients that the data bound on one side only, as under separation: that of a category without
// events has the long tail of its prior, and a wall. The curvature at the mode describes neither.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// A normal log density falls by 4.5 within three standard deviations. That of a one-sided coefficient falls by less than
// tailDrop on one side. On the other it falls by more than wallDrop, and by wallRatio times as much. With one event, the
// falls are 2.05 and 16.
const tailDrop, wallDrop, wallRatio = 8, 12, 5

// oneSided returns up to limit such elements of θ, the steepest first.
// Several may share a wall, as when the reference category has no events. It then
// belongs to the one that meets it soonest, and the others are tested again given that.
func oneSided(p *marginal.Problem, m *marginal.Mode, limit int) (found []int) {
	if m.Kinked {
		return nil
	}
	top, _ := p.Marginal(m.Tangent, m.Theta)
	free := slices.DeleteFunc(vec.Indices(len(m.Theta)), func(k int) bool { return p.Transformed[k] })
	for suspects := free; len(suspects) > 0 && len(found) < limit; {
		covariance := vec.Inverse(len(free), vec.Submatrix(m.Precision, len(m.Theta), free))
		walls := marginal.Collect(p, len(suspects), func(p *marginal.Problem, i int) float64 {
			row := slices.Index(free, suspects[i])
			ridge := make([]float64, len(m.Theta))
			for j, k := range free {
				ridge[k] = covariance[row*len(free)+j] / math.Sqrt(covariance[row*len(free)+row])
			}
			below, _ := p.Marginal(m.Tangent, vec.Plus(m.Theta, -3, ridge))
			above, _ := p.Marginal(m.Tangent, vec.Plus(m.Theta, 3, ridge))
			tail, wall := top-max(below, above), top-min(below, above)
			if tail < tailDrop && wall > wallRatio*tail {
				return wall
			}
			return 0
		})
		highest := slices.Index(walls, slices.Max(walls))
		if walls[highest] <= wallDrop {
			break
		}
		chosen := suspects[highest]
		found = append(found, chosen)
		var others []int
		for i, k := range suspects {
			if walls[i] > wallDrop && k != chosen {
				others = append(others, k)
			}
		}
		suspects = others
		free = slices.DeleteFunc(free, func(k int) bool { return k == chosen })
	}
	return found
}

// through returns the centre from which a path passes closest to the quantiles at its knots, in units of u. From the
// median, the spline's error in the long tail would be several times the width of the wall.
func (p *path) through(quantile func(u int) []float64) []float64 {
	centre, total := make([]float64, len(p.slopes[0])), 0.0
	for i, own := range p.slopes {
		weight := 1 / vec.Square(own[p.axis])
		total += weight
		vec.AddScaled(centre, weight, quantile(i-lastKnot))
		for j, slope := range p.slopes {
			_, _, integral := hat(j, float64(i-lastKnot))
			vec.AddScaled(centre, -weight*integral, slope)
		}
	}
	return vec.Scale(centre, 1/total)
}

// ridgeOf returns the change in θ for a unit step along an axis, if only the free elements follow it.
func ridgeOf(m *marginal.Mode, axis int, free []int) []float64 {
	moving := append(slices.Clone(free), axis)
	last := vec.RootOf(vec.Submatrix(m.Precision, len(m.Theta), moving), moving, len(m.Theta))[len(free)]
	return vec.Scale(last, 1/last[axis])
}
