package worker

import (
	"context"
	"errors"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// errReleased is the cause of a lease that the worker released.
var errReleased = errors.New("released")

// Bounds on the interval between lease requests, whatever the coordinator suggests, and the default interval.
const (
	minPause     = 10 * time.Millisecond
	maxPause     = 30 * time.Second
	defaultPause = time.Second
)

// acquire requests packs while the worker has capacity: immediately when a pack frees some or a run is announced,
// and otherwise at the interval that the coordinator suggests. Once a request has yielded nothing, freed capacity
// counts only if a slot is about to be idle. Otherwise every pack that reaches a barrier would cost a request.
func (w *worker) acquire(ctx context.Context) error {
	busy, next, granted := w.cfg.Packs, time.Now(), true
	for !w.draining() {
		was := busy
		var settled []*lease
		busy, settled = w.load()
		patience := w.notBefore()
		if w.signals.offered.Swap(false) || next.Before(patience) {
			next = patience
		}
		now := time.Now()
		freed := busy < was && (granted || busy <= w.cfg.Slots)
		if busy < w.cfg.Packs && !now.Before(patience) && (freed || !now.Before(next)) {
			var delay time.Duration
			delay, granted = w.request(ctx, uint32(w.cfg.Packs+len(settled)))
			next = now.Add(delay)
			w.releaseIdle(ctx)
			busy, _ = w.load()
		}
		pause := maxPause
		if busy < w.cfg.Packs {
			pause = max(0, time.Until(next))
		}
		if !concurrent.Await(ctx, w.signals.acquire, pause) {
			return nil
		}
	}
	return nil
}

// notBefore returns the earliest time to request packs again after the worker rejected one.
func (w *worker) notBefore() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.backoffUntil
}

// load returns the number of packs that have blocks to sample or in flight, and the leases of the idle ones.
func (w *worker) load() (busy int, settled []*lease) {
	for _, l := range w.held() {
		switch {
		case l.ctx.Err() != nil || task.HoldsNoSlot(l.Run):
		case l.settled():
			settled = append(settled, l)
		default:
			busy++
		}
	}
	return busy, settled
}

// request asks for up to want packs in total and starts the new ones. It returns the delay until the next request, and
// whether there were any.
func (w *worker) request(ctx context.Context, want uint32) (time.Duration, bool) {
	now := time.Now()
	m := &transport.Lease{Command: w.command(), Slots: want, Runs: w.runs.ids()}
	for _, l := range w.held() {
		m.Held = append(m.Held, l.LeaseRef)
		if task.HoldsNoSlot(l.Run) { // it must leave room for its own jobs
			m.Slots++
		}
	}
	reply, err := ask[*transport.LeaseReply](ctx, w, m)
	switch {
	case ctx.Err() != nil:
		return 0, false
	case transport.KindOf(err) == transport.NotFound: // the leader is new, or has forgotten a worker that was away for a long time
		w.logError(nil, w.register(ctx))
		for _, l := range w.held() {
			l.doubtSent()
		}
		return minPause, false
	case err != nil:
		w.cfg.Log.Warn("failed to acquire packs", "error", err)
		return defaultPause, false
	}
	if err := feature.CheckFeatures("the coordinator", reply.Features); err != nil && len(reply.Grants) > 0 { // they come only with grants
		w.refusal.Store(&err)
		w.drain("failed: " + err.Error())
		return maxPause, false
	}
	duration := time.Duration(reply.DurationMillis) * time.Millisecond
	fresh := false
	for i := range reply.Grants {
		g := &reply.Grants[i]
		if w.find(g.Lease) != nil {
			continue
		}
		w.supersede(g.Lease)
		w.startLease(ctx, g, now, reply)
		fresh = true
	}
	if fresh {
		w.mu.Lock()
		w.duration = duration
		w.mu.Unlock()
		w.requestRenewal()
		concurrent.Signal(w.signals.leased)
	}
	return min(max(time.Duration(reply.RetryMillis)*time.Millisecond, minPause), maxPause), fresh
}

// supersede ends older leases on the same pack as ref.
func (w *worker) supersede(ref transport.LeaseRef) {
	for _, l := range w.held() {
		if l.Run == ref.Run && l.Pack == ref.Pack && l.Epoch < ref.Epoch {
			l.end(errors.New("the pack was leased again"))
		}
	}
}

// releaseIdle releases idle leases while the worker holds more than Config.Packs, so that it does not keep packs from
// other workers.
func (w *worker) releaseIdle(ctx context.Context) {
	busy, settled := w.load()
	if more := busy + len(settled) - w.cfg.Packs; more > 0 {
		w.release(ctx, settled[:min(more, len(settled))], "there is nothing to do")
	}
}

// release returns leases to the coordinator.
func (w *worker) release(ctx context.Context, leases []*lease, reason string) {
	if len(leases) == 0 {
		return
	}
	m := &transport.Release{Command: w.command(), Reason: reason}
	for _, l := range leases {
		l.end(errReleased)
		m.Leases = append(m.Leases, l.LeaseRef)
	}
	_, err := ask[*transport.Done](ctx, w, m)
	w.logError(nil, err)
}
