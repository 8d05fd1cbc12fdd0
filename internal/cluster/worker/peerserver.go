package worker

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
)

// peerServer computes partial sums over rows, moves replicas, or runs the tasks of a lockstep warmup for other workers,
// whether or not this worker holds chains of their runs.
type peerServer struct {
	w     *worker
	early transport.Subscription // from subscribeEarly, until run takes it
	busy  sync.WaitGroup         // counts its goroutines

	mu    sync.Mutex // guards the fields below
	list  map[servedKey]*servedRun
	calls map[transport.Command]*rowsCall
}

type servedKey struct {
	run      transport.RunID
	manifest transport.Digest
}

// servedRun is a run that a peerServer serves.
type servedRun struct {
	grant *transport.Grant
	began time.Time
	calls atomic.Int64

	mu     sync.Mutex     // guards the fields below
	run    *run           // nil until it is compiled
	answer answerFunc     // the function that it offers
	err    error          // why it is unavailable
	doubt  *trouble.Error // with its source, until the run is open
	used   time.Time
	active int            // requests in progress
	rested bool           // its sessions were freed after the last request
	users  sync.WaitGroup // counts the active requests
}

// Limits for serving peers.
const (
	maxPeerRequests     = 256              // handled concurrently; most only wait for a call
	servedIdleTime      = time.Minute      // a run's rows are unloaded after this long without a request
	tasksIdleTime       = 5 * pollInterval // the same for a run without rows, which is quicker to open again
	servedCheckInterval = time.Second      // between checks for that
	jobRestTime         = 3 * time.Second  // a job's sessions are freed after this long, since peers don't learn of its end
	// probeTime is how long a first pass waits for a worker that has had trouble with its source, and is trying it again.
	probeTime = time.Second
)

// subscribeEarly subscribes before the worker registers. Peers call it as soon as the coordinator lists it, and would skip it for
// peerBackoff if nobody answered. After a failure, run tries again.
func (g *peerServer) subscribeEarly(ctx context.Context) {
	if !g.w.cfg.Share {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if s, err := g.subscribe(ctx); err == nil {
		g.early = s
	}
}

// closeEarly undoes subscribeEarly if run will not be called.
func (g *peerServer) closeEarly() error {
	if g.early == nil {
		return nil
	}
	return g.early.Close()
}

// subscribe takes the early subscription, or makes a new one.
func (g *peerServer) subscribe(ctx context.Context) (transport.Subscription, error) {
	if s := g.early; s != nil {
		g.early = nil
		return s, nil
	}
	return g.w.transport.Subscribe(ctx, transport.Filter{Channel: transport.Rows, Party: g.w.cfg.Name})
}

// run serves other workers until ctx ends.
func (g *peerServer) run(ctx context.Context) error {
	defer g.busy.Wait()
	for pause := minBackoff; ctx.Err() == nil; pause = min(2*pause, maxPause) {
		s, err := g.subscribe(ctx)
		if err == nil {
			pause = minBackoff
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
func (g *peerServer) consume(ctx context.Context, s transport.Subscription) error {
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
				err = chain.Guard(func() (err error) {
					reply, err = g.reply(ctx, m)
					return err
				})
			}
			if err := transport.Answer(ctx, q, reply, err); err != nil && ctx.Err() == nil {
				g.w.cfg.Log.Info("failed to send partial sums", "reason", err)
			}
		})
	}
}

func (g *peerServer) reply(ctx context.Context, m transport.Sealed) (transport.Message, error) {
	switch m := m.(type) {
	case *transport.HoldRows:
		return g.hold(ctx, m)
	case *transport.CallRows:
		return g.callRows(ctx, m)
	}
	return nil, transport.Errorf(transport.Invalid, "worker", "%s is not a worker request", transport.NameOf(m))
}

