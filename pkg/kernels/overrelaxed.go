package kernels

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Overrelaxed is delayed acceptance, like Surrogate, with antithetic proposals. Successive draws fall on opposite sides
// of the posterior, so they estimate its means better than independent draws.
//
// The chain has two companions, which sample the SurrogateTarget with NUTS. All three are then reflected jointly: the
// chain moves to ⅔ of the companions' sum minus ⅓ of its own position. For a normal target of any mean and covariance
// the reflection preserves the joint density. In general a Metropolis test decides, and on rejection the chain may swap
// with the first companion instead (delayed rejection).
//
// Sources: those of Surrogate; Neal (1998), "Suppressing random walks in Markov chain Monte Carlo using ordered
// overrelaxation"; for delayed rejection, Tierney & Mira (1999), "Some adaptive Monte Carlo methods for Bayesian
// inference".
type Overrelaxed struct {
	NUTS        NUTS
	Transitions int // NUTS transitions per companion and draw; at least 1
}

// Validate reports all problems with the configuration, joined in one error.
func (c Overrelaxed) Validate() error {
	if c.Transitions < 1 {
		return errors.Join(fmt.Errorf("%d transitions, want at least 1", c.Transitions), c.NUTS.Validate())
	}
	return c.NUTS.Validate()
}

// Batched returns the form of the kernel for chains that run in lanes.
func (c Overrelaxed) Batched() Overrelaxed {
	c.NUTS = c.NUTS.Batched()
	return c
}

// Statistics describes the same statistics as Surrogate.
func (Overrelaxed) Statistics() []tensor.Param { return Surrogate{}.Statistics() }

// Points holds n points: positions f[n, D], gradients f[n, D] and log densities f[n].
type Points struct{ Position, Gradient, LogDensity tensor.Value }

// at returns point i with the given energy.
func (p Points) at(i any, energy tensor.Value) Point {
	return Point{p.Position.Row(i), p.Gradient.Row(i), p.LogDensity.Row(i), energy}
}

// with returns the points with point i replaced.
func (p Points) with(i any, x Point) Points {
	return Points{p.Position.SetRow(i, x.Position), p.Gradient.SetRow(i, x.Gradient), p.LogDensity.SetRow(i, x.LogDensity)}
}

// from returns the points from index first onward.
func (p Points) from(first int) Points {
	n := p.LogDensity.Dim(0)
	return Points{p.Position.Slice(0, first, n), p.Gradient.Slice(0, first, n), p.LogDensity.Slice(0, first, n)}
}

// OverrelaxedState is the state of Overrelaxed. Only Chain, Companions, Off and Known persist between transitions.
type OverrelaxedState struct {
	Chain      Point
	Companions Points       // two points
	Off        tensor.Value // f[], the exact term minus its expansion at the chain's position
	Known      tensor.Value // bool[]: Off has been computed
	Next       Points       // the three points if the full data accept the proposal
	Moving     NUTSState
	Resting    tensor.Value // bool[]: no trajectory is in progress
	Ended      tensor.Value // i32[]: trajectories finished in this transition
	Steps      tensor.Value // i32[]: their leapfrog steps
	Diverging  tensor.Value // bool[]: one of them diverged
	Kinetic    tensor.Value // f[], initial kinetic energy of the last one
	Question   HostRequest
	Asked      tensor.Value // bool[]: a request is open, or its response is unread
	Accepted   tensor.Value // bool[]
	Weight     tensor.Value // f[], Off of the last proposal
}

// Current returns the chain's current point.
func (s OverrelaxedState) Current() Point { return s.Chain }

// Asks returns the state's host request.
func (s OverrelaxedState) Asks() HostRequest { return s.Question }

