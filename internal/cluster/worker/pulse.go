package worker

import (
	"context"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// pulse is what heartbeats tell of a worker.
type pulse struct {
	leapfrogs atomic.Int64
}

// count notes a block that was made.
func (p *pulse) count(l *lease, at *cursor, b *block) {
	p.leapfrogs.Add(b.leapfrogs)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.progress.Block = at.index + 1
	l.progress.Draws = at.first + uint64(at.draws())
	if at.first == 0 { // a phase begins
		l.progress.Divergences = 0
	}
	l.progress.Divergences += uint64(b.divergences)
}

// pace is how fast a worker is, by its counts at heartbeats.
type pace struct {
	leapfrogs int64 // made until made
	made      time.Time
	used      time.Duration // of slots until at
	at        time.Time

	rate, busy float64 // leapfrogs a second; the part of the slots' time that was used
}

// update takes the counts of now. Leapfrogs count once their block is there, and a block may take longer than many heartbeats: the rate is that since
// the last ones came, and stays meanwhile.
func (p *pace) update(now time.Time, leapfrogs int64, used time.Duration, slots int) {
	p.busy = (used - p.used).Seconds() / now.Sub(p.at).Seconds() / float64(slots)
	if leapfrogs > p.leapfrogs || used == p.used {
		p.rate = float64(leapfrogs-p.leapfrogs) / now.Sub(p.made).Seconds()
		p.leapfrogs, p.made = leapfrogs, now
	}
	p.used, p.at = used, now
}

// beat publishes heartbeats, one as soon as a program is compiled, for its run may not last until the next, and a last one when ctx
// ends.
func (w *worker) beat(ctx context.Context) error {
	ticker := time.NewTicker(beatTime)
	defer ticker.Stop()
	pace := pace{made: time.Now(), at: time.Now()}
	for sequence := uint64(0); ; sequence++ {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			w.say(last, &transport.Heartbeat{Sequence: sequence, Leaving: true})
			w.farewell(ctx)
			return nil
		case <-w.asked.beat:
		case now := <-ticker.C:
			pace.update(now, w.pulse.leapfrogs.Load(), w.slots.time(), w.cfg.Slots)
		}
		m := &transport.Heartbeat{Sequence: sequence, LeapfrogRate: pace.rate, Busy: pace.busy, Compiled: w.runs.compiled()}
		for _, l := range w.held() {
			l.mu.Lock()
			l.progress.Lease, l.progress.Uncommitted = l.LeaseRef, uint32(len(l.pending))
			m.Packs = append(m.Packs, l.progress)
			l.mu.Unlock()
		}
		w.say(ctx, m)
	}
}

// farewell has a coordinator of another process write down that the worker ends: while none leads nobody hears its last heartbeat, and whoever leads next
// would take it for lost.
func (w *worker) farewell(ctx context.Context) {
	if _, here := w.transport.(transport.Direct); here {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTime)
	defer cancel()
	_, _ = fetch(ctx, func(ctx context.Context) (*transport.Done, error) { // without an answer it is listed as lost for a while, no more
		return ask[*transport.Done](ctx, w, &transport.Release{Command: w.command(), Reason: "ended"})
	})
}

// say publishes a heartbeat.
func (w *worker) say(ctx context.Context, m *transport.Heartbeat) {
	m.Worker, m.Host, m.Slots, m.MemoryBytes = w.cfg.Name, w.cfg.Host, uint32(w.cfg.Slots), memoryBytes()
	if err := transport.Send(ctx, w.transport, m); err != nil && ctx.Err() == nil {
		w.note(nil, err)
	}
}

// memoryBytes returns the memory that the Go runtime has from the system.
func memoryBytes() uint64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}
	metrics.Read(s)
	if s[0].Value.Kind() != metrics.KindUint64 {
		return 0
	}
	return s[0].Value.Uint64()
}
