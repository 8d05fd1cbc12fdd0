package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file counts the divergent transitions that each reject statement of a model has caused, by replaying them.

// Limits on the transitions that are replayed.
const (
	maxReplays     = 200     // a twentieth of the draws of a default run
	replayElements = 1 << 24 // of all their positions
)

// diagnoseRejections passes rejectionNotes to Config.Notice. A failure of the diagnosis does not fail the run.
func diagnoseRejections(ctx context.Context, p *plan.Plan, d results.Draws, blocks blockStore) {
	if p.Config.Notice == nil || p.Model.Debugger == nil || p.Bundle.Unconstrain == nil || !p.Model.Debugger.Rejects() {
		return
	}
	_ = chain.Guard(func() error {
		notes, err := rejectionNotes(ctx, p, d, blocks)
		for _, note := range notes {
			p.Config.Notice("Note: " + note)
		}
		return err
	})
}

// rejectionNotes says how many divergent transitions each reject statement has ended, and with what text. Where they
// cannot be replayed, it tries points near them.
func rejectionNotes(ctx context.Context, p *plan.Plan, d results.Draws, blocks blockStore) ([]string, error) {
	chosen, all, err := divergentDraws(d, min(maxReplays, 1+replayElements/p.Bundle.Manifest.Dimension))
	if all == 0 || err != nil {
		return nil, err
	}
	points, err := replay(ctx, p, d, blocks, chosen)
	what := "divergent transitions"
	switch {
	case ctx.Err() != nil:
		return nil, nil
	case len(points) == 0 || err != nil:
		what = "points near " + what
		if points, err = beyondDivergences(p, d); err != nil {
			return nil, err
		}
	case len(points) < all:
		what += fmt.Sprintf(" examined (of %d)", all)
	}
	return check.Rejections(p, points, what)
}

// divergentDraws counts the divergent draws, and chooses up to limit evenly spaced ones, each as chain and index.
// A chain's first draw is never chosen, since the position before it is unknown.
func divergentDraws(d results.Draws, limit int) (chosen [][2]int, all int, err error) {
	stat, err := d.Stat("diverging", store.Sampling)
	if err != nil {
		return nil, 0, err
	}
	chains, err := stat.Element(0)
	var later [][2]int
	for c, draws := range chains {
		for i, diverged := range draws {
			if diverged == 0 {
				continue
			}
			if all++; i > 0 {
				later = append(later, [2]int{c, i})
			}
		}
	}
	n := min(len(later), limit)
	for i := range n {
		chosen = append(chosen, later[i*len(later)/n])
	}
	return chosen, all, err
}

// replay returns the positions at which the transitions to some draws diverged. Draws are stored on the constrained
// scale, so rounding can change a trajectory. One that no longer diverges is left out.
func replay(ctx context.Context, p *plan.Plan, d results.Draws, blocks blockStore, draws [][2]int) (points [][]float64, err error) {
	if len(p.Config.Transport.Text)+len(p.Config.Map.Text) > 0 || p.Run.Manifest.Dimension != p.Bundle.Manifest.Dimension {
		return nil, nil // the chains move in other coordinates than the model's
	}
	r, err := chain.NewReplayer(p.Engine, p.Run.Bundle, p.Run.Columns, p.Chain)
	if r == nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	positions, err := fitted.NewPositions(p, d)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, positions.Close()) }()
	for i, at := range draws {
		if i == 0 || at[0] != draws[i-1][0] {
			if err := loadChain(r, blocks, at[0]/p.Width(), at[0]); err != nil {
				return nil, err
			}
		}
		x, err := positions.At(at[0], at[1]-1)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if x, err = r.Divergence(at[1], x); err != nil {
			return nil, err
		} else if x != nil {
			points = append(points, x)
		}
	}
	return points, nil
}

// loadChain gives r the last checkpoint of a chain, which belongs to the given pack.
func loadChain(r *chain.Replayer, blocks blockStore, pack, index int) error {
	state, err := blocks.State(uint32(pack), blocks.Ledger().Heads[pack].Digest)
	if err != nil {
		return err
	}
	m, err := transport.Decode(state)
	c, ok := m.(*transport.Content)
	if err != nil || !ok {
		return cmp.Or(err, fmt.Errorf("pack %d has no checkpoint", pack))
	}
	return r.Load(index, c.StateVersion, c.States[index-int(c.Chain)].Bytes)
}
