package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// A coordinator that stalls may lose its directory to another. When it wakes, it must leave the runs alone, and end.

// untilDeposed returns a context that ends within a second of that loss. The closer reports it.
func untilDeposed(ctx context.Context, fence dirlock.Fence) (context.Context, closer) {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	var lost error
	watcher.Go(func() {
		for concurrent.Sleep(ctx, time.Second) == nil {
			if err := fence.Check(); errors.Is(err, dirlock.ErrLost) {
				lost = err
				cancel()
			}
		}
	})
	return ctx, func() error {
		cancel()
		watcher.Wait()
		return lost
	}
}

// runFiles is the file system of a coordinator's runs. A run's own lock stops a writer that had it open when it was
// deposed. This stops one that opens it afterwards.
type runFiles struct {
	store.OS
	fence   dirlock.Fence
	reserve *reserve
}

// Create implements store.FS.
func (f runFiles) Create(path string) (store.File, error) {
	if err := f.reserve.admit(path); err != nil {
		return nil, err
	}
	return f.OS.Create(path)
}

// Rename implements store.FS. Every change to a run is a rename.
func (f runFiles) Rename(from, to string) error {
	if err := f.fence.Check(); err != nil {
		return err
	}
	return f.OS.Rename(from, to)
}
