package kernels

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// AIES is the affine-invariant ensemble sampler: a walker's proposal is made of the places of others. A move has two proposals, and a Tick
// up to mostMoves moves. It looks at no gradient and has no metric; the step size multiplies the length of moves.
// Sources: ter Braak (2006), "A Markov chain Monte Carlo version of the genetic algorithm differential evolution"; Goodman & Weare (2010),
// "Ensemble samplers with affine invariance"; Gustafson (1998), "A guided walk Metropolis algorithm"; NumPyro, AIES.
type AIES struct {
	Walkers Walkers
	Move    Move
}

// Validate returns an error that joins all problems of the configuration.
func (c AIES) Validate() error {
	return errors.Join(c.Walkers.validate(), c.Move.validate("aies", string(Conjugate), string(Differential), string(Stretch)))
}

// TargetAcceptanceRate lies between the best ones of a random walk in one dimension and in many, 0.44 and 0.23. Source: Gelman, Roberts & Gilks
// (1996), "Efficient Metropolis jumping rules".
func (AIES) TargetAcceptanceRate() float64 { return 0.25 }

const (
	// differentialScale over √(2D) multiplies a difference (ter Braak 2006).
	differentialScale = 2.38
	// wholeJumps is the share of moves by a whole difference, which lead from one mode to another (ter Braak 2006).
	wholeJumps = 0.1
)

// AIESState is a chain under AIES.
type AIESState struct {
	Chain     Point // the place of the first walker, without a gradient after the first step
	Ensemble  Ensemble
	SumAccept tensor.Value // f[]
	Step      tensor.Value // f[]
	Moves     tensor.Value // i32[]
	Steps     tensor.Value // i32[], evaluations
}

