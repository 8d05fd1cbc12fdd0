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
	// A valley between two modes is the price of local parameters that are free but explain nothing yet, which is a few
	// units for each. A profile that has fallen by hopelessDrop more than their number is not followed further.
	hopelessDrop = 100
	// minRise is more than the error of a profile's values.
	minRise = 2
	// maxFollow bounds how far the other scales move between two points.
	maxFollow = 0.5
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
				for _, peak := range c.peaks(m, top, scales, axis, sign) {
					if _, o := c.descend(peak); o == nil && c.bound(peak) > top+log(store.NegligibleMass) {
						c.failed++
					}
				}
			})
		}
	}
}

// peaks walks along one element of θ, and returns the highest point of each stretch in which the profile rises. The other
// scales follow one point behind, by a Newton step each, and the gain that the step promises counts towards the profile.
func (p *problem) peaks(m *mode, top float64, scales []int, axis int, sign float64) (out []*normal) {
	k := len(m.theta)
	precision, trust, moves := inverse(k, m.covariance), slices.Repeat([]float64{maxFollow}, k), make([]float64, k)
	guess, last, rising := *m.normal, top, false
	for _, distance := range scanDistances {
		guess.theta = plus(guess.theta, 1, moves)
		guess.theta[axis] = m.theta[axis] + sign*distance
		g := p.conditional(&guess, roughTolerance)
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
		switch rises := value > last+minRise || sign*gradient[axis] > math.Sqrt(precision[axis*k+axis])+minRise; {
		case rising && value > last:
			out[len(out)-1] = g
		case rises:
			out, rising = append(out, g), true
		default:
			rising = false
		}
		if guess, last = *g, value; top-value > hopelessDrop+float64(len(p.z)) {
			break
		}
	}
	return out
}