// hold starts loading shards and reports whether they are ready.
func (g *peerServer) hold(ctx context.Context, m *transport.HoldRows) (transport.Message, error) {
	key := servedKey{m.Run, m.Manifest.Digest}
	g.mu.Lock()
	defer g.mu.Unlock()
	x := g.list[key]
	if g.w.draining() {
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
	if x.run == nil && x.doubt != nil && time.Since(x.began) > probeTime {
		return nil, x.doubt
	}
	if x.run == nil || x.run.sharing == nil || len(m.Shards) == 0 {
		return &transport.Holding{Ready: x.run != nil}, nil
	}
	list := transport.Shards(m.Shards)
	ready, err := x.run.sharing.load(list)
	if err == nil { // also while it loads them, so that an autoscaler keeps this worker
		x.run.sharing.owned.Store(int64(len(list)))
	}
	x.err = err
	return &transport.Holding{Ready: ready}, err
}

// answerFunc computes the output of a call.
type answerFunc func(ctx context.Context, input []byte) ([]byte, error)

// open opens a run, and returns the function that it offers to peers.
func (g *peerServer) open(ctx context.Context, x *servedRun) (*run, answerFunc, error) {
	doubt := g.w.recallTrouble(ctx, x.grant)
	x.mu.Lock()
	x.doubt = doubt
	x.mu.Unlock()
	r, err := g.w.runs.openForPeer(ctx, x.grant)
	if err != nil {
		return nil, nil, err
	}
	tasks := &taskpool.TaskServer{}
	answer := tasks.Serve
	switch {
	case r.sharing != nil:
		answer = r.sharing.serve
		if doubt != nil {
			err = r.sharing.probe(ctx)
		}
	case r.replicas != nil:
		tasks.Run = r.replicas.runHere
	case !r.isJob() && r.isLockstep():
		_, err = r.rounds.compile(r.program)
		tasks.Run = func(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
			return g.w.runPeerTasks(ctx, r, shared, tasks)
		}
	default:
		err = errors.New("the run has no work to share")
	}
	if err != nil {
		return nil, nil, errors.Join(err, g.w.runs.close(r))
	}
	return r, answer, nil
}

// manage keeps a run open until it has been idle for a while or has failed.
func (g *peerServer) manage(ctx context.Context, key servedKey, x *servedRun) {
	r, answer, err := g.open(ctx, x)
	g.w.noteDeviceLoss(key.run, err)
	if shortage, ok := errors.AsType[transport.Shortage](err); ok { // it concerns this run, and not its source
		g.w.troubles.record(string(key.run), x.grant.Lease, &trouble.Error{Kind: trouble.Memory, Cause: "it lacks the memory", Err: shortage})
	} else {
		g.w.noteTrouble(ctx, x.grant, err)
	}
	x.mu.Lock()
	x.run, x.answer, x.err = r, answer, err
	x.mu.Unlock()
	if err != nil {
		concurrent.Await(ctx, nil, tasksIdleTime) // for the requester to fetch the error. It may have gone on without this worker
		g.forget(key, x)
		return
	}
	idleTime := servedIdleTime
	if r.sharing == nil {
		idleTime = tasksIdleTime
	}
	look := time.NewTicker(servedCheckInterval)
	defer look.Stop()
	for idle := false; !idle && ctx.Err() == nil; {
		select {
		case <-look.C:
			x.mu.Lock()
			idle = x.active == 0 && (x.err != nil || time.Since(x.used) > idleTime)
			rest := r.isJob() && !x.rested && x.active == 0 && time.Since(x.used) > jobRestTime
			x.rested = x.rested || rest
			x.mu.Unlock()
			if rest {
				g.w.logError(nil, r.sharing.rows.Free())
			}
			if r.replicas != nil {
				g.reportReplicas(ctx, r, x.calls.Swap(0))
			}
		case <-ctx.Done():
		}
	}
	g.forget(key, x)
	x.mu.Lock()
	x.run, x.err = nil, errIdle
	x.mu.Unlock()
	x.users.Wait()
	g.w.logError(nil, g.w.runs.close(r))
}

// forget removes a run from the list, unless it has been opened again.
func (g *peerServer) forget(key servedKey, x *servedRun) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.list[key] == x {
		delete(g.list, key)
	}
}

// reportReplicas tells the coordinator's viewers that this worker is busy with a peer's replicas.
func (g *peerServer) reportReplicas(ctx context.Context, r *run, calls int64) {
	if calls > 0 {
		m := &transport.Sharers{Run: r.id, Rate: float64(calls) / servedCheckInterval.Seconds()}
		_, _ = g.w.askSharers(ctx, m) // the next report replaces a lost one
	}
}

var errIdle = transport.Errorf(transport.NotFound, "worker", "the run's rows were released")

// serve computes the output of a call.
func (g *peerServer) serve(ctx context.Context, key servedKey, input []byte) ([]byte, error) {
	g.mu.Lock()
	x := g.list[key]
	g.mu.Unlock()
	if x == nil {
		return nil, errIdle
	}
	x.mu.Lock()
	r := x.run
	if r == nil {
		x.mu.Unlock()
		return nil, errIdle
	}
	x.active++
	x.users.Add(1)
	x.mu.Unlock()
	defer x.endRequest()
	release := sync.OnceFunc(r.watchdog.Hold())
	defer release()
	defer context.AfterFunc(ctx, release)()
	if x.calls.Add(1) == 1 && r.sharing == nil && r.replicas == nil {
		g.w.cfg.Log.Info("running warmup tasks for a peer", "run", r.id)
	}
	output, err := x.answer(ctx, input)
	g.w.noteDeviceLoss(r.id, err)
	if watchdog.ErrorIn(err) != nil || g.w.troubleOf(err) != nil { // it must be opened again
		g.w.runs.discard(r)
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
