package worker

import (
	"errors"
	"time"

	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/job"
)

// ErrStuck means that the worker has drained itself because a call of XLA does not return. Only the end of the process
// frees the cores or the device that it occupies.
var ErrStuck = errors.New("a computation cannot be interrupted")

// How long an abandoned call may go on before the worker counts as stuck: with an open loop in the model, and without.
const (
	stuckInLoop = time.Second
	stuckAtAll  = 20 * time.Second
)

// newWatchdog returns a watchdog for the programs of a job.
func (w *worker) newWatchdog(j *job.Job) *watchdog.Watchdog {
	return watchdog.New(watchdog.Config{
		LogDensity: j.Bundle.LogDensity, Constrain: j.Bundle.Constrain, Files: j.Sources, Timeout: w.loopTimeout,
		Halted: w.halted.Load, Patient: w.cfg.Cuts != nil, Abandoned: w.abandoned,
	})
}

// abandoned drains a restartable worker unless a call that was left running returns soon.
func (w *worker) abandoned(done <-chan struct{}, endless bool) {
	if !w.cfg.Restartable {
		return
	}
	limit := stuckAtAll
	if endless {
		limit = stuckInLoop
	}
	time.AfterFunc(limit, func() {
		select {
		case <-done:
		default:
			w.stuck.Store(true)
			w.drain(ErrStuck.Error())
		}
	})
}

// afterInterrupt discards a run in which the watchdog has ended a call, since its sessions are unusable, and returns the
// error with which the lease ends. It returns other errors unchanged.
func (w *worker) afterInterrupt(r *run, err error) error {
	e := watchdog.ErrorIn(err)
	if e == nil {
		return err
	}
	w.runs.discard(r)
	switch {
	case e.Endless:
		return e
	case !w.halted.Load(): // the call belonged to an earlier lease
		return unfit{e, 0}
	case e.Loop != "" && w.cfg.InLoop != nil:
		w.cfg.InLoop(e)
	}
	return errStopped
}
