package laplace

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/dense"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// This file finds the mode of θ's marginal density by a damped Newton method. The joint mode would be useless: it has
// the scales of centred effects at 0.

const (
	maxClimb = 60
	// roughTolerance is the tolerance of conditional while θ is still moving.
	roughTolerance = 1
	// minCurvature is the least curvature assumed for a transformed element, whose density can be flat far from its mode.
	minCurvature = 0.25
	// With more colours than costlyColours, one iteration of climb costs about as much as a whole search by L-BFGS.
	costlyColours = 16
	// sameMode is the distance, in standard deviations, within which two searches have found the same mode.
	sameMode = 3
	// sameLocalMode is the same for x: the mean of the squared distances of its elements.
	sameLocalMode = 4
	// wellConditioned is the least eigenvalue of the whitened Hessian for which the usual tolerances suffice.
	wellConditioned = 0.02
)

var errNoMode = errors.New("the search for the mode of the global parameters did not converge")

// mode is the Laplace approximation of the posterior at the mode of θ.
type mode struct {
	*normal
	tangent    *localMap // from linearise
	covariance []float64 // of θ
	deviation  []float64 // the standard deviations of θ
	saddle     bool      // the curvature had to be made positive definite
	fromUser   bool      // the search began at the user's first start
	// wide lists the elements of θ that need a path in the globalMap, and narrow the others.
	wide, narrow []int
}

// findMode searches from the user's first start, failing that from near the origin, from a random point, and last from a
// dispersed one whose density is finite.
func (p *problem) findMode() (*mode, error) {
	if len(p.given) > 0 {
		if m := p.search(p.userStart(0), nil); m != nil {
			m = p.polish(m)
			m.fromUser = true
			return m, nil
		}
	}
	for _, spread := range []float64{1e-3, 1} {
		if m := p.search(p.start(spread), nil); m != nil {
			return p.polish(m), nil
		}
	}
	for range startAttempts {
		if at, k := p.uniforms(len(p.order)), len(p.transformed); finite(p.at(at[:k], at[k:]).value) {
			if m := p.search(p.rprop(at), nil); m != nil {
				return p.polish(m), nil
			}
			break
		}
	}
	return nil, errNoMode
}

// polish makes linear solves more accurate if the Hessian is ill-conditioned, and then corrects the mode. With many rows
// per level, only the priors say how a constant is shared between crossed factors. A residual r along such a direction,
// of eigenvalue λ, is an error of r/√λ standard deviations, so two searches would end at different points.
func (p *problem) polish(m *mode) *mode {
	least := p.leastEigenvalue(m.normal)
	if least >= min(wellConditioned, square(p.tighten)/2) {
		return m
	}
	p.tighten = math.Sqrt(least)
	return cmp.Or(p.climb(m.normal, nil), m)
}

// search is climb from a distant guess, which L-BFGS moves first if climb fails without it, or if Hessians are costly.
func (p *problem) search(guess *normal, known func(*normal) bool) *mode {
	if p.layout.Colours <= costlyColours {
		if m := p.climb(guess, known); m != nil || !p.needsLocalMap() {
			return m
		}
	}
	nearer, _ := p.meanField(guess, maxQuasiNewton)
	return p.climb(nearer, known)
}

// start returns a random guess around the origin.
func (p *problem) start(spread float64) *normal {
	theta := each(p.normals(len(p.transformed)), func(x float64) float64 { return clamp(x, -2, 2) * square(spread) })
	return &normal{
		theta: theta, mean: scale(p.signs(len(p.z)), spread), lower: make([]float64, len(p.layout.Row)), sd: slices.Repeat([]float64{0.1}, len(p.z)),
	}
}

// climb searches from a guess. It returns nil if it fails. It stops as soon as known, if not nil, holds, and the mode
// then has only its normal.
func (p *problem) climb(guess *normal, known func(*normal) bool) *mode {
	theta, g := guess.theta, p.conditional(guess, roughTolerance)
	value := p.bound(g)
	m := &mode{deviation: slices.Repeat([]float64{0.01}, len(theta))}
	all := indices(len(theta))
	for i := 0; i < maxClimb && finite(value); i++ {
		if known != nil && known(g) {
			return &mode{normal: g}
		}
		m.normal, m.tangent = g, p.linearise(g, m.deviation, m.tangent)
		_, gradient := p.marginal(m.tangent, g.theta)
		curvature, saddle := p.curvature(m.tangent, g.theta, gradient, all, m.deviation)
		if m.saddle = saddle; curvature == nil {
			return nil
		}
		m.covariance = inverse(len(theta), curvature)
		for k := range theta {
			m.deviation[k] = math.Sqrt(m.covariance[k*len(theta)+k])
		}
		step := p.newtonStep(curvature, gradient, all)
		gain := dot(step, gradient) / 2
		if gain < 0.05 && i > 0 {
			return m
		}
		next, nextValue := p.lineSearch(m.tangent, g, value, step, gain)
		if next == nil { // within the noise of the bound
			if gain < 2+float64(len(theta)) {
				return m
			}
			return nil
		}
		g, value = next, nextValue
	}
	return nil
}

