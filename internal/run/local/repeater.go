package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
)

// Repeater makes single-chain runs of one model, in memory and on the calling thread. Runs that differ only in seed and
// initial values share one plan and compiled program, unless the plan depends on those. It is safe for concurrent use.
type Repeater struct {
	Model   modeldata.Model
	Tracing sync.Locker // held while a plan is made, until it begins to fit a transport map

	made   map[string]*sharedPlan // by CacheKey; Tracing guards it
	memory memoryBudget
}

// sharedPlan is what runs of the same kind share.
type sharedPlan struct {
	*prepared.Sampler
	program func() (*chain.Program, error) // nil if each run compiles its own
	modes   *store.ModeSearch              // of a run that reuses the plan; otherwise nil
}

// Run returns the same draws as the function Run, for a configuration with one chain and a seed. It reports the
// completed fraction to done.
func (r *Repeater) Run(ctx context.Context, cfg plan.Config, done func(share float64)) (_ results.Draws, err error) {
	began := time.Now()
	announce := cfg.OnPlan // also for a plan that an earlier run has made
	cfg.Context, cfg.OnPlan = ctx, nil
	p, start, err := r.prepare(cfg)
	if err != nil {
		return nil, err
	}
	run, err := p.Outline()
	if err == nil {
		err = checkMemory(p.Sampler, &run)
	}
	if err != nil {
		return nil, err
	}
	run.ModeSearch = cmp.Or(p.modes, run.ModeSearch)
	if announce != nil {
		announce(run.Plan)
	}
	run.Seed, run.Seconds.Trace = *cfg.Seed, store.Float(time.Since(began).Seconds())
	program, err := p.programFor(run.Seed)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, program.Close()) }()
	release, err := r.memory.reserve(ctx, p.Sampler, program)
	if err != nil {
		return nil, err
	}
	defer release()
	return p.sample(ctx, program, start, run, done)
}

// programFor returns the program of one run, which the caller closes.
func (p *sharedPlan) programFor(seed uint64) (*chain.Program, error) {
	if p.program == nil {
		cfg := p.Chain
		cfg.Seed = seed
		return chain.Compile(p.Engines.Main, p.Run.Bundle, p.Run.Columns, cfg, p.Starts)
	}
	shared, err := p.program()
	if err != nil {
		return nil, err
	}
	return shared.WithSeed(seed), nil
}

// sample runs one chain to completion.
func (p *sharedPlan) sample(ctx context.Context, program *chain.Program, start chain.Start, run store.Run,
	done func(share float64)) (_ results.Draws, err error) {
	w, err := program.NewWorker()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	mem, alone := results.NewMemory(run), []*chain.Chain{program.NewChain(0, start)}
	c, cfg, seconds := alone[0], &p.Config, &mem.Run().Seconds
	goal := chain.Goal{Draws: cfg.Draws, Slice: 100 * time.Millisecond, Window: true, Stop: func() bool { return ctx.Err() != nil }}
	for !c.Done(goal.Draws) {
		began, phase := time.Now(), &seconds.Warmup
		if c.Warm() {
			phase = &seconds.Sampling
		}
		if c.Waiting() {
			err = program.DecideTogether(alone, p.Chain.Pooling(1))
		} else {
			err = w.Advance(alone, goal, memorySink{mem, program})
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("interrupted: %w", context.Cause(ctx))
		} else if err != nil {
			return nil, check.ExplainStart(p.Sampler, []chain.Start{start}, run.Seed, err)
		}
		*phase += store.Float(time.Since(began).Seconds())
		done(float64(c.Totals().Transitions) / float64(max(1, cfg.Warmup+cfg.Draws*cfg.Thin)))
	}
	mem.Run().State = store.Done
	totals := c.Totals()
	mem.Run().Counts = store.RunCounts{Leapfrogs: totals.Leapfrogs, WarmupLeapfrogs: totals.WarmupLeapfrogs, Divergences: totals.Divergences}
	fitted.ConsoleChecker().Check(ctx, p.Sampler, mem)
	return mem, nil
}

// prepare returns a run's plan and its start.
func (r *Repeater) prepare(cfg plan.Config) (*sharedPlan, chain.Start, error) {
	r.Tracing.Lock()
	unlock := sync.OnceFunc(r.Tracing.Unlock)
	defer unlock()
	key, err := prepared.CacheKey(cfg)
	if err != nil {
		return nil, chain.Start{}, err
	}
	if first := r.made[key]; first != nil {
		start, err := first.StartOf(cfg.Init)
		if err != nil {
			return nil, start, err
		}
		unlock()
		return r.reuse(first, cfg, start)
	}
	p := &sharedPlan{}
	cfg.OnMapFit = unlock // no other run can use this plan, so none needs to wait for it
	if p.Sampler, err = prepared.New(cfg, r.Model); err != nil {
		return nil, chain.Start{}, err
	}
	if p.DependsOnSeed() {
		return p, p.Starts[0], nil
	}
	if p.Run.Surrogate == nil { // a program that makes passes over the rows can't be copied
		p.program = compileLazily(p.Sampler).program
	}
	if r.made == nil {
		r.made = map[string]*sharedPlan{}
	}
	r.made[key] = p
	return p, p.Starts[0], nil
}

// reuse returns the plan of an earlier run with this run's own search for modes, or a new plan if that changes it.
func (r *Repeater) reuse(first *sharedPlan, cfg plan.Config, start chain.Start) (_ *sharedPlan, _ chain.Start, err error) {
	p := *first
	if p.modes, err = p.SearchModes(cfg.Context, *cfg.Seed, []chain.Start{start}); err != nil || !p.ChangesPlan(p.modes) {
		return &p, start, err
	}
	r.Tracing.Lock()
	defer r.Tracing.Unlock()
	own, err := prepared.New(cfg, r.Model)
	if err != nil {
		return nil, start, err
	}
	return &sharedPlan{Sampler: own}, own.Starts[0], nil
}

// Close frees the programs. No Run may be under way.
func (r *Repeater) Close() (err error) {
	for _, first := range r.made {
		if first.program == nil {
			continue
		}
		if p, e := first.program(); e == nil {
			err = errors.Join(err, p.Close())
		}
	}
	return err
}
