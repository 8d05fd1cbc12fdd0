package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ConcurrentTempering is Tempering whose hot replicas move concurrently, on any available cores. Each transition
// requests their trajectories from the host, which computes them with RunTrajectoryTask. Each replica then makes its
// Metropolis test, swaps proceed down the ladder, and the cold chain moves by NUTS. All trajectories of a transition
// have the same number of leapfrog steps, so there are no stragglers.
type ConcurrentTempering struct{ Tempering }

// Batched returns the form of the kernel for chains that run in lanes.
func (c ConcurrentTempering) Batched() ConcurrentTempering {
	return ConcurrentTempering{c.Tempering.Batched()}
}

// trajectoryTask is everything that a replica's trajectory depends on, including its randomness.
type trajectoryTask struct {
	From               Phase
	Beta, Width, Steps tensor.Value
	Tuning             Tuning
}

// trajectoryResult is the trajectory's end, with the untempered log density and gradient, and its number of leapfrog
// steps.
type trajectoryResult struct {
	End   Point
	Steps tensor.Value
}

// blankTask and blankResult return templates with the shapes that suit a position.
func blankTask(position tensor.Value) trajectoryTask {
	x := position.At(0)
	return trajectoryTask{Phase{position, position, position}, x, position, x, Tuning{x, position}}
}

func blankResult(position tensor.Value) trajectoryResult {
	x := position.At(0)
	return trajectoryResult{Point{position, position, x, x}, x}
}

// TrajectoryTaskWidth returns the length of the input of RunTrajectoryTask for a dimension.
func TrajectoryTaskWidth(dim int) int { return 5*dim + 3 }

// ravel concatenates the Values of a struct, which must all be floats, into one vector.
func ravel(x any) tensor.Value {
	var parts []any
	for _, v := range tensor.Flatten(x) {
		parts = append(parts, v.Reshape(-1))
	}
	return tensor.Concat(0, parts...)
}

// unravel is the inverse of ravel, for a struct with the shapes of like.
func unravel[T any](all tensor.Value, like T) T {
	at := 0
	return treeMap(like, func(_ int, v tensor.Value) tensor.Value {
		n := tensor.NumElements(v.Shape())
		at += n
		return all.Slice(0, at-n, at).Reshape(v.Shape()...)
	})
}

// RunTrajectoryTask maps one row of a ConcurrentTempering request, f[TrajectoryTaskWidth], to a row of the response.
func RunTrajectoryTask(t Target, e bundle.Env, row tensor.Value) tensor.Value {
	position := row.Slice(0, 0, t.Dim())
	x := unravel(row, blankTask(position))
	end := tensor.While(trajectoryState{x.From, blankResult(tensor.ZerosLike(position))},
		func(w trajectoryState) tensor.Value { return w.Out.Steps.Lt(x.Steps).And(w.Out.End.Energy.IsFinite()) },
		func(w trajectoryState) trajectoryState {
			density := &tempered{Target: t, beta: x.Beta, width: x.Width}
			at, leaf := leapfrog(density, e, x.Tuning.params().Metric, x.Tuning.Step, w.At)
			seen := density.seen
			return trajectoryState{at, trajectoryResult{Point{seen.Position, seen.Gradient, seen.LogDensity, leaf.Energy}, w.Out.Steps.Add(1.0)}}
		})
	return ravel(end.Out)
}

// trajectoryState is a trajectory in progress.
type trajectoryState struct {
	At  Phase
	Out trajectoryResult
}

// ConcurrentTemperingState is the state of ConcurrentTempering.
type ConcurrentTemperingState struct {
	Replicas TemperingState
	Question HostRequest  // one row per hot replica
	Energies tensor.Value // f[H], initial energies of their trajectories
	Chosen   tensor.Value // i32[], replicas that have made their Metropolis test
}

// Current returns the chain's current point.
func (s ConcurrentTemperingState) Current() Point { return s.Replicas.Current() }

// Asks returns the state's host request.
func (s ConcurrentTemperingState) Asks() HostRequest { return s.Question }

// Init returns the state of a chain at a position, where all replicas begin.
func (c ConcurrentTempering) Init(t Target, e bundle.Env, position tensor.Value) ConcurrentTemperingState {
	r, zeros := c.Tempering.Init(t, e, position), tensor.ZerosLike(position)
	hot := r.Ladder.hot()
	return ConcurrentTemperingState{r, HostRequest{r.Arrived, repeated(ravel(blankTask(zeros)), hot), repeated(ravel(blankResult(zeros)), hot)}, r.Ladder.Refused, r.Rung}
}

