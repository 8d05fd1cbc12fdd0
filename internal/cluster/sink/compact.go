package sink

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Compaction intervals.
const (
	compactInterval = 5 * time.Second  // between checks for finished runs
	compactRetry    = 10 * time.Minute // before retrying a failed compaction; the disk may have been full
)

// CompactAll merges the segment files of finished runs and drops all but the last state of each chain, one run at a
// time, until ctx ends. Concurrent reads and writes are safe.
func (s *Sink) CompactAll(ctx context.Context, l View) {
	ticker := time.NewTicker(compactInterval)
	defer ticker.Stop()
	type look struct {
		blocks uint64 // the run's size at the last attempt
		again  time.Time
		done   bool // the attempt succeeded
	}
	looks := map[transport.RunID]look{}
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		for _, run := range l.Runs() {
			ledger, ending, err := l.Ledger(run)
			if err != nil || ending.State == "" {
				continue
			}
			blocks := uint64(0)
			for _, h := range ledger.Heads {
				blocks += h.Blocks
			}
			if last, ok := looks[run]; ok && last.blocks == blocks && (last.done || time.Now().Before(last.again)) {
				continue
			}
			if path := s.cfg.Path(run); !store.Scattered(path) && !store.MayDropStates(path) {
				continue
			}
			if s.downloads.isReading(run) { // they would have to start again
				continue
			}
			begin := time.Now()
			err = s.compactRun(ctx, l, run)
			switch {
			case ctx.Err() != nil:
				return
			case transport.KindOf(err) == transport.Unavailable:
				continue // some blocks are not here yet
			case isDiskFull(err):
				s.cfg.Log.Warn("no room to compact a run's files, which stay as they are", "run", string(run))
			case err != nil:
				s.cfg.Log.Warn("failed to compact a run's files", "run", string(run), "reason", err.Error())
			default:
				s.cfg.Log.Info("compacted a run's files", "run", string(run), "seconds", time.Since(begin).Seconds())
			}
			looks[run] = look{blocks, time.Now().Add(compactRetry), err == nil}
		}
	}
}

// compactRun merges a run's segment files, and then drops its obsolete states, without which blocks cannot be verified.
func (s *Sink) compactRun(ctx context.Context, l View, run transport.RunID) error {
	d, err := s.pin(ctx, l, run)
	if err != nil {
		return err
	}
	files, ok := d.blocks.(*store.BlockWriter)
	if _, err = d.flushLedger(ctx, l, run, s.cfg.Group != nil); err == nil && ok {
		schema := files.Run().Schema
		err = files.Gather(ctx, func(b *store.Block) error { return verify(run, &schema, b) })
		if err == nil {
			err = files.DropStates()
		}
	}
	d.unpin()
	if noted := s.Note(ctx, l, run); err == nil { // this closes the directory
		err = noted
	}
	return err
}
