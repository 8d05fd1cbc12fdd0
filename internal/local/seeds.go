package local

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// RunSeeds samples a model once for each seed, in memory and on the calling thread, and passes each run's draws to use.
// The model is traced and compiled once. The draws and checks are those of Run with the same seed, for kernels such as
// nuts whose plan does not depend on the seed and whose program has all rows. A run with a transport map is an error:
// it needs a plan for each seed, so call Run.
func RunSeeds(ctx context.Context, cfg plan.Config, m plan.Model, seeds []uint64, use func(results.Draws) error) (err error) {
	p, err := plan.New(cfg, m)
	if err != nil {
		return err
	}
	if len(p.Config.Map.Text) > 0 {
		return errors.New("runs with a transport map can't share a plan")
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
		program := compiled.WithSeed(run.Seed)
		d, err := sample(ctx, plan.Member{Plan: p, Outlined: run}, program, p.Starts)
		if err == nil {
			d.Run().PriorCheck = loo.CheckPriors(ctx, p.Model, p.Bundle, d)
			d.Run().TailCheck = fitted.CheckTails(ctx, p, d)
			err = errors.Join(use(d), d.Close())
		}
		if err = errors.Join(err, program.Close()); err != nil {
			return err
		}
	}
	return nil
}
