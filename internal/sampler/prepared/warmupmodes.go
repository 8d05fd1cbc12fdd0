package prepared

import (
	"context"
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
)

// This file repeats the audit for the modes that a lockstep warmup has found.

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
	err = chain.Guard(func() (err error) {
		if err := errors.Join(b.analyseStructure(), b.runAudit()); err != nil {
			return err
		}
		record, err = b.audit.Amend(run.ModeSearch, run.Warmup.Modes)
		return err
	})
	return record, errors.Join(err, b.audit.Close())
}
