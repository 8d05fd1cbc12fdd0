package worker

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/transport"
)

// sharing has other workers take a part of a run's passes over the rows, or of the replicas of its chains, and says what this one has of the rows.
// It is the pass that chains have.
type sharing struct {
	w        *worker
	run      *run
	grant    *transport.Grant // whose manifest others need
	work     work             // one of the next two; the other is nil
	rows     *mapreduce.Shared
	replicas *mapreduce.Rounds
	what     string       // the work, as logs name it
	answered atomic.Int64 // passes of others
	end      context.CancelFunc
	ended    chan struct{}
	begun    chan struct{} // closed once it is clear who has which rows: before that each worker would fetch all
	begin    func()        // closes it

	slow  bool      // passes take long enough to be shared
	asked time.Time // when the others were last asked to have their part ready

	mu      sync.Mutex                      // guards the fields below
	names   []transport.Sharer              // who share now
	refused map[transport.PartyID]time.Time // until when they are left alone
}

// work is in pieces, which workers divide.
type work interface {
	Count() int
	Made() (passes int64, last time.Duration)
	Use([]mapreduce.Part) error
	Close() error
}

// Times of sharing.
const (
	firstShare = 200 * time.Millisecond // between questions about who is there, before the first pass
	shareTime  = 2 * time.Second        // later
	refusal    = 30 * time.Second       // that a worker is left alone which didn't answer
	reminder   = guestTime / 3          // after which others are told that their part is still needed
	worthIt    = 5 * time.Millisecond   // that a pass takes at least for each message: that takes up to one
)

// askingTogether is about how many chains ask in one request.
const askingTogether = 8

// share returns the sharing of a run whose job is there.
func (w *worker) share(r *run, g *transport.Grant) (*sharing, error) {
	threads := w.cfg.Slots
	if w.cfg.Lanes {
		threads = 0 // a slot is the whole device
	}
	s := &sharing{
		w: w, run: r, grant: g, ended: make(chan struct{}), begun: make(chan struct{}), slow: r.job.Config.Rows != nil, refused: map[transport.PartyID]time.Time{},
	}
	s.begin = sync.OnceFunc(func() { close(s.begun) })
	if err := s.open(threads); err != nil {
		return nil, err
	}
	if !s.slow {
		s.begin()
	}
	ctx, end := context.WithCancel(context.Background())
	s.end = end
	go func() {
		defer close(s.ended)
		defer s.begin()
		if err := chain.Guard(func() error { return s.serve(ctx) }); err != nil {
			w.cfg.Log.Warn(s.what+" are not shared", "run", r.id, "reason", err)
		}
	}()
	return s, nil
}

// open makes the work, for so many threads.
func (s *sharing) open(threads int) error {
	j, lost := s.run.job, func(p mapreduce.Peer, err error) { s.refuse(p.(*peer).name, err) }
	if n := s.run.spread(); n > 0 {
		own, err := chain.NewReplicas(s.w.cfg.Engine, j.Bundle, j.Columns, threads)
		if err != nil {
			return err
		}
		s.replicas = mapreduce.ShareRounds(own, n, lost)
		s.work, s.what, s.slow = s.replicas, "replicas", true // who asked for that knows
		return nil
	}
	own, err := chain.NewPass(s.w.cfg.Engine, j.Bundle.Surrogate, j.Columns, j.Config.Rows, threads)
	if err != nil {
		return err
	}
	s.rows = mapreduce.Share(own, lost)
	s.work, s.what = s.rows, "passes over the rows"
	return nil
}

// held returns how many shards of rows are in memory, and how many there are.
func (s *sharing) held() (held, of int) {
	if s.rows == nil {
		return 0, 0
	}
	return s.rows.Own().Held(), s.rows.Count()
}

// Sums implements pass.Pass.
func (s *sharing) Sums(ctx context.Context, order mapreduce.Order, positions [][]float64) ([]mapreduce.Sum, error) {
	if err := s.await(ctx); err != nil {
		return nil, err
	}
	return s.rows.Sums(ctx, order, positions)
}

// Run implements pass.Errands.
func (s *sharing) Run(ctx context.Context, errands [][]float64) ([][]float64, error) {
	if err := s.await(ctx); err != nil {
		return nil, err
	}
	return s.replicas.Run(ctx, errands)
}

