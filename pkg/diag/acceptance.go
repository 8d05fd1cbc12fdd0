package diag

import (
	"math"
	"sort"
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

// WorstTailAcceptance returns the tail of the most recently summarised draws with the lower acceptance rate. acceptance
// is [chain][draw]. The result is zero for fewer than 400 draws, for a constant, and if a draw is NaN.
func (w *Workspace) WorstTailAcceptance(acceptance [][]float64) TailAcceptance {
	return w.pool.worstTailAcceptance(acceptance)
}

func (p *pool) worstTailAcceptance(acceptance [][]float64) TailAcceptance {
	n := len(p.flat)
	if n < 10*minTailDraws || p.hasNaN {
		return TailAcceptance{}
	}
	if p.rank(); p.sorted[0] == p.sorted[n-1] {
		return TailAcceptance{}
	}
	size := max(minTailDraws, int(acceptanceTail*float64(n)))
	low, high := p.sorted[size-1], p.sorted[n-size]
	rate := func(tail []int32) float64 {
		p.values = p.values[:0]
		for _, at := range tail {
			p.values = append(p.values, acceptance[int(at)/p.draws][int(at)%p.draws])
		}
		return meanOfNumbers([][]float64{p.values}, len(tail))
	}
	worst := TailAcceptance{Bound: low, Rate: rate(p.order[:countAtMost(p.sorted, low)]), Overall: meanOfNumbers(acceptance, p.draws)}
	if upper := rate(p.order[sort.SearchFloat64s(p.sorted, high):]); upper < worst.Rate {
		worst.Upper, worst.Bound, worst.Rate = true, high, upper
	}
	return worst
}

// meanOfNumbers returns the mean of the first n elements of all rows, ignoring NaNs.
func meanOfNumbers(rows [][]float64, n int) float64 {
	sum, count := 0.0, 0
	for _, row := range rows {
		if s := shiftedSum(row[:n], 0); !math.IsNaN(s) {
			sum, count = sum+s, count+n
			continue
		}
		for _, x := range row[:n] {
			if !math.IsNaN(x) {
				sum, count = sum+x, count+1
			}
		}
	}
	return sum / float64(count)
}

// Collapsed reports whether the rate in the tail is less than half the overall one. In the tails of regressions and
// non-centred multilevel models it stays above two thirds; in the neck of a funnel it is below one third.
func (t TailAcceptance) Collapsed() bool { return t.Rate < t.Overall/2 }
