package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SA is sample-adaptive MCMC: a proposal is drawn from the normal distribution with the mean and covariances of N walkers, and one of the N + 1
// points is dropped. A step has N proposals in warmup and fewer after it, one a Tick, and its draw is a walker chosen at random. It looks at no gradient, and has no step
// size and no metric. Source: Zhu (2019), "Sample adaptive MCMC", algorithm 1; NumPyro, SA.
type SA struct{ Walkers Walkers }

// Validate returns an error where the number of walkers is out of range.
func (c SA) Validate() error { return c.Walkers.validate() }

// After warmup a step has a proposal for so many walkers, and at least fewestProposals. Its draw is seldom a walker that an earlier one was, so more would be
// wasted; with fewer, draws would be alike at lags too long for effective sample sizes to see.
const walkersForProposal, fewestProposals = 4, 8

// SAState is a chain under SA.
type SAState struct {
	Chain     Point // the place of a walker, without a gradient after the first step
	Ensemble  Ensemble
	Chosen    tensor.Value // i32[], that walker
	SumAccept tensor.Value // f[]
	Moves     tensor.Value // i32[]
	Steps     tensor.Value // i32[], evaluations
}

// Current returns the chain's place.
func (s SAState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (c SA) Init(t Target, e bundle.Env, position tensor.Value) SAState {
	at, count := arrive(t, e, position), tensor.In(position, int32(0))
	return SAState{at, gather(at, c.Walkers, ""), count, at.Energy, count, count}
}

// Refresh recomputes the log densities.
func (c SA) Refresh(t Target, e bundle.Env, s SAState) SAState {
	s.Ensemble = s.Ensemble.refreshed(t, e)
	s.Chain.LogDensity = s.Ensemble.LogDensities.Row(s.Chosen)
	return s
}

// Begin starts the counts, and chooses the walker whose place will be the draw.
func (c SA) Begin(k rng.Key, t Target, e bundle.Env, p Params, s SAState) SAState {
	count := tensor.ZerosLike(s.Steps)
	s.Chosen = below(uniforms(k.With(rng.PurposeJitter), s.SumAccept)[0], s.Ensemble.size())
	s.SumAccept, s.Moves, s.Steps = tensor.ZerosLike(s.SumAccept), count, count
	return s
}

// Tick places a walker, or proposes a point and drops one.
func (c SA) Tick(k rng.Key, t Target, e bundle.Env, p Params, s SAState) (SAState, tensor.Value) {
	k, s.Steps = k.At(s.Steps), s.Steps.Add(1)
	s = tensor.Cond(s.Ensemble.placing(),
		func() SAState {
			s := s
			s.Ensemble = s.Ensemble.place(k, t, e)
			return s
		},
		func() SAState { return s.substitute(k, t, e) })
	n := s.Ensemble.size()
	return s, s.Moves.Ge(tensor.Select(e.Warming, n, tensor.In(s.Moves, int32(max(n/walkersForProposal, min(n, fewestProposals))))))
}

// substitute drops each of the N + 1 points with a probability in proportion to the density of its proposal by the other N, over the target's.
func (s SAState) substitute(k rng.Key, t Target, e bundle.Env) SAState {
	w, n := s.Ensemble, s.Ensemble.size()
	mean := w.Positions.Mean(0)
	z := k.With(rng.PurposeProposal).Normal(n).Mul(1 / math.Sqrt(float64(n)))
	leaf := arrive(flat{t}, e, mean.Add(z.MatMul(w.Positions.Sub(mean))))
	all := tensor.Concat(0, w.Positions, leaf.Position.ExpandDims(0))
	weights := proposedByOthers(all).Sub(tensor.Concat(0, w.LogDensities, leaf.LogDensity.Reshape(1)))
	weights = weights.Sub(weights.MaxOver()).Exp()
	sums := weights.Cumsum(0)
	total := sums.At(n)
	ok := leaf.LogDensity.IsFinite().And(total.IsFinite())
	drawn := sums.Lt(uniforms(k.With(rng.PurposeSwap), total)[0].Mul(total)).Convert(tensor.I32).Sum()
	s.Ensemble = tensor.Cond(ok.And(drawn.Lt(n)), func() Ensemble { return w.with(drawn, leaf) }, func() Ensemble { return w })
	s.SumAccept, s.Moves = s.SumAccept.Add(tensor.Select(ok, sums.At(n-1).Div(total), 0.0)), s.Moves.Add(1)
	return s
}

// proposedByOthers returns the log density of each of some points, f[N+1, D], under the normal distribution with the moments of the other N, but
// for a constant. With a point's leverage h, leaving it out multiplies the determinant by 1 - h, and its squared distance is (N + 1)·h / (1 - h):
// so one Cholesky factor does for all.
func proposedByOthers(points tensor.Value) tensor.Value {
	all := float64(points.Dim(0))
	off := points.Sub(points.Mean(0))
	columns := off.Transpose(1, 0)
	h := columns.MatMul(off).Cholesky().TriangularSolve(columns, true, false).Square().Sum(0).Mul(all / (all - 1))
	rest := h.Neg().Add(1.0)
	return tensor.Select(rest.Le(0.0), math.Inf(-1), rest.Log().Add(h.Div(rest).Mul(all)).Mul(-0.5))
}

// End returns the state between steps and what the step was like. AcceptanceRate is the mean probability that a proposal stayed.
func (c SA) End(s SAState) (SAState, Info) {
	s.Chain = s.Ensemble.walker(s.Chosen)
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.SumAccept.Div(s.Moves.Max(1).Convert(s.SumAccept.DType())), StepSize: tensor.In(s.SumAccept, 1.0),
		Diverging: tensor.In(s.SumAccept, false), Steps: s.Steps,
	}
}
