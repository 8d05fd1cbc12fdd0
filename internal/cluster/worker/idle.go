package worker

import (
	"context"
	"time"
)

// idleCheckInterval is the interval between checks for work.
const idleCheckInterval = time.Second

// exitWhenIdle drains the worker once it has been idle for Config.Idle, which frees the machine for its other users.
func (w *worker) exitWhenIdle(ctx context.Context) error {
	for since := time.Now(); w.cfg.Idle > 0 && waitFor(ctx, nil, idleCheckInterval); {
		if len(w.held()) > 0 || w.peers.active() {
			since = time.Now()
		}
		if time.Since(since) >= w.cfg.Idle {
			w.drain("idle")
			return nil
		}
	}
	return nil
}

// active reports whether any run is being served for other workers.
func (g *peerServer) active() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.list)+len(g.sessions) > 0
}
