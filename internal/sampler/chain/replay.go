package chain

import (
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Replayer repeats transitions of a finished run to find where they diverged, which the sampler does not record. After
// warmup, a transition of NUTS or HMC depends only on the previous draw, the adapted parameters and the counters of its
// random numbers. It is not safe for concurrent use.
type Replayer struct {
	p      *Program // with no compiled programs: it only reads checkpoints
	run    *compiled.Evaluator
	warmup uint32 // transitions of the loaded chain
}

// Parameters of the replay program. The columns follow the adaptation state.
const (
	replaySeed = iota
	replayChain
	replayDraw
	replayPosition
	replayAdapt
)

// NewReplayer compiles a Replayer for the run of Compile with the same arguments. It returns nil if the kernel passes
// more than a point from one transition to the next.
func NewReplayer(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, cfg Config) (*Replayer, error) {
	t, err := newTracer(b, cfg, len(columns), 1, false)
	if err != nil {
		return nil, err
	}
	k, err := t.kernel()
	if err != nil || k.replay == nil {
		return nil, err
	}
	f, err := k.replay()
	if err != nil {
		return nil, err
	}
	r := &Replayer{p: &Program{cfg: cfg, bundle: b, layout: k.layout, windows: k.windows}}
	if r.run, err = compiled.NewEvaluator(eng, f, columns...); err != nil {
		return nil, err
	}
	if err := r.run.Put(replaySeed, u64Bytes(cfg.Seed)); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// Load selects a chain, given any of its checkpoints after warmup.
func (r *Replayer) Load(index int, version uint32, checkpoint []byte) error {
	c := r.p.NewChain(index, Start{})
	if err := c.RestoreState(version, checkpoint); err != nil {
		return err
	}
	r.warmup = c.warmupEnd()
	err := r.run.Put(replayChain, u32Bytes(uint32(index)))
	for k, i := range r.p.layout.adapt {
		if part := c.part(i); part != nil {
			err = errors.Join(err, r.run.Put(replayAdapt+k, part))
		}
	}
	return err
}

// Divergence repeats the transitions from the position of the previous draw to a kept draw. It returns the position at
// which the last of them diverged, or nil if that did not diverge.
func (r *Replayer) Divergence(draw int, previous []float64) ([]float64, error) {
	index := u32Bytes(r.warmup + uint32(draw*r.p.cfg.Thin))
	if err := errors.Join(r.run.Put(replayDraw, index), r.run.PutFloats(replayPosition, previous), r.run.Run()); err != nil {
		return nil, err
	}
	if out := r.run.Results(); out[0].Bits[0] != 0 {
		return out[1].Float64s(), nil
	}
	return nil, nil
}

// Close frees the program.
func (r *Replayer) Close() error { return r.run.Close() }

// traceReplay traces thin transitions: (seed, chain, draw, position, Adapt, columns…) → (whether the last one diverged,
// the last position that it evaluated). like gives the structure of Adapt.
func traceReplay[A any](spec kernels.Spec[kernels.Params, kernels.Located, A], like A, l *layout, thin int) (*tensor.Func, error) {
	params := []tensor.Param{
		{Name: "seed", DType: tensor.U64}, {Name: "chain", DType: tensor.U32}, {Name: "draw", DType: tensor.U32},
		{Name: "position", DType: spec.Float, Shape: []int{l.dimension}},
	}
	for _, i := range l.adapt {
		params = append(params, l.params[i])
	}
	type carry struct {
		State            kernels.Located `tensor:"dynamic"`
		Draw, Done, Last tensor.Value
	}
	return tensor.Trace("replay", spec.Float, append(params, spec.Data...), func(v []tensor.Value) []tensor.Value {
		k, e, no := spec.Kernel, spec.Env(v[len(params):]), tensor.In(v[0], false)
		e.Warming, e.Early = no, no
		adapted := spec.Adapt.Params(tensor.Unflatten(like, v[replayAdapt:len(params)]))
		end := tensor.While(carry{k.Init(spec.Target, e, v[replayPosition]), v[replayDraw], no, v[replayPosition]},
			func(c carry) tensor.Value { return c.Draw.Lt(v[replayDraw].Add(thin)) },
			func(c carry) carry {
				key := rng.Key{Seed: v[replaySeed], Chain: v[replayChain], Draw: c.Draw}
				c.State, c.Draw, c.Done = k.Begin(key, spec.Target, e, adapted, c.State), c.Draw.Add(1), no
				return tensor.While(c, func(c carry) tensor.Value { return c.Done.Not() }, func(c carry) carry {
					c.State, c.Done = k.Tick(key, watchedTarget{spec.Target, &c.Last}, e, adapted, c.State)
					return c
				})
			})
		_, info := k.End(end.State)
		return []tensor.Value{info.Diverging, end.Last}
	})
}

// watchedTarget notes the position at which it is evaluated.
type watchedTarget struct {
	kernels.Target
	position *tensor.Value
}

func (t watchedTarget) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	*t.position = position
	return t.Target.At(e, position)
}
