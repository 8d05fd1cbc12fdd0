package worker

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/transport"
)

// programCache shares compiled programs between runs that differ only in their data, such as those of drey run --each.
// It is safe for concurrent use.
type programCache struct {
	mu      sync.Mutex       // guards entries and their reference counts
	entries []*cachedProgram // least recently used first
}

// cachedProgram is an entry of a programCache.
type cachedProgram struct {
	key      string
	size     uint64 // size of the program text
	program  func() (*chain.Program, error)
	starts   []chain.Start      // the initialisations that program was compiled for
	watchdog *watchdog.Watchdog // the one that program was compiled for
	engine   *runEngine         // likewise
	users    int
}

const (
	// maxIdlePrograms bounds the number of unused entries, and maxIdleText their total size. A traced and compiled
	// program takes about ten times the size of its text.
	maxIdlePrograms = 32
	maxIdleText     = 8 << 20
	// maxCachedData bounds the data of a cacheable run in bytes, because a cached program retains one run's data.
	maxCachedData = 1 << 20
)

// cacheKey returns a run's key in the cache, or false if it is not cacheable.
func cacheKey(r *run, told string) (string, bool) {
	m, size := *r.manifest, 0
	for _, c := range r.job.Columns {
		size += len(c.Bytes)
	}
	if size > maxCachedData || r.job.Bundle.Surrogate != nil || r.spread() > 0 || m.Program.Size == 0 { // size 0 marks an in-process run, whose manifest does not identify its program
		return "", false
	}
	m.Columns, m.About, m.Files = nil, []byte(told), nil // the program's digest already covers the columns' shapes
	m.Seed = 0                                           // an input of the program
	code := r.job.Bundle.Code(r.job.Inits()...)
	if code != "" {
		m.Program = transport.Object{}
	}
	text, err := transport.Encode(&m)
	return fmt.Sprint(r.batchSize, r.tiles, " ", r.job.Sources, code, string(text)), err == nil
}

// acquire returns the cache entry for a run, which the caller must release, or nil if the run must compile its own
// program. stats names the sampler statistics that the run stores.
func (a *programCache) acquire(r *run, told string, compile func() (*chain.Program, error)) *cachedProgram {
	key, ok := cacheKey(r, told)
	if !ok {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	k := &cachedProgram{key: key, size: r.manifest.Program.Size, program: sync.OnceValues(compile), starts: r.job.Starts, watchdog: r.watchdog, engine: r.engine}
	if i := slices.IndexFunc(a.entries, func(k *cachedProgram) bool { return k.key == key }); i >= 0 {
		k = a.entries[i]
		a.entries = slices.Delete(a.entries, i, i+1)
	}
	a.entries = append(a.entries, k)
	k.users++
	return k
}

// release drops a reference to an entry and evicts the excess. Entries that failed to compile are evicted too, so that
// compilation is retried.
func (a *programCache) release(k *cachedProgram) (err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	k.users--
	idle, size := 0, uint64(0)
	for i, k := range slices.Backward(a.entries) {
		if k.users > 0 {
			continue
		}
		idle, size = idle+1, size+k.size
		if _, failed := k.program(); failed != nil || idle > maxIdlePrograms || idle > 1 && size > maxIdleText {
			err = errors.Join(err, k.close())
			a.entries = slices.Delete(a.entries, i, i+1)
		}
	}
	return err
}

func (k *cachedProgram) close() error {
	if p, err := k.program(); err == nil {
		return p.Close()
	}
	return nil
}

// close frees all programs. No run may still be using them.
func (a *programCache) close() (err error) {
	for _, k := range a.entries {
		err = errors.Join(err, k.close())
	}
	return err
}
