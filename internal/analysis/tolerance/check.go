// Package tolerance checks whether the error of a model's numerical solvers has moved its posterior.
//
// The chains sample the density that the solvers compute, so R-hat and the other diagnostics can't see that error. The check
// evaluates some draws again with more accurate solvers, and reweights them by the ratio of the two densities. It follows
// Timonen et al. (2023), "An importance sampling approach for reliable and efficient inference in Bayesian ordinary
// differential equation models". An error that is the same at all draws cancels.
package tolerance

import (
	"context"
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// checkedDraws is the number of draws that are reweighted. It estimates a shift to about 15 %, for the cost of some 200
// gradients.
const checkedDraws = 100

// Check returns the result for the draws d of a model and its bundle, or nil if the log density calls no solver. A check
// that could not be made has the reason.
func Check(ctx context.Context, m modeldata.Model, b *model.Bundle, d results.Draws) *store.SolverCheck {
	if !solver.UsedIn(b.LogDensity.Body) {
		return nil
	}
	check := &store.SolverCheck{Draws: d.Len(store.Sampling)}
	err := chain.Guard(func() error {
		positions, logWeights, err := evaluate(ctx, m, b, d)
		if err != nil {
			return err
		}
		shift, axis := largestShift(positions, logWeights)
		if axis < 0 {
			return errors.New("the draws don't vary")
		}
		check.Checked = true
		check.Shift = store.Float(shift)
		check.Parameter = modeldata.CoordinateLabel(&b.Manifest, axis)
		return nil
	})
	if err != nil {
		check.Reason = err.Error()
	}
	return check
}

// evaluate returns the unconstrained positions of evenly spaced draws, and the change of the log density at each.
func evaluate(ctx context.Context, m modeldata.Model, b *model.Bundle, d results.Draws) (positions [][]float64, logWeights []float64, err error) {
	switch {
	case m.Rows != nil:
		return nil, nil, errors.New("the data have more rows than fit in memory")
	case b.Unconstrain == nil:
		return nil, nil, errors.New("the model can't map its draws to unconstrained space")
	}
	f, err := bothDensities(b, len(m.Columns))
	if err != nil {
		return nil, nil, err
	}
	watch := watchdog.New(watchdog.Config{LogDensity: f, Constrain: b.Unconstrain, Halted: func() bool { return ctx.Err() != nil }})
	defer watch.Hold()()
	densities, err := compiled.NewEvaluator(watch.Engine(engines.Host()), f, m.Columns...)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, densities.Close()) }()
	draws, err := results.OpenPositions(engines.Host(), b.Unconstrain, m.Columns, d)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, draws.Close()) }()

	length := d.Len(store.Sampling)
	total := length * d.Run().Settings.Chains
	count := min(total, checkedDraws)
	for k := range count {
		i := k * total / count
		x, err := draws.At(i/length, i%length)
		if err != nil {
			return nil, nil, err
		}
		out, err := densities.At(x)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, nil, err
		}
		sampled, accurate := out[0].Float64s()[0], out[1].Float64s()[0]
		if math.IsNaN(sampled) || math.IsInf(sampled, 0) { // a variational draw, or one that was rounded to a bound
			continue
		}
		if math.IsNaN(accurate) || math.IsInf(accurate, 0) {
			return nil, nil, errors.New("with tighter ones, the log density of some draws is not finite")
		}
		positions = append(positions, x)
		logWeights = append(logWeights, accurate-sampled)
	}
	if 2*len(positions) < count {
		return nil, nil, errors.New("the log density of most draws is not finite")
	}
	return positions, logWeights, nil
}

// bothDensities returns the program (position, columns…) → (log density, log density with tightened solvers).
func bothDensities(b *model.Bundle, columns int) (*tensor.Func, error) {
	f, terms := b.LogDensity, 1
	if len(f.In) > 1+columns { // it takes a subsample. The sites lack only Jacobians, which cancel.
		f = b.SiteLogDensity
		if f == nil {
			return nil, errors.New("the model has no log density of all rows")
		}
		terms = len(f.Out)
	}
	tightened, err := solver.Tighten(f)
	if err != nil {
		return nil, err
	}
	return tensor.Trace("solver_check", f.Float, f.In, func(in []tensor.Value) (sums []tensor.Value) {
		for _, density := range []*tensor.Func{f, tightened} {
			sum := tensor.Lift(0.0)
			for _, term := range density.ApplyWith(nil, in...)[:terms] {
				sum = sum.Add(term.Sum())
			}
			sums = append(sums, sum)
		}
		return sums
	})
}
