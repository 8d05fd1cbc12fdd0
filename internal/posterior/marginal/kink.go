package marginal

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// This file continues a search that has met a kink, such as that of a Laplace prior or a quantile likelihood. The gradient
// does not vanish at such a mode, and the Hessian says nothing of its width. So L-BFGS climbs instead of Newton's method,
// and the variational approximation of variational.go replaces Laplace's.

const (
	// A change of slope is a jump if it survives so many bisections. If only a vague prior has curvature, a Newton step is
	// a billion times too long, and 24 don't separate its kinks (TestModeOnKinks). Many more would reach rounding errors.
	bisections = 40
	// An interval is smooth if the changes of slope in its halves differ by less than this share.
	smoothShare = 1e-3
	// kinkReach is the distance from a mode, in standard deviations, within which a kink has spoilt the differences of
	// Curvature, or has stopped the search. Further out, a third derivative would lead the bisection astray.
	kinkReach = 0.03
	// maxTangents bounds how often L-BFGS starts again with a new fit of x.
	maxTangents = 10
)

// crossesKink reports whether the slope of the marginal log density drops abruptly between θ and θ + step.
func (p *Problem) crossesKink(tangent *LocalMap, theta, step []float64) bool {
	slopeAt := func(share float64) float64 {
		_, gradient := p.Marginal(tangent, vec.Plus(theta, share, step))
		return vec.Dot(gradient, step)
	}
	from, width := 0.0, 1.0
	before, after := slopeAt(0), slopeAt(1)
	var first, second float64 // the falls of the slope in the two halves
	for range bisections {
		width = float64(width / 2)
		middle := slopeAt(from + width)
		first, second = before-middle, middle-after
		if !(math.Abs(first-second) > smoothShare*math.Abs(first+second)) {
			return false
		}
		if first > second {
			after = middle
		} else {
			before = middle
			from += width
		}
	}
	// Rounding errors would be as large in the other half.
	return math.Abs(min(first, second)) < smoothShare*max(first, second)
}

// correctForKink returns m, or a better approximation if there is a kink right beside it.
func (p *Problem) correctForKink(m *Mode, known func(*Normal) bool) *Mode {
	step := make([]float64, len(m.Theta))
	for _, column := range m.Root() {
		vec.AddScaled(step, 3*kinkReach, column)
	}
	// No bisection falls on the mode, a third of the way along, where it would halve the jump.
	if !p.crossesKink(m.Tangent, vec.Plus(m.Theta, -1.0/3, step), step) {
		return m
	}
	return cmp.Or(p.climbKinks(m, known), m)
}

// climbKinks is Climb from the point at which Newton's method has stopped.
func (p *Problem) climbKinks(from *Mode, known func(*Normal) bool) *Mode {
	m := &Mode{Normal: from.Normal, Tangent: from.Tangent, Deviation: slices.Clone(from.Deviation), Kinked: true}
	density := func(theta []float64) (float64, []float64) { return p.Marginal(m.Tangent, theta) }
	isKnown := func(theta []float64) bool { return known != nil && known(m.extrapolate(theta)) }
	for range maxTangents {
		before, _ := density(m.Theta)
		theta, after, _ := Maximise(density, m.Theta, MaxQuasiNewton, func(k int) bool { return p.Transformed[k] })
		if !p.moveMode(m, theta) {
			return nil
		}
		if isKnown(theta) {
			return &Mode{Normal: m.extrapolate(theta)}
		}
		if after-before < roughTolerance {
			break
		}
	}
	mean, precision := p.variational(m.Tangent, m.Theta, isKnown)
	if mean == nil {
		return nil
	}
	if precision == nil {
		return &Mode{Normal: m.extrapolate(mean)}
	}
	m.setCurvature(precision)
	if !p.moveMode(m, mean) {
		return nil
	}
	return m
}

// extrapolate returns the Normal of m at another θ, with the same factor.
func (m *Mode) extrapolate(theta []float64) *Normal {
	return &Normal{Theta: theta, Mean: m.MeanAt(theta), Lower: m.Lower, SD: m.SD}
}

// moveMode sets the Normal and the Tangent of m to those at θ, and reports whether it could. Without Hessians, x stays as it is.
func (p *Problem) moveMode(m *Mode, theta []float64) bool {
	m.Normal = m.extrapolate(theta)
	if p.Diagonal {
		return true
	}
	m.Normal = p.Conditional(m.Normal, roughTolerance)
	if !numeric.IsFinite(p.Bound(m.Normal)) {
		return false
	}
	m.Tangent = p.linearise(m.Normal, m.Deviation, m.Tangent)
	return true
}
