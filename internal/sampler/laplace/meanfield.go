package laplace

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file finds a start from gradients alone. Far from the mode, the Hessian of a Student-t or nonlinear model is
// indefinite, and Newton's method wanders. L-BFGS (Nocedal & Wright 2006, algorithm 7.4) instead maximises the evidence
// lower bound at the fixed points ±z, over θ, the mean of x and one standard deviation for each group. The entropy keeps
// the scales away from the joint mode at 0.

const (
	maxQuasiNewton, quasiNewtonHistory = 400, 12
	// The search has converged when quasiNewtonHistory iterations raise the bound by less than stalledGain.
	stalledGain = 0.1
)

// meanField returns a normal distribution with independent elements that is near a mode, and whether the search for it
// converged within some iterations.
func (p *problem) meanField(guess *normal, iterations int) (_ *normal, converged bool) {
	k, n := len(guess.theta), len(guess.mean)
	at := slices.Concat(guess.theta, guess.mean)
	for _, from := range p.groups[:len(p.groups)-1] {
		at = append(at, log(guess.sd[from]))
	}
	isLog := func(j int) bool { return j >= k+n || j < k && p.transformed[j] }
	at, _, converged = maximise(p.meanFieldBound, at, iterations, isLog)
	return p.independent(at), converged
}

// maximise runs L-BFGS on a function that returns its value and gradient. isLog marks the arguments that are logarithms.
func maximise(f func([]float64) (float64, []float64), at []float64, iterations int, isLog func(int) bool) (_ []float64, value float64, converged bool) {
	value, gradient := f(at)
	var history curvaturePairs
	var values []float64
	for i := 0; i < iterations && finite(value) && !converged; i++ {
		step := history.solve(gradient)
		longest := 1.0 // logarithms move by at most 1
		for j, s := range step {
			if isLog(j) {
				longest = max(longest, math.Abs(s))
			}
		}
		converged = true // unless a step gains something
		for by := 1 / longest; by > 1e-8/longest; by /= 4 {
			next := plus(at, by, step)
			if v, g := f(next); finite(v+numeric.Sum(g)) && v > value+float64(1e-4*by*dot(step, gradient)) {
				history.add(plus(next, -1, at), plus(gradient, -1, g))
				at, value, gradient, values = next, v, g, append(values, value)
				converged = i >= quasiNewtonHistory && value-values[i-quasiNewtonHistory] < stalledGain
				break
			}
		}
	}
	return at, value, converged
}

// independent unpacks θ, the mean of x, and the log sd of each group.
func (p *problem) independent(at []float64) *normal {
	k, n := len(p.transformed), len(p.z)
	g := &normal{theta: at[:k:k], mean: at[k : k+n : k+n], lower: make([]float64, len(p.layout.Row))}
	for i, logSD := range at[k+n:] {
		g.sd = append(g.sd, slices.Repeat([]float64{exp(logSD)}, p.groups[i+1]-p.groups[i])...)
	}
	return g
}

// meanFieldBound returns the bound of independent(at), and its gradient.
func (p *problem) meanFieldBound(at []float64) (value float64, gradient []float64) {
	g := p.independent(at)
	offset := multiply(g.sd, p.z)
	above, below := p.at(g.theta, plus(g.mean, 1, offset)), p.at(g.theta, plus(g.mean, -1, offset))
	value = float64((above.value + below.value) / 2)
	gradient = scale(slices.Concat(plus(above.global, 1, below.global), plus(above.local, 1, below.local)), 0.5)
	difference := plus(above.local, -1, below.local)
	for i, logSD := range at[len(gradient):] {
		from, to := p.groups[i], p.groups[i+1]
		value += float64(float64(to-from) * logSD)
		gradient = append(gradient, float64(dot(difference[from:to], offset[from:to])/2)+float64(to-from))
	}
	return value, gradient
}

// curvaturePairs has the latest steps of L-BFGS, each with the fall of the gradient along it.
type curvaturePairs struct {
	steps, falls [][]float64
	diagonal     []float64 // of the inverse Hessian, before the pairs correct it
}

func (h *curvaturePairs) add(step, fall []float64) {
	if dot(step, fall) > 1e-10*norm(step)*norm(fall) {
		keep := max(0, len(h.steps)+1-quasiNewtonHistory)
		h.steps, h.falls = append(h.steps[keep:], step), append(h.falls[keep:], fall)
		h.updateDiagonal(step, fall)
	} else { // the bound is convex here, so what was learnt elsewhere would keep the steps short
		*h = curvaturePairs{}
	}
}

// updateDiagonal is equation 4.9 of Gilbert & Lemaréchal (1989), "Some numerical experiments with variable-storage
// quasi-Newton algorithms", as in Pathfinder. Coefficients and effects differ in scale by orders of magnitude.
func (h *curvaturePairs) updateDiagonal(step, fall []float64) {
	if h.diagonal == nil {
		h.diagonal = slices.Repeat([]float64{1}, len(step))
	}
	a, b, c := 0.0, dot(step, fall), 0.0
	for i, d := range h.diagonal {
		a, c = a+float64(d*square(fall[i])), c+square(step[i])/d
	}
	for i, d := range h.diagonal {
		h.diagonal[i] = b / (float64(a/d*max(0, 1-square(step[i])/(c*d))) + square(fall[i]))
	}
}

// solve returns the quasi-Newton step for a gradient. Without history it has unit length.
func (h *curvaturePairs) solve(gradient []float64) []float64 {
	out := slices.Clone(gradient)
	if len(h.steps) == 0 {
		return scale(out, 1/norm(out))
	}
	shares := make([]float64, len(h.steps))
	for i, step := range slices.Backward(h.steps) {
		shares[i] = dot(step, out) / dot(step, h.falls[i])
		addScaled(out, -shares[i], h.falls[i])
	}
	multiply(out, h.diagonal)
	for i, step := range h.steps {
		addScaled(out, shares[i]-dot(h.falls[i], out)/dot(step, h.falls[i]), step)
	}
	return out
}
