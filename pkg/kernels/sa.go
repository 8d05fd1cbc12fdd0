package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SA is sample-adaptive MCMC. It proposes a point from the normal distribution fitted to N walkers, then drops one of
// the N + 1 points. A transition makes N proposals during warmup and fewer afterwards, one per Tick, and its draw is a
// random walker. It uses no gradient, step size or metric. Sources: Zhu (2019), "Sample adaptive MCMC", algorithm 1;
// NumPyro, SA.
type SA struct{ Walkers Walkers }

// Validate returns an error if the number of walkers is out of range.
func (c SA) Validate() error { return c.Walkers.validate() }

// After warmup a transition makes one proposal per walkersPerProposal walkers, and at least minProposals. Successive
// draws are rarely the same walker, so more would be wasted. With fewer, draws would be correlated at lags too long for
// ESS estimates to detect.
const walkersPerProposal, minProposals = 4, 8

// SAState is the state of SA.
type SAState struct {
	Chain     Point // one of the walkers; has no gradient after the first transition
	Ensemble  Ensemble
	Chosen    tensor.Value // i32[], that walker
	SumAccept tensor.Value // f[]
	Moves     tensor.Value // i32[]
	Steps     tensor.Value // i32[], evaluations
}

// Current returns the chain's current point.
func (s SAState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (c SA) Init(t Target, e bundle.Env, position tensor.Value) SAState {
	at, count := evalPoint(t, e, position), tensor.In(position, int32(0))
	return SAState{at, newEnsemble(at, c.Walkers, ""), count, at.Energy, count, count}
}

// Refresh recomputes the log densities.
func (c SA) Refresh(t Target, e bundle.Env, s SAState) SAState {
	s.Ensemble = s.Ensemble.refreshed(t, e)
	s.Chain.LogDensity = s.Ensemble.LogDensities.Row(s.Chosen)
	return s
}

// Begin resets the counters and chooses the walker that will be the draw.
func (c SA) Begin(k rng.Key, t Target, e bundle.Env, p Params, s SAState) SAState {
	count := tensor.ZerosLike(s.Steps)
	s.Chosen = uniformInt(uniforms(k.With(rng.PurposeJitter), s.SumAccept)[0], s.Ensemble.size())
	s.SumAccept, s.Moves, s.Steps = tensor.ZerosLike(s.SumAccept), count, count
	return s
}

// Tick initialises one walker, or proposes a point and drops one. It evaluates the target outside all branches, as
// External requires.
func (c SA) Tick(k rng.Key, t Target, e bundle.Env, p Params, s SAState) (SAState, tensor.Value) {
	k, s.Steps = k.At(s.Steps), s.Steps.Add(1)
	initializing := s.Ensemble.initializing()
	position := tensor.Cond(initializing, func() tensor.Value { return s.Ensemble.nextStart(k) }, func() tensor.Value { return s.propose(k) })
	leaf := evalPoint(noGradient{t}, e, position)
	s = tensor.Cond(initializing,
		func() SAState {
			s := s
			s.Ensemble = s.Ensemble.place(leaf)
			return s
		},
		func() SAState { return s.substitute(k, leaf) })
	n := s.Ensemble.size()
	return s, s.Moves.Ge(tensor.Select(e.Warming, n, tensor.In(s.Moves, int32(max(n/walkersPerProposal, min(n, minProposals))))))
}

// propose draws from the normal distribution that is fitted to the walkers.
func (s SAState) propose(k rng.Key) tensor.Value {
	w, n := s.Ensemble, s.Ensemble.size()
	mean := w.Positions.Mean(0)
	z := k.With(rng.PurposeProposal).Normal(n).Mul(1 / math.Sqrt(float64(n)))
	return mean.Add(z.MatMul(w.Positions.Sub(mean)))
}

// substitute drops one of the N + 1 points, with probability proportional to its proposal density given the other N,
// divided by its target density.
func (s SAState) substitute(k rng.Key, leaf Point) SAState {
	w, n := s.Ensemble, s.Ensemble.size()
	all := tensor.Concat(0, w.Positions, leaf.Position.ExpandDims(0))
	weights := leaveOneOutLogDensity(all).Sub(tensor.Concat(0, w.LogDensities, leaf.LogDensity.Reshape(1)))
	weights = weights.Sub(weights.MaxOver()).Exp()
	sums := weights.Cumsum(0)
	total := sums.At(n)
	ok := leaf.LogDensity.IsFinite().And(total.IsFinite())
	drawn := sums.Lt(uniforms(k.With(rng.PurposeSwap), total)[0].Mul(total)).Convert(tensor.I32).Sum()
	s.Ensemble = tensor.Cond(ok.And(drawn.Lt(n)), func() Ensemble { return w.with(drawn, leaf) }, func() Ensemble { return w })
	s.SumAccept, s.Moves = s.SumAccept.Add(tensor.Select(ok, sums.At(n-1).Div(total), 0.0)), s.Moves.Add(1)
	return s
}

// leaveOneOutLogDensity returns, up to a constant, the log density of each point of f[N+1, D] under the normal
// distribution fitted to the other N. Leaving out a point with leverage h multiplies the determinant by 1 - h, and its
// squared Mahalanobis distance is (N + 1)·h / (1 - h), so one Cholesky factorisation serves all points.
func leaveOneOutLogDensity(points tensor.Value) tensor.Value {
	all := float64(points.Dim(0))
	off := points.Sub(points.Mean(0))
	columns := off.Transpose(1, 0)
	h := columns.MatMul(off).Cholesky().TriangularSolve(columns, true, false).Square().Sum(0).Mul(all / (all - 1))
	rest := h.Neg().Add(1.0)
	return tensor.Select(rest.Le(0.0), math.Inf(-1), rest.Log().Add(h.Div(rest).Mul(all)).Mul(-0.5))
}

// End finishes the transition. AcceptanceRate is the mean probability that a proposal was kept.
func (c SA) End(s SAState) (SAState, Info) {
	s.Chain = s.Ensemble.walker(s.Chosen)
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.SumAccept.Div(s.Moves.Max(1).Convert(s.SumAccept.DType())), StepSize: tensor.In(s.SumAccept, 1.0),
		Diverging: tensor.In(s.SumAccept, false), Steps: s.Steps,
	}
}
