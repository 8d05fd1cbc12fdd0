package worker

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// counters holds the totals that heartbeats report.
type counters struct {
	leapfrogs atomic.Int64
}

// count records a completed block.
func (p *counters) count(l *lease, at *cursor, b *block) {
	p.leapfrogs.Add(b.leapfrogs)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.progress.Block = at.index + 1
	l.progress.Draws = at.first + uint64(at.draws())
	if at.first == 0 { // first block of a phase
		l.progress.Divergences = 0
	}
	l.progress.Divergences += uint64(b.divergences)
}

// rateMeter derives a worker's throughput from its counters at each heartbeat.
type rateMeter struct {
	leapfrogs int64 // total as of made
	made      time.Time
	used      time.Duration // slot time used as of at
	at        time.Time

	rate, busy float64 // leapfrog steps per second; fraction of slot time used
}

// update records the current counters. Leapfrog steps are counted only when their block completes, and a block can
// outlast many heartbeats. The rate is therefore measured since the last completed block, and held in between.
func (p *rateMeter) update(now time.Time, leapfrogs int64, used time.Duration, slots int) {
	p.busy = (used - p.used).Seconds() / now.Sub(p.at).Seconds() / float64(slots)
	if leapfrogs > p.leapfrogs || used == p.used {
		p.rate = float64(leapfrogs-p.leapfrogs) / now.Sub(p.made).Seconds()
		p.leapfrogs, p.made = leapfrogs, now
	}
	p.used, p.at = used, now
}

// sendHeartbeats publishes periodic heartbeats, an extra one as soon as a program is compiled (its run may end before
// the next) or memory runs short or a trouble arises, and a final one when ctx ends.
func (w *worker) sendHeartbeats(ctx context.Context) error {
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	pace := rateMeter{made: time.Now(), at: time.Now()}
	var told memoryReport
	var troubles troubleReport
	for sequence := uint64(0); ; sequence++ {
		w.reportMemory(ctx, &told)
		w.reportTroubles(ctx, &troubles)
		for e, run := range w.runs.engines() { // a peer publishes no blocks
			w.reportUsage(ctx, run, e)
		}
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			w.sendHeartbeat(last, &transport.Heartbeat{Sequence: sequence, Leaving: true})
			w.announceExit(ctx)
			return nil
		case <-w.signals.heartbeat:
		case now := <-ticker.C:
			pace.update(now, w.counters.leapfrogs.Load(), w.slots.time(), w.cfg.Slots)
		}
		m := &transport.Heartbeat{Sequence: sequence, LeapfrogRate: pace.rate, Busy: pace.busy, Compiled: w.runs.compiled()}
		for _, l := range w.held() {
			l.mu.Lock()
			l.progress.Lease, l.progress.Uncommitted = l.LeaseRef, uint32(len(l.pending))
			m.Packs = append(m.Packs, l.progress)
			if l.progress.Block == 0 && l.agreement > 0 {
				m.Warmups = append(m.Warmups, transport.WarmupProgress{Run: l.Run, Agreement: l.agreement})
			}
			l.mu.Unlock()
		}
		w.sendHeartbeat(ctx, m)
	}
}

// memoryReport is the last MemoryUse that a worker has sent.
type memoryReport struct {
	runs []transport.RunMemory
	at   time.Time
}

// memoryReportInterval is how often an unchanged MemoryUse is repeated, for a new leader.
const memoryReportInterval = 30 * time.Second

// reportMemory publishes the worker's use of memory, if it has changed or is due.
func (w *worker) reportMemory(ctx context.Context, last *memoryReport) {
	m := w.memory.use(w.cfg.Name)
	if m.Limit == 0 || slices.Equal(m.Runs, last.runs) && time.Since(last.at) < memoryReportInterval {
		return
	}
	if transport.Send(ctx, w.transport, m) == nil { // otherwise the next heartbeat tries again
		*last = memoryReport{m.Runs, time.Now()}
	}
}

// announceExit asks a remote coordinator to record that the worker is exiting. Its final heartbeat is lost if there is
// no leader at the time, and the next leader would then consider it lost.
func (w *worker) announceExit(ctx context.Context) {
	if _, here := w.transport.(transport.Direct); here {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	_, _ = retry(ctx, func(ctx context.Context) (*transport.Done, error) { // at worst it is listed as lost for a while
		return ask[*transport.Done](ctx, w, &transport.Release{Command: w.command(), Reason: "ended"})
	})
}

// sendHeartbeat publishes one heartbeat.
func (w *worker) sendHeartbeat(ctx context.Context, m *transport.Heartbeat) {
	m.Worker, m.Host, m.Slots, m.MemoryBytes = w.cfg.Name, w.cfg.Host, uint32(w.cfg.Slots), memoryBytes()
	if err := transport.Send(ctx, w.transport, m); err != nil && ctx.Err() == nil {
		w.logError(nil, err)
	}
}
