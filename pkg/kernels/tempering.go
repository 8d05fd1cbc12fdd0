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

// Tempering is replica exchange. A chain has replicas whose densities are reference^(1-β) · target^β, from β = 0 to 1. The reference is a wide
// normal distribution about the origin of unconstrained space. A step draws from it, and goes down the ladder: each replica makes a short
// trajectory and offers its place to the next in exchange. The last one is the chain, and moves by NUTS.
// Sources: Geyer (1991); Syed, Bouchard-Côté, Deligiannidis & Doucet (2022), "Non-reversible parallel tempering", for the reference and for
// ladders whose rungs all refuse as often.
type Tempering struct {
	NUTS NUTS
	// Replicas is their number, the chain included, 3 to 1,024; 0, the default, is 6 + 5√D, and at most 64.
	Replicas int
	// Reach is the least standard deviation of the reference, > 0. It is twice the largest root mean square of a site's elements, if that is more.
	Reach float64
	// Sites are the lengths of the parts of the position whose elements may change places; nil: each element is one.
	Sites []int
	// Jumps are made before each draw; nil: none.
	Jumps *ModeJumps
}

// Validate returns an error that joins all problems of the configuration.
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

// SideBySide returns the kernel for programs of many chains.
func (c Tempering) SideBySide() Tempering {
	c.NUTS = c.NUTS.SideBySide()
	return c
}

// Statistics describes whether a place that began as a draw of the reference has arrived, and the estimate of the log evidence so far.
func (Tempering) Statistics() []tensor.Param { return told("arrived", "log_evidence") }

// ReplicasFor returns the default number of replicas for a position of some length: the rungs that a ladder needs grow with its root.
func ReplicasFor(dim int) int { return min(6+int(5*math.Sqrt(float64(dim))), 64) }

// Hot returns the number of replicas besides the chain, for a position of some length.
func (c Tempering) Hot(dim int) int { return cmp.Or(c.Replicas, ReplicasFor(dim)) - 1 }

const (
	hotSteps  = 10   // leapfrog steps of a replica at most; their number is uniform
	hotTarget = 0.75 // acceptance rate of these trajectories
)

// Replica is a place with what the target, not the replica's density, is there. With a leading axis it is all replicas but the chain.
type Replica struct {
	Position, Gradient, LogDensity tensor.Value
	Fresh                          tensor.Value // bool[]: it began as a draw of the reference and has not been the chain's since
}

// TemperingState is a chain under Tempering.
type TemperingState struct {
	Cold    NUTSState
	Hot     Replica // of H = Replicas - 1
	Tunings Tuning  // likewise
	Ladder  Ladder

	Rung        tensor.Value // i32[], the replica that moves; H: the chain
	Moving      Phase        // its trajectory's end
	StartEnergy tensor.Value // f[]
	Left        tensor.Value // i32[], leapfrog steps to make
	Steps       tensor.Value // i32[], those of all hot replicas
	Arrived     tensor.Value // bool[]
}

// Current returns the chain's place.
func (s TemperingState) Current() Point { return s.Cold.Current() }

// Init returns the state of a chain at a position, where all replicas begin.
func (c Tempering) Init(t Target, e bundle.Env, position tensor.Value) TemperingState {
	hot, cold := c.Hot(t.Dim()), c.NUTS.Init(t, e, position)
	at, no, count := cold.Current(), tensor.In(position, false), tensor.In(position, int32(0))
	return TemperingState{
		Cold: cold, Hot: repeated(Replica{position, at.Gradient, at.LogDensity, no}, hot), Tunings: repeated(untuned(position), hot),
		Ladder: c.firstLadder(position, hot), Rung: count, Moving: cold.Moving, StartEnergy: at.Energy, Left: count, Steps: count, Arrived: no,
	}
}

// Refresh recomputes the log densities and gradients of all replicas.
func (c Tempering) Refresh(t Target, e bundle.Env, s TemperingState) TemperingState {
	s.Cold = c.NUTS.Refresh(t, e, s.Cold)
	_, at := tensor.Scan(s.Steps, s.Hot.Position, func(n, position tensor.Value) (tensor.Value, Point) { return n, arrive(t, e, position) })
	s.Hot.Gradient, s.Hot.LogDensity = at.Gradient, at.LogDensity
	return s
}

// Begin draws from the reference. The first tick is a trajectory of no length, which finds the target there.
func (c Tempering) Begin(k rng.Key, t Target, e bundle.Env, p Params, s TemperingState) TemperingState {
	position := k.With(rng.PurposeProposal).Normal(t.Dim()).Mul(s.Ladder.Width)
	none := tensor.ZerosLike(position)
	s.Moving, s.Rung, s.Steps = Phase{position, none, none}, tensor.ZerosLike(s.Rung), tensor.ZerosLike(s.Steps)
	s.Left = s.Steps.Add(1)
	return s
}

// Tick makes a leapfrog step of the replica whose turn it is.
func (c Tempering) Tick(k rng.Key, t Target, e bundle.Env, p Params, s TemperingState) (TemperingState, tensor.Value) {
	out := tensor.Cond(s.Rung.Lt(s.Ladder.hot()),
		func() ticked[TemperingState] {
			return ticked[TemperingState]{c.warmer(k, t, e, p, s), tensor.In(s.Rung, false)}
		},
		func() ticked[TemperingState] {
			s := s
			cold, done := c.NUTS.Tick(k, t, e, p, s.Cold)
			s.Cold = cold
			return ticked[TemperingState]{s, done}
		})
	return out.State, out.Done
}

// tempered is the density of a replica. It notes what the target is where it is evaluated.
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

