package sink

import (
	"context"
	"maps"
	"time"

	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// DiscardAll removes the directories of runs that were removed, whoever leads and whenever that was, until ctx ends.
func (s *Sink) DiscardAll(ctx context.Context, removed func() []transport.RunID) {
	ticker := time.NewTicker(keepTime)
	defer ticker.Stop()
	gone := map[transport.RunID]bool{}
	again := map[transport.RunID]time.Time{}
	for {
		for _, run := range removed() {
			if gone[run] || time.Now().Before(again[run]) {
				continue
			}
			err := s.Discard(ctx, run)
			if ctx.Err() != nil {
				return
			}
			if gone[run] = err == nil; gone[run] {
				delete(again, run)
				continue
			}
			again[run] = time.Now().Add(inputTime)
			s.cfg.Log.Warn("a run that was removed still has its directory here", "run", string(run), "reason", err.Error())
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// discardTime is how long a directory that is to be removed may be held by who copies inputs into it or puts its files together.
const discardTime = 10 * time.Second

// Discard removes the directory of a run that the ledger does not know any more, so that nobody opens it again.
func (s *Sink) Discard(ctx context.Context, run transport.RunID) error {
	select {
	case s.opening <- struct{}{}:
		defer func() { <-s.opening }()
	case <-ctx.Done():
		return ctx.Err()
	}
	s.mu.Lock()
	d := s.runs[run]
	s.mu.Unlock()
	if d != nil {
		if err := d.close(ctx); err != nil {
			return err
		}
	}
	s.mu.Lock()
	delete(s.runs, run)
	delete(s.figures, run)
	delete(s.settled, run)
	delete(s.collected, run)
	delete(s.judged, run)
	delete(s.faulty, run)
	maps.DeleteFunc(s.warned, func(w warning, _ time.Time) bool { return w.run == run })
	s.mu.Unlock()
	if s.cfg.Open != nil {
		return nil
	}
	return store.Remove(s.cfg.Path(run), s.cfg.Files)
}

// close lets a directory go for good, once nobody holds it.
func (d *directory) close(ctx context.Context) error {
	for end := time.Now().Add(discardTime); ; {
		d.mu.Lock()
		if d.held == 0 || time.Now().After(end) {
			defer d.mu.Unlock()
			if d.over {
				return nil
			}
			d.over = true
			return d.blocks.Close()
		}
		d.mu.Unlock()
		select {
		case <-time.After(keepTime / 10):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
