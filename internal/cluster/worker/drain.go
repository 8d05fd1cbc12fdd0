package worker

import (
	"context"
	"errors"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
)

// drain asks the worker to release its leases and exit.
func (w *worker) drain(reason string) {
	select {
	case w.signals.drain <- reason:
	default:
	}
}

func (w *worker) draining() bool { return w.signals.draining.Load() }

// shutDown drains the worker gracefully. It lets packs finish their blocks, unless partial blocks are stored, waits as
// long as it can for them to be committed, and releases all leases.
func (w *worker) shutDown(ctx context.Context, reason string) {
	begin := time.Now()
	w.signals.draining.Store(true)
	concurrent.Signal(w.signals.acquire)
	leases := w.held()
	for _, l := range leases {
		l.wake()
	}
	settled := func(l *lease) bool { return l.waiting && !l.hasUncommitted() }
	if w.cfg.Cuts == nil {
		w.awaitAll(leases, begin.Add(drainGrace), settled)
	}
	w.halted.Store(true)
	w.awaitAll(leases, begin.Add(drainTimeout), settled)
	leases = w.held() // first, so that a lease that the loss ends meanwhile is in one of the two lists
	w.reportDeviceLoss(ctx)
	w.release(ctx, leases, reason)
}

// awaitAll waits until a condition holds for every live lease, or until a deadline.
func (w *worker) awaitAll(leases []*lease, until time.Time, is func(*lease) bool) {
	for _, l := range leases {
		_, _ = l.wait(max(0, time.Until(until)), func() bool { return is(l) }) // a lease that has ended counts as done
	}
}

// reportEnd logs why a lease ended. If its pack failed, on this worker or permanently, it tells the coordinator.
func (w *worker) reportEnd(l *lease) {
	cause := context.Cause(l.ctx)
	args := []any{"run", l.Run, "pack", l.Pack, "epoch", l.Epoch, "reason", cause}
	var f failed
	if !errors.As(cause, &f) || isDeviceLoss(cause) { // shutDown reports the loss
		w.cfg.Log.Info("lease ended", args...)
		return
	}
	short, refused := errors.AsType[transport.Shortage](cause)
	var u unfit
	elsewhere, reason := errors.As(cause, &u), cause.Error()
	t, isTrouble := u.error.(*trouble.Error)
	if refused || isTrouble {
		w.cfg.Log.Info("pack refused", args...) // the coordinator tells the run's user
	} else {
		w.cfg.Log.Error("pack failed", args...)
	}
	if refused {
		reason = short.Error() // the coordinator parses it
	} else if isTrouble {
		reason = feature.TroublePrefix + t.Cause + " (" + reason + ")"
	}
	if elsewhere {
		reason = transport.Unfit + reason
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(l.ctx), requestTimeout)
	defer cancel()
	_, err := retry(ctx, func(ctx context.Context) (*transport.Done, error) {
		return ask[*transport.Done](ctx, w, &transport.Release{
			Command: w.command(), Leases: []transport.LeaseRef{l.LeaseRef}, Reason: shorten(reason), Failed: !elsewhere,
		})
	})
	w.logError(l, err)
}

// maxReason is the maximum length in bytes of an error sent to the coordinator.
const maxReason = 4 << 10

// shorten truncates a text to at most maxReason bytes.
func shorten(text string) string {
	if len(text) <= maxReason {
		return text
	}
	return string([]rune(text)[:maxReason/4]) // a rune has at most four bytes
}

// logError logs an error that needs no other handling.
func (w *worker) logError(l *lease, err error) {
	switch {
	case err == nil:
	case l == nil:
		w.cfg.Log.Warn("worker error", "error", err)
	default:
		w.cfg.Log.Warn("worker error", "run", l.Run, "pack", l.Pack, "epoch", l.Epoch, "error", err)
	}
}
