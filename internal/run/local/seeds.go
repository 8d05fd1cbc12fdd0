package local

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
)

// RunSeeds samples a model once for each seed, in memory and on one thread, and passes each run's draws to use. The
// draws and checks are those of Run with the same seed, for kernels such as nuts whose program has all rows. The model is
// traced and compiled once, unless the plan depends on the seed, as it does with a transport map.
func RunSeeds(ctx context.Context, cfg plan.Config, m modeldata.Model, seeds []uint64, use func(results.Draws) error) (err error) {
	p, err := prepared.New(cfg, m)
	if err != nil {
		return err
	}
	if p.DependsOnSeed() {
		return runEachSeed(ctx, cfg, m, seeds, use)
	}
	run, err := p.Outline()
	if err != nil {
		return err
	}
	compiled, err := compileLazily(p).program()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, compiled.Close()) }()
	for _, run.Seed = range seeds {
		if run.ModeSearch, err = p.SearchModes(ctx, run.Seed, p.Starts); err != nil {
			return err
		}
		if p.ChangesPlan(run.ModeSearch) {
			if err := runEachSeed(ctx, cfg, m, []uint64{run.Seed}, use); err != nil {
				return err
			}
			continue
		}
		program := compiled.WithSeed(run.Seed)
		d, err := sample(ctx, prepared.Member{Sampler: p, Outlined: run}, program, p.Starts)
		if err == nil {
			fitted.Checker{}.Check(ctx, p, d)
			err = errors.Join(use(d), d.Close())
		}
		if err = errors.Join(err, program.Close()); err != nil {
			return err
		}
	}
	return nil
}

// runEachSeed is RunSeeds with a plan for each seed.
func runEachSeed(ctx context.Context, cfg plan.Config, m modeldata.Model, seeds []uint64, use func(results.Draws) error) error {
	cfg.Dir, cfg.Workers = "", 1
	for _, seed := range seeds {
		cfg.Seed = &seed
		r, err := Run(ctx, cfg, m, nil)
		if err == nil {
			err = use(r.Draws)
		}
		if r != nil {
			err = errors.Join(err, r.Draws.Close())
		}
		if err != nil {
			return err
		}
	}
	return nil
}
