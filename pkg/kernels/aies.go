package kernels

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// AIES is the affine-invariant ensemble sampler, which builds each walker's proposal from the positions of other
// walkers. A move makes two proposals, and a Tick makes up to maxMovesPerTick moves. It uses neither gradients nor a
// metric; the step size scales the moves.
//
// Sources: ter Braak (2006), "A Markov chain Monte Carlo version of the genetic algorithm differential evolution";
// Goodman & Weare (2010), "Ensemble samplers with affine invariance"; Gustafson (1998), "A guided walk Metropolis
// algorithm"; NumPyro, AIES.
type AIES struct {
	Walkers Walkers
	Move    Move
}

// Validate reports all problems with the configuration, joined in one error.
func (c AIES) Validate() error {
	return errors.Join(c.Walkers.validate(), c.Move.validate("aies", string(Conjugate), string(Differential), string(Stretch)))
}

// TargetAcceptanceRate lies between the optimal rates of random-walk Metropolis in one dimension (0.44) and in many
// (0.23). Source: Gelman, Roberts & Gilks (1996), "Efficient Metropolis jumping rules".
func (AIES) TargetAcceptanceRate() float64 { return 0.25 }

const (
	// A difference of two walkers is scaled by differentialScale/√(2D) (ter Braak 2006).
	differentialScale = 2.38
	// fullJumpRate is the fraction of moves that use the unscaled difference, which can jump between modes (ter Braak
	// 2006).
	fullJumpRate = 0.1
)

// AIESState is the state of AIES.
type AIESState struct {
	Chain     Point // the first walker; has no gradient after the first transition
	Ensemble  Ensemble
	SumAccept tensor.Value // f[]
	Step      tensor.Value // f[]
	Moves     tensor.Value // i32[]
	Steps     tensor.Value // i32[], evaluations
}

