package peers

// This file loads the shards that a worker is about to own, while the passes go on.

import (
	"context"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// loadBatch is how many shards are prepared between two passes. A resource bound.
const loadBatch = 16

// loader is the state of a Sharing's loading.
type loader struct {
	mu      sync.Mutex // guards the fields below
	loaded  map[int]bool
	loading bool
	err     error // of the last attempt, until it has been returned
}

// load reports whether the shards of an ascending list are loaded, and otherwise starts loading them.
func (s *Sharing) load(list []int) (ready bool, err error) {
	if len(list) == 0 {
		return true, nil
	}
	x := &s.loader
	x.mu.Lock()
	defer x.mu.Unlock()
	if err, x.err = x.err, nil; err != nil {
		return false, err
	}
	if !slices.ContainsFunc(list, func(shard int) bool { return !x.loaded[shard] }) {
		return true, nil
	}
	if !x.loading {
		x.loading = true
		s.background.Go(func() {
			err := concurrent.Guard(func() error { return s.prepare(s.ctx, list) })
			if err != nil {
				s.Failed(err)
			}
			x.mu.Lock()
			defer x.mu.Unlock()
			x.loading, x.err = false, err
			for i := 0; i < len(list) && err == nil; i++ {
				x.loaded[list[i]] = true
			}
		})
	}
	return false, nil
}

// prepare brings shards to the disk, which does not hold up the passes, and then into memory as far as they fit.
func (s *Sharing) prepare(ctx context.Context, list []int) error {
	defer s.Watchdog.Hold()()
	if s.Before != nil {
		if err := s.Before(ctx, 0); err != nil {
			return err
		}
	}
	if list[len(list)-1] >= s.Team.Count() {
		return errNoSuchShard
	}
	if err := shards.Load(ctx, s.Team.Table, list[0], list[len(list)-1]+1); err != nil {
		return err
	}
	if shards.CacheOf(s.Team.Table) != nil {
		s.Loaded()
	}
	if s.isJob() { // a job's functions are yet to come
		return nil
	}
	if err := s.Sums.Keep(list); err != nil {
		return err
	}
	for some := range slices.Chunk(list, loadBatch) {
		if err := s.Sums.Prepare(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

// Probe reads a shard, to learn whether a trouble has passed.
func (s *Sharing) Probe(ctx context.Context) error {
	if s.Before != nil {
		if err := s.Before(ctx, 0); err != nil {
			return err
		}
	}
	x, err := s.Team.Table.Read(ctx, 0)
	if err == nil {
		x.Release()
	}
	return err
}
