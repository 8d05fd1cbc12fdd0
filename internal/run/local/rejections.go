package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file counts the divergent transitions that each reject statement of a model has caused, by replaying them, and
// the draws whose generated quantities it has rejected.

// Limits on the draws that are examined.
const (
	maxExamined      = 200     // a twentieth of the draws of a default run
	examinedElements = 1 << 24 // of all their positions
)

// diagnoseRejections passes rejectionNotes and generatedNotes to Config.Notice. A failure does not fail the run.
func diagnoseRejections(ctx context.Context, p *prepared.Sampler, d results.Draws, blocks blockStore) {
	if p.Config.Notice == nil || p.Model.Debugger == nil || p.Bundle.Unconstrain == nil || !p.Model.Debugger.Rejects() {
		return
	}
	_ = chain.Guard(func() error {
		notes, err := rejectionNotes(ctx, p, d, blocks)
		more, other := generatedNotes(p, d)
		for _, note := range append(notes, more...) {
			p.Config.Notice("Note: " + note)
		}
		return errors.Join(err, other)
	})
}

// rejectionNotes says how many divergent transitions each reject statement has ended, and with what text. Where they
// cannot be replayed, it tries points near them.
func rejectionNotes(ctx context.Context, p *prepared.Sampler, d results.Draws, blocks blockStore) ([]string, error) {
	diverging, err := d.Stat("diverging", store.Sampling)
	if err != nil {
		return nil, err
	}
	chosen, all, err := chooseDraws(p, diverging, 1, func(x float64) bool { return x != 0 }) // draw 0 has no stored predecessor
	if all == 0 || err != nil {
		return nil, err
	}
	points, err := replay(ctx, p, d, blocks, chosen)
	if ctx.Err() != nil {
		return nil, nil
	}
	what := "divergent transitions" + examined(len(points), all)
	if len(points) == 0 || err != nil {
		what = "points near divergent transitions"
		if points, err = beyondDivergences(p, d); err != nil {
			return nil, err
		}
	}
	return check.Rejections(p, points, what, false)
}

func examined(some, all int) string {
	if some == all {
		return ""
	}
	return fmt.Sprintf(" examined (of %d)", all)
}

// generatedNotes says which reject statements have made the stored generated quantities NaN. They come last among the
// sites, and a rejection concerns all of them.
func generatedNotes(p *prepared.Sampler, d results.Draws) (notes []string, err error) {
	sites := p.Bundle.Manifest.Kept()
	last, err := d.Site(sites[len(sites)-1].Name, store.Sampling)
	if err != nil {
		return nil, err
	}
	chosen, all, err := chooseDraws(p, last, 0, math.IsNaN)
	if all == 0 || err != nil {
		return nil, err
	}
	positions, err := fitted.NewPositions(p, d)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, positions.Close()) }()
	points := make([][]float64, len(chosen))
	for i, at := range chosen {
		if points[i], err = positions.At(at[0], at[1]); err != nil {
			return nil, err
		}
	}
	return check.Rejections(p, points, "draws with NaN generated quantities"+examined(len(points), all), true)
}

// chooseDraws counts the draws whose first element in a passes a test. It chooses evenly spaced ones among those from
// the given index on, each as chain and index.
func chooseDraws(p *prepared.Sampler, a results.Array, from int, test func(float64) bool) (chosen [][2]int, all int, err error) {
	chains, err := a.Element(0)
	var eligible [][2]int
	for c, draws := range chains {
		for i, x := range draws {
			if !test(x) {
				continue
			}
			if all++; i >= from {
				eligible = append(eligible, [2]int{c, i})
			}
		}
	}
	n := min(len(eligible), maxExamined, 1+examinedElements/p.Bundle.Manifest.Dimension)
	for i := range n {
		chosen = append(chosen, eligible[i*len(eligible)/n])
	}
	return chosen, all, err
}

// replay returns the positions at which the transitions to some draws diverged. Draws are stored on the constrained
// scale, so rounding can change a trajectory. One that no longer diverges is left out.
func replay(ctx context.Context, p *prepared.Sampler, d results.Draws, blocks blockStore, draws [][2]int) (points [][]float64, err error) {
	if len(p.Config.Transport.Text)+len(p.Config.Map.Text) > 0 || p.Run.Manifest.Dimension != p.Bundle.Manifest.Dimension {
		return nil, nil // the chains move in other coordinates than the model's
	}
	r, err := chain.NewReplayer(p.Engines.Main, p.Run.Bundle, p.Run.Columns, p.Chain)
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