// await returns once it is clear who does what.
func (s *sharing) await(ctx context.Context) error {
	select {
	case <-s.begun:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Close ends the sharing; nobody has passes any more.
func (s *sharing) Close() error {
	s.end()
	<-s.ended
	return s.work.Close()
}

// serve tells the coordinator what this worker has, and arranges who shares the passes while it has chains of the run.
func (s *sharing) serve(ctx context.Context) error {
	all, last, pause := int64(0), time.Now(), time.Duration(0)
	for sleep(ctx, pause) == nil {
		passes, took := s.work.Made()
		made, now := passes+s.answered.Load(), time.Now()
		held, of := s.held()
		chains := slices.ContainsFunc(s.w.held(), func(l *lease) bool { return l.Run == s.run.id && l.ctx.Err() == nil })
		pause = shareTime
		if !chains && held == 0 && made == all {
			continue // nothing to say
		}
		reply, err := ask[*transport.SharerList](ctx, s.w, &transport.Sharers{
			Command: s.w.command(), Run: s.run.id, Held: uint32(held), Of: uint32(of), Rate: float64(made-all) / now.Sub(last).Seconds(),
		})
		all, last = made, now
		if kind := transport.KindOf(err); err != nil && (kind == transport.Corrupt || kind == transport.Refused) { // of a version that knows no sharing
			return err
		}
		if err == nil && chains {
			s.slow = s.slow || took >= s.least()
			if err := s.arrange(ctx, reply.Workers); err != nil {
				return err
			}
		}
		select {
		case <-s.begun:
		default:
			pause = firstShare
		}
	}
	return nil
}

// least is how long a pass takes at least that is worth sharing, of rows that each worker has in memory: the longer the more messages its sums fill.
func (s *sharing) least() time.Duration {
	b, order := s.run.job.Bundle.Surrogate, mapreduce.Value
	if b.Whole != nil {
		order = mapreduce.Gradient
	}
	messages := askingTogether * s.work.Count() * numbers(order, b.Values.Out[0].Shape[0]) / mostNumbers
	return worthIt * time.Duration(1+messages)
}

// arrange has workers share the passes, once all have their part of the rows. Meanwhile those go on who share them now.
func (s *sharing) arrange(ctx context.Context, workers []transport.Sharer) error {
	names := s.willing(workers)
	s.mu.Lock()
	same := slices.Equal(names, s.names)
	s.mu.Unlock()
	if same && (len(names) == 1 || time.Since(s.asked) < reminder) {
		return nil
	}
	var parts []mapreduce.Part
	if len(names) > 1 {
		holders := make([]mapreduce.Holding, len(names))
		for i, x := range names {
			holders[i] = mapreduce.Holding{Name: string(x.Worker), Size: max(1, int(x.Slots))}
		}
		for i, list := range mapreduce.Divide(s.work.Count(), holders) {
			if names[i].Worker != s.w.cfg.Name && len(list) > 0 {
				parts = append(parts, mapreduce.Part{Peer: &peer{s, names[i].Worker}, Shards: list})
			}
		}
		if !s.ready(ctx, parts) {
			return nil // they are asked again
		}
		s.asked = time.Now()
	}
	if same {
		return nil
	}
	if err := s.work.Use(parts); err != nil {
		return err
	}
	s.begin()
	s.mu.Lock()
	s.names = names
	s.mu.Unlock()
	s.w.cfg.Log.Info(s.what+" are shared", "run", s.run.id, "workers", len(names))
	return nil
}

// willing returns those workers, by name, who haven't refused lately; this one alone where sharing isn't worth it.
func (s *sharing) willing(workers []transport.Sharer) (out []transport.Sharer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range workers {
		if x.Worker == s.w.cfg.Name || s.slow && time.Now().After(s.refused[x.Worker]) {
			out = append(out, x)
		}
	}
	if !slices.ContainsFunc(out, func(x transport.Sharer) bool { return x.Worker == s.w.cfg.Name }) {
		return []transport.Sharer{{Worker: s.w.cfg.Name}} // the coordinator has not heard of it yet
	}
	return out
}

// ready asks workers to have their parts of the rows at hand, and reports whether all do.
func (s *sharing) ready(ctx context.Context, parts []mapreduce.Part) bool {
	var all sync.WaitGroup
	var missing atomic.Bool
	for _, p := range parts {
		all.Go(func() {
			to := p.Peer.(*peer)
			reply, err := ask[*transport.Holding](ctx, s.w, &transport.HoldRows{
				To: to.name, Run: s.run.id, Manifest: s.grant.Manifest, Key: s.grant.Key, Signature: s.grant.Signature, Shards: transport.Spans(p.Shards),
			})
			if err != nil && ctx.Err() == nil {
				s.refuse(to.name, err)
			}
			if err != nil || !reply.Ready {
				missing.Store(true)
			}
		})
	}
	all.Wait()
	return !missing.Load()
}

// refuse leaves a worker alone for a while.
func (s *sharing) refuse(name transport.PartyID, err error) {
	s.w.cfg.Log.Info("a worker has no part in "+s.what, "run", s.run.id, "other", name, "reason", err)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused[name] = time.Now().Add(refusal)
	s.names = nil // others take its part over
}
