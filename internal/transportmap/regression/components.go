package regression

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file recognises variance-component models: each group of x holds independent normal effects with mean 0, whose
// scale is the exponential of one element t of θ. spectral.go has their map.
//
// An element may be centred, non-centred or in between (model.Context.Vary). In each case it is its effect times
// √(a + b·e^−2t), and the effect has the prior precision e^−2t.

// maxSpectral bounds the parameters of such a model, because its map is a dense triangular matrix.
const maxSpectral = 1200

// component is a group of effects, or the coefficients.
type component struct {
	from, to int       // its range in x
	scale    int       // the index of t in θ; -1 for the coefficients
	a, b     []float64 // for each element
}

// units returns x over the effect, for each element of some components that cover x.
func units(components []component, theta []float64) (out []float64) {
	for _, c := range components {
		for j, a := range c.a {
			out = append(out, math.Sqrt(a+float64(c.b[j]*c.precision(theta))))
		}
	}
	return out
}

// precision returns the prior precision of the effects. That of the coefficients counts as information from the data.
func (c component) precision(theta []float64) float64 {
	if c.scale < 0 {
		return 0
	}
	return numeric.Exp(-2 * theta[c.scale])
}

// components returns one for each group, or nil unless all groups have that form. No group may have edges of its own.
func components(p *marginal.Problem) (out []component) {
	theta := vec.Scale(p.Normals(len(p.Transformed)), 0.01)
	for k, transformed := range p.Transformed {
		if transformed {
			theta[k] = 0
		}
	}
	origin := make([]float64, len(p.Z))
	base := p.At(theta, origin).Local
	for i := range len(p.Groups) - 1 {
		c, found := component{from: p.Groups[i], to: p.Groups[i+1]}, false
		for k := 0; k < len(theta) && !found; k++ {
			c.scale = k
			found = p.Transformed[k] && identify(p, &c, theta, base)
		}
		if !found {
			return nil
		}
		out = append(out, c)
	}
	return out
}

// identify sets c.a and c.b, and reports whether c.scale is the group's t. base is the gradient at x = 0 and θ, where t
// is 0.
//
// At x = 0 all effects are 0, whatever t is. So the gradient there changes with t only by the unit of x, and the curvature
// in the effects only by their prior precision. One value of t determines both, and another tests them.
func identify(p *marginal.Problem, c *component, theta, base []float64) bool {
	const step, tolerance = 0.01, 1e-6
	size := c.to - c.from
	// measure returns the unit of x at t, relative to that at 0, and the curvature in that unit.
	measure := func(t float64) (unit, curvature []float64) {
		at, x := vec.Moved(theta, c.scale, t), make([]float64, len(base))
		before := base
		if t != 0 {
			before = p.At(at, x).Local
		}
		for j := c.from; j < c.to; j++ {
			if x[j] = step; before[j] != 0 {
				x[j] *= base[j] / before[j]
			}
		}
		after := p.At(at, x).Local
		unit = vec.Scale(slices.Clone(x[c.from:c.to]), 1/step)
		return unit, vec.Multiply(vec.Slope(after[c.from:c.to], before[c.from:c.to], step), unit)
	}
	_, curvature := measure(0)
	unitAbove, above := measure(1)
	unitBelow, below := measure(-1)
	down, up := numeric.Exp(-2)-1, numeric.Exp(2)-1 // the changes of e^−2t
	c.a, c.b = make([]float64, size), make([]float64, size)
	for j := range size {
		if base[c.from+j] == 0 { // a level without rows has only its prior, whose curvature gives the unit
			unitAbove[j], unitBelow[j] = math.Sqrt(numeric.Exp(-2)*curvature[j]/above[j]), math.Sqrt(numeric.Exp(2)*curvature[j]/below[j])
			above[j], below[j] = float64(numeric.Exp(-2)*curvature[j]), float64(numeric.Exp(2)*curvature[j])
		}
		share, prior := (vec.Square(unitBelow[j])-1)/up, (below[j]-curvature[j])/up
		if !(math.Abs((vec.Square(unitAbove[j])-1)/down-share) < tolerance && math.Abs(share-0.5) < 0.5+tolerance &&
			math.Abs((above[j]-curvature[j])/down-prior) < 1e3*tolerance*prior) {
			return false
		}
		share = vec.Clamp(share, 0, 1)
		c.a[j], c.b[j] = (1-share)/prior, share/prior
	}
	return true
}
