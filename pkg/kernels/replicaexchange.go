package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// AsGibbsBlock implements PopulationKernel.
func (c Tempering) AsGibbsBlock(spans []Span) AnyKernel {
	c.Sites = nil // they refer to the full position
	return Erase(replicaExchange[TemperingState]{c, c.NUTS, spans, func(_ rng.Key, s TemperingState, at Point) TemperingState {
		s.Cold.Proposal = at
		return s
	}})
}

// AsGibbsBlock implements PopulationKernel. The next particle is chosen at random, because one with the same ancestor
// would not be an independent proposal.
func (c SMC) AsGibbsBlock(spans []Span) AnyKernel {
	c.inGibbs = true
	return Erase(replicaExchange[SMCState]{c, c.NUTS, spans, func(k rng.Key, s SMCState, _ Point) SMCState {
		s.Particle = uniformInt(uniforms(k, s.Clouds)[0], c.Particles)
		return s
	}})
}

// AsGibbsBlock implements PopulationKernel.
func (c SA) AsGibbsBlock(spans []Span) AnyKernel {
	return Erase(replicaExchange[SAState]{c, DefaultNUTS(), spans, func(_ rng.Key, s SAState, at Point) SAState {
		s.Ensemble = s.Ensemble.with(s.Chosen, at)
		return s
	}})
}

// replicaExchange runs a population kernel within Gibbs. The population (the pool) needs a fixed target, so it samples
// the conditional given an anchor: the values that the other elements had at some time during warmup. Each transition
// advances the pool, proposes to swap its draw with the chain's state as in replica exchange (Geyer 1991), and then
// runs NUTS. The chain can reach the pool's modes as long as they lie near their locations under the anchor.
type replicaExchange[S Located] struct {
	pool  Kernel[Params, S, Info]
	nuts  NUTS
	spans []Span
	// settle replaces the pool's last draw with the given point.
	settle func(k rng.Key, s S, at Point) S
}

type replicaExchangeState[S Located] struct {
	Chain  NUTSState
	Pool   S
	Tuning Tuning       // the pool's
	Anchor tensor.Value // f[D], a full position
	Count  tensor.Value // i32[], warmup transitions started; 1 if there was no warmup
	Pools  tensor.Value // bool[]: the pool is active
	Traded tensor.Value // bool[]
}

const (
	// The anchor moves to the chain's position at warmup transition firstAnchor and at every doubling of it, which
	// gives the pool time to follow.
	firstAnchor = 8
	// poolTarget is the target acceptance rate of the pool's own trajectories. It is high because no setting controls
	// it.
	poolTarget = 0.95
)

func (s replicaExchangeState[S]) Current() Point { return s.Chain.Current() }

// anchored returns the pool's conditional. It omits the terms that depend only on other blocks, which would change it
// on every sweep.
func (c replicaExchange[S]) anchored(t Target, e bundle.Env, anchor tensor.Value) blockContext {
	if r, ok := t.(offsetTarget); ok {
		t = r.Target
	}
	g := contextFor(c.spans, t, e)
	g.target.position = anchor
	return g
}

func (c replicaExchange[S]) Init(t Target, e bundle.Env, position tensor.Value) replicaExchangeState[S] {
	g, no := contextFor(c.spans, t, e), tensor.In(position, false)
	own := g.own.of(position)
	return replicaExchangeState[S]{c.nuts.Init(t, e, position), c.pool.Init(g.target, g.env, own), initialTuning(own), g.target.position, tensor.In(position, int32(0)), no, no}
}

// Refresh recomputes the chain's log density and gradient. It also refreshes the pool, unless it is called within a
// Gibbs sweep.
func (c replicaExchange[S]) Refresh(t Target, e bundle.Env, s replicaExchangeState[S]) replicaExchangeState[S] {
	if s.Chain = c.nuts.Refresh(t, e, s.Chain); !e.Warming.IsValid() {
		g := c.anchored(t, e, s.Anchor)
		s.Pool = c.pool.Refresh(g.target, g.env, s.Pool)
	}
	return s
}

