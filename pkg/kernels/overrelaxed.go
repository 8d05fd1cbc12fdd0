package kernels

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Overrelaxed is delayed acceptance as Surrogate is, whose proposals lie on the other side of the posterior: so draws tell more of its means than
// independent ones do. The chain has two companions, which stay on the Expanded target and move by NUTS. Then all three change places: by the
// reflection that takes the chain to two thirds of the companions' sum less a third of its own place. On normal targets that leaves the density of the three
// as it is, whatever mean and covariance there are; else a Metropolis choice decides, and where that refuses, the chain and the first companion
// swap. Sources: those of Surrogate; Neal (1998), "Suppressing random walks in Markov chain Monte Carlo using ordered overrelaxation"; for the
// second choice Tierney & Mira (1999), "Some adaptive Monte Carlo methods for Bayesian inference".
type Overrelaxed struct {
	NUTS        NUTS
	Transitions int // of each companion in a step; at least 1
}

// Validate returns an error that joins all problems of the configuration.
func (c Overrelaxed) Validate() error {
	if c.Transitions < 1 {
		return errors.Join(fmt.Errorf("%d transitions, want at least 1", c.Transitions), c.NUTS.Validate())
	}
	return c.NUTS.Validate()
}

// SideBySide returns the kernel for programs of many chains.
func (c Overrelaxed) SideBySide() Overrelaxed {
	c.NUTS = c.NUTS.SideBySide()
	return c
}

// Statistics are those of Surrogate.
func (Overrelaxed) Statistics() []tensor.Param { return Surrogate{}.Statistics() }

// Places are n points of a target: positions f[n, D], gradients f[n, D] and log densities f[n].
type Places struct{ Position, Gradient, LogDensity tensor.Value }

// at returns one of them; its energy is the given one.
func (p Places) at(i any, energy tensor.Value) Point {
	return Point{p.Position.Row(i), p.Gradient.Row(i), p.LogDensity.Row(i), energy}
}

// with returns the places with another one at i.
func (p Places) with(i any, x Point) Places {
	return Places{p.Position.SetRow(i, x.Position), p.Gradient.SetRow(i, x.Gradient), p.LogDensity.SetRow(i, x.LogDensity)}
}

// from returns the places from the first one on.
func (p Places) from(first int) Places {
	n := p.LogDensity.Dim(0)
	return Places{p.Position.Slice(0, first, n), p.Gradient.Slice(0, first, n), p.LogDensity.Slice(0, first, n)}
}

// OverrelaxedState is a chain under Overrelaxed; between steps Chain, Companions, Off and Known count.
type OverrelaxedState struct {
	Chain      Point
	Companions Places       // 2
	Off        tensor.Value // f[], the part less its expansion at the chain's place
	Known      tensor.Value // bool[]: whether Off has been asked for
	Next       Places       // where the three are if all rows accept
	Moving     NUTSState
	Resting    tensor.Value // bool[]: no trajectory is under way
	Ended      tensor.Value // i32[]: trajectories of the step that are done
	Steps      tensor.Value // i32[]: their leapfrog steps
	Diverging  tensor.Value // bool[]: whether one of them did
	Kinetic    tensor.Value // f[], energy that the last one began with
	Question   Question
	Asked      tensor.Value // bool[]: the step waits for an answer, or has it
	Accepted   tensor.Value // bool[]
	Weight     tensor.Value // f[], Off of the last proposal
}

// Current returns the chain's place.
func (s OverrelaxedState) Current() Point { return s.Chain }

// Asks returns the state's question.
func (s OverrelaxedState) Asks() Question { return s.Question }

// Init returns the state of a chain at a position, where its companions are too: in warmup they follow it.
func (c Overrelaxed) Init(t Target, e bundle.Env, position tensor.Value) OverrelaxedState {
	moving := c.NUTS.Init(t, e, position)
	at := moving.Proposal
	all := func(n int) Places {
		many := func(x tensor.Value) tensor.Value {
			return x.ExpandDims(0).BroadcastTo(append([]int{n}, x.Shape()...)...)
		}
		return Places{many(at.Position), many(at.Gradient), many(at.LogDensity)}
	}
	zero, no, count := tensor.ZerosLike(at.LogDensity), tensor.In(position, false), tensor.In(position, 0)
	values := tensor.ZerosLike(expanded(t).Values(e, position))
	return OverrelaxedState{
		Chain: at, Companions: all(2), Off: zero, Known: no, Next: all(3), Moving: moving, Resting: tensor.In(position, true), Ended: count, Steps: count,
		Diverging: no, Kinetic: zero, Question: Question{no, values, zero}, Asked: no, Accepted: no, Weight: zero,
	}
}