// within reports whether each element of θ is at most so many standard deviations from the mode.
func (m *mode) within(theta []float64, deviations float64) bool {
	for k, t := range theta {
		if math.Abs(t-m.theta[k]) > deviations*m.deviation[k] {
			return false
		}
	}
	return true
}

// lineSearch returns the first point along a step that raises the bound, or nil. It doubles a step that gains more than
// predicted, since Newton's method approaches a large scale by only a factor of √e per step.
func (p *problem) lineSearch(tangent *localMap, g *normal, value float64, step []float64, gain float64) (*normal, float64) {
	try := func(by float64) (*normal, float64) {
		guess := *g
		guess.theta = plus(g.theta, by, step)
		if guess.mean = tangent.at(guess.theta).mean; !p.quadratic {
			guess.mean = p.better(&guess, g.mean)
		}
		next := p.conditional(&guess, roughTolerance)
		return next, p.bound(next)
	}
	for by := 1.0; by > 1e-3; by /= 3 {
		next, v := try(by)
		if by == 1 && v-value > max(1.15*gain, 10) {
			if further, w := try(2); w > v {
				return further, w
			}
		}
		if v > value {
			return next, v
		}
		if by*gain < 0.5 {
			break
		}
	}
	return nil, 0
}

// better returns g.mean or another value of x, whichever has the higher density.
func (p *problem) better(g *normal, other []float64) []float64 {
	if len(other) == 0 || p.at(g.theta, g.mean).value > p.at(g.theta, other).value {
		return g.mean
	}
	return other
}

// curvature returns the negative Hessian of the marginal log density in the free elements of θ, made positive definite,
// and whether that changed it; nil if it is not finite. gradient is that at θ, and sd gives the scale of each element.
func (p *problem) curvature(m *localMap, theta, gradient []float64, free []int, sd []float64) (_ []float64, saddle bool) {
	n := len(free)
	h := make([]float64, n*n)
	step := func(i int) float64 { return differenceStep * sd[free[i]] / 10 }
	for i, after := range parallel(p, n, func(p *problem, i int) []float64 {
		_, after := p.marginal(m, moved(theta, free[i], step(i)))
		return after
	}) {
		for j, l := range free {
			half := (gradient[l] - after[l]) / (2 * step(i))
			h[i*n+j] += half
			h[j*n+i] += half
		}
	}
	if !finite(numeric.Sum(h)) {
		return nil, false
	}
	for i, k := range free {
		if p.transformed[k] && math.Abs(h[i*n+i]) < minCurvature {
			h[i*n+i] = minCurvature
		}
	}
	if lanes.Factor(slices.Clone(h), n) {
		return h, false
	}
	return absolute(n, h), true
}

// absolute replaces the eigenvalues of a symmetric matrix, scaled to a unit diagonal, by their absolute values (Dauphin
// et al. 2014). It returns nil if the diagonal has a zero.
func absolute(n int, h []float64) []float64 {
	unit := make([]float64, n)
	for i := range unit {
		if unit[i] = math.Sqrt(math.Abs(h[i*n+i])); unit[i] == 0 {
			return nil
		}
	}
	for i := range h {
		h[i] /= unit[i/n] * unit[i%n]
	}
	values, vectors := dense.Eigen(n, h)
	out := make([]float64, n*n)
	for k, v := range vectors {
		for i := range n {
			addScaled(out[i*n:], max(math.Abs(values[k]), 1e-8)*v[i], v)
		}
	}
	for i := range out {
		out[i] *= unit[i/n] * unit[i%n]
	}
	return out
}

// newtonStep returns a step in all of θ that changes only the free elements. It damps the transformed elements until
// none moves by more than 1, and lets coefficients, which can be in any units, go all the way.
func (p *problem) newtonStep(curvature, gradient []float64, free []int) []float64 {
	n, step := len(free), make([]float64, len(gradient))
	right := make([]float64, n)
	for i, k := range free {
		right[i] = gradient[k]
	}
	damping := make([]float64, n)
	for range 200 {
		a := slices.Clone(curvature)
		for i := range free {
			a[i*n+i] += damping[i]
		}
		lanes.Factor(a, n)
		long := false
		for i, s := range dense.CholeskySolve(n, a, right) {
			if step[free[i]] = s; p.transformed[free[i]] && math.Abs(s) > 1 {
				damping[i], long = max(float64(1.5*damping[i]), curvature[i*n+i]/64), true
			}
		}
		if !long {
			break
		}
	}
	return step
}

// inverse inverts a positive definite matrix.
func inverse(n int, a []float64) (out []float64) {
	l := slices.Clone(a)
	lanes.Factor(l, n)
	for i := range n {
		out = append(out, dense.CholeskySolve(n, l, moved(make([]float64, n), i, 1))...)
	}
	return out
}

// indices returns 0, 1, …, n−1.
func indices(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}
