package peers

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Host is the worker whose runs a Server offers. Grants have epoch 0.
type Host interface {
	Draining() bool
	// Doubt returns the trouble that the worker has lately had with the source of a run's rows, or nil.
	Doubt(ctx context.Context, g *transport.Grant) *trouble.Error
	// Open opens a run. With probe, it fails unless the rows can be read.
	Open(ctx context.Context, g *transport.Grant, probe bool) (*Offer, error)
}

// Offer is the function that an open run computes for peers.
type Offer struct {
	// Answer computes the output of a call. isBroken says that the run must be opened again.
	Answer        func(ctx context.Context, input []byte) (output []byte, isBroken bool, err error)
	Close         func() error
	Rows          *Sharing // nil if the calls are the tasks of a pool
	MovesReplicas bool     // those tasks are not of a warmup
}

// Server answers the calls of other workers, whether or not this worker holds chains of their runs.
type Server struct {
	w     *Worker
	host  Host
	early transport.Subscription // from SubscribeEarly, until Run takes it
	busy  sync.WaitGroup         // counts its goroutines

	mu    sync.Mutex // guards the fields below
	list  map[servedKey]*servedRun
	calls map[transport.Command]*rowsCall
}

// NewServer returns a server, which is inactive until Run is called.
func NewServer(w *Worker, host Host) *Server {
	return &Server{w: w, host: host, list: map[servedKey]*servedRun{}, calls: map[transport.Command]*rowsCall{}}
}

// Active reports whether any run is being served for other workers.
func (g *Server) Active() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.list) > 0
}

type servedKey struct {
	run      transport.RunID
	manifest transport.Digest
}

// servedRun is a run that a Server serves.
type servedRun struct {
	grant *transport.Grant
	began time.Time
	calls atomic.Int64

	mu     sync.Mutex     // guards the fields below
	offer  *Offer         // nil until it is compiled
	err    error          // why it is unavailable
	doubt  *trouble.Error // with its source, until the run is open
	used   time.Time
	active int            // requests in progress
	rested bool           // its sessions were freed after the last request
	users  sync.WaitGroup // counts the active requests
}

// Limits for serving peers.
const (
	maxPeerRequests     = 256                   // handled concurrently; most only wait for a call
	servedIdleTime      = time.Minute           // a run's rows are unloaded after this long without a request
	tasksIdleTime       = 5 * pollInterval      // the same for a run without rows, which is quicker to open again
	servedCheckInterval = time.Second           // between checks for that
	jobRestTime         = 3 * time.Second       // a job's sessions are freed after this long, since peers don't learn of its end
	firstRetry          = 50 * time.Millisecond // of a subscription; it doubles
	// probeTime is how long a first pass waits for a worker that has had trouble with its source, and is trying it again.
	probeTime = time.Second
)

// SubscribeEarly subscribes before the worker registers. Peers call it as soon as the coordinator lists it, and would skip it for
// peerBackoff if nobody answered. After a failure, Run tries again.
func (g *Server) SubscribeEarly(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if s, err := g.subscribe(ctx); err == nil {
		g.early = s
	}
}

// CloseEarly undoes SubscribeEarly if Run will not be called.
func (g *Server) CloseEarly() error {
	if g.early == nil {
		return nil
	}
	return g.early.Close()
}

// subscribe takes the early subscription, or makes a new one.
func (g *Server) subscribe(ctx context.Context) (transport.Subscription, error) {
	if s := g.early; s != nil {
		g.early = nil
		return s, nil
	}
	return g.w.Transport.Subscribe(ctx, transport.Filter{Channel: transport.Rows, Party: g.w.Name})
}

// Run serves other workers until ctx ends.
func (g *Server) Run(ctx context.Context) error {
	defer g.busy.Wait()
	for pause := firstRetry; ctx.Err() == nil; pause = min(2*pause, peerBackoff) {
		s, err := g.subscribe(ctx)
		if err == nil {
			pause = firstRetry
			err = errors.Join(g.consume(ctx, s), s.Close())
		}
		if transport.KindOf(err) == transport.Refused && err != nil { // no retry would help
			return nil
		}
		if ctx.Err() == nil && concurrent.Sleep(ctx, pause) != nil {
			return nil
		}
	}
	return nil
}

// consume handles requests until the subscription ends.
func (g *Server) consume(ctx context.Context, s transport.Subscription) error {
	free := make(chan struct{}, maxPeerRequests)
	for {
		q, err := s.Next(ctx)
		if err != nil {
			return err
		}
		free <- struct{}{}
		g.busy.Go(func() {
			defer func() { <-free }()
			var reply transport.Message
			m, err := transport.Open(q.Envelope())
			if err == nil {
				err = concurrent.Guard(func() (err error) {
					reply, err = g.reply(ctx, m)
					return err
				})
			}
			if err := transport.Answer(ctx, q, reply, err); err != nil && ctx.Err() == nil {
				g.w.Log.Info("failed to send partial sums", "reason", err)
			}
		})
	}
}

