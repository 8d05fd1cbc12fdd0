package sink

import (
	"cmp"
	"context"
	"errors"

	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Follower computes a run's diagnostics from its directory alone, while another process may be writing it. It uses the
// blocks that every chain has.
type Follower struct {
	dir         string
	super       int // number of superchains; 0 means one per chain
	indexes     store.Indexes
	diagnostics *diagnostics // nil until there are blocks
	read        int          // blocks read per pack
	reported    int          // draws per chain at the last report
}

// NewFollower returns a Follower for the run in dir, whose chains form the given number of superchains, or one each if
// that is 0.
func NewFollower(dir string, superchains int) *Follower {
	return &Follower{dir: dir, super: superchains}
}

// Advance reads the blocks added since the last call. It calls f with the diagnostics about points times along the way
// and at the end, each time with more draws. The statuses contain Committed and the fields that Describe fills in.
func (w *Follower) Advance(ctx context.Context, points int, f func(*transport.RunStatus)) (err error) {
	r, err := w.indexes.Open(w.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	run := r.Run()
	if r.Packs() == 0 || !run.Schema.SampleStats {
		return nil
	}
	if w.diagnostics == nil {
		w.diagnostics = newDiagnostics(r.Packs(), run.Settings.Chains, cmp.Or(w.super, run.Settings.Chains), &run.Schema)
	}
	if w.diagnostics.stream == nil {
		return nil
	}
	end := r.Blocks(0)
	for p := range r.Packs() {
		end = min(end, r.Blocks(p))
	}
	for first, i := w.read, w.read; i < end; i++ {
		for p := range r.Packs() {
			if err := ctx.Err(); err != nil {
				return err
			}
			b, err := r.Block(p, i)
			if err == nil && b.Cut && b.Draws == 0 { // interrupted before the block's first draw
				w.report(f)
				return nil
			}
			if err == nil {
				err = w.diagnostics.add(&b, "")
			}
			if err != nil {
				return err
			}
		}
		w.read = i + 1
		if all := end - first; (i+1-first)*points/all > (i-first)*points/all || i == end-1 {
			w.report(f)
		}
	}
	return nil
}

// report calls f with the diagnostics if they cover more draws than last time.
func (w *Follower) report(f func(*transport.RunStatus)) {
	draws := w.diagnostics.stream.Draws()
	if draws <= w.reported {
		return
	}
	w.reported = draws
	out := &transport.RunStatus{State: transport.Complete, Committed: uint64(draws) * uint64(len(w.diagnostics.chains))} // Complete bypasses the throttle
	w.diagnostics.describe(out)
	f(out)
}
