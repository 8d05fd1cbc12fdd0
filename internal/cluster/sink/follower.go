package sink

import (
	"cmp"
	"context"
	"errors"

	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Follower has the figures of a run from its directory alone, whoever writes that: those of the blocks that every chain has there.
type Follower struct {
	dir     string
	super   int // superchains; 0: each chain is one
	indexes store.Indexes
	figures *figures // nil until there are blocks
	read    int      // of each pack
	told    int      // draws of each chain, when figures were told last
}

// NewFollower returns a follower of the run in a directory, which has read nothing yet. Its chains are in so many superchains; 0: each by itself.
func NewFollower(dir string, superchains int) *Follower {
	return &Follower{dir: dir, super: superchains}
}

// Advance reads the blocks that have come since the last time, and tells f what the figures were on the way, about so many times and at the end, with more draws
// each time. The statuses have what Describe fills in, and Committed.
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
	if w.figures == nil {
		w.figures = newFigures(r.Packs(), run.Settings.Chains, cmp.Or(w.super, run.Settings.Chains), &run.Schema)
	}
	if w.figures.stream == nil {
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
			if err == nil {
				err = w.figures.add(&b, "")
			}
			if err != nil {
				return err
			}
		}
		w.read = i + 1
		if all := end - first; (i+1-first)*points/all > (i-first)*points/all || i == end-1 {
			w.tell(f)
		}
	}
	return nil
}

// tell tells f the figures, if they are of more draws than the last time.
func (w *Follower) tell(f func(*transport.RunStatus)) {
	draws := w.figures.stream.Draws()
	if draws <= w.told {
		return
	}
	w.told = draws
	out := &transport.RunStatus{State: transport.Complete, Committed: uint64(draws) * uint64(len(w.figures.chains))} // so that no figure waits for another time
	w.figures.describe(out)
	f(out)
}
