package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// InTurns implements Populous.
func (c Tempering) InTurns(spans []Span) Part {
	c.Sites = nil // they are of the whole position
	return PartOf(trading[TemperingState]{c, c.NUTS, spans, func(_ rng.Key, s TemperingState, at Point) TemperingState {
		s.Cold.Proposal = at
		return s
	}})
}

// InTurns implements Populous. The next particle is any: one of the same descent would be no independent proposal.
func (c SMC) InTurns(spans []Span) Part {
	c.inGibbs = true
	return PartOf(trading[SMCState]{c, c.NUTS, spans, func(k rng.Key, s SMCState, _ Point) SMCState {
		s.Particle = below(uniforms(k, s.Clouds)[0], c.Particles)
		return s
	}})
}

// InTurns implements Populous.
func (c SA) InTurns(spans []Span) Part {
	return PartOf(trading[SAState]{c, DefaultNUTS(), spans, func(_ rng.Key, s SAState, at Point) SAState {
		s.Ensemble = s.Ensemble.with(s.Chosen, at)
		return s
	}})
}

// trading is a kernel under Gibbs whose places, the pool, all have to be draws of one target. That is the density given the other elements as they were at
// some time in warmup, the anchor. A step is one of the pool, whose draw is then exchanged with the chain's place by the Metropolis rule, as between
// replicas (Geyer 1991), and one of NUTS. So the chain comes to the pool's modes as far as these are where the anchor has them.
type trading[S Located] struct {
	pool  Kernel[Params, S, Info]
	nuts  NUTS
	spans []Span
	// settle returns the pool after a step, with a place for that of its draw.
	settle func(k rng.Key, s S, at Point) S
}

type tradingState[S Located] struct {
	Chain  NUTSState
	Pool   S
	Tuning Tuning       // the pool's
	Anchor tensor.Value // f[D], a whole position
	Count  tensor.Value // i32[], steps that have begun in warmup, or 1 where there was none
	Pools  tensor.Value // bool[]: it is the pool that moves
	Traded tensor.Value // bool[]
}

const (
	// firstAnchor is the step of warmup at which the anchor moves to the chain's place, and then at each twice as late: the pool needs time to follow.
	firstAnchor = 8
	// poolTarget is the acceptance rate of the pool's own trajectories: high, since no setting reaches it.
	poolTarget = 0.95
)

func (s tradingState[S]) Current() Point { return s.Chain.Current() }

// anchored returns what the pool's turn is about. Its density is without the terms that only others change, which would make it another in each step.
func (c trading[S]) anchored(t Target, e bundle.Env, anchor tensor.Value) given {
	if r, ok := t.(raised); ok {
		t = r.Target
	}
	g := givenTo(c.spans, t, e)
	g.target.position = anchor
	return g
}

func (c trading[S]) Init(t Target, e bundle.Env, position tensor.Value) tradingState[S] {
	g, no := givenTo(c.spans, t, e), tensor.In(position, false)
	own := g.own.of(position)
	return tradingState[S]{c.nuts.Init(t, e, position), c.pool.Init(g.target, g.env, own), untuned(own), g.target.position, tensor.In(position, int32(0)), no, no}
}

// Refresh recomputes the chain's log density and gradient, and the pool's unless it is only for a turn.
func (c trading[S]) Refresh(t Target, e bundle.Env, s tradingState[S]) tradingState[S] {
	if s.Chain = c.nuts.Refresh(t, e, s.Chain); !e.Warming.IsValid() {
		g := c.anchored(t, e, s.Anchor)
		s.Pool = c.pool.Refresh(g.target, g.env, s.Pool)
	}
	return s
}

func (c trading[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s tradingState[S]) tradingState[S] {
	n, old := s.Count, s
	s = tensor.Cond(n.Eq(0).Or(e.Warming.And(n.Ge(firstAnchor)).And(n.And(n.Sub(1)).Eq(0))),
		func() tradingState[S] {
			s := old
			s.Anchor = givenTo(c.spans, t, e).target.position
			g := c.anchored(t, e, s.Anchor)
			s.Pool = c.pool.Refresh(g.target, g.env, s.Pool)
			return s
		},
		func() tradingState[S] { return old })
	g := c.anchored(t, e, s.Anchor)
	s.Pool = c.pool.Begin(k.Fold(poolPart), g.target, g.env, s.Tuning.params(), s.Pool)
	s.Count, s.Pools = n.Add(e.Warming.Convert(tensor.I32)).Max(1), tensor.In(n, true)
	return s
}

// Parts of a key: beyond those of the blocks of Gibbs.
const poolPart, tradePart = 1 << 20, 1<<20 + 1

func (c trading[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s tradingState[S]) (tradingState[S], tensor.Value) {
	out := tensor.Cond(s.Pools,
		func() ticked[tradingState[S]] {
			s, g := s, c.anchored(t, e, s.Anchor)
			pool, done := c.pool.Tick(k.Fold(poolPart), g.target, g.env, s.Tuning.params(), s.Pool)
			s.Pool = pool
			next := tensor.Cond(done, func() tradingState[S] { return c.trade(k, t, e, p, s) }, func() tradingState[S] { return s })
			return ticked[tradingState[S]]{next, tensor.In(done, false)}
		},
		func() ticked[tradingState[S]] {
			s := s
			chain, done := c.nuts.Tick(k, t, e, p, s.Chain)
			s.Chain = chain
			return ticked[tradingState[S]]{s, done}
		})
	return out.State, out.Done
}

// trade ends the pool's step, offers its draw to the chain, and has that begin to move.
func (c trading[S]) trade(k rng.Key, t Target, e bundle.Env, p Params, s tradingState[S]) tradingState[S] {
	pool, info := c.pool.End(s.Pool)
	g, here, there, old := c.anchored(t, e, s.Anchor), s.Current(), pool.Current(), s.Tuning
	s.Tuning = tensor.Cond(e.Warming,
		func() Tuning {
			return old.after(s.Count.Convert(old.Step.DType()), info.AcceptanceRate.Sub(poolTarget), there.Gradient)
		},
		func() Tuning { return old })
	taken, left := arrive(t, e, g.own.into(here.Position, there.Position)), arrive(g.target, g.env, g.own.of(here.Position))
	accept := probability(taken.LogDensity.Sub(here.LogDensity).Add(left.LogDensity.Sub(there.LogDensity)))
	own := k.Fold(tradePart)
	s.Traded, s.Pools = uniforms(own.With(rng.PurposeSwap), accept)[0].Lt(accept), tensor.In(accept, false)
	s.Pool, s.Chain.Proposal = c.settle(own.With(rng.PurposeJitter), pool, either(s.Traded, left, there)), either(s.Traded, taken, here)
	s.Chain = c.nuts.Begin(k, t, e, p, s.Chain)
	return s
}

// End tells of the chain's trajectory, with the evaluations of the pool. What the pool tells of itself is that of Tempering or SMC: a place has arrived if
// the chain took it, and the evidence given the anchor is not the model's.
func (c trading[S]) End(s tradingState[S]) (tradingState[S], Info) {
	chain, info := c.nuts.End(s.Chain)
	_, pool := c.pool.End(s.Pool)
	s.Chain, info.Steps, info.Diverging = chain, info.Steps.Add(pool.Steps).Add(2), info.Diverging.Or(pool.Diverging)
	if len(pool.Own) > 0 {
		info.Own = append([]tensor.Value{pool.Own[0].And(s.Traded), tensor.In(info.LogDensity, math.NaN())}, pool.Own[2:]...)
	}
	return s, info
}
