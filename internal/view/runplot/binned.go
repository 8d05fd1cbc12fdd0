package runplot

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Binned plots of binary outcomes, for which an interval for each row would say nothing.

// isBinary reports whether a site takes only the values 0 and 1 in the given number of draws. Then its variance is
// mean · (1 - mean), which no other distribution on [0, 1] reaches.
func isBinary(site []*results.Parameter, draws int) bool {
	varies, n := false, float64(draws)
	for _, p := range site {
		varies = varies || p.SD > 0
		if !(p.Mean >= 0 && p.Mean <= 1) || math.Abs(p.SD*p.SD*(n-1)/n-float64(p.Mean*(1-p.Mean))) > 1e-9 {
			return false
		}
	}
	return varies
}

const maxBins = 15

// bins splits every thin-th row into at most limit bins of about equal size, by x. Ties share a bin.
func bins(x []float64, thin, limit int) (out [][]int) {
	var order []int
	for i := 0; i < len(x); i += thin {
		if !math.IsNaN(x[i]) {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, k int) int { return cmp.Compare(x[i], x[k]) })
	size := (len(order) + limit - 1) / limit
	for len(order) > 0 {
		n := min(size, len(order))
		for n < len(order) && x[order[n]] == x[order[n-1]] {
			n++
		}
		out, order = append(out, order[:n]), order[n:]
	}
	return out
}

// binnedProportions returns the predicted and the observed proportion of ones in each bin.
func binnedProportions(
	ctx context.Context, d results.Draws, site []*results.Parameter, x rowAxis, o Options,
) (s plot.Series, err error) {
	s.Name = site[0].Site
	limit := maxBins
	if x.Groups != nil {
		limit = len(x.values) // a bin for each level
	}
	for _, bin := range bins(x.values, x.thin, limit) {
		elements, centre, observed := make([]store.Element, len(bin)), 0.0, 0.0
		for k, row := range bin {
			elements[k] = store.Element{Site: s.Name, Index: row}
			centre, observed = centre+x.values[row]/float64(len(bin)), observed+site[row].Observed/float64(len(bin))
		}
		draws, err := d.Elements(ctx, store.Sampling, d.Len(store.Sampling), elements)
		if err != nil {
			return s, err
		}
		proportion := draws[0] // overwritten in place
		for c, chain := range proportion {
			for t := range chain {
				sum := 0.0
				for _, row := range draws {
					sum += row[c][t]
				}
				chain[t] = sum / float64(len(draws))
			}
		}
		quantile := func(p float64) float64 { return diag.Quantile(proportion, p) }
		low, high := quantile((1-o.Prob)/2), quantile((1+o.Prob)/2)
		if o.HPDI {
			low, high = diag.HPDI(proportion, o.Prob)
		}
		s.X = append(s.X, centre)
		s.Points = append(s.Points, plot.Interval{Low: low, Middle: quantile(0.5), High: high, Observed: observed})
	}
	return s, nil
}