// Current returns the chain's current point.
func (s AIESState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (c AIES) Init(t Target, e bundle.Env, position tensor.Value) AIESState {
	at, count := evalPoint(t, e, position), tensor.In(position, int32(0))
	return AIESState{at, newEnsemble(at, c.Walkers, c.Move), at.Energy, at.Energy, count, count}
}

// Refresh recomputes the log densities.
func (c AIES) Refresh(t Target, e bundle.Env, s AIESState) AIESState {
	s.Ensemble = s.Ensemble.refreshed(t, e)
	s.Chain.LogDensity = s.Ensemble.LogDensities.At(0)
	return s
}

// Begin resets the counters.
func (c AIES) Begin(k rng.Key, t Target, e bundle.Env, p Params, s AIESState) AIESState {
	s.SumAccept, s.Step, s.Steps = tensor.ZerosLike(s.SumAccept), p.StepSize, tensor.ZerosLike(s.Steps)
	s.Moves = s.Ensemble.initialMoveCount(k, e.Warming, s.schedule())
	return s
}

// schedule makes one proposal per walker in each transition.
func (s AIESState) schedule() moveSchedule {
	moves := (s.Ensemble.size() + 1) / 2
	return s.Ensemble.adjustSchedule(moveSchedule{moves, moves})
}

// Tick initialises one walker, or makes a batch of moves.
func (c AIES) Tick(k rng.Key, t Target, e bundle.Env, p Params, s AIESState) (AIESState, tensor.Value) {
	k = k.At(s.Steps)
	s = tensor.Cond(s.Ensemble.initializing(),
		func() AIESState {
			s := s
			s.Ensemble, s.Steps = s.Ensemble.initNext(k, t, e), s.Steps.Add(1)
			return s
		},
		func() AIESState { return c.moves(k.With(rng.PurposeProposal).Series(), t, e, s) })
	return s, s.Moves.Ge(s.schedule().perTransition(e.Warming))
}

// moves makes the moves of one tick.
func (c AIES) moves(r rng.Series, t Target, e bundle.Env, s AIESState) AIESState {
	most := s.schedule().perTick()
	levels, lengths, pairs, kinds := r.Fold(0).Uniforms(2*most).Log().Reshape(most, 2), r.Fold(1), r.Fold(2), r.Fold(3)
	start := ensembleProgress[tensor.Value]{s.Ensemble, s.Moves, tensor.ZerosLike(s.Moves)}
	end := runMoves(start, r.Fold(4), e.Warming, s.schedule(), func(m moveContext, x aiesWalker) aiesWalker {
		own := func() tensor.Value { return m.others.LogDensities.Row(m.walker) } // in warmup a move may start from another walker
		x.LogDensity = tensor.Cond(e.Warming, own, func() tensor.Value { return x.LogDensity })
		return withRandomMove(c.Move, kinds.UniformAt(m.j), func(kind Move) aiesWalker {
			return guidedWalk(t, e, x, m.jump(kind, pairs, s.Step, lengths.UniformAt(m.j)), levels.Row(m.j))
		})
	})
	s.SumAccept, s.Steps = s.SumAccept.Add(end.Counts.Convert(s.Step.DType())), s.Steps.Add(end.Moves.Sub(s.Moves).Mul(2))
	s.Ensemble, s.Moves = end.Ensemble, end.Moves
	return s
}

// aiesWalker is a moving walker and the number of accepted proposals, i32[].
type aiesWalker = activeWalker[tensor.Value]

// guidedWalk makes two proposals: a jump, then the same jump again if it was accepted, or its inverse if not. The
// walker never backtracks, so it travels further than with two independent proposals. levels, f[2], are logarithms of
// uniform numbers.
func guidedWalk(t Target, e bundle.Env, x aiesWalker, by jump, levels tensor.Value) aiesWalker {
	try := func(x aiesWalker, forth bool, level tensor.Value) (aiesWalker, tensor.Value) {
		to, jacobian := by(x.Position, forth)
		logDensity, _ := t.At(e, to)
		return aiesWalker{to, logDensity, x.Counts.Add(1)}, logDensity.Gt(x.LogDensity.Add(level).Sub(jacobian)).And(logDensity.Lt(math.Inf(1)))
	}
	second := func(x aiesWalker, forth bool) aiesWalker {
		to, takes := try(x, forth, levels.At(1))
		return either(takes, to, x)
	}
	to, takes := try(x, true, levels.At(0))
	return tensor.Cond(takes, func() aiesWalker { return second(to, true) }, func() aiesWalker { return second(x, false) })
}

// jump is an invertible map of positions. It returns the image (or preimage) and the log Jacobian determinant.
type jump func(x tensor.Value, forth bool) (to, jacobian tensor.Value)

// jump builds a jump from the positions of other walkers, which pairs selects. u is uniform.
func (m moveContext) jump(kind Move, pairs rng.Series, step, u tensor.Value) jump {
	dim := float64(m.others.Positions.Dim(1))
	if kind == Stretch { // z is log-uniform in [1/(1+step), 1+step], so the inverse is equally likely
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
	// Jitter the length by ±20% so that a walker is not confined to a lattice.
	length := u.Mul(0.4).Add(0.8).Mul(step.Mul(differentialScale / math.Sqrt(2*dim)))
	shift := onAxis(m, kind,
		func(row tensor.Value) tensor.Value {
			way, _ := rng.Below(pairs.WordAt(m.j), 2, 1) // a guided walk needs both signs to be equally likely
			return row.Mul(length.Mul(way.Mul(2).Sub(1).Convert(u.DType())))
		},
		func() tensor.Value {
			a, b := m.others.pair(pairs.WordAt(m.j), m.walker)
			return a.Sub(b).Mul(tensor.Select(u.Lt(fullJumpRate), 1.0, length))
		})
	return func(x tensor.Value, forth bool) (tensor.Value, tensor.Value) {
		if forth {
			return x.Add(shift), tensor.ZerosLike(u)
		}
		return x.Sub(shift), tensor.ZerosLike(u)
	}
}

// End finishes the transition. AcceptanceRate is the fraction of its proposals that were accepted.
func (c AIES) End(s AIESState) (AIESState, Info) {
	s.Chain = s.Ensemble.walker(tensor.ZerosLike(s.Steps))
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.SumAccept.Div(s.Steps.Max(1).Convert(s.Step.DType())), StepSize: s.Step,
		Diverging: tensor.In(s.Step, false), Steps: s.Steps,
	}
}
