package cli

import (
	"context"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// ensurePriorCheck checks draws for prior-data conflict unless their run records a check, and sets the result in the
// run's description in memory. Runs of a cluster, of earlier versions and those that are still going on record none.
func (c *command) ensurePriorCheck(ctx context.Context, d results.Draws, at place) {
	run, draws := d.Run(), d.Len(store.Sampling)
	if !run.Schema.SampleStats || draws == 0 || run.CurrentPriorCheck(draws) != nil {
		return
	}
	if fitted.OutOfCore(run) {
		run.PriorCheck = loo.NotChecked(d, "the data have more rows than fit in memory")
		return
	}
	m, err := c.modelOf("summary", at, run)
	if err != nil {
		run.PriorCheck = loo.NotChecked(d, "the model is not available here")
		return
	}
	options := plan.OptionsOf(run)
	options.Chains = true
	b, err := model.Compile(m.Model, options)
	if err == nil {
		err = m.CheckAgainst(run, b, version.Of(wasm.Engine{}))
	}
	if err != nil {
		run.PriorCheck = loo.NotChecked(d, err.Error())
		return
	}
	run.PriorCheck = loo.CheckPriors(ctx, m, b, d)
}

// recordPriorCheck checks a run that was fetched into dir from a cluster, with the plan that it was submitted by. The
// directory keeps the result, since the model may not be at hand when it is read again.
func recordPriorCheck(ctx context.Context, p *plan.Plan, d results.Draws, dir string) error {
	check := loo.CheckPriors(ctx, p.Model, p.Bundle, d)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	d.Run().PriorCheck = check
	return store.SavePriorCheck(dir, check)
}
