package prepared

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/store"
)

// This file hands the posterior to package explore: for the plan, and again for a finished sampler.

// openExplorer sets explorer. The sampler must have its posterior and its starts.
func (b *builder) openExplorer() {
	b.explorer = explore.New(explore.Target{
		Given:        b.given,
		Model:        b.Model,
		Bundle:       b.Bundle,
		Engines:      b.Engines,
		Threads:      cmp.Or(b.threads, b.given.Threads()),
		Posterior:    b.Posterior,
		HasPosterior: b.posteriorUnavailable() == nil,
		Positions:    new(*b.Sampler).givenPositions, // of a copy, since build changes the starts
		InChains:     b.inChains,
		Separated:    b.separatedRows,
	}, &b.Plan, &b.facts)
}

// givenPositions returns the initial positions that the user has asked for, if any: see initial.Positions.
func (p *Sampler) givenPositions(attempt uint32) ([][]float64, error) {
	if !p.given.HasStart() {
		return nil, nil
	}
	if x := p.restoredFrom; x != nil {
		if attempt > 0 {
			return x.Redrawn, nil
		}
		return x.Positions, nil
	}
	columns := p.Model.Columns
	if p.Run != nil { // the starts of a finished sampler take its columns
		columns = p.Run.Columns
	}
	return initial.Positions(p.Starts[:min(len(p.Starts), audit.MaxStarts)], *p.given.Seed, attempt, columns)
}

// SearchModes audits the posterior for a run that reuses this sampler with other data, or another seed and other starts.
// It returns nil if the run has no audit, and fails only on cancellation.
func (p *Sampler) SearchModes(ctx context.Context, seed uint64, starts []chain.Start) (*store.ModeSearch, error) {
	if p.Config.IsVariational() || p.Facts.Dimension == 0 {
		return nil, nil
	}
	b := &builder{Sampler: new(*p), facts: p.Facts}
	b.given.Context = ctx
	b.given.Seed = &seed
	b.given.Workers = 1 // such runs have a thread each
	b.Starts = starts
	b.openExplorer()
	b.explorer.Search()
	b.considerProposals()
	return b.explorer.ModeSearch, errors.Join(b.explorer.Close(), context.Cause(ctx))
}

// AuditWarmup returns a run's record of the search for modes, amended by Warmup.Modes, of which it must have some. The
// sampler may be Unplanned.
func (p *Sampler) AuditWarmup(ctx context.Context, run *store.Run) (record *store.ModeSearch, err error) {
	dim := p.Bundle.Manifest.Dimension
	misfits := func(m store.WarmupMode) bool { return len(m.Position) != dim }
	if len(p.Config.Transport.Text) > 0 || slices.ContainsFunc(run.Warmup.Modes, misfits) {
		return nil, errors.New("the modes of warmup are not in the model's coordinates")
	}
	b := p.reopen()
	b.given.Context = ctx
	b.given.Seed = &run.Seed
	b.openExplorer()
	record, err = b.explorer.Amend(run.ModeSearch, run.Warmup.Modes)
	return record, errors.Join(err, b.explorer.Close())
}
