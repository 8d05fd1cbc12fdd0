package kernels

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Tempering is parallel tempering (replica exchange). A chain has replicas with densities reference^(1-β) · target^β,
// for β from 0 to 1. The reference is a wide normal distribution centred on the origin of unconstrained space.
//
// Each transition draws from the reference and sweeps down the ladder: each replica makes a short HMC move, then
// proposes to swap states with the next colder one. The coldest replica is the chain itself, and moves by NUTS.
//
// Sources: Geyer (1991); Syed, Bouchard-Côté, Deligiannidis & Doucet (2022), "Non-reversible parallel tempering", for
// the reference and for tuning the ladder to equal rejection rates.
type Tempering struct {
	NUTS NUTS
	// Replicas is the number of replicas including the cold chain, 3 to 1,024. The default, 0, means min(6 + 5√D, 64).
	Replicas int
	// Reach, > 0, is the minimum standard deviation of the reference. Warmup raises it, per site, to twice the largest
	// root mean square of the site's elements.
	Reach float64
	// Sites are the lengths of the runs of elements that may be exchangeable (label switching). With nil, each element
	// is its own site.
	Sites []int
	// Jumps, if not nil, are made before each draw.
	Jumps *ModeJumps
}

// Validate reports all problems with the configuration, joined in one error.
func (c Tempering) Validate() error {
	problems := []error{c.NUTS.Validate(), validReach(c.Reach)}
	if c.Replicas != 0 && (c.Replicas < 3 || c.Replicas > 1024) {
		problems = append(problems, fmt.Errorf("%d replicas, want 3 … 1024", c.Replicas))
	}
	return errors.Join(problems...)
}

func validReach(reach float64) error {
	if !(reach > 0) || math.IsInf(reach, 1) {
		return fmt.Errorf("reach %v is not a positive number", reach)
	}
	return nil
}

// Batched returns the form of the kernel for chains that run in lanes.
func (c Tempering) Batched() Tempering {
	c.NUTS = c.NUTS.Batched()
	return c
}

// Statistics describes whether a state that started as a reference draw has reached the cold chain, and the running
// estimate of the log evidence.
func (Tempering) Statistics() []tensor.Param { return statistics("arrived", "log_evidence") }

// DefaultReplicas returns the default number of replicas. The number of rungs needed grows as √dim.
func DefaultReplicas(dim int) int { return min(6+int(5*math.Sqrt(float64(dim))), 64) }

// Hot returns the number of replicas other than the cold chain.
func (c Tempering) Hot(dim int) int { return cmp.Or(c.Replicas, DefaultReplicas(dim)) - 1 }

const (
	hotSteps  = 10   // maximum leapfrog steps of a hot replica; the number is uniform
	hotTarget = 0.75 // target acceptance rate of these trajectories
)

// Replica is a position with its untempered log density and gradient. With a leading axis it holds all hot replicas.
type Replica struct {
	Position, Gradient, LogDensity tensor.Value
	Fresh                          tensor.Value // bool[]: it started as a reference draw and has not reached the cold chain yet
}

// TemperingState is the state of Tempering.
type TemperingState struct {
	Cold    NUTSState
	Hot     Replica // H = Replicas - 1 rows
	Tunings Tuning  // H rows
	Ladder  Ladder

	Rung        tensor.Value // i32[], the active replica; H means the cold chain
	Moving      Phase        // its trajectory's end
	StartEnergy tensor.Value // f[]
	Left        tensor.Value // i32[], leapfrog steps remaining
	Steps       tensor.Value // i32[], leapfrog steps of all hot replicas
	Arrived     tensor.Value // bool[]
}

// Current returns the chain's current point.
func (s TemperingState) Current() Point { return s.Cold.Current() }

// Init returns the state of a chain at a position, where all replicas begin.
func (c Tempering) Init(t Target, e bundle.Env, position tensor.Value) TemperingState {
	hot, cold := c.Hot(t.Dim()), c.NUTS.Init(t, e, position)
	at, no, count := cold.Current(), tensor.In(position, false), tensor.In(position, int32(0))
	return TemperingState{
		Cold: cold, Hot: repeated(Replica{position, at.Gradient, at.LogDensity, no}, hot), Tunings: repeated(initialTuning(position), hot),
		Ladder: c.initialLadder(position, hot), Rung: count, Moving: cold.Moving, StartEnergy: at.Energy, Left: count, Steps: count, Arrived: no,
	}
}

