package sink

// This file takes the snapshots of runs from which downloads are served.

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Reviewed is a View that also knows the checks that workers have made of runs.
type Reviewed interface {
	// Checks returns those of a run's present draws, as store.Run.SetChecks takes them, or nil if there are none.
	Checks(ctx context.Context, run transport.RunID) (*store.Run, error)
}

// snapshot returns a snapshot of a run up to its current ledger, with its checks. It sets o.Only and o.Amend.
func (s *Sink) snapshot(ctx context.Context, l View, run transport.RunID, only *transport.Excerpt, o store.SnapshotOptions) (*store.Snapshot, error) {
	ending, err := s.bringUpToDate(ctx, l, run)
	if err != nil {
		return nil, err
	}
	if only == nil || only.Inputs {
		if err := s.copyInputs(ctx, l, run); transport.KindOf(err) == transport.Unavailable {
			return nil, err
		} else if err != nil { // the draws are useful without the inputs
			s.cfg.Log.Warn("serving a run with input files missing", "run", string(run), "reason", err.Error())
		}
	}
	var checks *store.Run
	if reviewed, ok := l.(Reviewed); ok {
		if checks, err = reviewed.Checks(ctx, run); transport.KindOf(err) == transport.Unavailable {
			return nil, err
		} else if err != nil { // the client can make them again
			s.cfg.Log.Warn("serving a run without its checks", "run", string(run), "reason", err.Error())
		}
	}
	s.recordCosts(ctx, run)
	o.Only = excerptOf(only)
	o.Amend = func(r *store.Run) {
		if r.State == store.Running {
			r.Seconds, r.Warmup, r.MadeBy = withChains(r.Seconds, ending), ending.Warmup, ending.MadeBy
			recordEngine(r, ending.Classes)
		}
		if checks != nil {
			r.SetChecks(checks)
		}
	}
	return store.OpenSnapshot(s.cfg.Path(run), o)
}

// bringUpToDate is catchUp, but needs no free space unless the run's outcome is still to be recorded.
func (s *Sink) bringUpToDate(ctx context.Context, l View, run transport.RunID) (Ending, error) {
	ledger, ending, err := l.Ledger(run)
	if err != nil {
		return ending, err
	}
	stored, unread := store.ReadRun(s.cfg.Path(run))
	isRecorded := unread == nil && stored.State == ending.State && stored.Seconds == withChains(stored.Seconds, ending) && uint64(stored.Settings.Draws) >= ledger.Draws
	if isRecorded && store.HasLedger(s.cfg.Path(run)) {
		return ending, nil
	}
	err = s.catchUp(ctx, l, run)
	if !isDiskFull(err) {
		return ending, err
	}
	if unread == nil && stored.State == store.Running && ending.State == "" { // it has the draws of its last ledger file
		return ending, nil
	}
	return ending, fmt.Errorf("the coordinator's disk has no room to record the state of %s: remove other runs with drey rm, or enlarge the disk", run)
}

func isDiskFull(err error) bool {
	cause := trouble.Of(err)
	return cause != nil && cause.Kind == trouble.Disk
}

func excerptOf(only *transport.Excerpt) *store.Excerpt {
	if only == nil {
		return nil
	}
	e := &store.Excerpt{Sites: only.Sites, Stats: only.Stats, Inputs: only.Inputs}
	if only.Warmup {
		e.Phases = append(e.Phases, store.Warmup)
	}
	if only.Sampling {
		e.Phases = append(e.Phases, store.Sampling)
	}
	return e
}

// Size returns the size in bytes of a run's local directory, or 0 if there is none.
func (s *Sink) Size(run transport.RunID) uint64 {
	bytes, err := store.Size(s.cfg.Path(run))
	if err != nil {
		return 0 // only used for display
	}
	return uint64(bytes)
}
