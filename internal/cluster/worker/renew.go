package worker

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// renewalsPerTTL is how often a lease is renewed per TTL, so that it survives lost renewals.
const renewalsPerTTL = 5

// renew renews all leases several times per TTL, and on request.
func (w *worker) renew(ctx context.Context) error {
	pause := defaultPause
	for concurrent.Await(ctx, w.signals.renew, pause) {
		w.mu.Lock()
		pause = max(w.duration/renewalsPerTTL, minPause)
		w.mu.Unlock()
		if len(w.held()) == 0 { // a new lease requests a renewal
			pause = maxPause
		} else if !w.renewAll(ctx, pause) {
			pause /= 2
		}
	}
	return nil
}

// requestRenewal asks for an immediate renewal.
func (w *worker) requestRenewal() { concurrent.Signal(w.signals.renew) }

// renewAll renews all held leases and reports whether the coordinator replied in time.
func (w *worker) renewAll(ctx context.Context, limit time.Duration) bool {
	m := &transport.Renew{Command: w.command()}
	var leases []*lease
	had := map[*lease]uint64{}
	for _, l := range w.held() {
		if l.ctx.Err() == nil {
			leases, m.Leases = append(leases, l), append(m.Leases, l.LeaseRef)
			had[l] = l.ledgerLen()
		}
	}
	if len(leases) == 0 {
		return true
	}
	now := time.Now()
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	reply, err := transport.Ask[*transport.RenewReply](limited, w.transport, m)
	switch {
	case ctx.Err() != nil:
		return true
	case transport.KindOf(err) == transport.NotFound:
		w.logError(nil, w.register(ctx))
		return false
	case err != nil:
		w.cfg.Log.Warn("failed to renew leases", "error", err)
		return false
	}
	duration := time.Duration(reply.DurationMillis) * time.Millisecond
	for i := range reply.Leases {
		s := &reply.Leases[i]
		for _, l := range leases {
			if l.LeaseRef == s.Lease {
				l.renewed(s, now, duration, had[l])
			}
		}
	}
	if reply.Drain {
		w.drain("drained")
	}
	return true
}