// Refresh recomputes the log densities and gradients of all replicas.
func (c Tempering) Refresh(t Target, e bundle.Env, s TemperingState) TemperingState {
	s.Cold = c.NUTS.Refresh(t, e, s.Cold)
	_, at := tensor.Scan(s.Steps, s.Hot.Position, func(n, position tensor.Value) (tensor.Value, Point) { return n, evalPoint(t, e, position) })
	s.Hot.Gradient, s.Hot.LogDensity = at.Gradient, at.LogDensity
	return s
}

// Begin draws from the reference. The first tick evaluates the target there, as a trajectory of length zero.
func (c Tempering) Begin(k rng.Key, t Target, e bundle.Env, p Params, s TemperingState) TemperingState {
	position := k.With(rng.PurposeProposal).Normal(t.Dim()).Mul(s.Ladder.Width)
	none := tensor.ZerosLike(position)
	s.Moving, s.Rung, s.Steps = Phase{position, none, none}, tensor.ZerosLike(s.Rung), tensor.ZerosLike(s.Steps)
	s.Left = s.Steps.Add(1)
	return s
}

// Tick makes a leapfrog step of the active replica.
func (c Tempering) Tick(k rng.Key, t Target, e bundle.Env, p Params, s TemperingState) (TemperingState, tensor.Value) {
	out := tensor.Cond(s.Rung.Lt(s.Ladder.hot()),
		func() tickResult[TemperingState] {
			return tickResult[TemperingState]{c.tickHot(k, t, e, p, s), tensor.In(s.Rung, false)}
		},
		func() tickResult[TemperingState] {
			s := s
			cold, done := c.NUTS.Tick(k, t, e, p, s.Cold)
			s.Cold = cold
			return tickResult[TemperingState]{s, done}
		})
	return out.State, out.Done
}

// tempered is a replica's density. It records the untempered values at the point where it is evaluated.
type tempered struct {
	Target
	beta, width tensor.Value
	seen        Replica
}

func (d *tempered) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, gradient = d.Target.At(e, position)
	d.seen = Replica{Position: position, Gradient: gradient, LogDensity: logDensity}
	at := d.of(d.seen)
	return at.LogDensity, at.Gradient
}

// of tempers the log density and gradient of r.
func (d *tempered) of(r Replica) Point {
	z, rest := r.Position.Div(d.width), d.beta.Neg().Add(1.0)
	return Point{
		Position: r.Position, Gradient: r.Gradient.Mul(d.beta).Sub(z.Div(d.width).Mul(rest)),
		LogDensity: r.LogDensity.Mul(d.beta).Sub(kinetic(z).Mul(rest)),
	}
}

func (s TemperingState) density(t Target) *tempered {
	return &tempered{Target: t, beta: s.Ladder.Beta.Row(s.Rung), width: s.Ladder.Width}
}

// tickHot advances a hot replica. At the end of its trajectory it makes the Metropolis test and attempts a swap with
// the next replica, which then becomes active.
func (c Tempering) tickHot(k rng.Key, t Target, e bundle.Env, p Params, s TemperingState) TemperingState {
	density, tuning := s.density(t), rowOf(s.Tunings, s.Rung)
	moving, leaf := leapfrog(density, e, tuning.params().Metric, tuning.Step, s.Moving)
	s.Moving, s.Left, s.Steps = moving, s.Left.Sub(1), s.Steps.Add(1)
	return tensor.Cond(s.Left.Le(0).Or(leaf.Energy.IsFinite().Not()),
		func() TemperingState {
			seen := density.seen
			s, here := s.acceptMove(k, t, e, Point{seen.Position, seen.Gradient, seen.LogDensity, leaf.Energy})
			return c.exchange(k, t, e, p, swapProposal{s, here, func(s TemperingState, at Replica) TemperingState {
				s.Moving, s.StartEnergy = s.startTrajectory(k, t, at)
				s.Left = uniformInt(uniforms(k.Fold(0).At(s.Rung).With(rng.PurposeJitter), s.StartEnergy)[0], hotSteps).Add(1)
				return s
			}})
		},
		func() TemperingState { return s })
}

// startTrajectory draws a momentum for the active replica, and returns its point in phase space and its energy.
func (s TemperingState) startTrajectory(k rng.Key, t Target, at Replica) (Phase, tensor.Value) {
	return sampleMomentum(k.Fold(0).At(s.Rung).With(rng.PurposeMomentum), rowOf(s.Tunings, s.Rung).params().Metric, s.density(t).of(at))
}

// decisionUniforms returns the uniform numbers for the active replica's Metropolis test and for its swap.
func (s TemperingState) decisionUniforms(k rng.Key) [2]tensor.Value {
	return uniforms(k.With(rng.PurposeSwap).At(s.Rung), s.StartEnergy)
}

