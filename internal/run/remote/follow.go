package remote

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/run/request"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Snapshot is the state of a run and of its cluster's workers.
type Snapshot struct {
	Status  *transport.RunStatus
	Workers []transport.WorkerSummary
	Rows    []transport.HeldRows // the data that each worker holds in a data-parallel run
}

// workerPollInterval is the interval at which a watched cluster's workers are polled.
const workerPollInterval = 2 * time.Second

// Follow shows a run's progress until it ends. It returns its last status, or an error if it has failed.
func Follow(ctx context.Context, conn *client.Client, run transport.RunID, show func(Snapshot)) (*transport.RunStatus, error) {
	var mu sync.Mutex // guards workers and rows
	var workers []transport.WorkerSummary
	var rows []transport.HeldRows
	asking, stop := context.WithCancel(ctx)
	var asker sync.WaitGroup
	defer asker.Wait()
	defer stop()
	asker.Go(func() {
		for {
			if list, err := conn.Workers(asking); err == nil {
				mu.Lock()
				workers = list
				mu.Unlock()
			}
			if list, err := conn.Holdings(asking, run); err == nil {
				mu.Lock()
				rows = list
				mu.Unlock()
			}
			if concurrent.Sleep(asking, workerPollInterval) != nil {
				return
			}
		}
	})
	last, err := watchAttached(ctx, conn, run, func(s *transport.RunStatus) {
		mu.Lock()
		defer mu.Unlock()
		show(Snapshot{Status: s, Workers: workers, Rows: rows})
	})
	if err == nil && last.State == transport.Failed {
		if _, state, err := conn.Request(ctx, run); err == nil && state != nil && !state.HasRun {
			if failure := request.ReadNotes(state.Notes).Failure; failure != nil {
				return nil, &PlanError{Run: run, Failure: *failure}
			}
		}
		return nil, explainFailure(ctx, conn, fmt.Errorf("run %s failed: %s", run, last.Error))
	}
	if err == nil && waitedTooLong(last) {
		return nil, Expired(last)
	}
	return last, err
}

// Expired returns the error of a run that the coordinator has stopped for --max-wait, and nil for any other.
func Expired(s *transport.RunStatus) error {
	if !waitedTooLong(s) {
		return nil
	}
	return fmt.Errorf("run %s was stopped: %s; drey resume %[1]s continues it", s.Run, s.Error)
}

// PlanError is the error of a request whose plan has failed.
type PlanError struct {
	Run     transport.RunID
	Failure request.Failure
}

func (e *PlanError) Error() string { return e.With(nil).Error() }

// With returns the error with its kind, and with the options that it names as fields.
func (e *PlanError) With(v message.Vocabulary) error {
	return message.Errorf("run %s failed: %w", e.Run, e.Failure.Err(v))
}

// watchAttached is Client.Watch, but resumes a run that has paused, as it does while a laptop sleeps.
func watchAttached(ctx context.Context, conn *client.Client, run transport.RunID, f func(*transport.RunStatus)) (*transport.RunStatus, error) {
	for {
		last, err := conn.Watch(ctx, run, f)
		if err != nil || last.State != transport.Stopped {
			return last, err
		}
		if conn.MayChange() != nil { // without the right to resume it, the run has simply ended
			return last, nil
		}
		resumed, err := conn.Attach(ctx, run)
		switch {
		case transport.KindOf(err) == transport.Refused: // likewise
			return last, nil
		case err != nil:
			return nil, err
		case resumed:
			continue
		}
		// Another client may have resumed it first.
		if now, err := conn.Status(ctx, run); err != nil || now.State == transport.Stopped {
			return now, err
		}
	}
}

// waitedTooLong reports whether the coordinator has stopped a run or a job for --max-wait. Its Error then says why it waited.
func waitedTooLong(s *transport.RunStatus) bool { return s.State == transport.Stopped && s.Error != "" }
