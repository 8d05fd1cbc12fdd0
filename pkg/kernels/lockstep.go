package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Lockstep is the frozen kernel that follows a warmup in lockstep (ADR 0077). It makes a given number of the steps of
// Split, with a jittered step size and a Metropolis test, or a transition of NUTS if warmup chose that. Both halve steps
// as Halving does, and share its state and its one evaluation of the target per Tick.
type Lockstep struct {
	// Halving.Record says whether steps are halved at all.
	Halving Halving
}

// LockstepResult is what warmup has found, beside the step size and the metric.
type LockstepResult struct {
	Steps     float64 // the fewest of a trajectory; 0 selects NUTS
	Gradients float64 // sequential gradients of warmup
	Replaced  float64 // chains that warmup replaced by copies of others
	OtherMode float64 // log mass of the heaviest other mode, relative to the sampled one; NaN if none was found
	MostSteps float64 // of a trajectory, if more than Steps
}

// Shared returns the value of LockstepState.Result.
func (r LockstepResult) Shared() []float64 {
	return []float64{r.Steps, r.Gradients, r.Replaced, r.OtherMode, max(r.Steps, r.MostSteps)}
}

// LockstepState is the state of Lockstep.
type LockstepState struct {
	HalvingState
	Result tensor.Value // f[5], LockstepResult.Shared
}

// Shared lets the decision that ends warmup set Result.
func (s LockstepState) Shared() (told, mean tensor.Value) { return s.Result, s.Result }

// buildsTree reports, bool[], whether the transitions are those of NUTS.
func (s LockstepState) buildsTree() tensor.Value { return s.Result.At(0).Eq(0.0) }

// Validate reports all problems with the configuration, joined in one error.
func (l Lockstep) Validate() error { return l.Halving.Validate() }

// Batched returns the form of the kernel for chains that run in lanes.
func (l Lockstep) Batched() Lockstep { return Lockstep{l.Halving.Batched()} }

// Statistics describes Info.Own.
func (l Lockstep) Statistics() []tensor.Param {
	own := statistics("warmup_gradients", "replaced_chains", "other_mode")
	if l.Halving.Record {
		return append(l.Halving.Statistics(), own...)
	}
	return own
}

// Init returns the state of a chain at a position. Until warmup has decided, a trajectory has one step.
func (l Lockstep) Init(t Target, e bundle.Env, position tensor.Value) LockstepState {
	first := LockstepResult{Steps: 1}.Shared()
	return LockstepState{l.Halving.Init(t, e, position), tensor.In(position, tensor.ArrayOf(position.DType(), []int{len(first)}, first))}
}

// Refresh recomputes the log density and gradient.
func (l Lockstep) Refresh(t Target, e bundle.Env, s LockstepState) LockstepState {
	return LockstepState{l.Halving.Refresh(t, e, s.HalvingState), s.Result}
}

// Begin starts a trajectory.
func (l Lockstep) Begin(k rng.Key, t Target, e bundle.Env, p Params, s LockstepState) LockstepState {
	p.StepSize = tensor.Select(s.buildsTree(), p.StepSize, jitterStep(k, p.StepSize))
	s.HalvingState = l.Halving.Begin(k, t, e, p, s.HalvingState)
	fewest, most := s.Result.At(0).Convert(tensor.U32), s.Result.At(4).Convert(tensor.U32)
	steps := k.Draw.Mul(uint32(golden)).Shr(uint32(16)).Mul(most.Sub(fewest).Add(uint32(1))).Shr(uint32(16)).Add(fewest)
	s.Tree.Leaf = tensor.Select(s.buildsTree(), s.Tree.Leaf, steps.Convert(tensor.I32)) // which only a tree needs
	return s
}

// golden is 2³² divided by the golden ratio. Its multiples modulo 2³² spread evenly.
const golden = 2654435769

// StepsAt returns the number of steps of the trajectory with an index, from fewest to most. All chains have the same, so
// none waits for another. It varies because any one length is half a period of some coordinate, which then only changes
// its sign.
func StepsAt(index uint32, fewest, most int) int {
	return fewest + int(index*golden>>16)*(most-fewest+1)>>16
}

// A step size is multiplied by a uniform number in [leastJitter, mostJitter], against resonance. A share of the
// trajectories has far shorter steps, which free a chain where the curvature is high.
const (
	leastJitter, mostJitter = 0.7, 1.15
	shortShare, shortStep   = 0.1, 0.3
)

func jitterStep(k rng.Key, step tensor.Value) tensor.Value {
	u := k.With(rng.PurposeJitter).Uniform(2)
	step = step.Mul(u.At(0).Mul(mostJitter - leastJitter).Add(leastJitter))
	return tensor.Select(u.At(1).Lt(shortShare), step.Mul(shortStep), step)
}

// splitOrLeapfrog makes a step of Split if rotates, bool[], holds, and otherwise a leapfrog step.
func splitOrLeapfrog(t Target, e bundle.Env, m Metric, size, rotates tensor.Value, z Phase) (Phase, Point) {
	half := size.Mul(0.5)
	kick := tensor.Select(rotates, half.Tan(), half)
	drift := tensor.Select(rotates, kick.Mul(2.0).Div(kick.Square().Add(1.0)), size) // sin ε
	mid := z.Momentum.Add(z.Gradient.Mul(kick))
	return finishLeapfrog(t, e, m, kick, z.Position.Add(m.velocity(mid).Mul(drift)), mid)
}

