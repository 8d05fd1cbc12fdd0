package predict

import (
	"context"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
)

// Predictions from a run with many rows, which use none or only some of them.

// UseOutline makes later predictions for new data skip the run's own rows, if its model can be rebuilt without them.
func UseOutline(run *fitted.Run) {
	if run.LoadOutline == nil || !run.Info.Schema.SampleStats {
		return
	}
	// After an error the model is loaded with its rows, which reports the error if it persists.
	m, err := run.LoadOutline(run.Inputs)
	if err != nil || m.Model == nil {
		return
	}
	for _, response := range m.Responses {
		if response.Family == "cox" { // its expected values need the observed times
			return
		}
	}
	if _, err := verify(run.Draws, m, false); err != nil {
		return
	}
	if fitted.OutOfCore(run.Info) || loo.IndependentRows(m, run.Info) == nil {
		run.SetModel(m)
	}
}

// ReplicateSample returns at least the given number of posterior predictive draws, if the run has as many, for a random
// sample of one shard of its rows. The Table of the result has those rows. m is the run's model.
func ReplicateSample(ctx context.Context, run *fitted.Run, m modeldata.Model, draws int) (*fitted.Run, error) {
	if err := run.RequirePosterior(); err != nil {
		return nil, err
	}
	if err := loo.IndependentRows(m, run.Info); err != nil {
		return nil, fmt.Errorf("the rows can't be subsampled: %w", err)
	}
	v, err := verify(run.Draws, m, false)
	if err != nil {
		return nil, err
	}
	rows := m.Columns[0].Shape[0]
	sample, err := m.Gather(ctx, modeldata.RandomRows(rows, shards.Size), func(x *shards.Shard) error {
		chain.AddProgress(ctx, float64(x.Rows)/float64(rows))
		return nil
	})
	if err != nil {
		return nil, err
	}
	p, err := v.predictor(&NewRows{Model: sample})
	if err != nil {
		return nil, err
	}
	p.keepOnly(slices.DeleteFunc(slices.Clone(p.sites), func(s store.Site) bool { return s.Kind != store.Predictive }))
	perChain := min(p.from.Draws, (draws+p.from.Chains-1)/p.from.Chains)
	p.stride, p.from.Draws = p.from.Draws/perChain, perChain
	d, err := p.inMemory(ctx, sample)
	if err != nil {
		return nil, err
	}
	return run.Adopt(d, sample, store.Predictions), nil
}
