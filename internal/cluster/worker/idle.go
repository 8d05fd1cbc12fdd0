package worker

import (
	"context"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// idleCheckInterval is the interval between checks for work.
const idleCheckInterval = time.Second

// registerInTime is register for at most Config.Idle, since a worker without a coordinator is idle too.
func (w *worker) registerInTime(ctx context.Context) error {
	if w.cfg.Idle == 0 {
		return w.register(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, w.cfg.Idle)
	defer cancel()
	err := w.register(ctx)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("the worker gives up: no coordinator has answered for %v (%w); see the coordinators' logs", w.cfg.Idle, err)
	}
	return err
}

// exitWhenIdle drains the worker once it has been idle for Config.Idle, which frees the machine for its other users.
func (w *worker) exitWhenIdle(ctx context.Context) error {
	for since := time.Now(); w.cfg.Idle > 0 && concurrent.Await(ctx, nil, idleCheckInterval); {
		if len(w.held()) > 0 || w.server.Active() {
			since = time.Now()
		}
		if time.Since(since) >= w.cfg.Idle {
			w.cfg.Log.Info("idle worker exiting", "for", w.cfg.Idle.String())
			w.drain("idle")
			return nil
		}
	}
	return nil
}