// Refresh recomputes log densities and gradients, and has the part asked for again.
func (c Overrelaxed) Refresh(t Target, e bundle.Env, s OverrelaxedState) OverrelaxedState {
	no := tensor.In(s.Known, false)
	s.Chain = arrive(t, e, s.Chain.Position)
	s.Companions = visit(t, e, s.Companions.Position)
	s.Known, s.Asked, s.Question.Open, s.Resting = no, no, no, tensor.In(no, true)
	return s
}

// visit returns the points of a target at positions f[n, D].
func visit(t Target, e bundle.Env, positions tensor.Value) Places {
	type visited struct {
		To tensor.Value // i32[]
		Places
	}
	n := positions.Dim(0)
	none := tensor.ZerosLike(positions)
	out := tensor.While(visited{tensor.In(positions, 0), Places{positions, none, none.Sum(1)}},
		func(v visited) tensor.Value { return v.To.Lt(n) },
		func(v visited) visited {
			return visited{v.To.Add(1), v.with(v.To, arrive(t, e, v.Position.Row(v.To)))}
		})
	return out.Places
}

// Begin leaves it to the first Tick to begin a trajectory.
func (c Overrelaxed) Begin(_ rng.Key, _ Target, _ bundle.Env, _ Params, s OverrelaxedState) OverrelaxedState {
	count := tensor.In(s.Ended, 0)
	s.Resting, s.Ended, s.Steps, s.Diverging = tensor.In(s.Resting, true), count, count, tensor.In(s.Diverging, false)
	return s
}

// overrelaxedTick is a state after a tick.
type overrelaxedTick struct {
	State OverrelaxedState
	Done  tensor.Value
}

// Tick makes a leapfrog step, and what follows from the last one of all; or asks for the part at the chain's first place; or chooses once an answer is there.
func (c Overrelaxed) Tick(k rng.Key, t Target, e bundle.Env, p Params, s OverrelaxedState) (OverrelaxedState, tensor.Value) {
	x := expanded(t)
	no := tensor.In(s.Known, false)
	out := tensor.Cond(s.Asked,
		func() overrelaxedTick { return c.choose(k, x, e, s) },
		func() overrelaxedTick {
			return tensor.Cond(s.Known.Or(e.Warming),
				func() overrelaxedTick { return c.move(k, x, e, p, s) },
				func() overrelaxedTick { return overrelaxedTick{s.ask(x, e, s.Chain.Position), no} })
		})
	return out.State, out.Done
}

// ask opens the question of the part at a position.
func (s OverrelaxedState) ask(t Expanded, e bundle.Env, position tensor.Value) OverrelaxedState {
	yes := tensor.In(s.Known, true)
	s.Question, s.Asked = Question{yes, t.Values(e, position), s.Question.Answer}, yes
	return s
}

// move goes on with a trajectory: in warmup with that of the chain, else with that of a companion, of the two in turn.
func (c Overrelaxed) move(k rng.Key, t Expanded, e bundle.Env, p Params, s OverrelaxedState) overrelaxedTick {
	k = k.FoldAt(s.Ended)
	old := s
	begun := tensor.Cond(s.Resting,
		func() OverrelaxedState {
			next := old
			chain, companion := old.Chain, old.Companions.at(old.Ended.And(1), old.Kinetic)
			next.Moving.Proposal = tensor.Cond(e.Warming, func() Point { return chain }, func() Point { return companion })
			next.Moving = c.NUTS.Begin(k, t, e, p, next.Moving)
			next.Kinetic, next.Resting = next.Moving.StartEnergy.Add(next.Moving.Proposal.LogDensity), tensor.In(old.Resting, false)
			return next
		},
		func() OverrelaxedState { return old })
	moving, ended := c.NUTS.Tick(k, t, e, p, begun.Moving)
	begun.Moving = moving
	return tensor.Cond(ended,
		func() overrelaxedTick { return c.arrived(k, t, e, begun) },
		func() overrelaxedTick { return overrelaxedTick{begun, ended} })
}

// arrived ends a trajectory, and the step's part on the target with the last one.
func (c Overrelaxed) arrived(k rng.Key, t Expanded, e bundle.Env, s OverrelaxedState) overrelaxedTick {
	at := s.Moving.Proposal
	s.Steps, s.Diverging, s.Resting = s.Steps.Add(s.Moving.Steps), s.Diverging.Or(s.Moving.Diverging), tensor.In(s.Resting, true)
	no := tensor.In(s.Known, false)
	return tensor.Cond(e.Warming,
		func() overrelaxedTick {
			w := s
			w.Companions, w.Chain = w.Companions.with(1, w.Companions.at(0, at.Energy)).with(0, w.Chain), at
			return overrelaxedTick{w, tensor.In(no, true)}
		},
		func() overrelaxedTick {
			w := s
			w.Companions, w.Ended = w.Companions.with(w.Ended.And(1), at), w.Ended.Add(1)
			return tensor.Cond(w.Ended.Ge(2*c.Transitions),
				func() overrelaxedTick {
					x := w
					x.Next = x.exchange(k, t, e)
					return overrelaxedTick{x.ask(t, e, x.Next.Position.Row(0)), no}
				},
				func() overrelaxedTick { return overrelaxedTick{w, no} })
		})
}

