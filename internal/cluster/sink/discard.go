package sink

import (
	"context"
	"maps"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// DiscardAll deletes the directories of removed runs until ctx ends, regardless of who leads or when they were removed.
func (s *Sink) DiscardAll(ctx context.Context, removed func() []transport.RunID) {
	ticker := time.NewTicker(syncInterval)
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
			again[run] = time.Now().Add(inputRetry)
			s.cfg.Log.Warn("failed to delete a removed run's directory", "run", string(run), "reason", err.Error())
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// discardTimeout is how long deletion waits for a directory that is pinned for copying inputs or for compaction.
const discardTimeout = 10 * time.Second

// Discard deletes the directory of a run that is no longer in the ledger, so that it cannot be reopened.
func (s *Sink) Discard(ctx context.Context, run transport.RunID) error {
	select {
	case s.opening <- struct{}{}:
		defer func() { <-s.opening }()
	case <-ctx.Done():
		return ctx.Err()
	}
	s.downloads.endAll(run)
	s.mu.Lock()
	d := s.runs[run]
	s.mu.Unlock()
	if d != nil {
		if err := d.close(ctx); err != nil {
			return err
		}
	}
	s.monitor.Forget(run)
	s.mu.Lock()
	delete(s.runs, run)
	delete(s.settled, run)
	delete(s.inputsCopied, run)
	delete(s.faulty, run)
	maps.DeleteFunc(s.warned, func(w warning, _ time.Time) bool { return w.run == run })
	s.mu.Unlock()
	if s.cfg.Open != nil {
		return nil
	}
	return store.Remove(s.cfg.Path(run), s.cfg.Files)
}

// close closes a directory permanently, once it is unpinned.
func (d *directory) close(ctx context.Context) error {
	for end := time.Now().Add(discardTimeout); ; {
		d.mu.Lock()
		if d.pins == 0 || time.Now().After(end) {
			defer d.mu.Unlock()
			if d.closed {
				return nil
			}
			d.closed = true
			return d.blocks.Close()
		}
		d.mu.Unlock()
		if concurrent.Sleep(ctx, syncInterval/10) != nil {
			return ctx.Err()
		}
	}
}
