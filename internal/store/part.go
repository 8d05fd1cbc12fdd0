package store

import (
	"context"
	"fmt"
	"slices"
)

// Part selects a range of draws of some chains, so that a live viewer can read only what is new however many chains
// there are.
type Part struct {
	Phase      Phase
	First, End int       // draws First … End−1 of each chain
	Chains     []int     // ascending
	Elements   []Element // of sites
	Stats      []string  // sample statistics, which come after the elements
}

// Part returns the selected draws as [element][chain][draw]. It opens only the files that hold them, each once, and
// fails if ctx is cancelled. It panics if an element is out of range or a chain has fewer draws.
func (r *Reader) Part(ctx context.Context, p Part) ([][][]float64, error) {
	var wanted []place
	for _, e := range p.Elements {
		a, err := r.Draws(e.Site, p.Phase)
		if err != nil {
			return nil, err
		}
		a.check(e.Index)
		wanted = append(wanted, place{a.col, e.Index})
	}
	for _, name := range p.Stats {
		a, err := r.Stat(name, p.Phase)
		if err != nil {
			return nil, err
		}
		wanted = append(wanted, place{a.col, 0})
	}
	lengths := r.Lengths(p.Phase)
	for _, c := range p.Chains {
		if n := lengths[c]; p.First < 0 || p.First > p.End || p.End > n {
			panic(fmt.Sprintf("store: draws %d to %d of %d", p.First, p.End, n))
		}
	}
	out := make([][][]float64, len(wanted))
	for i := range out {
		out[i] = make([][]float64, len(p.Chains))
		for c := range out[i] {
			out[i][c] = make([]float64, p.End-p.First)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return out, r.steady(func(l *layout) error {
		for _, b := range l.stored[p.Phase] {
			from, _ := slices.BinarySearch(p.Chains, b.chain)
			to, _ := slices.BinarySearch(p.Chains, b.chain+b.chains)
			first, end := max(p.First, int(b.first)), min(p.End, int(b.first)+b.n)
			if from == to || first >= end {
				continue
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			for i, w := range wanted {
				s, err := r.strip(b, w.col, w.element, true)
				if err != nil {
					return err
				}
				for k := from; k < to; k++ {
					s.floats(out[i][k][first-p.First:end-p.First], s.index(b.at(p.Chains[k])+first-int(b.first)), s.step)
				}
			}
		}
		return nil
	})
}
