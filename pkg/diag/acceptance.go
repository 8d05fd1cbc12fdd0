package diag

import (
	"math"
	"slices"
)

// TailAcceptance is the mean acceptance rate of a Metropolis-adjusted sampler in one tail of a parameter.
//
// Where the step size is too large for the local curvature, as in the neck of a funnel, NUTS reports divergences. A
// sampler with bounded energy errors only rejects. It then enters that region rarely and stays long, which finite
// chains underweight: the sampler is not geometrically ergodic there (Roberts & Tweedie 1996, Theorem 5.1).
type TailAcceptance struct {
	Upper   bool    // the tail of large values
	Bound   float64 // the value at which the tail begins
	Rate    float64 // in the tail
	Overall float64 // over all draws
}

// The tail is the outermost hundredth of the draws, but at least minTailDraws, which estimate a rate to about 0.1.
const (
	acceptanceTail = 0.01
	minTailDraws   = 40
)

// WorstTailAcceptance returns the tail of draws with the lower acceptance rate. Both arguments are [chain][draw].
// The result is zero for fewer than 400 draws, for a constant, and if a draw is NaN.
func WorstTailAcceptance(draws, acceptance [][]float64) TailAcceptance {
	sorted := slices.Concat(draws...)
	slices.Sort(sorted)
	n := len(sorted)
	if n < 10*minTailDraws || !(sorted[0] < sorted[n-1]) { // NaN sorts first
		return TailAcceptance{}
	}
	size := max(minTailDraws, int(acceptanceTail*float64(n)))
	low, high := sorted[size-1], sorted[n-size]
	rate := func(within func(x float64) bool) float64 {
		sum, count := 0.0, 0.0
		for c, chain := range draws {
			for d, x := range chain {
				if a := acceptance[c][d]; within(x) && !math.IsNaN(a) {
					sum, count = sum+a, count+1
				}
			}
		}
		return sum / count
	}
	worst := TailAcceptance{
		Bound: low, Rate: rate(func(x float64) bool { return x <= low }), Overall: rate(func(float64) bool { return true }),
	}
	if upper := rate(func(x float64) bool { return x >= high }); upper < worst.Rate {
		worst.Upper, worst.Bound, worst.Rate = true, high, upper
	}
	return worst
}

// Collapsed reports whether the rate in the tail is less than half the overall one. In the tails of regressions and
// non-centred multilevel models it stays above two thirds; in the neck of a funnel it is below one third.
func (t TailAcceptance) Collapsed() bool { return t.Rate < t.Overall/2 }
