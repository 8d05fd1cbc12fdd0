package worker

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/pkg/transport"
)

// deferredSampler is the sampler of a run that the worker opened only to sum rows for a peer. That needs a much smaller
// program, so the sampler is compiled when the worker gets a pack of its own, if ever.
type deferredSampler struct {
	compile func() error                // idempotent
	reserve func(context.Context) error // the program's memory; after a failure another lease may try
	turn    chan struct{}               // held while either runs
	done    atomic.Bool
}

func (w *worker) deferSampler(r *run, compile func() error) *deferredSampler {
	return &deferredSampler{
		compile: sync.OnceValue(compile),
		reserve: func(ctx context.Context) error { return w.reserveProgram(ctx, r) },
		turn:    make(chan struct{}, 1),
	}
}

// pending reports whether the run has yet to get its program. d may be nil.
func (d *deferredSampler) pending() bool { return d != nil && !d.done.Load() }

// finish gives the run its program, unless another lease has.
func (d *deferredSampler) finish(ctx context.Context) error {
	select {
	case d.turn <- struct{}{}:
		defer func() { <-d.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if d.done.Load() {
		return nil
	}
	if err := d.compile(); err != nil {
		return err
	}
	err := d.reserve(ctx)
	d.done.Store(err == nil)
	return err
}

// open returns a grant's run, which is compiled once for all of its packs. The caller must close it.
func (rs *runs) open(ctx context.Context, g *transport.Grant) (*run, error) {
	r, err := rs.openForPeer(ctx, g)
	if err != nil || !r.deferred.pending() {
		return r, err
	}
	if err := r.deferred.finish(ctx); err != nil {
		if ctx.Err() == nil {
			rs.discard(r) // so that a later lease compiles again
		}
		return nil, errors.Join(err, rs.close(r))
	}
	rs.prepared()
	return r, nil
}
