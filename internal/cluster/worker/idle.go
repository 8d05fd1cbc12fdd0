package worker

import (
	"context"
	"time"
)

// idleLook is the pause between looks at whether there is something to do.
const idleLook = time.Second

// leave ends the worker once it has had nothing to do for the time that it may be idle, so that whoever shares the machine has it.
func (w *worker) leave(ctx context.Context) error {
	for since := time.Now(); w.cfg.Idle > 0 && waitFor(ctx, nil, idleLook); {
		if len(w.held()) > 0 || w.guests.some() {
			since = time.Now()
		}
		if time.Since(since) >= w.cfg.Idle {
			w.drain("idle")
			return nil
		}
	}
	return nil
}

// some reports whether others have rows here.
func (g *guests) some() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.list) > 0
}
