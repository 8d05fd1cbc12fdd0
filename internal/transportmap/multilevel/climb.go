package multilevel

// This file maximises the expected log density with the scales held, by L-BFGS. Its first inverse Hessian is the measured
// one, so the first step is Newton's, and the others correct what that lacks.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

const (
	// A climb ends when its next step promises less than leastGain, or less than the share leastShare of its gain so far:
	// the next round's curvature is then worth more than a further step.
	leastGain, leastShare = 0.5, 0.02
	// Resource bounds on its steps, and on the trials of each.
	maxSteps, maxTrials = 12, 10
	// A level moves by at most maxLevelStep of its prior's standard deviations. Newton's step for a Poisson level with many
	// counts is far too long, and would shorten the steps of all others.
	maxLevelStep = 1.5
	// saddleSteps bound leaveSaddle, in each of which no element moves by more than 1. A resource bound.
	saddleSteps = 100
)

// climb returns the position that it reaches from the anchor, and the gain. That is NaN if the anchor is not finite.
func (mode *Mode) climb() (position []float64, gain float64) {
	at := func(position []float64) (float64, []float64) {
		values, gradients := mode.average(mode.pass, mode.offset, position)
		if !numeric.IsFinite(numeric.Sum(gradients[0])) {
			return math.NaN(), gradients[0]
		}
		return values[0], gradients[0]
	}
	position = mode.anchor
	first, gradient := at(position)
	value := first
	stretches := mode.subspace.stretches()
	newton := func(gradient []float64) []float64 { return mode.newton(stretches, gradient) }
	var history []vec.CurvaturePair
	for range maxSteps {
		step := vec.QuasiNewton(history, gradient, newton)
		if promise := vec.Dot(step, gradient) / 2; !(promise > max(leastGain, leastShare*(value-first))) {
			break
		}
		step = mode.limited(step, gradient)
		improved := false
		for trial := 0; trial < maxTrials && !improved; trial++ {
			next := vec.Plus(position, 1, step)
			v, g := at(next)
			if improved = v > value; !improved {
				vec.Scale(step, 0.25)
				continue
			}
			if fall := vec.Plus(gradient, -1, g); vec.Dot(step, fall) > 0 {
				history = append(history, vec.CurvaturePair{Step: step, Fall: fall})
			}
			position, value, gradient = next, v, g
		}
		if !improved {
			break
		}
	}
	return position, value - first
}

// leaveSaddle climbs with the scales held, by a method that needs no curvature. From a saddle, Newton's steps wander and the
// scales run away.
func (m *posterior) leaveSaddle(position []float64) []float64 {
	position, _, _ = marginal.Maximise(func(position []float64) (float64, []float64) {
		values, gradients := m.evaluate(m.pass, position)
		assign(gradients[0], m.scales, make([]float64, len(m.scales)))
		return values[0], gradients[0]
	}, position, saddleSteps, func(int) bool { return true })
	return position
}

// newton multiplies a gradient by the covariance of the approximation.
func (mode *Mode) newton(stretches lowRank, gradient []float64) []float64 {
	z := mode.factor.whiten(vec.Permuted(gradient, mode.levels))
	reduced := vec.Permuted(gradient, mode.dense)
	mode.response.transposed().addTo(reduced, -1, z)
	for range 2 {
		stretches.addTo(z, 1, z)
	}
	return mode.along(vec.Combine(project(mode.root, reduced), mode.root), z)
}

// along returns the change of the position in which the levels follow a change of the dense parameters, and move by a
// further z in whitened coordinates. It overwrites z.
func (mode *Mode) along(dense, z []float64) []float64 {
	mode.response.addTo(z, -1, dense)
	change := make([]float64, mode.dimension)
	assign(change, mode.dense, dense)
	assign(change, mode.levels, mode.factor.spread(z))
	return change
}

// limited returns a step in which no logarithm moves by more than 1, and no level too far unless the step would then descend.
func (mode *Mode) limited(step, gradient []float64) []float64 {
	longest := 1.0
	for _, element := range mode.dense {
		if mode.isTransformed(element) {
			longest = max(longest, math.Abs(step[element]))
		}
	}
	clamped := slices.Clone(vec.Scale(step, 1/longest))
	prior, _ := mode.levelPrior()
	for i, precision := range prior.diagonal {
		element := mode.levels[i]
		limit := maxLevelStep / math.Sqrt(precision)
		clamped[element] = vec.Clamp(step[element], -limit, limit)
	}
	if vec.Dot(clamped, gradient) > 0 {
		return clamped
	}
	return step
}
