package worker

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// slot is one thread's worth of the engine: the sessions of one program. Only one goroutine uses it at a time.
type slot struct {
	index    int  // selects its device, if the engine has any
	run      *run // owner of the sessions, or nil
	purpose  purpose
	advance  advanceFunc         // forChains
	tasks    *chain.RoundSession // forRounds
	close    func() error
	openTime time.Duration // time it took to open the sessions
	opened   time.Time     // when that was done
	since    time.Time     // when the current turn began; guarded by scheduler.mu
}

// purpose says which of a run's programs a slot has sessions of. Those forRounds are the smaller ones, and are accounted
// for like the others.
type purpose int

const (
	forChains purpose = iota
	forRounds         // of a lockstep warmup
)

// advanceFunc advances chains to a goal, like chain.Worker.Advance.
type advanceFunc func(chains []*chain.Chain, g chain.Goal, sink chain.Sink) error

// slots is a worker's pool of slots.
type slots struct {
	scheduler
	runs   *runs
	memory *memory
}

func newSlots(n int, rs *runs, m *memory) *slots {
	s := &slots{runs: rs, memory: m}
	for i := range n {
		s.free = append(s.free, &slot{index: i})
	}
	return s
}

// with acquires a slot, loads the run's sessions into it and calls f.
func (s *slots) with(ctx context.Context, r *run, f func(*slot) error) error {
	return s.withSessions(ctx, r, forChains, f)
}

// withSessions is with for any purpose.
func (s *slots) withSessions(ctx context.Context, r *run, p purpose, f func(*slot) error) error {
	x, err := s.acquire(ctx, r)
	if err != nil {
		return err
	}
	defer s.release(x, r)
	err = chain.Guard(func() error {
		if err := s.load(ctx, x, r, p); err != nil {
			return err
		}
		return f(x)
	})
	if err != nil && err != errStopped { // the sessions' state is no longer valid
		return errors.Join(err, s.clear(x))
	}
	if err == nil && s.memory.isWanted(r.footprint.slot) {
		return s.clear(x)
	}
	return err
}

// shouldYield reports whether r should give up its slot within a block, for its core or for its memory.
func (s *slots) shouldYield(x *slot, r *run) bool {
	return s.shouldPreempt(x, r) || s.memory.isWanted(r.footprint.slot) && time.Since(x.opened) > max(2*quantum, switchCostFactor*x.openTime)
}

// load makes a slot hold a run's sessions.
func (s *slots) load(ctx context.Context, x *slot, r *run, p purpose) error {
	if x.run == r && x.purpose == p {
		return nil
	}
	if err := s.clear(x); err != nil {
		return err
	}
	if err := s.memory.take(ctx, r.footprint.slot); err != nil {
		return err
	}
	begin := time.Now()
	if err := x.open(r, p); err != nil {
		s.memory.give(r.footprint.slot)
		return err
	}
	x.opened, x.openTime = time.Now(), time.Since(begin)
	s.runs.retain(r)
	x.run = r
	return nil
}

// open creates a run's sessions.
func (x *slot) open(r *run, p purpose) error {
	if x.purpose = p; p == forRounds {
		rounds, err := r.rounds.compile(r.program)
		if err == nil {
			x.tasks = rounds.NewSession(x.index)
			x.close = x.tasks.Close
		}
		return err
	}
	w, err := r.program.NewWorkerOn(x.index)
	if err != nil {
		return err
	}
	x.advance, x.close = inBatches(r.lanes(), w.Advance), w.Close
	return nil
}

// inBatches adapts an engine that advances batch chains per call to a whole pack.
func inBatches(abreast int, advance advanceFunc) advanceFunc {
	return func(chains []*chain.Chain, g chain.Goal, sink chain.Sink) error {
		for some := range slices.Chunk(chains, abreast) {
			if err := advance(some, g, sink); err != nil {
				return err
			}
			if g.Stop() {
				return nil
			}
		}
		return nil
	}
}

// clear frees a slot's sessions.
func (s *slots) clear(x *slot) error {
	if x.run == nil {
		return nil
	}
	err := x.close()
	s.memory.give(x.run.footprint.slot)
	err = errors.Join(err, s.runs.close(x.run))
	x.run, x.advance, x.tasks, x.close = nil, nil, nil, nil
	return err
}

// clearIdle frees the sessions of the slots that are not in use.
func (s *slots) clearIdle() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, x := range s.free {
		errs = append(errs, s.clear(x))
	}
	return errors.Join(errs...)
}