// Tick makes one step.
func (l Lockstep) Tick(k rng.Key, t Target, e bundle.Env, p Params, s LockstepState) (LockstepState, tensor.Value) {
	h, tree := l.Halving, s.buildsTree()
	moving, leaf := splitOrLeapfrog(t, e, p.Metric, s.microStep(), tree.Not(), s.Tree.Moving)
	x, no := s.HalvingState, tensor.In(tree, false)
	next := trialOutcome{x.Trial, moving, leaf, tensor.In(tree, true), no, no}
	if h.Record {
		x, next = h.try(e, x, moving, leaf)
	} else {
		x.Gradients = x.Gradients.Add(1)
	}
	out := tensor.Cond(tree,
		func() tickResult[HalvingState] {
			grown, done := h.grow(k, e, x, next)
			return tickResult[HalvingState]{grown, done}
		},
		func() tickResult[HalvingState] { return x.extend(k, next, x.Tree.Leaf) })
	return LockstepState{out.State, s.Result}, out.Done
}

// extend adds the outcome's leaf, if it has one, to a trajectory of the given number of steps, i32[], and makes the
// Metropolis test after the last. A trajectory with a step that can't be made or reversed is rejected.
func (s HalvingState) extend(k rng.Key, next trialOutcome, steps tensor.Value) tickResult[HalvingState] {
	s.Tree.Moving, s.Failed = next.Moving, next.Failed
	s.Tree.Steps = s.Tree.Steps.Add(next.Grows.Convert(tensor.I32))
	s.Here = tensor.Select(next.Grows, next.Leaf.Energy, s.Here)
	fresh := next.Trial.begin(s.Here, tensor.In(s.Here, 0), tensor.In(s.Here, false))
	s.Trial = either(next.Grows, fresh, next.Trial)
	ends := next.Grows.And(s.Tree.Steps.Ge(steps).Or(s.Here.IsFinite().Not()))
	a := tensor.Cond(ends,
		func() acceptResult {
			return metropolis(k.With(rng.PurposeTrajectory), s.Tree.Proposal, next.Leaf, s.Tree.StartEnergy)
		},
		func() acceptResult { return acceptResult{s.Tree.Proposal, tensor.ZerosLike(s.Here), s.Tree.Diverging} })
	s.Tree.Proposal, s.Tree.Diverging = a.Chain, a.Diverging
	s.Tree.SumAccept = a.Accept.Mul(s.Tree.Steps.Convert(a.Accept.DType())) // Halving.End takes the mean over the steps
	return tickResult[HalvingState]{s, ends.Or(next.Stops)}
}

// End finishes the transition. The tree depth is 0 unless it was one of NUTS.
func (l Lockstep) End(s LockstepState) (LockstepState, Info) {
	var info Info
	s.HalvingState, info = l.Halving.End(s.HalvingState)
	info.Own = append(info.Own, s.Result.At(1).Convert(tensor.I32), s.Result.At(2).Convert(tensor.I32), s.Result.At(3))
	return s, info
}

// Round is one trajectory of a warmup in lockstep. All chains make the same number of steps, so a batch of them runs
// without a branch.
type Round struct {
	Params
	Steps   tensor.Value // i32[], at least 1
	Rotates tensor.Value // bool[]: the steps are those of Split, not leapfrog steps
}

// RoundResult is the outcome of a Round.
type RoundResult struct {
	End, Middle Point        // of the trajectory, or both its start if it was rejected
	EnergyError tensor.Value // f[]; +Inf if it is not finite
}

// Run makes the trajectory from a point. It always accepts a gain in log density that no chain in the typical set could
// make, so it does not leave the target invariant far below that set.
func (r Round) Run(k rng.Key, t Target, e bundle.Env, from Point, largeGain float64) RoundResult {
	type carry struct {
		Moving       Phase
		Leaf, Middle Point
	}
	z, energy := sampleMomentum(k.With(rng.PurposeMomentum), r.Metric, from)
	size, middle := jitterStep(k, r.StepSize), r.Steps.Sub(1).Div(2)
	from.Energy = energy
	c := foriLoop(tensor.In(r.Steps, int32(0)), r.Steps, carry{z, from, from}, func(i tensor.Value, c carry) carry {
		c.Moving, c.Leaf = splitOrLeapfrog(t, e, r.Metric, size, r.Rotates, c.Moving)
		c.Middle = selectPoint(i.Eq(middle), c.Leaf, c.Middle)
		return c
	})
	energyError := c.Leaf.Energy.Sub(energy)
	u := k.With(rng.PurposeTrajectory).Uniform()
	gains := energyError.IsFinite().And(c.Leaf.LogDensity.Sub(from.LogDensity).Gt(largeGain))
	take := u.Log().Lt(energyError.Neg()).Or(gains)
	return RoundResult{selectPoint(take, c.Leaf, from), selectPoint(take, c.Middle, from), energyError}
}

// selectPoint is either without a branch.
func selectPoint(cond tensor.Value, a, b Point) Point {
	return Point{
		tensor.Select(cond, a.Position, b.Position), tensor.Select(cond, a.Gradient, b.Gradient),
		tensor.Select(cond, a.LogDensity, b.LogDensity), tensor.Select(cond, a.Energy, b.Energy),
	}
}