// Current returns the chain's place.
func (s AIESState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (c AIES) Init(t Target, e bundle.Env, position tensor.Value) AIESState {
	at, count := arrive(t, e, position), tensor.In(position, int32(0))
	return AIESState{at, gather(at, c.Walkers, c.Move), at.Energy, at.Energy, count, count}
}

// Refresh recomputes the log densities.
func (c AIES) Refresh(t Target, e bundle.Env, s AIESState) AIESState {
	s.Ensemble = s.Ensemble.refreshed(t, e)
	s.Chain.LogDensity = s.Ensemble.LogDensities.At(0)
	return s
}

// Begin starts the counts.
func (c AIES) Begin(k rng.Key, t Target, e bundle.Env, p Params, s AIESState) AIESState {
	s.SumAccept, s.Step, s.Steps = tensor.ZerosLike(s.SumAccept), p.StepSize, tensor.ZerosLike(s.Steps)
	s.Moves = s.Ensemble.begun(k, e.Warming, s.pace())
	return s
}

// pace has as many proposals as there are walkers.
func (s AIESState) pace() pace {
	moves := (s.Ensemble.size() + 1) / 2
	return s.Ensemble.paced(pace{moves, moves})
}

// Tick places a walker, or makes moves.
func (c AIES) Tick(k rng.Key, t Target, e bundle.Env, p Params, s AIESState) (AIESState, tensor.Value) {
	k = k.At(s.Steps)
	s = tensor.Cond(s.Ensemble.placing(),
		func() AIESState {
			s := s
			s.Ensemble, s.Steps = s.Ensemble.place(k, t, e), s.Steps.Add(1)
			return s
		},
		func() AIESState { return c.moves(k.With(rng.PurposeProposal).Series(), t, e, s) })
	return s, s.Moves.Ge(s.pace().ofStep(e.Warming))
}

// moves makes those of a tick.
func (c AIES) moves(r rng.Series, t Target, e bundle.Env, s AIESState) AIESState {
	most := s.pace().inTick()
	levels, lengths, pairs, kinds := r.Fold(0).Uniforms(2*most).Log().Reshape(most, 2), r.Fold(1), r.Fold(2), r.Fold(3)
	start := stroll[tensor.Value]{s.Ensemble, s.Moves, tensor.ZerosLike(s.Moves)}
	end := walked(start, r.Fold(4), e.Warming, s.pace(), func(m moveOf, x leaping) leaping {
		own := func() tensor.Value { return m.others.LogDensities.Row(m.walker) } // what a proposal from another's place is compared with
		x.LogDensity = tensor.Cond(e.Warming, own, func() tensor.Value { return x.LogDensity })
		return drawn(c.Move, kinds.UniformAt(m.j), func(kind Move) leaping {
			return guided(t, e, x, m.leap(kind, pairs, s.Step, lengths.UniformAt(m.j)), levels.Row(m.j))
		})
	})
	s.SumAccept, s.Steps = s.SumAccept.Add(end.Counts.Convert(s.Step.DType())), s.Steps.Add(end.Moves.Sub(s.Moves).Mul(2))
	s.Ensemble, s.Moves = end.Ensemble, end.Moves
	return s
}

// leaping is a walker that counts the proposals that were taken, i32[].
type leaping = walking[tensor.Value]

// guided returns the walker after two proposals: a leap, then the same again if that was taken, else its inverse. So it never comes back to where it
// was, and goes further than by two independent ones. levels, f[2], are logarithms of uniform numbers.
func guided(t Target, e bundle.Env, x leaping, by leap, levels tensor.Value) leaping {
	try := func(x leaping, forth bool, level tensor.Value) (leaping, tensor.Value) {
		to, jacobian := by(x.Position, forth)
		logDensity, _ := t.At(e, to)
		return leaping{to, logDensity, x.Counts.Add(1)}, logDensity.Gt(x.LogDensity.Add(level).Sub(jacobian)).And(logDensity.Lt(math.Inf(1)))
	}
	second := func(x leaping, forth bool) leaping {
		to, takes := try(x, forth, levels.At(1))
		return either(takes, to, x)
	}
	to, takes := try(x, true, levels.At(0))
	return tensor.Cond(takes, func() leaping { return second(to, true) }, func() leaping { return second(x, false) })
}

// leap is a map of positions, or its inverse, with the logarithm of what volumes grow by under it.
type leap func(x tensor.Value, forth bool) (to, jacobian tensor.Value)

// leap returns one that is made of the positions of other walkers, two of which a series draws. u is uniform.
func (m moveOf) leap(kind Move, pairs rng.Series, step, u tensor.Value) leap {
	dim := float64(m.others.Positions.Dim(1))
	if kind == Stretch { // by z from 1/(1 + step) to 1 + step; its logarithm is uniform, since a guided walk needs an inverse to be as likely
		a, _ := m.others.pair(pairs.WordAt(m.j), m.walker)
		logZ := u.Mul(2.0).Sub(1.0).Mul(step.Log1p())
		z, jacobian := logZ.Exp(), logZ.Mul(dim)
		return func(x tensor.Value, forth bool) (tensor.Value, tensor.Value) {
			if forth {
				return a.Add(x.Sub(a).Mul(z)), jacobian
			}
			return a.Add(x.Sub(a).Div(z)), jacobian.Neg()
		}
	}
	// Lengths vary by a fifth, so that the places of a walker lie on no lattice.
	length := u.Mul(0.4).Add(0.8).Mul(step.Mul(differentialScale / math.Sqrt(2*dim)))
	shift := onAxis(m, kind,
		func(row tensor.Value) tensor.Value {
			way, _ := rng.Below(pairs.WordAt(m.j), 2, 1) // a guided walk needs either to be as likely, as they are of a difference
			return row.Mul(length.Mul(way.Mul(2).Sub(1).Convert(u.DType())))
		},
		func() tensor.Value {
			a, b := m.others.pair(pairs.WordAt(m.j), m.walker)
			return a.Sub(b).Mul(tensor.Select(u.Lt(wholeJumps), 1.0, length))
		})
	return func(x tensor.Value, forth bool) (tensor.Value, tensor.Value) {
		if forth {
			return x.Add(shift), tensor.ZerosLike(u)
		}
		return x.Sub(shift), tensor.ZerosLike(u)
	}
}

// End returns the state between steps and what the step was like. AcceptanceRate is the share of its proposals that were taken.
func (c AIES) End(s AIESState) (AIESState, Info) {
	s.Chain = s.Ensemble.walker(tensor.ZerosLike(s.Steps))
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.SumAccept.Div(s.Steps.Max(1).Convert(s.Step.DType())), StepSize: s.Step,
		Diverging: tensor.In(s.Step, false), Steps: s.Steps,
	}
}
