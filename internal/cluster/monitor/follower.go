package monitor

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Follower computes a run's diagnostics from its directory alone, while another process may be writing it. It uses the
// blocks that every chain has.
type Follower struct {
	dir         string
	super       int // number of superchains; 0 means one per chain
	indexes     store.Indexes
	diagnostics *diagnostics                // nil until there are blocks
	read        int                         // blocks read per pack
	draws       int                         // per chain, in those
	reported    int                         // draws per chain at the last report
	worst       []transport.ParameterStatus // of that report
	due         time.Time                   // of the next report on an active run
}

// NewFollower returns a Follower for the run in dir, whose chains form the given number of superchains, or one each if
// that is 0.
func NewFollower(dir string, superchains int) *Follower {
	return &Follower{dir: dir, super: superchains}
}

// Advance reads the blocks added since the last call. It calls f with the diagnostics about points times along the way
// and at the end, each time with more draws. The statuses contain Committed and the fields that Monitor.Describe fills in,
// as for an active run. While the run is active, Advance rests between reports as the live checks of a coordinator do.
func (w *Follower) Advance(ctx context.Context, points int, f func(*transport.RunStatus)) (err error) {
	r, err := w.indexes.Open(w.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	run := r.Run()
	if r.Packs() == 0 || !run.Schema.SampleStats || (run.State == store.Running && time.Now().Before(w.due) && r.Live()) {
		return nil
	}
	if w.diagnostics == nil {
		w.diagnostics = newDiagnostics(r.Packs(), run.Settings.Chains, cmp.Or(w.super, run.Settings.Chains), &run.Schema)
	}
	defer func(begin time.Time) { w.due = time.Now().Add(restFactor * time.Since(begin)) }(time.Now())
	end := r.Blocks(0)
	for p := range r.Packs() {
		end = min(end, r.Blocks(p))
	}
	for first, i := w.read, w.read; i < end; i++ {
		draws := math.MaxInt
		for p := range r.Packs() {
			if err := ctx.Err(); err != nil {
				return err
			}
			b, err := r.Block(p, i)
			if err == nil && b.Cut && b.Draws == 0 { // interrupted before the block's first draw
				return w.report(ctx, r, quickValues, f)
			}
			if err == nil {
				err = w.diagnostics.add(&b, "")
			}
			if err != nil {
				return err
			}
			if draws = min(draws, int(b.First)+b.Draws); b.Phase != store.Sampling {
				draws = 0
			}
		}
		w.read, w.draws = i+1, draws
		if all := end - first; i < end-1 && (i+1-first)*points/all > (i-first)*points/all {
			if err := w.report(ctx, r, quickValues/points, f); err != nil {
				return err
			}
		}
	}
	return w.report(ctx, r, quickValues, f)
}

// report calls f with the diagnostics of about so many values, if they cover more draws than last time.
func (w *Follower) report(ctx context.Context, r *store.Reader, values int, f func(*transport.RunStatus)) error {
	draws := min(w.draws, r.Len(store.Sampling))
	if draws <= w.reported {
		return nil
	}
	found, err := w.diagnostics.check(ctx, window{Draws: verdict.OnDisk{Reader: r}, draws: draws}, values, w.worst)
	if err != nil {
		return err
	}
	w.reported, w.worst = draws, found.parameters
	out := &transport.RunStatus{State: transport.Sampling, Committed: uint64(draws) * uint64(len(w.diagnostics.chains))}
	w.diagnostics.describe(out)
	w.diagnostics.describeParameters(out, found)
	out.Verdict = current(found.verdict, out, out.Divergences).Encode()
	f(out)
	return nil
}
