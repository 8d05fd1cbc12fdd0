package shelltest

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Point is a failpoint at which a worker may crash.
type Point uint8

// Failpoints.
const (
	Computed  Point = iota // a block is computed but not published
	Published              // the block is published, but its report is not
	Reported               // the report is published too
	Committed              // the worker has learned that the block is committed
)

// WorkerConfig configures a fake worker.
type WorkerConfig struct {
	Name        transport.PartyID
	Incarnation uint64
	Slots       uint32
	Packs       uint32        // maximum held, all sampled concurrently; 0 means Slots
	Class       string        // defaults to "arithmetic"
	Features    []string      // that it announces; defaults to feature.Own
	Block       time.Duration // time per block
	// More, if not nil, returns the extra time that the block at index takes.
	More  func(index uint64) time.Duration
	Renew time.Duration // interval between renewals
	Beat  time.Duration // interval between heartbeats; 0 sends none
	// Compile is how long after its start its heartbeats list the programs of its packs as compiled.
	Compile time.Duration
	// Zombie makes the worker keep sampling after it has lost a lease.
	Zombie bool
	// Die, if not nil, reports whether the worker crashes at a failpoint of a block.
	Die func(at Point, pack transport.PackID, index uint64) bool
	// Wrong, while it is true, makes the worker produce corrupted draws. It may be nil.
	Wrong *atomic.Bool
	// Fail, unless it is empty, is the reason with which the worker reports every pack as failed, after a block's time.
	Fail string
}

// Worker is a worker that samples the fake model.
type Worker struct {
	cfg WorkerConfig
	t   transport.Transport

	mu       sync.Mutex // guards the fields below
	sequence uint64
	leases   map[transport.LeaseRef]*lease
	changed  chan struct{} // closed and replaced whenever a lease changes
	dead     context.CancelFunc
}

// lease is a pack that the worker is sampling.
type lease struct {
	transport.Grant
	state     []chain
	held      bool
	waits     bool // for a decision or a higher target
	committed uint64
	target    uint64
}

// NewWorker returns a worker with its own connection.
func NewWorker(t transport.Transport, cfg WorkerConfig) *Worker {
	cfg.Class = cmp.Or(cfg.Class, "arithmetic")
	cfg.Renew = cmp.Or(cfg.Renew, 3*time.Second)
	return &Worker{cfg: cfg, t: t, leases: map[transport.LeaseRef]*lease{}, changed: make(chan struct{})}
}

// Run works until ctx ends or the worker crashes. It does not release its leases; see Release.
func (w *Worker) Run(ctx context.Context) {
	ctx, dead := context.WithCancel(ctx)
	defer dead()
	w.mu.Lock()
	w.dead = dead
	w.mu.Unlock()
	var parts sync.WaitGroup
	defer parts.Wait()
	for !w.register(ctx) {
		if ctx.Err() != nil {
			return
		}
	}
	parts.Go(func() { w.hear(ctx) })
	parts.Go(func() { w.renew(ctx) })
	if w.cfg.Beat > 0 {
		parts.Go(func() { w.beat(ctx) })
	}
	for ctx.Err() == nil {
		reply, err := ask[*transport.LeaseReply](ctx, w.t, &transport.Lease{Command: w.command(), Slots: w.room()})
		if transport.KindOf(err) == transport.NotFound && err != nil {
			w.register(ctx)
		}
		if err != nil {
			concurrent.Sleep(ctx, 200*time.Millisecond)
			continue
		}
		for _, g := range reply.Grants {
			if l := w.begin(g); l != nil {
				parts.Go(func() { w.make(ctx, l) })
			}
		}
		concurrent.Sleep(ctx, time.Duration(reply.RetryMillis)*time.Millisecond)
	}
}

// ask sends a request and waits a few seconds for the reply, since the coordinator may have died.
func ask[R transport.Message](ctx context.Context, t transport.Transport, m transport.Sealed) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return transport.Ask[R](ctx, t, m)
}

func (w *Worker) command() transport.Command {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sequence++
	return transport.Command{Party: w.cfg.Name, Incarnation: w.cfg.Incarnation, Sequence: w.sequence}
}

