package lockstep

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file takes each chain from its initial point towards the typical set, by Barker's proposal without a Metropolis test
// (Livingstone & Zanella 2022). Each coordinate has its own step, which adapts as in Rprop (Riedmiller & Braun 1993). Far
// from the posterior a coordinate follows the sign of its derivative, and within it, it makes a random walk. An optimiser
// would go on towards the joint mode, which in a centred multilevel model is the neck of the funnel.

const (
	climbGradients, climbStep = 24, 0.2
	// Every second chain begins its climb with a step of boldStep times the sd of the starts. It overshoots, as the first
	// trajectories of NUTS do, and so may reach a mode beyond the starts.
	boldStep = 1.5
	// The other chains first fit their local parameters to their initial global ones. Hundreds of random local values look
	// alike in every chain, and would drive all chains' global parameters to the same mode.
	localGradients, localStep = 6, 0.5
	// A step grows while it leads uphill, and shrinks after it has overshot: when a step back would gain more than
	// overshoot in log density. It so settles near the coordinate's conditional sd.
	climbGrowth, climbShrink, overshoot = 1.3, 0.5, 2.0
	// sharpness multiplies the log odds of a step's direction. At 1, steps of one sd would make the variance a quarter too large.
	sharpness = 1.3
	firstStep = 0.3 // of the trajectories
	// maxAttempts is the number of initial points that a chain tries, as in Stan.
	maxAttempts = 100
)

// traceClimb climbs from a point, with the given first steps, f[D], and number of gradients, i32[]. It returns the last
// point with a finite log density and gradient, or else the first, and the last steps.
func traceClimb(k rng.Key, t kernels.Target, e bundle.Env, from kernels.Point, steps, gradients tensor.Value) (kernels.Point, tensor.Value) {
	type carry struct {
		At                  kernels.Point
		Count, Step, Growth tensor.Value
	}
	start := carry{from, tensor.ZerosLike(gradients), steps, tensor.ZerosLike(steps).Add(climbGrowth)}
	end := tensor.While(start, func(c carry) tensor.Value { return c.Count.Lt(gradients) }, func(c carry) carry {
		u := k.With(rng.PurposeProposal).At(c.Count).Uniform(steps.Dim(0))
		move := tensor.Select(u.Lt(c.At.Gradient.Mul(c.Step).Mul(sharpness).Sigmoid()), c.Step, c.Step.Neg())
		position := c.At.Position.Add(move)
		logDensity, gradient := t.At(e, position)
		finite := logDensity.IsFinite().And(gradient.Square().Sum().IsFinite())
		rise := gradient.Mul(move)
		shrinks := rise.Lt(-overshoot).Or(finite.Not())
		c.Step = c.Step.Mul(tensor.Select(shrinks, climbShrink, tensor.Select(rise.Gt(0.0), c.Growth, 1.0)))
		c.Growth = tensor.Select(shrinks, 1.0, start.Growth) // the step back from an overshoot is always uphill
		c.At.Position, c.At.Gradient = tensor.Select(finite, position, c.At.Position), tensor.Select(finite, gradient, c.At.Gradient)
		c.At.LogDensity, c.Count = tensor.Select(finite, logDensity, c.At.LogDensity), c.Count.Add(1)
		return c
	})
	return end.At, end.Step
}

// climb starts the chains, lets each climb alone, and replaces those that stay far behind. The steps of the others give the
// first metric.
func (w *warmup) climb() (*ensemble, error) {
	chains, err := w.start()
	if err != nil {
		return nil, err
	}
	_, spreads := w.moments(chains, point.position)
	steps := [2]float64{climbStep, max(climbStep, float64(boldStep*math.Sqrt(numeric.Median(spreads))))}
	if err := w.fitLocals(chains); err != nil {
		return nil, err
	}
	results, err := w.runClimbs(chains, func(chain int) float64 { return steps[chain%2] }, climbGradients-1, nil)
	if err != nil {
		return nil, err
	}
	for i, r := range results {
		chains[i] = r.end
	}
	e := w.newEnsemble(chains, w.newMetric(slices.Repeat([]float64{1}, w.Dim), nil), firstStep)
	stays := slices.Repeat([]bool{true}, w.Chains)
	if e.replace(stays); !w.Metric.Adapted() {
		e.metric.fitted, e.nextRefit = true, 1
		return e, nil
	}
	variances := make([]float64, w.Dim)
	w.pool.Ranges(w.Dim, func(from, to int) {
		column := make([]float64, w.Chains)
		for k := from; k < to; k++ {
			for i, r := range results {
				column[i] = float64(r.steps[k] * r.steps[k])
			}
			variances[k] = max(numeric.Quantile(sorted(column, stays), 0.5), minVariance)
		}
	})
	e.metric = w.newMetric(variances, nil)
	return e, nil
}

// fitLocals lets the even chains climb with their global parameters fixed.
func (w *warmup) fitLocals(chains []point) error {
	if len(w.Globals) == 0 {
		return nil
	}
	var even []point
	for pair := range slices.Chunk(chains, 2) {
		even = append(even, pair[0])
	}
	results, err := w.runClimbs(even, func(int) float64 { return localStep }, localGradients, w.Globals)
	for i, r := range results {
		chains[2*i] = r.end
	}
	return err
}

// start returns the chains' initial points. It tries others until half of them have a finite log density.
func (w *warmup) start() ([]point, error) {
	chains, waiting := make([]point, w.Chains), make([]int, w.Chains)
	for i := range waiting {
		waiting[i] = i
	}
	for attempt := 0; attempt < maxAttempts && 2*len(waiting) > w.Chains; attempt++ {
		var from [][]float64
		for _, i := range waiting {
			position, err := w.Start(i, attempt)
			if err != nil {
				return nil, err
			}
			from = append(from, position)
		}
		ends, err := w.evaluate(from)
		if err != nil {
			return nil, err
		}
		for k, i := range waiting {
			chains[i] = ends[k]
		}
		waiting = slices.DeleteFunc(waiting, func(i int) bool { return numeric.IsFinite(chains[i].logDensity()) })
	}
	if len(waiting) == w.Chains {
		return nil, errors.New("the log density or its gradient is not finite at any starting point: check the data and the priors, or give initial values")
	}
	return chains, nil
}
