package worker

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// slot is a thread's worth of the engine: the sessions of one program. One goroutine at a time has it.
type slot struct {
	run     *run // whose sessions these are; nil: none
	advance advancing
	close   func() error
	opening time.Duration // that it took to make the sessions
	since   time.Time     // when the run got it that has it; guarded by turns.mu
}

// advancing has chains go on to a goal, as chain.Worker.Advance does.
type advancing func(chains []*chain.Chain, g chain.Goal, sink chain.Sink) error

// slots are all slots of a worker.
type slots struct {
	turns
	runs *runs
}

func newSlots(n int, rs *runs) *slots {
	s := &slots{runs: rs}
	for range n {
		s.free = append(s.free, &slot{})
	}
	return s
}

// with takes a slot, gives it the run's sessions, and calls f with it.
func (s *slots) with(ctx context.Context, r *run, f func(*slot) error) error {
	x, err := s.take(ctx, r)
	if err != nil {
		return err
	}
	defer s.leave(x, r)
	err = chain.Guard(func() error {
		if err := s.give(x, r); err != nil {
			return err
		}
		return f(x)
	})
	if err != nil && err != errStopped { // what the sessions hold is of no use
		err = errors.Join(err, s.clear(x))
	}
	return err
}

// give has a slot hold the sessions of a run.
func (s *slots) give(x *slot, r *run) error {
	if x.run == r {
		return nil
	}
	if err := s.clear(x); err != nil {
		return err
	}
	begin := time.Now()
	if err := x.open(r); err != nil {
		return err
	}
	x.opening = time.Since(begin)
	s.runs.share(r)
	x.run = r
	return nil
}

// open makes the sessions of a run.
func (x *slot) open(r *run) error {
	w, err := r.program.NewWorker()
	if err != nil {
		return err
	}
	x.advance, x.close = inTurn(max(1, r.abreast), w.Advance), w.Close
	return nil
}

// inTurn has an engine that takes so many chains a call advance those of a pack, some after others.
func inTurn(abreast int, advance advancing) advancing {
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

// clear frees the sessions of a slot.
func (s *slots) clear(x *slot) error {
	if x.run == nil {
		return nil
	}
	err := errors.Join(x.close(), s.runs.close(x.run))
	x.run = nil
	return err
}

// end frees all slots; nobody takes one any more.
func (s *slots) end() error {
	var errs []error
	for _, x := range s.free {
		errs = append(errs, s.clear(x))
	}
	return errors.Join(errs...)
}
