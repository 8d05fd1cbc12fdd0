package local

import (
	"context"
	"errors"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// recordChecks checks the draws in a run directory for prior-data conflict, unexplored tails and solver error, and records
// the results in run.json. The plan has the model's programs, which a later reader may be unable to trace. before is the run as this
// process found it: one that was already complete stays untouched. It also reports rejections.
func recordChecks(ctx context.Context, p *prepared.Sampler, w *store.BlockWriter, before *store.Run) error {
	defer concurrent.Stage("checks")()
	if before.State == store.Done && before.Settings.Draws >= w.Run().Settings.Draws {
		return nil
	}
	began := time.Now()
	d, err := results.OpenOwn(w.Dir())
	if err != nil {
		return err
	}
	fitted.Checker{}.Check(ctx, p, d)
	checked := d.Run()
	diagnoseRejections(ctx, p, d, w)
	if err := d.Close(); err != nil || ctx.Err() != nil { // the next summary repeats interrupted checks
		return err
	}
	return w.Update(func(run *store.Run) {
		run.SetChecks(checked)
		run.Seconds.Checks += secondsSince(began)
	})
}

// recordEvidence adds the bridge sampling estimate to the description of a finished run. See recordChecks for
// before.
func recordEvidence(p *prepared.Sampler, w *store.BlockWriter, before *store.Run) error {
	if !p.HasEvidence() || before.State == store.Done && before.Settings.Draws >= w.Run().Settings.Draws {
		return nil
	}
	began := time.Now()
	d, err := results.OpenOwn(w.Dir())
	if err != nil {
		return err
	}
	e := evidence.Estimate(p, d)
	return errors.Join(d.Close(), w.Update(func(run *store.Run) {
		run.Evidence = e
		run.Seconds.Checks += secondsSince(began)
	}))
}
