package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// StepwiseAIES makes the moves of AIES with one evaluation of the target per Tick, as External requires. A move takes
// two ticks, one for each proposal of its guided walk.
type StepwiseAIES struct{ AIES AIES }

// StepwiseAIESState is the state of StepwiseAIES.
type StepwiseAIESState struct {
	AIESState
	Midway   tensor.Value // bool[]: the move has made its first proposal
	Accepted tensor.Value // bool[]: the last proposal was accepted
	Origin   tensor.Value // i32[], the walker at whose position the moving one is: see Ensemble.origin
}

// Init returns the state of a chain at a position.
func (c StepwiseAIES) Init(t Target, e bundle.Env, position tensor.Value) StepwiseAIESState {
	no := tensor.In(position, false)
	return StepwiseAIESState{c.AIES.Init(t, e, position), no, no, tensor.In(position, int32(0))}
}

// Refresh recomputes the log densities.
func (c StepwiseAIES) Refresh(t Target, e bundle.Env, s StepwiseAIESState) StepwiseAIESState {
	s.AIESState = c.AIES.Refresh(t, e, s.AIESState)
	return s
}

// Begin resets the counters.
func (c StepwiseAIES) Begin(k rng.Key, t Target, e bundle.Env, p Params, s StepwiseAIESState) StepwiseAIESState {
	s.AIESState, s.Midway = c.AIES.Begin(k, t, e, p, s.AIESState), tensor.In(s.Midway, false)
	return s
}

// Tick initialises one walker, or makes one proposal.
func (c StepwiseAIES) Tick(k rng.Key, t Target, e bundle.Env, p Params, s StepwiseAIESState) (StepwiseAIESState, tensor.Value) {
	midway := s.Midway.Convert(tensor.I32)
	k, s.Steps = k.At(s.Steps.Sub(midway)), s.Steps.Add(1) // both proposals of a move have the same jump
	r, initializing, round := k.With(rng.PurposeProposal).Series(), s.Ensemble.initializing(), e.Warming.Or(s.Moves.Lt(0))
	s = tensor.Cond(initializing.Or(s.Midway), func() StepwiseAIESState { return s }, func() StepwiseAIESState {
		return s.startMove(r.Fold(4), round, e.Warming)
	})
	w, zero := s.Ensemble, tensor.ZerosLike(s.Moves)
	m := moveContext{w, tensor.Select(round, w.Turn, 0), zero, tensor.Select(round, w.Positions.Dim(1), s.Moves)}
	from := w.walker(s.Origin)
	to := tensor.Cond(initializing, func() jumped { return jumped{w.nextStart(k), from.Energy} }, func() jumped {
		return withRandomMove(c.AIES.Move, r.Fold(3).UniformAt(zero), func(kind Move) jumped {
			by := m.jump(kind, r.Fold(2), s.Step, r.Fold(1).UniformAt(zero))
			return tensor.Cond(s.Midway.Not().Or(s.Accepted), by.from(from.Position, true), by.from(from.Position, false))
		})
	})
	at := evalPoint(noGradient{t}, e, to.Position)
	next := tensor.Cond(initializing,
		func() StepwiseAIESState {
			s := s
			s.Ensemble = w.place(at)
			return s
		},
		func() StepwiseAIESState {
			level := from.LogDensity.Add(r.Fold(0).UniformAt(midway).Log()).Sub(to.Jacobian)
			return s.decide(m.walker, at, at.LogDensity.Gt(level).And(at.LogDensity.Lt(math.Inf(1))))
		})
	return next, next.Moves.Ge(s.schedule().perTransition(e.Warming))
}

// jumped is the result of a jump.
type jumped struct{ Position, Jacobian tensor.Value }

// from returns a function that applies the jump, or its inverse, to x.
func (by jump) from(x tensor.Value, forth bool) func() jumped {
	return func() jumped {
		to, jacobian := by(x, forth)
		return jumped{to, jacobian}
	}
}

// startMove chooses the walker that moves, and where it starts. In a round the walkers move in turn.
func (s StepwiseAIESState) startMove(r rng.Series, round, warming tensor.Value) StepwiseAIESState {
	w := s.Ensemble.updateAxes(round)
	w.Turn = tensor.Select(round, w.Turn.Add(1).Rem(w.size()), w.Turn)
	s.Ensemble, s.Origin = w, w.origin(r, tensor.ZerosLike(w.Turn), tensor.Select(round, w.Turn, 0), warming)
	return s
}

// decide moves a walker to a proposal if that is accepted, and advances the move.
func (s StepwiseAIESState) decide(walker tensor.Value, proposal Point, accepted tensor.Value) StepwiseAIESState {
	w := s.Ensemble
	s.Ensemble = tensor.Cond(accepted, func() Ensemble { return w.with(walker, proposal) }, func() Ensemble { return w })
	s.Origin, s.SumAccept = tensor.Select(accepted, walker, s.Origin), s.SumAccept.Add(accepted.Convert(s.Step.DType()))
	s.Moves, s.Midway, s.Accepted = s.Moves.Add(s.Midway.Convert(tensor.I32)), s.Midway.Not(), accepted
	return s
}

// End finishes the transition.
func (c StepwiseAIES) End(s StepwiseAIESState) (StepwiseAIESState, Info) {
	var info Info
	s.AIESState, info = c.AIES.End(s.AIESState)
	return s, info
}
