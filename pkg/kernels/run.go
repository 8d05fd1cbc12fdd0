package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// loopState is the carry of the loop over ticks.
type loopState[S, A any] struct {
	Chain Chain[S, A]
	Left  tensor.Value // i32[], ticks remaining
}

// run traces Programs.Run. Each iteration is one tick of the kernel, preceded by Begin if no transition is in progress
// and followed by End if the kernel reports done. So no chain waits for another, and a call can stop and resume at any
// tick.
func (c Spec[P, S, A]) run(p *Programs[S, A]) (*tensor.Func, error) {
	control := []tensor.Param{
		{Name: "Control.Ticks", DType: tensor.I32}, {Name: "Control.Until", DType: tensor.U32}, {Name: "Control.Every", DType: tensor.I32},
		{Name: "Control.Phase", DType: tensor.I32}, {Name: "Control.Seed", DType: tensor.U64}, {Name: "Control.Chain", DType: tensor.U32},
	}
	chain := paramsOf("", p.Chain)
	in := append(append(control, chain...), c.Data...)
	f, err := tensor.Trace(c.Name+"_run", c.Float, in, func(v []tensor.Value) []tensor.Value {
		ctl := Control{v[0], v[1], v[2], v[3], v[4], v[5]}
		data := ControlInputs + len(chain)
		env := c.Env(v[data:])
		p.Chain = tensor.Unflatten(p.Chain, v[ControlInputs:data])
		begin := p.Chain
		holding, ok := any(c.Kernel).(RowCache[S])
		if ok {
			begin.State = holding.Recall(c.Target, env, begin.State, begin.Buffers.Held)
			begin.Buffers.Held = ResidentRows{}
		}
		ticks := ctl.Ticks
		if env.Accelerator { // a counter for each chain fuses with its other scalars; a shared one takes a kernel of its own
			ticks = tensor.Select(begin.Counts.Row.Ge(0), ticks, 0)
		}
		end := tensor.While(loopState[S, A]{begin, ticks},
			func(t loopState[S, A]) tensor.Value { return c.continues(ctl, t) },
			func(t loopState[S, A]) loopState[S, A] {
				return loopState[S, A]{c.tick(ctl, env, t.Chain), t.Left.Sub(1)}
			})
		if ok {
			end.Chain.State, end.Chain.Buffers.Held = holding.Forget(end.Chain.State)
		}
		return tensor.Flatten(end.Chain)
	})
	return named(f, namesOf(chain)), err
}

func (c Spec[P, S, A]) continues(ctl Control, t loopState[S, A]) tensor.Value {
	n := t.Chain.Counts
	mayBegin := n.Draw.Lt(ctl.Until).And(n.Row.Lt(c.Capacity))
	goesOn := t.Left.Gt(0).And(t.Chain.Running.Or(mayBegin))
	if s, ok := any(t.Chain.State).(Requester); ok {
		goesOn = goesOn.And(s.Asks().Open.Not())
	}
	if s, ok := any(t.Chain.State).(Fetcher); ok {
		if f, _ := s.Fetches(); f.Open.IsValid() {
			goesOn = goesOn.And(f.Open.Not())
		}
	}
	return goesOn
}

// tick is one iteration of the loop.
func (c Spec[P, S, A]) tick(ctl Control, env bundle.Env, x Chain[S, A]) Chain[S, A] {
	key := rng.Key{Seed: ctl.Seed, Chain: ctl.Chain, Draw: x.Counts.Draw, Rolled: c.Rolled}
	params := c.Adapt.Params(x.Adapt)
	env.Warming = ctl.Phase.Ne(0)
	if c.Early != nil {
		env.Early = c.Early(ctl.Phase)
	}
	old := x.State
	state := tensor.Cond(x.Running,
		func() S { return old },
		func() S { return c.Kernel.Begin(key, c.Target, env, params, old) })
	state, done := c.Kernel.Tick(key, c.Target, env, params, state)
	x.State = state
	if c.Abreast {
		return c.finishBatched(ctl, env, x, done)
	}
	return tensor.Cond(done,
		func() Chain[S, A] { return c.finish(ctl, env, x) },
		func() Chain[S, A] {
			x.Running = tensor.In(done, true)
			return x
		})
}

// finish ends a transition: it updates adaptation and the counters, and stores the draw unless thinning drops it.
func (c Spec[P, S, A]) finish(ctl Control, env bundle.Env, x Chain[S, A]) Chain[S, A] {
	state, info := c.end(env, x.State)
	at := state.Current()
	adapt, n := c.updateAdaptation(ctl, x, at, info)
	kept := tensor.Cond(n.Skipped.Eq(ctl.Every),
		func() drawStore {
			return storeDraw(drawStore{x.Buffers, n.Row, n.Skipped}, n.Draw, drawOf(state), info)
		},
		func() drawStore { return drawStore{x.Buffers, n.Row, n.Skipped} })
	n.Draw, n.Row, n.Skipped = n.Draw.Add(1), kept.Row, kept.Skipped
	return Chain[S, A]{state, adapt, tensor.In(n.Row, false), n, kept.Buffers}
}