// of returns the replica's density at a place.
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

// warmer is the tick of a hot replica. At the end of its trajectory it has a Metropolis choice, and the exchange with the next, which then begins to move.
func (c Tempering) warmer(k rng.Key, t Target, e bundle.Env, p Params, s TemperingState) TemperingState {
	density, tuning := s.density(t), rowOf(s.Tunings, s.Rung)
	moving, leaf := leapfrog(density, e, tuning.params().Metric, tuning.Step, s.Moving)
	s.Moving, s.Left, s.Steps = moving, s.Left.Sub(1), s.Steps.Add(1)
	return tensor.Cond(s.Left.Le(0).Or(leaf.Energy.IsFinite().Not()),
		func() TemperingState {
			seen := density.seen
			s, here := s.chosen(k, t, e, Point{seen.Position, seen.Gradient, seen.LogDensity, leaf.Energy})
			return c.exchange(k, t, e, p, offer{s, here, func(s TemperingState, at Replica) TemperingState {
				s.Moving, s.StartEnergy = s.launched(k, t, at)
				s.Left = below(uniforms(k.Fold(0).At(s.Rung).With(rng.PurposeJitter), s.StartEnergy)[0], hotSteps).Add(1)
				return s
			}})
		},
		func() TemperingState { return s })
}

// launched returns where the trajectory of the replica that moves begins, and its energy.
func (s TemperingState) launched(k rng.Key, t Target, at Replica) (Phase, tensor.Value) {
	return launch(k.Fold(0).At(s.Rung).With(rng.PurposeMomentum), rowOf(s.Tunings, s.Rung).params().Metric, s.density(t).of(at))
}

// luck returns the uniform numbers that decide on the trajectory of the replica that moves, and on its exchange.
func (s TemperingState) luck(k rng.Key) [2]tensor.Value {
	return uniforms(k.With(rng.PurposeSwap).At(s.Rung), s.StartEnergy)
}

// chosen returns the place of the replica that has moved, after its Metropolis choice. leaf has the target's density and the replica's energy.
func (s TemperingState) chosen(k rng.Key, t Target, e bundle.Env, leaf Point) (TemperingState, Replica) {
	old, first, accept := rowOf(s.Hot, s.Rung), s.Rung.Eq(0), probability(s.StartEnergy.Sub(leaf.Energy))
	end := Replica{leaf.Position, leaf.Gradient, tensor.Select(leaf.Energy.IsFinite(), leaf.LogDensity, math.Inf(-1)), first.Or(old.Fresh)}
	here := either(first.Or(s.luck(k)[0].Lt(accept)), end, old)
	s.Tunings = tensor.Cond(e.Warming.And(first.Not()),
		func() Tuning {
			return withRow(s.Tunings, s.Rung, rowOf(s.Tunings, s.Rung).after(s.Ladder.Count, accept.Sub(hotTarget), s.density(t).of(here).Gradient))
		},
		func() Tuning { return s.Tunings })
	return s, here
}

// offer is a state, the place of its replica that has moved, and what the next hot one does at its place after the exchange.
type offer struct {
	state TemperingState
	here  Replica
	then  func(TemperingState, Replica) TemperingState
}

// exchange offers a place to the next replica. If that is the chain, it begins to move.
func (c Tempering) exchange(k rng.Key, t Target, e bundle.Env, p Params, o offer) TemperingState {
	s := o.state
	hot, cold, rung, u := s.Ladder.hot(), s.Current(), s.Rung, s.luck(k)[1]
	s.Rung = rung.Add(1)
	last := s.Rung.Ge(hot)
	there := either(last, Replica{cold.Position, cold.Gradient, cold.LogDensity, tensor.In(last, false)}, rowOf(s.Hot, s.Rung.Min(hot-1)))
	ladder, accept := s.Ladder.offered(rung, o.here, there)
	swaps := u.Lt(accept)
	next := either(swaps, o.here, there)
	s.Hot, s.Ladder = withRow(s.Hot, rung, either(swaps, there, o.here)), ladder
	return tensor.Cond(last,
		func() TemperingState {
			s := s
			s.Arrived, s.Ladder = next.Fresh, c.swept(s.Ladder, e.Warming, next.Position)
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

// End returns the state between steps and what the chain's own trajectory was like, with the leapfrog steps of all replicas.
func (c Tempering) End(s TemperingState) (TemperingState, Info) {
	cold, info := c.NUTS.End(s.Cold)
	s.Cold, info.Steps, info.Own = cold, info.Steps.Add(s.Steps), []tensor.Value{s.Arrived, s.Ladder.LogEvidence}
	return s, info
}

// each returns a struct of Values with f of each.
func each[T any](x T, f func(i int, v tensor.Value) tensor.Value) T {
	values := tensor.Flatten(x)
	for i, v := range values {
		values[i] = f(i, v)
	}
	return tensor.Unflatten(x, values)
}

// repeated returns a struct of Values with a leading axis of n.
func repeated[T any](x T, n int) T {
	return each(x, func(_ int, v tensor.Value) tensor.Value {
		return v.ExpandDims(0).BroadcastTo(append([]int{n}, v.Shape()...)...)
	})
}

// rowOf returns a row, i32[], of such a struct.
func rowOf[T any](x T, row tensor.Value) T {
	return each(x, func(_ int, v tensor.Value) tensor.Value { return v.Row(row) })
}

// withRow returns such a struct with a row replaced.
func withRow[T any](x T, row tensor.Value, by T) T {
	values := tensor.Flatten(by)
	return each(x, func(i int, v tensor.Value) tensor.Value { return v.SetRow(row, values[i]) })
}