// Init returns the state of a chain at a position. The companions start there too, and trail the chain during warmup.
func (c Overrelaxed) Init(t Target, e bundle.Env, position tensor.Value) OverrelaxedState {
	moving := c.NUTS.Init(t, e, position)
	at := moving.Proposal
	all := func(n int) Points {
		many := func(x tensor.Value) tensor.Value {
			return x.ExpandDims(0).BroadcastTo(append([]int{n}, x.Shape()...)...)
		}
		return Points{many(at.Position), many(at.Gradient), many(at.LogDensity)}
	}
	zero, no, count := tensor.ZerosLike(at.LogDensity), tensor.In(position, false), tensor.In(position, 0)
	values := tensor.ZerosLike(asSurrogate(t).Values(e, position))
	return OverrelaxedState{
		Chain: at, Companions: all(2), Off: zero, Known: no, Next: all(3), Moving: moving, Resting: tensor.In(position, true), Ended: count, Steps: count,
		Diverging: no, Kinetic: zero, Question: HostRequest{no, values, zero}, Asked: no, Accepted: no, Weight: zero,
	}
}

// Refresh recomputes the log densities and gradients, and invalidates the cached exact term.
func (c Overrelaxed) Refresh(t Target, e bundle.Env, s OverrelaxedState) OverrelaxedState {
	no := tensor.In(s.Known, false)
	s.Chain = evalPoint(t, e, s.Chain.Position)
	s.Companions = evalPoints(t, e, s.Companions.Position)
	s.Known, s.Asked, s.Question.Open, s.Resting = no, no, no, tensor.In(no, true)
	return s
}

// evalPoints evaluates the target at positions f[n, D].
func evalPoints(t Target, e bundle.Env, positions tensor.Value) Points {
	type visited struct {
		To tensor.Value // i32[]
		Points
	}
	n := positions.Dim(0)
	none := tensor.ZerosLike(positions)
	out := tensor.While(visited{tensor.In(positions, 0), Points{positions, none, none.Sum(1)}},
		func(v visited) tensor.Value { return v.To.Lt(n) },
		func(v visited) visited {
			return visited{v.To.Add(1), v.with(v.To, evalPoint(t, e, v.Position.Row(v.To)))}
		})
	return out.Points
}

// Begin resets the counters. The first Tick starts the trajectory.
func (c Overrelaxed) Begin(_ rng.Key, _ Target, _ bundle.Env, _ Params, s OverrelaxedState) OverrelaxedState {
	count := tensor.In(s.Ended, 0)
	s.Resting, s.Ended, s.Steps, s.Diverging = tensor.In(s.Resting, true), count, count, tensor.In(s.Diverging, false)
	return s
}

// overrelaxedTick is the result of a tick.
type overrelaxedTick struct {
	State OverrelaxedState
	Done  tensor.Value
}

// Tick makes a leapfrog step (and the proposal, after the last one), requests the exact term at the initial position,
// or makes the final Metropolis test once the response is available.
func (c Overrelaxed) Tick(k rng.Key, t Target, e bundle.Env, p Params, s OverrelaxedState) (OverrelaxedState, tensor.Value) {
	x := asSurrogate(t)
	no := tensor.In(s.Known, false)
	out := tensor.Cond(s.Asked,
		func() overrelaxedTick { return c.accept(k, x, e, s) },
		func() overrelaxedTick {
			return tensor.Cond(s.Known.Or(e.Warming),
				func() overrelaxedTick { return c.move(k, x, e, p, s) },
				func() overrelaxedTick { return overrelaxedTick{s.request(x, e, s.Chain.Position), no} })
		})
	return out.State, out.Done
}

// request asks the host for the exact term at a position.
func (s OverrelaxedState) request(t SurrogateTarget, e bundle.Env, position tensor.Value) OverrelaxedState {
	yes := tensor.In(s.Known, true)
	s.Question, s.Asked = HostRequest{yes, t.Values(e, position), s.Question.Answer}, yes
	return s
}

// move continues a trajectory: the chain's during warmup, and afterwards those of the two companions alternately.
func (c Overrelaxed) move(k rng.Key, t SurrogateTarget, e bundle.Env, p Params, s OverrelaxedState) overrelaxedTick {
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
		func() overrelaxedTick { return c.endTrajectory(k, t, e, begun) },
		func() overrelaxedTick { return overrelaxedTick{begun, ended} })
}