// exchanges has two times three rows of weights of the chain and its companions: the reflection about the plane to which (2, -1, -1) is normal, and that after
// the chain and the first companion have swapped.
var exchanges = [][]float64{
	{-1. / 3, 2. / 3, 2. / 3}, {2. / 3, 2. / 3, -1. / 3}, {2. / 3, -1. / 3, 2. / 3},
	{2. / 3, -1. / 3, 2. / 3}, {2. / 3, 2. / 3, -1. / 3}, {-1. / 3, 2. / 3, 2. / 3},
}

// exchange returns where the chain and its companions are after they have changed places. The choice leaves the density of the three on the target
// invariant, and is reversible.
func (s OverrelaxedState) exchange(k rng.Key, t Target, e bundle.Env) Places {
	c, chain := s.Companions, s.Chain
	join := func(x, rest tensor.Value) tensor.Value { return tensor.Concat(0, x.ExpandDims(0), rest) }
	now := Places{join(chain.Position, c.Position), join(chain.Gradient, c.Gradient), join(chain.LogDensity, c.LogDensity)}
	swapped := now.with(0, c.at(0, chain.Energy)).with(1, chain)
	there := visit(t, e, tensor.Lift(exchanges).MatMul(now.Position))
	density := now.LogDensity.Sum()
	chance := func(first int) tensor.Value {
		ratio := there.LogDensity.Slice(0, first, first+3).Sum().Sub(density).Min(0.0).Exp()
		return tensor.Select(ratio.IsFinite(), ratio, 0.0)
	}
	reflect, later := chance(0), chance(3)
	words := k.With(rng.PurposeSwap).Block(tensor.In(density, 0))
	first, second := uniform(density, words[0], words[1]), uniform(density, words[2], words[3])
	reflected := Places{there.Position.Slice(0, 0, 3), there.Gradient.Slice(0, 0, 3), there.LogDensity.Slice(0, 0, 3)}
	one := tensor.In(density, 1.0)
	return tensor.Cond(first.Lt(reflect),
		func() Places { return reflected },
		func() Places {
			return tensor.Cond(second.Mul(one.Sub(reflect)).Lt(one.Sub(later)),
				func() Places { return swapped },
				func() Places { return now })
		})
}

// choose takes the answer. Its random number is that of the key's first block.
func (c Overrelaxed) choose(k rng.Key, t Expanded, e bundle.Env, s OverrelaxedState) overrelaxedTick {
	off := s.Question.Answer.Sub(t.Expansion(e, s.Question.Values))
	words := k.With(rng.PurposeProposal).Block(tensor.In(off, 0))
	ratio := off.Sub(s.Off).Min(0.0).Exp()
	// A chain leaves a place where the rows are impossible for any other.
	accept := uniform(ratio, words[0], words[1]).Lt(ratio).Or(s.Off.IsFinite().Not().And(off.IsFinite()))
	take := accept.And(s.Known)
	type three struct {
		Chain      Point
		Companions Places
	}
	old := three{s.Chain, s.Companions}
	now := tensor.Cond(take,
		func() three { return three{s.Next.at(0, old.Chain.Energy), s.Next.from(1)} },
		func() three { return old })
	s.Chain, s.Companions = now.Chain, now.Companions
	s.Off = tensor.Select(take.Or(s.Known.Not()), off, s.Off)
	s.Accepted, s.Weight = take, off
	done := s.Known
	s.Known, s.Asked = tensor.In(off, true), tensor.In(off, false)
	return overrelaxedTick{s, done}
}

// End returns the state between steps and what the step was like. The log density and the energy are those with the part itself, but for warmup.
func (c Overrelaxed) End(s OverrelaxedState) (OverrelaxedState, Info) {
	_, info := c.NUTS.End(s.Moving)
	info.LogDensity = s.Chain.LogDensity.Add(tensor.Select(s.Known, s.Off, 0.0))
	info.Energy, info.Steps, info.Diverging = s.Kinetic.Sub(info.LogDensity), s.Steps, s.Diverging
	info.Own = []tensor.Value{s.Accepted, s.Weight.Convert(tensor.F64)}
	return s, info
}