// Refresh recomputes the log densities and gradients of all replicas.
func (c ConcurrentTempering) Refresh(t Target, e bundle.Env, s ConcurrentTemperingState) ConcurrentTemperingState {
	s.Replicas = c.Tempering.Refresh(t, e, s.Replicas)
	return s
}

// Begin requests the trajectories. The first replica's has length zero and starts at a draw from the reference.
func (c ConcurrentTempering) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ConcurrentTemperingState) ConcurrentTemperingState {
	r := c.Tempering.Begin(k, t, e, p, s.Replicas)
	steps := uniformInt(uniforms(k.Fold(0).With(rng.PurposeJitter), r.StartEnergy)[0], hotSteps).Add(1).Convert(r.StartEnergy.DType())
	type begun struct{ Row, Energy tensor.Value }
	_, all := tensor.Scan(r.Rung, r.Hot, func(rung tensor.Value, at Replica) (tensor.Value, begun) {
		one, first := r, rung.Eq(0)
		one.Rung = rung
		from, energy := one.startTrajectory(k, t, at)
		x := trajectoryTask{either(first, r.Moving, from), r.Ladder.Beta.Row(rung), r.Ladder.Width, tensor.Select(first, 1.0, steps), rowOf(r.Tunings, rung)}
		return rung.Add(1), begun{ravel(x), energy}
	})
	return ConcurrentTemperingState{r, HostRequest{tensor.In(steps, true), all.Row, s.Question.Answer}, all.Energy, r.Rung}
}

// Tick waits for the response, makes one replica's Metropolis test or one swap, or makes a leapfrog step of the cold
// chain.
func (c ConcurrentTempering) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ConcurrentTemperingState) (ConcurrentTemperingState, tensor.Value) {
	hot := s.Replicas.Ladder.hot()
	out := tensor.Cond(s.Replicas.Rung.Ge(hot),
		func() tickResult[ConcurrentTemperingState] {
			s := s
			cold, done := c.NUTS.Tick(k, t, e, p, s.Replicas.Cold)
			s.Replicas.Cold = cold
			return tickResult[ConcurrentTemperingState]{s, done}
		},
		func() tickResult[ConcurrentTemperingState] {
			return tickResult[ConcurrentTemperingState]{tensor.Cond(s.Question.Open, func() ConcurrentTemperingState { return s }, func() ConcurrentTemperingState {
				return tensor.Cond(s.Chosen.Lt(hot), func() ConcurrentTemperingState { return s.accept(k, t, e) }, func() ConcurrentTemperingState { return c.swapNext(k, t, e, p, s) })
			}), tensor.In(s.Chosen, false)}
		})
	return out.State, out.Done
}

// accept makes the next replica's Metropolis test.
func (s ConcurrentTemperingState) accept(k rng.Key, t Target, e bundle.Env) ConcurrentTemperingState {
	r, x := s.Replicas, unravel(s.Question.Answer.Row(s.Chosen), blankResult(s.Current().Position))
	r.Rung, r.StartEnergy, r.Steps = s.Chosen, s.Energies.Row(s.Chosen), r.Steps.Add(x.Steps.Convert(tensor.I32))
	r, here := r.acceptMove(k, t, e, x.End)
	r.Hot, r.Rung = withRow(r.Hot, s.Chosen, here), s.Replicas.Rung
	s.Replicas, s.Chosen = r, s.Chosen.Add(1)
	return s
}

// swapNext attempts the swap at the next rung.
func (c ConcurrentTempering) swapNext(k rng.Key, t Target, e bundle.Env, p Params, s ConcurrentTemperingState) ConcurrentTemperingState {
	r := s.Replicas
	s.Replicas = c.exchange(k, t, e, p, swapProposal{r, rowOf(r.Hot, r.Rung), func(r TemperingState, _ Replica) TemperingState { return r }})
	return s
}

// End finishes the transition and reports the cold chain's diagnostics, plus the leapfrog steps of all replicas.
func (c ConcurrentTempering) End(s ConcurrentTemperingState) (ConcurrentTemperingState, Info) {
	r, info := c.Tempering.End(s.Replicas)
	s.Replicas = r
	return s, info
}