func (c replicaExchange[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s replicaExchangeState[S]) replicaExchangeState[S] {
	n, old := s.Count, s
	s = tensor.Cond(n.Eq(0).Or(e.Warming.And(n.Ge(firstAnchor)).And(n.And(n.Sub(1)).Eq(0))),
		func() replicaExchangeState[S] {
			s := old
			s.Anchor = contextFor(c.spans, t, e).target.position
			g := c.anchored(t, e, s.Anchor)
			s.Pool = c.pool.Refresh(g.target, g.env, s.Pool)
			return s
		},
		func() replicaExchangeState[S] { return old })
	g := c.anchored(t, e, s.Anchor)
	s.Pool = c.pool.Begin(k.Fold(poolStream), g.target, g.env, s.Tuning.params(), s.Pool)
	s.Count, s.Pools = n.Add(e.Warming.Convert(tensor.I32)).Max(1), tensor.In(n, true)
	return s
}

// Random streams, numbered beyond those of the Gibbs blocks.
const poolStream, swapStream = 1 << 20, 1<<20 + 1

func (c replicaExchange[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s replicaExchangeState[S]) (replicaExchangeState[S], tensor.Value) {
	out := tensor.Cond(s.Pools,
		func() tickResult[replicaExchangeState[S]] {
			s, g := s, c.anchored(t, e, s.Anchor)
			pool, done := c.pool.Tick(k.Fold(poolStream), g.target, g.env, s.Tuning.params(), s.Pool)
			s.Pool = pool
			next := tensor.Cond(done, func() replicaExchangeState[S] { return c.swap(k, t, e, p, s) }, func() replicaExchangeState[S] { return s })
			return tickResult[replicaExchangeState[S]]{next, tensor.In(done, false)}
		},
		func() tickResult[replicaExchangeState[S]] {
			s := s
			chain, done := c.nuts.Tick(k, t, e, p, s.Chain)
			s.Chain = chain
			return tickResult[replicaExchangeState[S]]{s, done}
		})
	return out.State, out.Done
}

// swap ends the pool's transition, proposes to swap its draw with the chain's state, and starts NUTS.
func (c replicaExchange[S]) swap(k rng.Key, t Target, e bundle.Env, p Params, s replicaExchangeState[S]) replicaExchangeState[S] {
	pool, info := c.pool.End(s.Pool)
	g, here, there, old := c.anchored(t, e, s.Anchor), s.Current(), pool.Current(), s.Tuning
	s.Tuning = tensor.Cond(e.Warming,
		func() Tuning {
			return old.update(s.Count.Convert(old.Step.DType()), info.AcceptanceRate.Sub(poolTarget), there.Gradient)
		},
		func() Tuning { return old })
	taken, left := evalPoint(t, e, g.own.into(here.Position, there.Position)), evalPoint(g.target, g.env, g.own.of(here.Position))
	accept := acceptProb(taken.LogDensity.Sub(here.LogDensity).Add(left.LogDensity.Sub(there.LogDensity)))
	own := k.Fold(swapStream)
	s.Traded, s.Pools = uniforms(own.With(rng.PurposeSwap), accept)[0].Lt(accept), tensor.In(accept, false)
	s.Pool, s.Chain.Proposal = c.settle(own.With(rng.PurposeJitter), pool, either(s.Traded, left, there)), either(s.Traded, taken, here)
	s.Chain = c.nuts.Begin(k, t, e, p, s.Chain)
	return s
}

// End reports the chain's diagnostics, plus the pool's evaluations. It corrects the statistics of Tempering and SMC: a
// state has arrived only if the chain accepted it, and the evidence given the anchor is not the model's.
func (c replicaExchange[S]) End(s replicaExchangeState[S]) (replicaExchangeState[S], Info) {
	chain, info := c.nuts.End(s.Chain)
	_, pool := c.pool.End(s.Pool)
	s.Chain, info.Steps, info.Diverging = chain, info.Steps.Add(pool.Steps).Add(2), info.Diverging.Or(pool.Diverging)
	if len(pool.Own) > 0 {
		info.Own = append([]tensor.Value{pool.Own[0].And(s.Traded), tensor.In(info.LogDensity, math.NaN())}, pool.Own[2:]...)
	}
	return s, info
}
