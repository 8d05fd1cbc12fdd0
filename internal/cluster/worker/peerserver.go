package worker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// peerServer computes partial sums over rows, moves replicas, or runs the tasks of a lockstep warmup for other workers,
// whether or not this worker holds chains of their runs.
type peerServer struct {
	w    *worker
	busy sync.WaitGroup // counts its goroutines

	mu       sync.Mutex // guards the fields below
	list     map[servedKey]*servedRun
	sessions map[transport.Command]*taskSession
	calls    map[transport.Command]*rowsCall
}

type servedKey struct {
	run      transport.RunID
	manifest transport.Digest
}

// servedRun is a run that a peerServer serves.
type servedRun struct {
	grant *transport.Grant
	wants chan []int // shards that peers want loaded

	mu     sync.Mutex // guards the fields below
	run    *run       // nil until it is compiled
	err    error      // why it is unavailable
	ready  map[int]bool
	used   time.Time
	active int            // requests in progress
	rested bool           // its sessions were freed after the last request
	users  sync.WaitGroup // counts the active requests
}

// Limits for serving peers.
const (
	maxPeerRequests     = 256             // handled concurrently; most only wait for a call
	servedIdleTime      = time.Minute     // a run's rows are unloaded after this long without a request
	servedCheckInterval = time.Second     // between checks for that
	jobRestTime         = 3 * time.Second // a job's sessions are freed after this long, since peers don't learn of its end
	loadBatch           = 16              // shards loaded between two passes
)

// run serves other workers until ctx ends.
func (g *peerServer) run(ctx context.Context) error {
	defer g.busy.Wait()
	for pause := minBackoff; ctx.Err() == nil; pause = min(2*pause, maxPause) {
		s, err := g.w.transport.Subscribe(ctx, transport.Filter{Channel: transport.Rows, Party: g.w.cfg.Name})
		if err == nil {
			pause = minBackoff
			err = errors.Join(g.consume(ctx, s), s.Close())
		}
		if transport.KindOf(err) == transport.Refused && err != nil { // the servers' version does not support sharing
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
	case *transport.MoveReplicas:
		return g.serve(servedKey{m.Run, m.Manifest}, func(s *sharing) (transport.Message, error) { return s.move(ctx, m) })
	case *transport.RunTasks:
		return g.runTasks(ctx, m)
	}
	return nil, transport.Errorf(transport.Invalid, "worker", "%s is not a worker request", transport.NameOf(m))
}

// hold starts loading shards and reports whether they are ready.
func (g *peerServer) hold(ctx context.Context, m *transport.HoldRows) (transport.Message, error) {
	key := servedKey{m.Run, m.Manifest.Digest}
	g.mu.Lock()
	defer g.mu.Unlock()
	x := g.list[key]
	if x == nil {
		x = &servedRun{
			grant: &transport.Grant{Lease: transport.LeaseRef{Run: m.Run}, Manifest: m.Manifest, Key: m.Key, Signature: m.Signature},
			wants: make(chan []int, 1), ready: map[int]bool{},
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
	list := transport.Shards(m.Shards)
	for _, shard := range list {
		if !x.ready[shard] {
			select {
			case x.wants <- list:
			default: // it is busy loading others
			}
			return &transport.Holding{}, nil
		}
	}
	return &transport.Holding{Ready: x.run != nil}, nil
}

// manage opens a run and loads its shards on demand, until it has been idle for a while.
func (g *peerServer) manage(ctx context.Context, key servedKey, x *servedRun) {
	r, err := g.w.runs.openForPeer(ctx, x.grant)
	if err == nil && r.sharing == nil {
		err = errors.Join(errors.New("the run has no work to share"), g.w.runs.close(r))
	}
	if err != nil {
		r = nil
	}
	x.mu.Lock()
	x.run, x.err = r, err
	x.mu.Unlock()
	if err != nil {
		return
	}
	look := time.NewTicker(servedCheckInterval)
	defer look.Stop()
	for idle := false; !idle && ctx.Err() == nil; {
		select {
		case list := <-x.wants:
			x.load(ctx, list)
		case <-look.C:
			x.mu.Lock()
			idle = x.active == 0 && time.Since(x.used) > servedIdleTime
			rest := r.isJob() && !x.rested && x.active == 0 && time.Since(x.used) > jobRestTime
			x.rested = x.rested || rest
			x.mu.Unlock()
			if rest {
				g.w.logError(nil, r.sharing.rows.Free())
			}
		case <-ctx.Done():
		}
	}
	g.mu.Lock()
	if g.list[key] == x {
		delete(g.list, key)
	}
	g.mu.Unlock()
	x.mu.Lock()
	x.run, x.err = nil, errIdle
	x.mu.Unlock()
	x.users.Wait()
	g.w.logError(nil, g.w.runs.close(r))
}

var errIdle = transport.Errorf(transport.NotFound, "worker", "the run's rows were released")

// load loads shards in batches, so that passes can proceed in between.
func (x *servedRun) load(ctx context.Context, list []int) {
	defer x.run.watchdog.Hold()()
	x.run.sharing.loaded.Store(0)
	for len(list) > 0 {
		n := min(loadBatch, len(list))
		if err := x.run.sharing.prepare(ctx, list[:n]); err != nil {
			x.mu.Lock()
			x.err = err
			x.mu.Unlock()
			return
		}
		x.mu.Lock()
		for _, shard := range list[:n] {
			x.ready[shard] = true
		}
		x.mu.Unlock()
		list = list[n:]
	}
}

// prepare loads the given shards. Replicas need nothing but their program, and a job's first pass reads the files anyway.
func (s *sharing) prepare(ctx context.Context, list []int) error {
	if s.sums == nil {
		return nil
	}
	s.loaded.Add(int64(len(list)))
	return s.sums.Prepare(ctx, list)
}

// serve handles a request for an open run.
func (g *peerServer) serve(key servedKey, answer func(*sharing) (transport.Message, error)) (transport.Message, error) {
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
	defer r.watchdog.Hold()()
	reply, err := answer(r.sharing)
	if err == nil {
		r.sharing.answered.Add(1)
	} else if watchdog.ErrorIn(err) != nil {
		g.w.runs.discard(r)
	}
	return reply, err
}

func (x *servedRun) endRequest() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.active--
	x.used = time.Now()
	x.rested = false
	x.users.Done()
}

// move computes the trajectories of some replicas.
func (s *sharing) move(ctx context.Context, m *transport.MoveReplicas) (transport.Message, error) {
	if s.replicas == nil {
		return nil, transport.Errorf(transport.Invalid, "worker", "the run has no replicas to move")
	}
	ends, err := s.replicas.Own().Run(ctx, slices.Collect(slices.Chunk(m.Errands, int(m.Width))))
	if err != nil {
		return nil, err
	}
	return &transport.ReplicasMoved{Ends: slices.Concat(ends...)}, nil
}
