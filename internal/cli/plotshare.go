package cli

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
)

// along returns what a picture has of a site along x, and what it calls that. Of outcomes that are 0 or 1 an interval for each row says nothing.
func along(ctx context.Context, dir string, site []*results.Parameter, x []float64, every int, how plotting) (name string, _ []plot.Series, err error) {
	name = site[0].Site
	if len(site) != len(x) {
		return name, seriesOf(site, x, every), nil
	}
	d, err := results.Open(dir)
	if err != nil {
		return "", nil, asUsage(err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if !zerosAndOnes(site, d.Len(store.Sampling)*d.Run().Settings.Chains) {
		return name, seriesOf(site, x, every), nil
	}
	s, err := shares(ctx, d, site, x, every, how)
	return "share of " + name, []plot.Series{s}, err
}

// zerosAndOnes reports whether all of so many draws of a site are 0 or 1: their variance is mean · (1 - mean), and no other numbers from 0 to 1 have
// as much.
func zerosAndOnes(site []*results.Parameter, draws int) bool {
	varies, n := false, float64(draws)
	for _, p := range site {
		varies = varies || p.SD > 0
		if !(p.Mean >= 0 && p.Mean <= 1) || math.Abs(p.SD*p.SD*(n-1)/n-p.Mean*(1-p.Mean)) > 1e-9 {
			return false
		}
	}
	return varies
}

// mostShares is into about how many groups of neighbours the rows are parted, of whose ones a picture has the share.
const mostShares = 15

// neighbours parts rows into groups of about the same size by their x, at most so many. Rows with the same x are in one.
func neighbours(x []float64, every, most int) (groups [][]int) {
	var order []int
	for i := 0; i < len(x); i += every {
		if !math.IsNaN(x[i]) {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, k int) int { return cmp.Compare(x[i], x[k]) })
	size := (len(order) + most - 1) / most
	for len(order) > 0 {
		n := min(size, len(order))
		for n < len(order) && x[order[n]] == x[order[n-1]] {
			n++
		}
		groups, order = append(groups, order[:n]), order[n:]
	}
	return groups
}

// shares returns the share of ones among rows that are near one another, in each draw and as observed.
func shares(ctx context.Context, d results.Draws, site []*results.Parameter, x []float64, every int, how plotting) (s plot.Series, err error) {
	s.Name = site[0].Site
	most := mostShares
	if how.across.Groups != nil {
		most = len(x) // each by itself
	}
	for _, group := range neighbours(x, every, most) {
		wanted, at, observed := make([]store.Element, len(group)), 0.0, 0.0
		for k, i := range group {
			wanted[k] = store.Element{Site: s.Name, Index: i}
			at, observed = at+x[i]/float64(len(group)), observed+site[i].Observed/float64(len(group))
		}
		draws, err := d.Elements(ctx, store.Sampling, d.Len(store.Sampling), wanted)
		if err != nil {
			return s, err
		}
		share := draws[0]
		for c, chain := range share {
			for t := range chain {
				sum := 0.0
				for _, row := range draws {
					sum += row[c][t]
				}
				chain[t] = sum / float64(len(draws))
			}
		}
		s.X = append(s.X, at)
		s.Points = append(s.Points, plot.Interval{
			Low: diag.Quantile(share, (1-how.prob)/2), Middle: diag.Quantile(share, 0.5), High: diag.Quantile(share, (1+how.prob)/2), Observed: observed,
		})
	}
	return s, nil
}
