package worker

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/transport"
)

// runs caches the runs that a worker has compiled: those in use, and a few recent ones.
type runs struct {
	prepare  func(ctx context.Context, r *run, g *transport.Grant) error
	prepared func() // called once a program is ready
	memory   *memory

	mu   sync.Mutex // guards the field below
	list []*run     // oldest first
}

// idleRuns is the number of unused programs kept in case one of their packs returns.
const idleRuns = 2

// openForPeer is open for a caller that needs no sampler: see deferredSampler.
func (rs *runs) openForPeer(ctx context.Context, g *transport.Grant) (*run, error) {
	for {
		r, found := rs.acquire(g)
		if !found {
			if r.err = rs.prepare(ctx, r, g); r.err != nil {
				rs.forget(r)
				rs.memory.close(r)
			}
			close(r.ready)
			rs.prepared()
			return r, r.err
		}
		select {
		case <-r.ready:
		case <-ctx.Done():
			return nil, errors.Join(context.Cause(ctx), rs.close(r))
		}
		if r.err == nil || !r.abandoned {
			return r, r.err
		}
	}
}

// acquire returns a grant's run and takes a reference to it. found means that another caller is preparing it or has
// done so.
func (rs *runs) acquire(g *transport.Grant) (r *run, found bool) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range rs.list {
		if r.digest == g.Manifest.Digest && r.id == g.Lease.Run && !r.discarded {
			r.users++
			return r, true
		}
	}
	r = &run{digest: g.Manifest.Digest, id: g.Lease.Run, users: 1, weight: 1, ready: make(chan struct{})}
	r.parsed.turn = make(chan struct{}, 1)
	rs.list = append(rs.list, r)
	return r, false
}

// compiled returns the compile times of the runs in use.
func (rs *runs) compiled() (out []transport.Compilation) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range rs.list {
		select {
		case <-r.ready:
			if r.err == nil && r.users > 0 && !r.deferred.pending() {
				out = append(out, transport.Compilation{Run: r.id, Millis: uint32(r.compileTime.Milliseconds())})
			}
		default:
		}
	}
	return out
}

// forget removes a run that could not be prepared.
func (rs *runs) forget(r *run) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.list = slices.DeleteFunc(rs.list, func(x *run) bool { return x == r })
}

// retain takes another reference to an open run.
func (rs *runs) retain(r *run) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r.users++
}

// addDecision passes a decision to the open run that it belongs to.
func (rs *runs) addDecision(d *transport.Decision) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range rs.list {
		if r.id == d.Run {
			r.addDecision(d)
		}
	}
}

// discard keeps an open run from being opened again. It is freed when its last user closes it. One that has no user, as when
// it fails while loading rows in the background, stays listed until the next eviction.
func (rs *runs) discard(r *run) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r.discarded = true
}

// close drops a reference to a run and evicts the oldest unused programs.
func (rs *runs) close(r *run) error {
	rs.mu.Lock()
	r.users--
	rests := r.users == 0 && r.sharing != nil
	drop := rs.unused(idleRuns)
	rs.mu.Unlock()
	if rests && !slices.Contains(drop, r) {
		return errors.Join(r.sharing.Rest(), rs.free(drop)) // its rows may occupy most of the memory
	}
	return rs.free(drop)
}

// evict frees all but the given number of unused runs.
func (rs *runs) evict(keep int) error {
	rs.mu.Lock()
	drop := rs.unused(keep)
	rs.mu.Unlock()
	if len(drop) == 0 {
		return nil
	}
	defer debug.FreeOSMemory() // their data are in Go's heap
	return rs.free(drop)
}

// unused removes and returns the unused runs, except for the latest ones. The caller holds mu.
func (rs *runs) unused(keep int) (drop []*run) {
	for i, idle := len(rs.list)-1, 0; i >= 0; i-- {
		x := rs.list[i]
		if x.users == 0 && !x.discarded {
			idle++
		}
		if x.users == 0 && (x.discarded || idle > keep) {
			drop, rs.list = append(drop, x), slices.Delete(rs.list, i, i+1)
		}
	}
	return drop
}

// free frees the programs of unused runs.
func (rs *runs) free(list []*run) error {
	var errs []error
	for _, r := range list {
		errs = append(errs, r.close())
		rs.memory.close(r)
	}
	return errors.Join(errs...)
}

// ids returns the runs whose programs are compiled.
func (rs *runs) ids() []transport.RunID {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	var out []transport.RunID
	for _, r := range rs.list {
		if !r.discarded {
			out = append(out, r.id)
		}
	}
	return out
}

// end frees all programs. None may still be in use.
func (rs *runs) end() error {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	list := rs.list
	rs.list = nil
	return rs.free(list)
}
