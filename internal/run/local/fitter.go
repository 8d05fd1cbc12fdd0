package local

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

// Fitter samples one model with many data sets, each on the calling thread, without a coordinator or files. Traced and
// compiled programs are reused for every data set that they suit. It is safe for concurrent use.
type Fitter struct {
	cfg    plan.Config
	checks loo.PriorChecks
	memory memoryBudget

	mu       sync.Mutex // guards the fields below, and tracing
	series   *prepared.Series
	compiled map[string]*lazyProgram // by prepared.Member.Code
}

// lazyProgram is a program that is compiled on first use, with the chain starts that it was compiled for.
type lazyProgram struct {
	program func() (*chain.Program, error)
	starts  []chain.Start
}

// NewFitter returns a Fitter for a configuration, which must have a seed. prepared.Series describes the draws.
func NewFitter(cfg plan.Config) (*Fitter, error) {
	if cfg.Traits().Likelihood != settings.FullLikelihood {
		return nil, message.Errorf("--kernel %s is for a single large data set", cfg.Kernel)
	}
	cfg.Batch, cfg.ShareRows, cfg.SaveWarmup = max(1, cfg.Batch), plan.No, false
	f := &Fitter{cfg: cfg, series: prepared.NewSeries(cfg), compiled: map[string]*lazyProgram{}}
	f.checks.Tracing = &f.mu
	return f, nil
}

// Config returns the configuration of its runs.
func (f *Fitter) Config() plan.Config { return f.cfg }

// Concurrency implements refit.Fitter.
func (f *Fitter) Concurrency() int { return f.cfg.Threads() }

// Close frees the programs. No Fit may be under way.
func (f *Fitter) Close() (err error) {
	for _, s := range f.compiled {
		if p, e := s.program(); e == nil {
			err = errors.Join(err, p.Close())
		}
	}
	return errors.Join(err, f.checks.Close())
}

// Fit implements refit.Fitter.
func (f *Fitter) Fit(ctx context.Context, bind func() (modeldata.Model, error)) (_ results.Draws, err error) {
	p, s, err := f.prepare(bind)
	if err != nil {
		return nil, err
	}
	own := s == nil
	if own {
		s = compileLazily(p.Sampler)
	}
	program, err := s.program()
	if err != nil {
		return nil, err
	}
	if own {
		defer func(first *chain.Program) { err = errors.Join(err, first.Close()) }(program)
	}
	release, err := f.memory.reserve(ctx, p.Sampler, program)
	if err != nil {
		return nil, err
	}
	defer release()
	program = program.WithDataAndSeed(p.Run.Bundle, p.Run.Columns, p.Chain.Seed)
	defer func() { err = errors.Join(err, program.Close()) }()
	d, err := sample(ctx, p, program, s.starts)
	if err != nil {
		return nil, err
	}
	fitted.SeriesChecker(p.Config, &f.checks).Check(ctx, p.Sampler, d)
	return d, nil
}

func compileLazily(p *prepared.Sampler) *lazyProgram {
	return &lazyProgram{sync.OnceValues(func() (*chain.Program, error) {
		return chain.Compile(p.Engines.Main, p.Run.Bundle, p.Run.Columns, p.Chain, p.Starts)
	}), p.Starts}
}

// prepare returns the plan of a model, and its cached program; nil if the cache is full, or no other plan can use it.
func (f *Fitter) prepare(bind func() (modeldata.Model, error)) (p prepared.Member, _ *lazyProgram, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	m, err := bind()
	if err != nil {
		return p, nil, err
	}
	if p, err = f.series.Plan(m); err != nil {
		return p, nil, err
	}
	if p.Code != "" && f.compiled[p.Code] == nil && len(f.compiled) < prepared.MaxCached {
		f.compiled[p.Code] = compileLazily(p.Sampler)
	}
	return p, f.compiled[p.Code], nil
}

// sample runs all chains of a plan to completion, on a program that was compiled for equivalent starts.
func sample(ctx context.Context, p prepared.Member, program *chain.Program, starts []chain.Start) (_ results.Draws, err error) {
	w, err := program.NewWorker()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	chains, mem := make([]*chain.Chain, len(starts)), results.NewMemory(p.Outlined)
	for i := range chains {
		chains[i] = program.NewChain(i, chain.Start{Init: starts[i].Init, Given: p.Starts[i].Given})
	}
	goal := chain.Goal{Draws: p.Config.Draws, Slice: time.Hour, Stop: func() bool { return ctx.Err() != nil }}
	err = w.Complete(chains, p.Batch, p.Chain.Pooling(len(chains)), goal, memorySink{mem, program})
	if err = errors.Join(err, context.Cause(ctx)); err != nil {
		return nil, err
	}
	run := mem.Run()
	run.State = store.Done
	for _, c := range chains {
		t, n := c.Totals(), &run.Counts
		n.Leapfrogs, n.WarmupLeapfrogs, n.Divergences = n.Leapfrogs+t.Leapfrogs, n.WarmupLeapfrogs+t.WarmupLeapfrogs, n.Divergences+t.Divergences
	}
	modes := chains[0].WarmupModes()
	if d := chains[0].Decision(); d != nil && (len(d.Suspects) > 0 || len(modes) > 0) {
		warmup := int(chains[0].Totals().Transitions) - p.Config.Draws*p.Config.Thin
		run.Warmup = &store.Warmed{Transitions: warmup, Suspects: d.Suspects, Modes: modes}
	}
	run.Evidence = evidence.Estimate(p.Sampler, mem)
	return mem, nil
}

// memorySink is a chain sink that keeps draws in memory.
type memorySink struct {
	to      *results.Memory
	program *chain.Program
}

func (k memorySink) Append(b *chain.Batch) error {
	block := store.Block{Chain: b.Chain, Chains: 1, Phase: store.Sampling, Draws: b.Len}
	if b.Warmup {
		block.Phase = store.Warmup
	}
	for i, s := range k.program.Statistics() {
		block.Columns = append(block.Columns, bytes.Clone(b.Stats[i][:b.Len*s.Type.Size()]))
	}
	for i, s := range k.to.Run().Schema.Sites {
		block.Columns = append(block.Columns, bytes.Clone(b.Values[i][:b.Len*s.Size()*s.DType.Size()]))
	}
	k.to.Add(&block)
	return nil
}