// acceptMove makes the active replica's Metropolis test and returns its new state. leaf has the untempered density and
// the replica's energy.
func (s TemperingState) acceptMove(k rng.Key, t Target, e bundle.Env, leaf Point) (TemperingState, Replica) {
	old, first, accept := rowOf(s.Hot, s.Rung), s.Rung.Eq(0), acceptProb(s.StartEnergy.Sub(leaf.Energy))
	end := Replica{leaf.Position, leaf.Gradient, tensor.Select(leaf.Energy.IsFinite(), leaf.LogDensity, math.Inf(-1)), first.Or(old.Fresh)}
	here := either(first.Or(s.decisionUniforms(k)[0].Lt(accept)), end, old)
	s.Tunings = tensor.Cond(e.Warming.And(first.Not()),
		func() Tuning {
			return withRow(s.Tunings, s.Rung, rowOf(s.Tunings, s.Rung).update(s.Ladder.Count, accept.Sub(hotTarget), s.density(t).of(here).Gradient))
		},
		func() Tuning { return s.Tunings })
	return s, here
}

// swapProposal holds the state, the replica that has just moved, and the continuation for the next hot replica after
// the swap.
type swapProposal struct {
	state TemperingState
	here  Replica
	then  func(TemperingState, Replica) TemperingState
}

// exchange attempts a swap with the next replica. If that is the cold chain, it starts the NUTS transition.
func (c Tempering) exchange(k rng.Key, t Target, e bundle.Env, p Params, o swapProposal) TemperingState {
	s := o.state
	hot, cold, rung, u := s.Ladder.hot(), s.Current(), s.Rung, s.decisionUniforms(k)[1]
	s.Rung = rung.Add(1)
	last := s.Rung.Ge(hot)
	there := either(last, Replica{cold.Position, cold.Gradient, cold.LogDensity, tensor.In(last, false)}, rowOf(s.Hot, s.Rung.Min(hot-1)))
	ladder, accept := s.Ladder.proposeSwap(rung, o.here, there)
	swaps := u.Lt(accept)
	next := either(swaps, o.here, there)
	s.Hot, s.Ladder = withRow(s.Hot, rung, either(swaps, there, o.here)), ladder
	return tensor.Cond(last,
		func() TemperingState {
			s := s
			s.Arrived, s.Ladder = next.Fresh, c.afterSweep(s.Ladder, e.Warming, next.Position)
			s.Cold.Proposal = Point{next.Position, next.Gradient, next.LogDensity, cold.Energy}
			if c.Jumps != nil {
				at, steps := c.Jumps.move(k, t, e, s.Cold.Proposal)
				s.Cold.Proposal, s.Steps = at, s.Steps.Add(steps)
			}
			s.Cold = c.NUTS.Begin(k, t, e, p, s.Cold)
			return s
		},
		func() TemperingState {
			s := s
			s.Hot = withRow(s.Hot, s.Rung, next)
			return o.then(s, next)
		})
}

// End finishes the transition and reports the cold chain's diagnostics, plus the leapfrog steps of all replicas.
func (c Tempering) End(s TemperingState) (TemperingState, Info) {
	cold, info := c.NUTS.End(s.Cold)
	s.Cold, info.Steps, info.Own = cold, info.Steps.Add(s.Steps), []tensor.Value{s.Arrived, s.Ladder.LogEvidence}
	return s, info
}

// treeMap applies f to every Value of a struct, like jax.tree.map.
func treeMap[T any](x T, f func(i int, v tensor.Value) tensor.Value) T {
	values := tensor.Flatten(x)
	for i, v := range values {
		values[i] = f(i, v)
	}
	return tensor.Unflatten(x, values)
}

// repeated broadcasts every Value of a struct along a new leading axis of length n.
func repeated[T any](x T, n int) T {
	return treeMap(x, func(_ int, v tensor.Value) tensor.Value {
		return v.ExpandDims(0).BroadcastTo(append([]int{n}, v.Shape()...)...)
	})
}

// rowOf selects a row, i32[], of every Value of a struct.
func rowOf[T any](x T, row tensor.Value) T {
	return treeMap(x, func(_ int, v tensor.Value) tensor.Value { return v.Row(row) })
}

// withRow replaces a row of every Value of a struct.
func withRow[T any](x T, row tensor.Value, by T) T {
	values := tensor.Flatten(by)
	return treeMap(x, func(i int, v tensor.Value) tensor.Value { return v.SetRow(row, values[i]) })
}
