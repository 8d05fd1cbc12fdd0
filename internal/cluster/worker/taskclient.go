package worker

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Times of a session of transport.RunTasks. A peer replies within taskPollTime however slow its tasks are, so only silence
// means that it is lost.
const (
	taskPollTime       = 500 * time.Millisecond
	taskRequestTimeout = 3 * time.Second
	keepAliveInterval  = 2 * time.Second
	sessionTimeout     = 10 * time.Second // a peer ends a session after this long without a request
)

// taskPiece is the most numbers in a request or reply of a session. Tests lower it.
var taskPiece = maxNumbers

// recruiter keeps enough peers in the pool of a lockstep warmup to run a whole round at once.
type recruiter struct {
	w     *worker
	lease *lease
	run   *run
	pool  *pass.Pool
	lost  chan struct{} // capacity 1; signals that a session has failed

	mu      sync.Mutex                      // guards the fields below
	slots   map[transport.PartyID]int       // of the peers that have a session
	skipped map[transport.PartyID]time.Time // peers to skip, and until when
}

// recruit adds peers to a pool in the background, until stop is called.
func (w *worker) recruit(l *lease, r *run, pool *pass.Pool) (stop func()) {
	x := &recruiter{
		w: w, lease: l, run: r, pool: pool, lost: make(chan struct{}, 1),
		slots: map[transport.PartyID]int{}, skipped: map[transport.PartyID]time.Time{},
	}
	ctx, stop := context.WithCancel(l.ctx)
	w.holds.Go(func() {
		for x.enlist(ctx); waitFor(ctx, x.lost, pollInterval); {
			x.enlist(ctx)
		}
	})
	return stop
}

// missing returns how many more slots a round could use.
func (x *recruiter) missing() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	n := (int(x.run.manifest.Chains)+x.run.lanes()-1)/x.run.lanes()*x.w.coresPerTask(x.run) - x.w.cfg.Slots
	for _, slots := range x.slots {
		n -= slots
	}
	return n
}

// enlist opens sessions with workers of the same replay class while slots are missing.
func (x *recruiter) enlist(ctx context.Context) {
	missing := x.missing()
	if missing <= 0 {
		return
	}
	reply, err := ask[*transport.SharerList](ctx, x.w, &transport.Sharers{Command: x.w.command(), Run: x.run.id, All: true})
	if err != nil { // there may be no leader now
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, p := range reply.Workers {
		if missing <= 0 || p.Worker == x.w.cfg.Name || x.slots[p.Worker] > 0 || time.Now().Before(x.skipped[p.Worker]) {
			continue
		}
		x.slots[p.Worker] = max(1, int(p.Slots))
		missing -= x.slots[p.Worker]
		x.w.holds.Go(func() { x.leave(ctx, p.Worker, x.employ(ctx, p.Worker)) })
	}
}

// employ keeps a peer in the pool until it fails or ctx ends, and returns the cause.
func (x *recruiter) employ(ctx context.Context, name transport.PartyID) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	g := x.lease.grant
	c := &taskClient{transport: x.w.transport, session: transport.RunTasks{To: name, Session: x.w.command(), Run: x.run.id}}
	defer c.end(ctx)
	capacity, err := c.open(ctx, g)
	if err != nil {
		return err
	}
	e := &pass.Executor{Run: c.run, Capacity: capacity, Lost: fail}
	x.pool.Add(e)
	defer x.pool.Remove(e)
	x.w.cfg.Log.Info("peer joined the warmup", "run", x.run.id, "other", name)
	for err == nil {
		if err = concurrent.Sleep(ctx, keepAliveInterval); err == nil {
			err = c.keepAlive(ctx)
		}
	}
	return err
}

// leave records the end of a peer's session.
func (x *recruiter) leave(ctx context.Context, name transport.PartyID, cause error) {
	if ctx.Err() != nil {
		return
	}
	x.w.cfg.Log.Info("peer excluded from the warmup", "run", x.run.id, "other", name, "reason", cause)
	pause := peerBackoff
	if transport.KindOf(cause) == transport.Unavailable { // it may be reconnecting
		pause = pollInterval
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.slots, name)
	x.skipped[name] = time.Now().Add(pause)
	signal(x.lost)
}

// taskClient is the driver's side of a session. It is of no use after an error.
type taskClient struct {
	transport transport.Transport
	session   transport.RunTasks // the fields that all of its requests have

	mu     sync.Mutex // held during a call; guards the fields below
	calls  uint32     // number of the last call
	shared []float64  // of that call
}

func (c *taskClient) ask(ctx context.Context, m transport.RunTasks) (*transport.TaskResults, error) {
	ctx, cancel := context.WithTimeout(ctx, taskRequestTimeout)
	defer cancel()
	return transport.Ask[*transport.TaskResults](ctx, c.transport, &m)
}

// open waits until the peer has compiled the run's programs, and returns how many tasks it runs at once.
func (c *taskClient) open(ctx context.Context, g *transport.Grant) (capacity int, err error) {
	m := c.session
	m.Manifest, m.Key, m.Signature = g.Manifest, g.Key, g.Signature
	for {
		reply, err := c.ask(ctx, m)
		if err != nil {
			return 0, err
		}
		if reply.Done {
			return max(1, int(reply.Capacity)), nil
		}
	}
}

// run makes a call. It sends only those shared numbers that have changed since the last one.
func (c *taskClient) run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m, kept := c.session, commonSuffix(shared, c.shared)
	c.calls, c.shared = c.calls+1, shared
	m.Call, m.Shared, m.Kept, m.Tasks, m.Width = c.calls, uint32(len(shared)-kept), uint32(kept), uint32(len(tasks)), uint32(len(tasks[0]))
	input := slices.Concat(append([][]float64{shared[:m.Shared]}, tasks...)...)
	for out := []float64(nil); ; {
		m.Numbers, m.Received = input[m.Offset:min(len(input), int(m.Offset)+taskPiece)], uint32(len(out))
		reply, err := c.ask(ctx, m)
		if err != nil {
			return nil, err
		}
		m.Offset += uint32(len(m.Numbers))
		if !reply.Done {
			continue
		}
		size := int(reply.Size)
		if out = append(out, reply.Numbers...); len(reply.Numbers) == 0 || len(out) > size || size%len(tasks) != 0 {
			return nil, fmt.Errorf("%d of %d numbers for the results of %d tasks", len(out), size, len(tasks))
		}
		if len(out) == size {
			return slices.Collect(slices.Chunk(out, size/len(tasks))), nil
		}
	}
}

// keepAlive repeats the last call without its data, unless one is in progress.
func (c *taskClient) keepAlive(ctx context.Context) error {
	if !c.mu.TryLock() {
		return nil
	}
	m := c.session
	m.Call, m.Received = c.calls, math.MaxUint32
	c.mu.Unlock()
	_, err := c.ask(ctx, m)
	return err
}

// end ends the session, even if ctx has ended. If the request is lost, the session times out.
func (c *taskClient) end(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), taskPollTime)
	defer cancel()
	m := c.session
	m.End = true
	_, _ = c.ask(ctx, m)
}

// commonSuffix returns how many of the last numbers of two lists have the same bits.
func commonSuffix(a, b []float64) (n int) {
	for n < min(len(a), len(b)) && math.Float64bits(a[len(a)-1-n]) == math.Float64bits(b[len(b)-1-n]) {
		n++
	}
	return n
}
