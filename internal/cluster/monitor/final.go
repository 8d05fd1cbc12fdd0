package monitor

// This file gives the runs of a cluster their final verdicts. Each coordinator checks its own copy of a run, so a new leader
// has them all.

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// finalPatience is how long after a run's end its statuses wait for the verdict, so that a small run is never seen without.
	finalPatience = time.Second
	// sweepInterval is the time between searches for runs without a verdict.
	sweepInterval = 5 * time.Second
)

// final is what is known of a run that has ended.
type final struct {
	ending Ending
	since  time.Time
	busy   chan struct{} // held during refresh; guards the fields below

	run      *store.Run // as in the directory; nil before it has been read, and after the verdict is settled
	reviewed bool       // run has the checks of workers, or will get none
	job      *job       // nil if the verdict was stored

	found   atomic.Pointer[finding]
	settled atomic.Bool // found will not change
}

// Serve gives a verdict to every run that ends, and to those of earlier versions, until ctx ends.
func (m *Monitor) Serve(ctx context.Context, src Source) {
	for ctx.Err() == nil {
		for _, run := range slices.Backward(src.Runs()) {
			if ctx.Err() == nil {
				m.final(ctx, src, run, time.Time{})
			}
		}
		_ = concurrent.Sleep(ctx, sweepInterval) // the loop checks ctx
	}
}

// final returns what is known of a run's final verdict, and starts what is missing. It waits for that until the deadline,
// after which it only consults its memory; a zero deadline neither waits nor expires. The result is zero for an active run.
func (m *Monitor) final(ctx context.Context, src Source, run transport.RunID, deadline time.Time) finding {
	_, ending, err := src.Ledger(run)
	if err != nil || ending.State == "" {
		return finding{}
	}
	m.mu.Lock()
	f := m.finals[run]
	if f == nil || f.ending != ending {
		f = &final{ending: ending, since: time.Now(), busy: make(chan struct{}, 1)}
		f.found.Store(&finding{verdict: verdict.Verdict{Pending: verdict.BeingChecked}})
		m.finals[run] = f
	}
	m.mu.Unlock()
	if f.settled.Load() || (!deadline.IsZero() && !time.Now().Before(deadline)) {
		return *f.found.Load()
	}
	waiting, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	if j := m.refresh(ctx, waiting, src, run, f); j != nil {
		patient, cancel := context.WithDeadline(waiting, f.since.Add(finalPatience))
		defer cancel()
		if await(patient, j.done); j.isDone() {
			m.refresh(ctx, waiting, src, run, f)
		}
	}
	return *f.found.Load()
}

// refresh brings f up to date without reading draws, unless another call does so until waiting ends. It returns the check
// that is under way, or nil.
func (m *Monitor) refresh(ctx, waiting context.Context, src Source, run transport.RunID, f *final) *job {
	select {
	case f.busy <- struct{}{}:
	default:
		select {
		case f.busy <- struct{}{}:
		case <-waiting.Done():
			return nil
		}
	}
	defer func() { <-f.busy }()
	if f.settled.Load() {
		return nil
	}
	switch err := m.readFinal(ctx, src, run, f); {
	case errors.Is(err, errNoVerdict):
		f.settle(finding{})
		return nil
	case ctx.Err() != nil || transport.KindOf(err) == transport.Unavailable && err != nil: // blocks are being fetched
		return nil
	case err != nil:
		m.cfg.Log.Debug("failed to read a run for its verdict", "run", string(run), "reason", err.Error())
		f.found.Store(&finding{verdict: verdict.Verdict{Pending: unreadable}})
		return nil
	}
	var found finding
	var stored bool
	if found.verdict, stored = verdict.Stored(f.run); !stored {
		f.job, _ = m.checker.request(m.cfg.Path(run), f.run, func(ctx context.Context, record []byte) error { return src.SaveVerdict(ctx, run, record) })
		m.checker.start()
		if !f.job.isDone() {
			f.found.Store(&finding{verdict: verdict.Verdict{Pending: verdict.BeingChecked}})
			return f.job
		}
		found = f.job.finding()
		found.verdict.AddChecks(f.run)
		found.verdict.NoteMissingChecks(f.run)
	}
	switch {
	case f.job != nil && f.job.err != nil:
		f.found.Store(&found)
	case f.reviewed || !found.verdict.Final:
		f.settle(found)
		m.checker.forget(m.cfg.Path(run))
	default:
		found.verdict.Pending = verdict.BeingReviewed
		f.found.Store(&found)
	}
	return nil
}

// settle sets the last finding. The caller holds busy.
func (f *final) settle(found finding) {
	f.found.Store(&found)
	f.settled.Store(true)
	f.run, f.job = nil, nil
}

// errNoVerdict is for jobs, and for runs without draws.
var errNoVerdict = errors.New("there is nothing to judge")

// readFinal sets f.run and f.reviewed. It records the checks of workers in the directory, where a later process finds them
// without opening their job. The caller holds busy.
func (m *Monitor) readFinal(ctx context.Context, src Source, run transport.RunID, f *final) (err error) {
	if f.run == nil {
		if f.run, err = m.readEnded(ctx, src, run, f.ending); err != nil {
			return err
		}
		v, stored := verdict.Stored(f.run)
		f.reviewed = stored && verdict.HasChecks(f.run, v.Draws)
	}
	if f.reviewed {
		return nil
	}
	checks, pending, err := src.Review(ctx, run)
	if err != nil {
		return err
	}
	if f.reviewed = !pending; checks != nil {
		f.run.SetChecks(checks)
		if err := src.SaveChecks(ctx, run, checks); err != nil { // the disk may be full
			m.cfg.Log.Warn("failed to record a run's checks", "run", string(run), "reason", err.Error())
		}
	}
	return nil
}

// readEnded returns the description of a run, once its directory has recorded the ending.
func (m *Monitor) readEnded(ctx context.Context, src Source, run transport.RunID, ending Ending) (*store.Run, error) {
	ledger, _, err := src.Ledger(run)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(ledger.Heads, func(h store.Head) bool { return h.Blocks > 0 }) {
		return nil, errNoVerdict
	}
	about, err := store.ReadRun(m.cfg.Path(run))
	if err == nil && !about.Schema.SampleStats {
		return nil, errNoVerdict
	}
	if err == nil && about.State == ending.State && about.Seconds.Total == ending.Seconds {
		return about, nil
	}
	if err := src.Flush(ctx, run); err != nil {
		return nil, err
	}
	if about, err = store.ReadRun(m.cfg.Path(run)); err == nil && about.State == store.Running {
		return nil, transport.Errorf(transport.Unavailable, "monitor", "run %s has been resumed", run)
	}
	return about, err
}

// orUntil returns the final verdict or, until there is one, the lasting reasons of a live verdict.
func (f finding) orUntil(live verdict.Verdict) verdict.Verdict {
	if f.verdict.Pending != verdict.BeingChecked {
		return f.verdict
	}
	live.Remove(verdict.Kind.Transient)
	live.Pending = verdict.BeingChecked
	return live
}
