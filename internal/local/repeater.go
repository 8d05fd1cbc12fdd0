package local

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/store"
)

// Repeater makes single-chain runs of one model, in memory and on the calling thread. Runs that differ only in seed and
// initial values share one compiled program, unless they try a transport map. It is safe for concurrent use.
type Repeater struct {
	Model   prepared.Model
	Tracing sync.Locker // held while the model is traced

	made   map[string]*sharedPlan // by Config.Kind; Tracing guards it
	memory memoryBudget
}

// sharedPlan is what runs of the same kind share.
type sharedPlan struct {
	*prepared.Sampler
	program func() (*chain.Program, error)
}

// Run returns the same draws as the function Run, for a configuration with one chain and a seed. It reports the
// completed fraction to done.
func (r *Repeater) Run(ctx context.Context, cfg plan.Config, done func(share float64)) (_ results.Draws, err error) {
	first, start, err := r.prepare(cfg)
	if err != nil {
		return nil, err
	}
	run, err := first.Outline()
	if err == nil {
		err = checkMemory(first.Sampler, &run)
	}
	if err != nil {
		return nil, err
	}
	program, err := first.program()
	if err != nil {
		return nil, err
	}
	release, err := r.memory.reserve(ctx, first.Sampler, program)
	if err != nil {
		return nil, err
	}
	defer release()
	program, run.Seed = program.WithSeed(*cfg.Seed), *cfg.Seed
	defer func() { err = errors.Join(err, program.Close()) }()
	return first.sample(ctx, cfg, program, start, run, done)
}

// sample runs one chain to completion.
func (p *sharedPlan) sample(ctx context.Context, cfg plan.Config, program *chain.Program, start chain.Start, run store.Run,
	done func(share float64)) (_ results.Draws, err error) {
	w, err := program.NewWorker()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	mem, alone := results.NewMemory(run), []*chain.Chain{program.NewChain(0, start)}
	c, seconds := alone[0], &mem.Run().Seconds
	goal := chain.Goal{Draws: cfg.Draws, Slice: 100 * time.Millisecond, Window: true, Stop: func() bool { return ctx.Err() != nil }}
	for !c.Done(goal.Draws) {
		began, phase := time.Now(), &seconds.Warmup
		if c.Warm() {
			phase = &seconds.Sampling
		}
		if c.Waiting() {
			err = decide(program, alone, p.Chain.Pooling(1))
		} else {
			err = w.Advance(alone, goal, memorySink{mem, program})
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("interrupted: %w", context.Cause(ctx))
		} else if err != nil {
			return nil, check.ExplainStart(p.Sampler, []chain.Start{start}, *cfg.Seed, err)
		}
		*phase += store.Float(time.Since(began).Seconds())
		done(float64(c.Totals().Transitions) / float64(max(1, cfg.Warmup+cfg.Draws*cfg.Thin)))
	}
	mem.Run().State = store.Done
	return mem, nil
}

// prepare returns a run's shared program and its start.
func (r *Repeater) prepare(cfg plan.Config) (*sharedPlan, chain.Start, error) {
	r.Tracing.Lock()
	defer r.Tracing.Unlock()
	kind, err := prepared.CacheKey(cfg)
	if err != nil {
		return nil, chain.Start{}, err
	}
	if first := r.made[kind]; first != nil && first.DependsOnSeed() && *first.Config.Seed != *cfg.Seed {
		kind = fmt.Sprint(kind, *cfg.Seed)
	}
	if first := r.made[kind]; first != nil {
		start, err := first.StartOf(cfg.Init)
		return first, start, err
	}
	p, err := prepared.New(cfg, r.Model)
	if err != nil {
		return nil, chain.Start{}, err
	}
	if r.made == nil {
		r.made = map[string]*sharedPlan{}
	}
	r.made[kind] = &sharedPlan{p, compileLazily(p).program}
	return r.made[kind], p.Starts[0], nil
}

// Close frees the programs. No Run may be under way.
func (r *Repeater) Close() (err error) {
	for _, first := range r.made {
		if p, e := first.program(); e == nil {
			err = errors.Join(err, p.Close())
		}
	}
	return err
}
