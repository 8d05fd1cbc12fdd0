package remote

// This file gives a downloaded run its checks.

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// AwaitReview waits while the cluster checks a run that has ended, and reports whether a download has the checks. It does not
// wait for workers that nothing will start, nor long for checks that a client can make.
// show is told what the review does or waits for, and note why it has failed. Both may be nil.
func AwaitReview(ctx context.Context, conn *client.Client, run transport.RunID, show, note func(string)) (checked bool, err error) {
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var polled time.Time
	lastWork := time.Now()
	state, err := conn.AwaitChecks(waiting, run, func(s *task.State) {
		if show != nil {
			show(s.ChecksNotice)
		}
		if !s.ChecksDelayed {
			lastWork = time.Now()
		} else if time.Since(lastWork) > jobPatience {
			giveUp()
		}
		if time.Since(polled) < workerPollInterval {
			return
		}
		polled = time.Now()
		if about, err := conn.About(ctx); err == nil && !about.Autoscales && len(fleet{WorkerList: about}.live("")) == 0 {
			giveUp()
		}
	})
	if waiting.Err() != nil {
		return false, context.Cause(ctx)
	}
	if err == nil && state != nil && state.ChecksError != "" && note != nil {
		note("the cluster could not check priors and tails: " + state.ChecksError)
	}
	return err == nil && state != nil && state.ChecksError == "", err
}

// CompleteChecks makes and stores the checks that a downloaded run lacks. planned is nil if the cluster has made the plan or
// the checks.
func CompleteChecks(ctx context.Context, r *fitted.Run, planned *prepared.Sampler) (err error) {
	began := time.Now()
	switch {
	case planned != nil:
		err = r.RecordChecks(ctx, fitted.Checker{}, planned)
	case r.EnsureChecks(ctx):
		err = store.SaveChecks(r.Dir, r.Draws.Run())
	default:
		return context.Cause(ctx)
	}
	if err != nil {
		return err
	}
	took := store.Float(time.Since(began).Seconds())
	r.Draws.Run().Seconds.Checks += took
	return store.AddCosts(r.Dir, store.Seconds{Checks: took}, store.DeviceUsage{})
}