// endTrajectory finishes a trajectory. After the last one it makes the proposal and requests the exact term.
func (c Overrelaxed) endTrajectory(k rng.Key, t SurrogateTarget, e bundle.Env, s OverrelaxedState) overrelaxedTick {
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
					return overrelaxedTick{x.request(t, e, x.Next.Position.Row(0)), no}
				},
				func() overrelaxedTick { return overrelaxedTick{w, no} })
		})
}

// exchanges holds two 3×3 matrices that act on the chain and its companions: the reflection in the plane normal to (2,
// -1, -1), and the same reflection after swapping the chain with the first companion.
var exchanges = [][]float64{
	{-1. / 3, 2. / 3, 2. / 3}, {2. / 3, 2. / 3, -1. / 3}, {2. / 3, -1. / 3, 2. / 3},
	{2. / 3, -1. / 3, 2. / 3}, {2. / 3, 2. / 3, -1. / 3}, {-1. / 3, 2. / 3, 2. / 3},
}

// exchange proposes new points for the chain and its companions. It is reversible with respect to their joint density
// under the surrogate.
func (s OverrelaxedState) exchange(k rng.Key, t Target, e bundle.Env) Points {
	c, chain := s.Companions, s.Chain
	join := func(x, rest tensor.Value) tensor.Value { return tensor.Concat(0, x.ExpandDims(0), rest) }
	now := Points{join(chain.Position, c.Position), join(chain.Gradient, c.Gradient), join(chain.LogDensity, c.LogDensity)}
	swapped := now.with(0, c.at(0, chain.Energy)).with(1, chain)
	there := evalPoints(t, e, tensor.Lift(exchanges).MatMul(now.Position))
	density := now.LogDensity.Sum()
	chance := func(first int) tensor.Value {
		ratio := there.LogDensity.Slice(0, first, first+3).Sum().Sub(density).Min(0.0).Exp()
		return tensor.Select(ratio.IsFinite(), ratio, 0.0)
	}
	reflect, later := chance(0), chance(3)
	words := k.With(rng.PurposeSwap).Block(tensor.In(density, 0))
	first, second := uniform(density, words[0], words[1]), uniform(density, words[2], words[3])
	reflected := Points{there.Position.Slice(0, 0, 3), there.Gradient.Slice(0, 0, 3), there.LogDensity.Slice(0, 0, 3)}
	one := tensor.In(density, 1.0)
	return tensor.Cond(first.Lt(reflect),
		func() Points { return reflected },
		func() Points {
			return tensor.Cond(second.Mul(one.Sub(reflect)).Lt(one.Sub(later)),
				func() Points { return swapped },
				func() Points { return now })
		})
}

// accept makes the Metropolis test with the host's response. It uses the key's first block.
func (c Overrelaxed) accept(k rng.Key, t SurrogateTarget, e bundle.Env, s OverrelaxedState) overrelaxedTick {
	off := s.Question.Answer.Sub(t.Expansion(e, s.Question.Values))
	words := k.With(rng.PurposeProposal).Block(tensor.In(off, 0))
	ratio := off.Sub(s.Off).Min(0.0).Exp()
	// Always leave a point at which the full data have zero likelihood.
	accept := uniform(ratio, words[0], words[1]).Lt(ratio).Or(s.Off.IsFinite().Not().And(off.IsFinite()))
	take := accept.And(s.Known)
	type three struct {
		Chain      Point
		Companions Points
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

// End finishes the transition. After warmup the log density and the energy include the exact term.
func (c Overrelaxed) End(s OverrelaxedState) (OverrelaxedState, Info) {
	_, info := c.NUTS.End(s.Moving)
	info.LogDensity = s.Chain.LogDensity.Add(tensor.Select(s.Known, s.Off, 0.0))
	info.Energy, info.Steps, info.Diverging = s.Kinetic.Sub(info.LogDensity), s.Steps, s.Diverging
	info.Own = []tensor.Value{s.Accepted, s.Weight.Convert(tensor.F64)}
	return s, info
}
