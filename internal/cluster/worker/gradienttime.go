package worker

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// haltPollInterval is how often a slot that emulates a slow model checks whether the worker has halted.
const haltPollInterval = 100 * time.Millisecond

// emulateGradients waits until n sequential gradients that began at begin have each taken Config.GradientTime. It
// returns errStopped if ctx ends or the worker halts first.
func (w *worker) emulateGradients(ctx context.Context, begin time.Time, n int64) error {
	concurrent.Gradients(int(n))
	end := begin.Add(time.Duration(n) * w.cfg.GradientTime)
	for rest := time.Until(end); rest > 0; rest = time.Until(end) {
		if ctx.Err() != nil || w.halted.Load() {
			return errStopped
		}
		select {
		case <-ctx.Done():
		case <-time.After(min(rest, haltPollInterval)):
		}
	}
	return nil
}
