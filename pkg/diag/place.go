package diag

import (
	"math"
	"slices"
)

// Place locates a subset of a parameter's draws, such as the starts of divergent trajectories, within all its draws.
// Divergences concentrate where the density is too steep for the step size: Betancourt and Girolami (2015),
// "Hamiltonian Monte Carlo for hierarchical models".
type Place struct {
	Count  int     // size of the subset
	Low    int     // number below the 10 % quantile of all draws
	High   int     // number above the 90 % quantile
	Median float64 // median fractional rank among all draws, ties counting half; NaN for an empty subset
}

// placeTail is the probability of each tail of a Place.
const placeTail = 0.1

// PlaceAmong locates the draws some within all, ignoring NaNs. It takes O(N log len(some)) time for N draws in total.
func PlaceAmong(some []float64, all [][]float64) Place {
	some = slices.DeleteFunc(slices.Clone(some), math.IsNaN)
	slices.Sort(some)
	at := slices.Compact(slices.Clone(some))
	between, equal := make([]int, len(at)+1), make([]int, len(at)) // draws strictly between at[i-1] and at[i]; draws equal to at[i]
	total := 0
	for _, chain := range all {
		for _, x := range chain {
			if math.IsNaN(x) {
				continue
			}
			total++
			if i, found := slices.BinarySearch(at, x); found {
				equal[i]++
			} else {
				between[i]++
			}
		}
	}
	p := Place{Median: math.NaN()}
	if total == 0 || len(some) == 0 {
		return p
	}
	p.Count = len(some)
	shares := make([]float64, 0, len(some)) // ascending, like some
	below := 0
	for i, x := range at {
		below += between[i]
		share := (float64(below) + float64(equal[i])/2) / float64(total)
		for ; len(shares) < len(some) && some[len(shares)] == x; shares = append(shares, share) {
			switch {
			case share < placeTail:
				p.Low++
			case share > 1-placeTail:
				p.High++
			}
		}
		below += equal[i]
	}
	p.Median = quantileOfSorted(shares, 0.5)
	return p
}

// Tail returns the larger of the two tail counts.
func (p Place) Tail() int { return max(p.Low, p.High) }

// Gathered reports whether the subset concentrates in one tail beyond chance: the tail holds at least a quarter of it,
// and at least four standard deviations more than the expected tenth.
func (p Place) Gathered() bool {
	n, k := float64(p.Count), float64(p.Tail())
	return k >= n/4 && k-placeTail*n >= 4*math.Sqrt(n*placeTail*(1-placeTail)) && n > 0
}
