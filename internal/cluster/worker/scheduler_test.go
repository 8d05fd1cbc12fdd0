package worker

import (
	"context"
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestTurns checks that runs get a worker's slot time in proportion to their shares, whatever their pack count and
// block length. A later run gets a slot within seconds, and earlier usage is not made up for.
func TestTurns(t *testing.T) {
	for _, x := range []struct {
		name  string
		slots int
		runs  []workload // in the order in which they come, a minute after each other
		want  []float64
	}{
		{"many packs", 1, []workload{{packs: 20, block: time.Second, share: 1}, {packs: 1, block: time.Second, share: 1}}, []float64{0.5, 0.5}},
		{"long blocks", 1, []workload{{packs: 4, block: 10 * time.Minute, share: 1}, {packs: 4, block: time.Second, share: 1}}, []float64{0.5, 0.5}},
		{"shares", 4, []workload{{packs: 20, block: 5 * time.Second, share: 1}, {packs: 20, block: time.Second, share: 4}, {packs: 20, block: time.Second, share: 0.25}}, []float64{4 / 5.25, 16 / 5.25, 1 / 5.25}},
		{"few packs", 4, []workload{{packs: 20, block: time.Minute, share: 1}, {packs: 1, block: time.Second, share: 1}}, []float64{3.05, 0.95}},
		{"short blocks", 1, []workload{{packs: 4, block: time.Minute, share: 1}, {packs: 1, block: 100 * time.Millisecond, share: 1}}, []float64{0.5, 0.5}},
	} {
		t.Run(x.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSlots(x.slots, nil, nil)
				ctx, end := context.WithCancel(t.Context())
				var packs sync.WaitGroup
				for i := range x.runs {
					l := &x.runs[i]
					l.run = &run{weight: l.share}
					for range l.packs {
						packs.Go(func() { l.work(ctx, s) })
					}
					begin := time.Now()
					time.Sleep(time.Minute)
					if l.mu.Lock(); l.first.Sub(begin) > 5*time.Second || l.first.IsZero() {
						t.Errorf("run %d has its first slot after %v", i, l.first.Sub(begin))
					}
					l.mu.Unlock()
				}
				begin := make([]time.Duration, len(x.runs))
				for i := range x.runs {
					begin[i] = x.runs[i].time()
				}
				const watched = time.Hour
				time.Sleep(watched)
				for i := range x.runs {
					if got := (x.runs[i].time() - begin[i]).Seconds() / watched.Seconds(); math.Abs(got-x.want[i]) > 0.05*x.want[i] {
						t.Errorf("run %d has %.3f slots, want %.3f", i, got, x.want[i])
					}
				}
				end()
				packs.Wait()
				if len(s.free) != x.slots || len(s.waiting) > 0 || s.taken != 0 {
					t.Errorf("%d slots are free in the end, %d are taken, and %d packs wait", len(s.free), s.taken, len(s.waiting))
				}
			})
		})
	}
}

// TestLedgerWentBack checks that a worker ends a lease if the ledger has lost some of its blocks, as when the
// coordinator is restored from a backup, and ignores a reply older than the notices it has seen.
func TestLedgerWentBack(t *testing.T) {
	for had, ends := range map[uint64]bool{5: true, 3: false, 2: false} {
		l := newLease(t.Context(), &transport.Grant{Next: 2}, time.Now(), time.Hour, func() {})
		l.backlog = &backlog{}
		l.observeLedger(5, transport.Digest{5})
		if got := l.ledgerLen(); got != 5 {
			t.Errorf("the ledger has %d blocks, want 5", got)
		}
		l.renewed(&transport.LeaseState{Held: true, Committed: 3}, time.Now(), time.Hour, had)
		if l.ctx.Err() != nil != ends {
			t.Errorf("a ledger that had %d blocks, and has 3: %v", had, context.Cause(l.ctx))
		}
		l.expiry.Stop()
	}
}

// workload is a run whose packs make blocks without end.
type workload struct {
	packs int
	block time.Duration
	share float64
	run   *run

	mu    sync.Mutex // guards the fields below
	had   time.Duration
	first time.Time
}

func (l *workload) time() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.had
}

// work makes blocks of a pack, in steps of a tenth of a second.
func (l *workload) work(ctx context.Context, s *slots) {
	const step = 100 * time.Millisecond
	for left := l.block; ; {
		x, err := s.acquire(ctx, l.run)
		if err != nil {
			return
		}
		if l.mu.Lock(); l.first.IsZero() {
			l.first = time.Now()
		}
		l.mu.Unlock()
		x.run = l.run
		for more := true; more; more = left > 0 && !s.shouldPreempt(x, l.run) && ctx.Err() == nil {
			time.Sleep(step)
			l.mu.Lock()
			l.had += step
			l.mu.Unlock()
			left -= step
		}
		if s.release(x, l.run); left <= 0 {
			left = l.block
		}
	}
}
