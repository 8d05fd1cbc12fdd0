package fitted

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// EnsurePriorCheck checks the draws for prior-data conflict unless the run records a check, and sets the result in the
// run's description in memory. Runs of a cluster, of earlier versions and unfinished ones record none.
func (r *Run) EnsurePriorCheck(ctx context.Context) {
	run, draws := r.Draws.Run(), r.Draws.Len(store.Sampling)
	if run.Schema.SampleStats && draws > 0 && run.CurrentPriorCheck(draws) == nil {
		run.PriorCheck = r.checkPriors(ctx)
	}
}

func (r *Run) checkPriors(ctx context.Context) *store.PriorCheck {
	if OutOfCore(r.Info) {
		return loo.NotChecked(r.Draws, "the data have more rows than fit in memory")
	}
	m, err := r.Model()
	if err != nil {
		return loo.NotChecked(r.Draws, "the model is not available here")
	}
	options := plan.OptionsOf(r.Info)
	options.Chains = true
	b, err := model.Compile(m.Model, options)
	if err == nil {
		err = m.CheckAgainst(r.Info, b, version.Of(wasm.Engine{}))
	}
	if err != nil {
		return loo.NotChecked(r.Draws, err.Error())
	}
	return loo.CheckPriors(ctx, m, b, r.Draws)
}

// RecordChecks checks the priors and tails of a run that was downloaded from a cluster, given the plan that it was
// submitted with. The directory keeps the results, since the model may not be available when it is read again.
func (r *Run) RecordChecks(ctx context.Context, p *prepared.Sampler) error {
	priors, tails := loo.CheckPriors(ctx, p.Model, p.Bundle, r.Draws), CheckTails(ctx, p, r.Draws)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	r.Draws.Run().PriorCheck, r.Draws.Run().TailCheck = priors, tails
	if err := store.SavePriorCheck(r.Dir, priors); err != nil || tails == nil {
		return err
	}
	return store.SaveTailCheck(r.Dir, tails)
}

// Sensitivity returns the power-scaling sensitivities of all parameters (Kallioinen et al. 2024). priors are the sites
// whose priors are scaled; none means all latent sites.
func (r *Run) Sensitivity(ctx context.Context, priors []string) ([]loo.Sensitivity, error) {
	if err := r.RequirePosterior(); err != nil {
		return nil, err
	}
	if OutOfCore(r.Info) {
		return nil, Invalidf("%s has more rows than fit in memory, and sensitivity needs all of them for each draw", r.Name)
	}
	m, err := r.Model()
	if err != nil {
		return nil, err
	}
	ctx, end := r.Busy(ctx, "power-scaling the draws of "+r.Name)
	defer end()
	r.EnsurePriorCheck(ctx)
	list, err := loo.Sensitivities(ctx, m, r.Draws, priors)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Name, err)
	}
	return list, nil
}