func (g *Server) reply(ctx context.Context, m transport.Sealed) (transport.Message, error) {
	switch m := m.(type) {
	case *transport.HoldRows:
		return g.hold(ctx, m)
	case *transport.CallRows:
		return g.callRows(ctx, m)
	}
	return nil, transport.Errorf(transport.Invalid, "worker", "%s is not a worker request", transport.NameOf(m))
}

// hold starts loading shards and reports whether they are ready.
func (g *Server) hold(ctx context.Context, m *transport.HoldRows) (transport.Message, error) {
	key := servedKey{m.Run, m.Manifest.Digest}
	g.mu.Lock()
	defer g.mu.Unlock()
	x := g.list[key]
	if g.host.Draining() {
		return nil, transport.Errorf(transport.Refused, "worker", "it is shutting down")
	}
	if x == nil {
		x = &servedRun{
			grant: &transport.Grant{Lease: transport.LeaseRef{Run: m.Run}, Manifest: m.Manifest, Key: m.Key, Signature: m.Signature},
			began: time.Now(),
		}
		g.list[key] = x
		g.busy.Go(func() { g.manage(ctx, key, x) })
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.used = time.Now()
	if x.err != nil {
		delete(g.list, key)
		return nil, x.err
	}
	if x.offer == nil && x.doubt != nil && time.Since(x.began) > probeTime {
		return nil, x.doubt
	}
	if x.offer == nil || x.offer.Rows == nil || len(m.Shards) == 0 {
		return &transport.Holding{Ready: x.offer != nil}, nil
	}
	list := transport.Shards(m.Shards)
	ready, err := x.offer.Rows.load(list)
	if err == nil { // also while it loads them, so that an autoscaler keeps this worker
		x.offer.Rows.owned.Store(int64(len(list)))
	}
	x.err = err
	return &transport.Holding{Ready: ready}, err
}

// manage keeps a run open until it has been idle for a while or has failed.
func (g *Server) manage(ctx context.Context, key servedKey, x *servedRun) {
	doubt := g.host.Doubt(ctx, x.grant)
	x.mu.Lock()
	x.doubt = doubt
	x.mu.Unlock()
	offer, err := g.host.Open(ctx, x.grant, doubt != nil)
	x.mu.Lock()
	x.offer, x.err = offer, err
	x.mu.Unlock()
	if err != nil {
		concurrent.Await(ctx, nil, tasksIdleTime) // for the requester to fetch the error. It may have gone on without this worker
		g.forget(key, x)
		return
	}
	idleTime := servedIdleTime
	if offer.Rows == nil {
		idleTime = tasksIdleTime
	}
	isJob := offer.Rows != nil && offer.Rows.isJob()
	look := time.NewTicker(servedCheckInterval)
	defer look.Stop()
	for idle := false; !idle && ctx.Err() == nil; {
		select {
		case <-look.C:
			x.mu.Lock()
			idle = x.active == 0 && (x.err != nil || time.Since(x.used) > idleTime)
			rest := isJob && !x.rested && x.active == 0 && time.Since(x.used) > jobRestTime
			x.rested = x.rested || rest
			x.mu.Unlock()
			if rest {
				g.w.logError(offer.Rows.Team.Free())
			}
			if offer.MovesReplicas {
				g.reportReplicas(ctx, key.run, x.calls.Swap(0))
			}
		case <-ctx.Done():
		}
	}
	g.forget(key, x)
	x.mu.Lock()
	x.offer, x.err = nil, errIdle
	x.mu.Unlock()
	x.users.Wait()
	g.w.logError(offer.Close())
}

// forget removes a run from the list, unless it has been opened again.
func (g *Server) forget(key servedKey, x *servedRun) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.list[key] == x {
		delete(g.list, key)
	}
}

// reportReplicas tells the coordinator's viewers that this worker is busy with a peer's replicas.
func (g *Server) reportReplicas(ctx context.Context, run transport.RunID, calls int64) {
	if calls > 0 {
		m := &transport.Sharers{Run: run, Rate: float64(calls) / servedCheckInterval.Seconds()}
		_, _ = g.w.askSharers(ctx, m) // the next report replaces a lost one
	}
}

var errIdle = transport.Errorf(transport.NotFound, "worker", "the run's rows were released")

// serve computes the output of a call.
func (g *Server) serve(ctx context.Context, key servedKey, input []byte) ([]byte, error) {
	g.mu.Lock()
	x := g.list[key]
	g.mu.Unlock()
	if x == nil {
		return nil, errIdle
	}
	x.mu.Lock()
	offer := x.offer
	if offer == nil {
		x.mu.Unlock()
		return nil, errIdle
	}
	x.active++
	x.users.Add(1)
	x.mu.Unlock()
	defer x.endRequest()
	if x.calls.Add(1) == 1 && offer.Rows == nil && !offer.MovesReplicas {
		g.w.Log.Info("running warmup tasks for a peer", "run", key.run)
	}
	output, isBroken, err := offer.Answer(ctx, input)
	if isBroken {
		x.mu.Lock()
		x.err = err
		x.mu.Unlock()
	}
	return output, err
}

func (x *servedRun) endRequest() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.active--
	x.used = time.Now()
	x.rested = false
	x.users.Done()
}