func (w *Worker) register(ctx context.Context) bool {
	features := w.cfg.Features
	if features == nil {
		features = feature.Own()
	}
	_, err := ask[*transport.Done](ctx, w.t, &transport.Register{
		Command: w.command(), Class: w.cfg.Class, Engine: "arithmetic", Slots: w.cfg.Slots, Features: strings.Join(features, ","),
	})
	if err != nil {
		concurrent.Sleep(ctx, 200*time.Millisecond)
	}
	return err == nil
}

// room returns how many packs the worker can hold. Packs that are waiting occupy no slot.
func (w *Worker) room() uint32 {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := max(w.cfg.Slots, w.cfg.Packs)
	for _, l := range w.leases {
		if l.held && l.waits {
			n++
		}
	}
	return n
}

// begin starts a lease if it is new and its states are available.
func (w *Worker) begin(g transport.Grant) *lease {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leases[g.Lease] != nil {
		return nil
	}
	l := &lease{Grant: g, held: true, committed: g.Next, target: g.Target}
	w.leases[g.Lease] = l
	return l
}

// Release releases all leases, as a drained worker does.
func (w *Worker) Release(ctx context.Context) error {
	w.mu.Lock()
	m := &transport.Release{Reason: "drained"}
	for ref, l := range w.leases {
		l.held = false
		m.Leases = append(m.Leases, ref)
	}
	w.mu.Unlock()
	m.Command = w.command()
	_, err := ask[*transport.Done](ctx, w.t, m)
	return err
}

// signal wakes the goroutines waiting for a lease to change. The caller holds mu.
func (w *Worker) signal() {
	close(w.changed)
	w.changed = make(chan struct{})
}

// hear handles notifications of commits and of ended leases.
func (w *Worker) hear(ctx context.Context) {
	for ctx.Err() == nil {
		sub, err := w.t.Subscribe(ctx, transport.Filter{Channel: transport.Notices, Party: w.cfg.Name})
		if err != nil {
			concurrent.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		for {
			q, err := sub.Next(ctx)
			if err != nil {
				break
			}
			switch m, _ := transport.Open(q.Envelope()); m := m.(type) {
			case *transport.Committed:
				w.update(m.Lease, func(l *lease) { l.committed, l.target = max(l.committed, m.Committed), max(l.target, m.Target) })
			case *transport.LeaseExpired:
				w.update(m.Lease, func(l *lease) { l.held = false })
			}
		}
		_ = sub.Close()
	}
}

func (w *Worker) update(ref transport.LeaseRef, change func(*lease)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if l := w.leases[ref]; l != nil {
		change(l)
		w.signal()
	}
}

// renew renews the leases that are held.
func (w *Worker) renew(ctx context.Context) {
	for ctx.Err() == nil {
		concurrent.Sleep(ctx, w.cfg.Renew)
		m := &transport.Renew{Command: w.command()}
		w.mu.Lock()
		for ref, l := range w.leases {
			if l.held {
				m.Leases = append(m.Leases, ref)
			}
		}
		w.mu.Unlock()
		reply, err := ask[*transport.RenewReply](ctx, w.t, m)
		if err != nil {
			continue
		}
		for _, s := range reply.Leases {
			w.update(s.Lease, func(l *lease) {
				l.held, l.committed, l.target = s.Held, max(l.committed, s.Committed), s.Target
			})
		}
	}
}

// beat publishes heartbeats.
func (w *Worker) beat(ctx context.Context) {
	began := time.Now()
	for m := (&transport.Heartbeat{Worker: w.cfg.Name, Slots: w.cfg.Slots}); ctx.Err() == nil; m.Sequence++ {
		concurrent.Sleep(ctx, w.cfg.Beat)
		m.Packs, m.Compiled = nil, nil
		w.mu.Lock()
		for ref, l := range w.leases {
			if l.held {
				m.Packs = append(m.Packs, transport.PackProgress{Lease: ref, Block: l.committed})
			}
			if l.held && time.Since(began) >= w.cfg.Compile {
				m.Compiled = append(m.Compiled, transport.Compilation{Run: ref.Run, Millis: uint32(w.cfg.Compile.Milliseconds())})
			}
		}
		w.mu.Unlock()
		_ = transport.Send(ctx, w.t, m) // a lost heartbeat is followed by another
	}
}
