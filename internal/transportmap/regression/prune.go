package regression

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// Most of the fill-in of a field's factor is tiny, yet every leapfrog step would read it four times.
const (
	// minFill is the number of entries per element below which nothing is pruned.
	minFill = 3
	// Pruning may add a divergence of pruneBudget, and of prunePerElement per element if x is skewed anyway.
	pruneBudget, prunePerElement = 0.05, 2e-4
)

// prune sets the smallest entries of a map's N to zero, as far as the budget allows at some values of θ. The traced map
// omits them.
func prune(p *marginal.Problem, m *marginal.LocalMap, thetas [][]float64) {
	if len(p.Layout.Row) <= minFill*len(p.Z) {
		return
	}
	budget := pruneBudget
	if !p.Quadratic {
		budget += float64(prunePerElement * float64(len(p.Z)))
	}
	// effects has, for each θ and entry, what the entry adds to its column's z in one draw.
	effects, size := make([][]float64, len(thetas)), make([]float64, len(p.Layout.Row))
	for i, theta := range thetas {
		g := m.At(theta)
		w := p.Spread(g, p.Noise)
		for k, row := range p.Layout.Row {
			relative := g.Lower[k] / g.SD[p.Layout.Col[k]]
			effects[i], size[k] = append(effects[i], relative*w[row]), max(size[k], math.Abs(relative)*g.SD[row])
		}
	}
	order := vec.Indices(len(size))
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(size[a], size[b]), a-b) })
	for _, effect := range effects {
		errors, divergence := make([]float64, len(p.Z)), 0.0
		for dropped, k := range order {
			e := &errors[p.Layout.Col[k]]
			if divergence += float64(effect[k] * (*e + float64(effect[k]/2))); divergence > budget {
				order = order[:dropped]
				break
			}
			*e += effect[k]
		}
	}
	for _, coefficients := range m.Lower[0].Coefficients {
		for _, k := range order {
			coefficients[k] = 0
		}
	}
}

// keptEntries returns the entries of N that are not zero for all θ.
func keptEntries(m *marginal.LocalMap) (kept []int32) {
	for _, part := range m.Lower {
		for k := range part.Size {
			if slices.ContainsFunc(part.Coefficients, func(c []float64) bool { return c[k] != 0 }) {
				kept = append(kept, int32(k))
			}
		}
	}
	return kept
}