// end is Kernel.End. A density in the coordinates of a transport map has the map's log Jacobian as a third result. That is
// subtracted, so that a draw's log density is the model's own.
func (c Spec[P, S, A]) end(env bundle.Env, s S) (S, Info) {
	state, info := c.Kernel.End(s)
	if t, ok := c.Target.(bundle.Target); ok && len(t.LogDensity.Out) == 3 {
		info.LogDensity = info.LogDensity.Sub(env.Apply(t.LogDensity, state.Current().Position)[2])
	}
	return state, info
}

// updateAdaptation returns the adaptation state and the counters after a transition, before its draw is stored.
func (c Spec[P, S, A]) updateAdaptation(ctl Control, x Chain[S, A], at Point, info Info) (A, Counts) {
	adapt := tensor.Cond(ctl.Phase.Ne(0),
		func() A {
			return c.Adapt.Update(x.Adapt, ctl.Phase, Transition{info.AcceptanceRate, at, info.Diverging})
		},
		func() A { return x.Adapt })
	n := x.Counts
	n.Skipped = n.Skipped.Add(1)
	n.Leapfrogs = n.Leapfrogs.Add(info.Steps.Convert(tensor.I64))
	n.Divergences = n.Divergences.Add(info.Diverging.Convert(tensor.I64))
	return adapt, n
}

// nowhere is an out-of-range row index; writes to it are dropped.
const nowhere = -1

// writeRow replaces a row, i32[], of to with v.
func writeRow(to, row, v tensor.Value) tensor.Value {
	return to.Scatter(0, row.Reshape(1), v.ExpandDims(0))
}

// transitionEnd is what the end of a transition changes, apart from the buffers.
type transitionEnd[S, A any] struct {
	State   S `tensor:"dynamic"`
	Adapt   A
	Running tensor.Value
	Counts  Counts
	Place   tensor.Value // i32[], buffer row of the draw
}

// finishBatched is the batched form of finish. It runs after every tick and has no effect unless done.
func (c Spec[P, S, A]) finishBatched(ctl Control, env bundle.Env, x Chain[S, A], done tensor.Value) Chain[S, A] {
	state, info := c.end(env, x.State)
	at := state.Current()
	next := tensor.Cond(done,
		func() transitionEnd[S, A] {
			adapt, n := c.updateAdaptation(ctl, x, at, info)
			kept := n.Skipped.Eq(ctl.Every)
			place := tensor.Select(kept, n.Row, nowhere)
			n.Row, n.Skipped = n.Row.Add(kept.Convert(tensor.I32)), tensor.Select(kept, 0, n.Skipped)
			n.Draw = n.Draw.Add(1)
			return transitionEnd[S, A]{state, adapt, tensor.In(n.Row, false), n, place}
		},
		func() transitionEnd[S, A] {
			return transitionEnd[S, A]{x.State, x.Adapt, tensor.In(done, true), x.Counts, tensor.In(done, nowhere)}
		})
	b := x.Buffers
	b.Positions, b.Draws = writeRow(b.Positions, next.Place, drawOf(state)), writeRow(b.Draws, next.Place, x.Counts.Draw)
	stats := tensor.Flatten(b.Stats)
	for i, v := range tensor.Flatten(info) {
		stats[i] = writeRow(stats[i], next.Place, v)
	}
	b.Stats = tensor.Unflatten(b.Stats, stats)
	return Chain[S, A]{next.State, next.Adapt, next.Running, next.Counts, b}
}

// drawStore is the state that storing a draw changes.
type drawStore struct {
	Buffers      Buffers
	Row, Skipped tensor.Value
}

// storeDraw writes a draw to the next row of the buffers, in place.
func storeDraw(q drawStore, draw, position tensor.Value, info Info) drawStore {
	q.Buffers.Positions = q.Buffers.Positions.SetRow(q.Row, position)
	q.Buffers.Draws = q.Buffers.Draws.SetRow(q.Row, draw)
	stats := tensor.Flatten(q.Buffers.Stats)
	for i, v := range tensor.Flatten(info) {
		stats[i] = stats[i].SetRow(q.Row, v)
	}
	q.Buffers.Stats = tensor.Unflatten(q.Buffers.Stats, stats)
	q.Row, q.Skipped = q.Row.Add(1), tensor.ZerosLike(q.Skipped)
	return q
}
