package worker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/transport"
)

// guests are runs over whose rows this worker sums for others, or whose replicas it moves, whether it has chains of them or not.
type guests struct {
	w    *worker
	busy sync.WaitGroup // of all that goes on for them

	mu   sync.Mutex // guards the field below
	list map[guestKey]*guest
}

type guestKey struct {
	run      transport.RunID
	manifest transport.Digest
}

// guest is one of them.
type guest struct {
	grant *transport.Grant
	wants chan []int // shards that others want to be ready

	mu    sync.Mutex // guards the fields below
	run   *run       // nil before it is compiled
	err   error      // why it isn't
	ready map[int]bool
	used  time.Time
	users sync.WaitGroup // those who sum now
}

// How others' runs are served.
const (
	questions = 16               // at a time
	guestTime = time.Minute      // without a question, after which a run's rows are let go
	guestLook = 10 * time.Second // between looks at that
	loadAt    = 16               // shards that are made ready between others' passes
)

// answer answers other workers until ctx ends.
func (g *guests) answer(ctx context.Context) error {
	defer g.busy.Wait()
	for pause := firstRetry; ctx.Err() == nil; pause = min(2*pause, mostPause) {
		s, err := g.w.transport.Subscribe(ctx, transport.Filter{Channel: transport.Rows, Party: g.w.cfg.Name})
		if err == nil {
			pause = firstRetry
			err = errors.Join(g.follow(ctx, s), s.Close())
		}
		if transport.KindOf(err) == transport.Refused && err != nil { // the servers are of a version that knows no sharing
			return nil
		}
		if ctx.Err() == nil && sleep(ctx, pause) != nil {
			return nil
		}
	}
	return nil
}

// follow answers until there are no more questions.
func (g *guests) follow(ctx context.Context, s transport.Subscription) error {
	free := make(chan struct{}, questions)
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
				g.w.cfg.Log.Info("sums over rows were not sent", "reason", err)
			}
		})
	}
}

func (g *guests) reply(ctx context.Context, m transport.Sealed) (transport.Message, error) {
	switch m := m.(type) {
	case *transport.HoldRows:
		return g.hold(ctx, m)
	case *transport.SumRows:
		return g.serve(guestKey{m.Run, m.Manifest}, func(s *sharing) (transport.Message, error) { return s.sum(ctx, m) })
	case *transport.MoveReplicas:
		return g.serve(guestKey{m.Run, m.Manifest}, func(s *sharing) (transport.Message, error) { return s.move(ctx, m) })
	}
	return nil, transport.Errorf(transport.Invalid, "worker", "%s is no question to a worker", transport.NameOf(m))
}

// hold has shards made ready, and says whether they are.
func (g *guests) hold(ctx context.Context, m *transport.HoldRows) (transport.Message, error) {
	key := guestKey{m.Run, m.Manifest.Digest}
	g.mu.Lock()
	defer g.mu.Unlock()
	x := g.list[key]
	if x == nil {
		x = &guest{
			grant: &transport.Grant{Lease: transport.LeaseRef{Run: m.Run}, Manifest: m.Manifest, Key: m.Key, Signature: m.Signature},
			wants: make(chan []int, 1), ready: map[int]bool{},
		}
		g.list[key] = x
		g.busy.Go(func() { g.keep(ctx, key, x) })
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
			default: // it is at others
			}
			return &transport.Holding{}, nil
		}
	}
	return &transport.Holding{Ready: true}, nil
}

// keep opens a run, and makes its shards ready as they are wanted, until nobody has asked for a while.
func (g *guests) keep(ctx context.Context, key guestKey, x *guest) {
	r, err := g.w.runs.open(ctx, x.grant)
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
	look := time.NewTicker(guestLook)
	defer look.Stop()
	for idle := false; !idle && ctx.Err() == nil; {
		select {
		case list := <-x.wants:
			x.load(ctx, list)
		case <-look.C:
			x.mu.Lock()
			idle = time.Since(x.used) > guestTime
			x.mu.Unlock()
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
	g.w.note(nil, g.w.runs.close(r))
}

var errIdle = transport.Errorf(transport.NotFound, "worker", "the run's rows were let go")

// load makes shards ready, some at a time, so that passes go on in between.
func (x *guest) load(ctx context.Context, list []int) {
	for len(list) > 0 {
		n := min(loadAt, len(list))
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

// prepare has pieces of the work ready. Replicas need nothing but their program.
func (s *sharing) prepare(ctx context.Context, list []int) error {
	if s.rows == nil {
		return nil
	}
	return s.rows.Own().Prepare(ctx, list)
}

// serve answers a question about a run that is open.
func (g *guests) serve(key guestKey, answer func(*sharing) (transport.Message, error)) (transport.Message, error) {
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
	x.used = time.Now()
	x.users.Add(1)
	x.mu.Unlock()
	defer x.users.Done()
	reply, err := answer(r.sharing)
	if err == nil {
		r.sharing.answered.Add(1)
	}
	return reply, err
}

// sum answers a part of a pass.
func (s *sharing) sum(ctx context.Context, m *transport.SumRows) (transport.Message, error) {
	if s.rows == nil {
		return nil, transport.Errorf(transport.Invalid, "worker", "the run has no passes over rows")
	}
	sums, err := s.rows.Own().Some(ctx, mapreduce.Order(m.Order), slices.Collect(slices.Chunk(m.Positions, int(m.Width))), transport.Shards(m.Shards))
	if err != nil {
		return nil, err
	}
	return &transport.RowSums{Sums: flat(sums)}, nil
}

// move answers with the trajectories of some replicas.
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
