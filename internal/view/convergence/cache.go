package convergence

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// retryAfter is the time until a run that could not be read is tried again.
const retryAfter = 10 * time.Second

// Run identifies the draws in a run directory.
type Run struct {
	Dir       string // "" for a run that has not ended, which is not checked
	Committed uint64 // draws of all chains
}

// Cache computes the diagnostics of runs in the background, one run at a time. It is safe for concurrent use.
type Cache struct {
	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup

	mu      sync.Mutex // guards the fields below, and the results of the entries
	entries map[Run]*entry
	queue   []*entry // the last is computed first
	busy    bool
	halted  bool
}

type entry struct {
	dir      string
	modified time.Time     // of run.json, which a coordinator completes just after a run has ended
	done     chan struct{} // closed once there is a result
	result   transport.RunConvergence
	failed   time.Time // zero unless the run could not be read
}

// NewCache returns an empty cache, which must be closed.
func NewCache() *Cache {
	c := &Cache{}
	c.life, c.end = context.WithCancel(context.Background())
	return c
}

// Close stops the computations.
func (c *Cache) Close() error {
	c.end()
	c.halt()
	return nil
}

// halt waits for the current computation, and prevents further ones.
func (c *Cache) halt() {
	c.mu.Lock()
	c.halted = true
	c.mu.Unlock()
	c.work.Wait()
}

// Lookup returns the diagnostics of all runs of a list, and forgets other runs. Missing ones are computed from the last
// to the first. Lookup waits at most patience for those that no earlier call asked for; the rest are unknown.
func (c *Cache) Lookup(ctx context.Context, runs []Run, patience time.Duration) []transport.RunConvergence {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, e := range c.request(runs) {
		select {
		case <-e.done:
		case <-ctx.Done():
		}
	}
	out := make([]transport.RunConvergence, len(runs))
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, r := range runs {
		if out[i] = Unknown(); c.entries[r] != nil {
			out[i] = c.entries[r].result
		}
	}
	return out
}

// List is Lookup for a command that lists runs once. It completes the computation that is under way when patience ends,
// so that repeated commands make progress.
func List(ctx context.Context, runs []Run, patience time.Duration) []transport.RunConvergence {
	c := NewCache()
	defer c.Close()
	defer context.AfterFunc(ctx, c.end)()
	c.Lookup(ctx, runs, patience)
	c.halt()
	return c.Lookup(ctx, runs, 0)
}

// request queues the runs without a current entry, and returns their new entries.
func (c *Cache) request(runs []Run) (added []*entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	entries := map[Run]*entry{}
	for _, r := range runs {
		if r.Dir == "" {
			continue
		}
		info, err := os.Stat(filepath.Join(r.Dir, "run.json"))
		if err != nil { // it has no draws, or has been removed
			continue
		}
		e := c.entries[r]
		if e == nil || !e.modified.Equal(info.ModTime()) || !e.failed.IsZero() && time.Since(e.failed) > retryAfter {
			e = &entry{dir: r.Dir, modified: info.ModTime(), done: make(chan struct{}), result: Unknown()}
			added = append(added, e)
		}
		entries[r] = e
	}
	c.entries, c.queue = entries, append(c.queue, added...)
	if len(c.queue) > 0 && !c.busy && !c.halted {
		c.busy = true
		c.work.Go(c.drain)
	}
	return added
}

// drain computes the queued entries.
func (c *Cache) drain() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n := len(c.queue); n > 0 && !c.halted; n = len(c.queue) {
		e := c.queue[n-1]
		c.queue = slices.Delete(c.queue, n-1, n)
		c.mu.Unlock()
		result, err := read(c.life, e.dir)
		c.mu.Lock()
		if err == nil {
			e.result = result
		} else {
			e.failed = time.Now()
		}
		close(e.done)
	}
	c.busy = false
}
