package laplace

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/store"
)

// This file looks for further modes along the profile of each scale. A trend may treat a cycle as noise or follow it, and
// the two modes can lie far outside the range of dispersed starts.

// scanDistances are the points of a profile on each side of the mode, on the log scale. They span ten orders of magnitude.
var scanDistances = [...]float64{1, 2, 3, 4.5, 6.5, 9, 12}

const (
	// A valley between two modes is the price of local parameters that are free but explain nothing yet: about a quarter
	// of their number for a cycle of four points. A profile that has fallen by hopelessDrop more is not followed further.
	hopelessDrop, hopelessPerLocal = 50, 0.25
	// minRise is more than the error of a profile's values.
	minRise = 2
	// maxFollow bounds how far the other scales move between two points.
	maxFollow = 0.5
	// scanTolerance, for each element of x, is that of conditional. The error after its last step is far smaller.
	scanTolerance = 0.02
)

// scanScales searches from each peak of the profiles through a mode.
func (c *census) scanScales(m *mode) {
	var scales []int
	for k := range m.theta {
		// In a linear model, only a logarithmic scale changes the sd of x.
		if c.transformed[k] || c.quadratic && c.needsLocalMap() && slices.Contains(m.tangent.logSD[0].terms, term{1 + k}) {
			scales = append(scales, k)
		}
	}
	top := c.bound(m.normal)
	for _, axis := range scales {
		for _, sign := range []float64{-1, 1} {
			c.limited(func() {
				for _, peak := range peaks(c.walk(m, top, scales, axis, sign)) {
					if _, o := c.descend(peak); o == nil && c.bound(peak) > top+log(store.NegligibleMass) {
						c.failed++
					}
				}
			})
		}
	}
}

// point is a point of a profile.
type point struct {
	*normal
	distance, value float64 // from the mode
	slope           float64 // outwards
}

// walk follows the profile of one element of θ. The other scales follow one point behind, by a Newton step each, and the
// gain that the step promises counts towards the profile.
func (p *problem) walk(m *mode, top float64, scales []int, axis int, sign float64) (points []point) {
	k, n := len(m.theta), float64(len(p.z))
	precision, trust, moves := inverse(k, m.covariance), slices.Repeat([]float64{maxFollow}, k), make([]float64, k)
	guess := *m.normal
	for _, distance := range scanDistances {
		guess.theta = plus(guess.theta, 1, moves)
		guess.theta[axis] = m.theta[axis] + float64(sign*distance)
		g := p.conditional(&guess, roughTolerance+float64(scanTolerance*n))
		value, gradient := p.boundWithGradient(g)
		if !finite(value + sum(gradient)) {
			break
		}
		for _, j := range scales {
			if gradient[j]*moves[j] < 0 {
				trust[j] /= 2
			}
			if j != axis {
				moves[j] = clamp(gradient[j]/precision[j*k+j], -trust[j], trust[j])
				value += float64(gradient[j]*moves[j]) / 2
			}
		}
		debugf("    axis %d %v: %.1f slope %.1f count %d", axis, sign*distance, value-top, sign*gradient[axis], p.count) // DEBUG
		guess, points = *g, append(points, point{g, distance, value - top, sign * gradient[axis]})
		if top-value > hopelessDrop+float64(hopelessPerLocal*n) {
			break
		}
	}
	return points
}

// peaks returns the points from which a search may reach another mode. A profile peaks at a point that is higher than its
// neighbours, or between a rising point and the next. The points are far apart and the other scales lag, so a peak counts
// if its tangent regains half of the valley before it, or comes near the mode's height.
func peaks(points []point) (out []*normal) {
	before, valley := point{}, 0.0
	for i, at := range points {
		next := point{distance: at.distance, value: math.Inf(-1)}
		if i+1 < len(points) {
			next = points[i+1]
		}
		height := at.value + max(float64(at.slope*(next.distance-at.distance)), float64(at.slope*(before.distance-at.distance)))/2
		higher := at.value > valley+minRise && at.value > before.value
		turns := at.slope > minRise && next.slope < 0
		if (higher || turns) && next.value < at.value && height > min(valley/2, log(store.NegligibleMass)) {
			out = append(out, at.normal)
		}
		before, valley = at, min(valley, at.value)
	}
	return out
}
