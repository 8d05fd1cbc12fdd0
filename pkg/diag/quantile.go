package diag

import (
	"math"
	"slices"
)

// Quantile returns the quantile of all draws at prob, interpolating linearly between order statistics (type 7 of Hyndman
// and Fan 1996, the default of R and NumPy). NaN where there is a NaN or no draw. It panics unless prob is in [0, 1].
func Quantile(draws [][]float64, prob float64) float64 {
	checkProbability(prob)
	p := newPool(draws)
	if p.hasNaN {
		return math.NaN()
	}
	p.sortValues()
	return quantileOfSorted(p.sorted, prob)
}

// HPDI returns the ends of the shortest interval that holds ⌊prob·S⌋ + 1 of all S draws, at most all: of intervals
// equally short the lowest. For draws with one mode it estimates the interval of highest posterior density. With NaNs
// among the draws the upper end is NaN, as ArviZ and NumPyro have it; without draws both are. It panics unless prob is
// in [0, 1].
func HPDI(draws [][]float64, prob float64) (low, high float64) {
	checkProbability(prob)
	p := newPool(draws)
	p.sortValues()
	return hpdiOfSorted(p.sorted, prob)
}

// quantileOfSorted returns the quantile at prob of ascending x. The products are rounded one by one on every
// architecture: a quantile that should equal a draw decides, in essQuantile, on which side that draw is.
func quantileOfSorted(x []float64, prob float64) float64 {
	switch len(x) {
	case 0:
		return math.NaN()
	case 1:
		return x[0]
	}
	k, weight := quantilePlace(len(x), prob)
	return between(x[k-1], x[k], weight)
}

// quantilePlace locates the quantile at prob of n ≥ 2 values: it lies between order statistics k and k+1 (1-based),
// with the given weight on the latter.
func quantilePlace(n int, prob float64) (k int, weight float64) {
	at := float64(float64(n)*prob) + (1 - prob) // counted from 1
	k = int(min(max(at, 1), float64(n-1)))
	return k, min(max(at-float64(k), 0), 1)
}

// between interpolates linearly from below to above ≥ below.
func between(below, above, weight float64) float64 {
	switch {
	case weight == 0 || below == above:
		return below
	case weight == 1:
		return above
	}
	return float64((1-weight)*below) + float64(weight*above)
}

const (
	sampled       = 4096 // size of the subsample from which quantile brackets its result
	leeway        = 128  // half-width of the bracket in subsample ranks: nine standard deviations at 5 % for independent draws
	leastSelected = 16 * sampled
)

// quantile returns the quantile at prob of the draws, which must not be NaN. It sorts only the draws in a bracket that
// very probably contains the quantile, chosen from a subsample as in Floyd and Rivest (1975), "Expected time bounds for
// selection".
func (p *pool) quantile(prob float64) float64 {
	n := len(p.flat)
	if len(p.sorted) > 0 || n < leastSelected {
		p.sortValues()
		return quantileOfSorted(p.sorted, prob)
	}
	p.values = sized(p.values, sampled)
	for i := range p.values {
		p.values[i] = p.flat[i*n/sampled]
	}
	slices.Sort(p.values)
	k, weight := quantilePlace(n, prob)
	middle := k * sampled / n
	low, high := math.Inf(-1), math.Inf(1)
	if middle-leeway >= 0 {
		low = p.values[middle-leeway]
	}
	if middle+leeway < sampled {
		high = p.values[middle+leeway]
	}
	below, within := 0, p.values[:0]
	for _, v := range p.flat {
		if v < low {
			below++
		} else if v <= high {
			within = append(within, v)
		}
	}
	p.values = within
	if k <= below || k >= below+len(within) {
		p.sortValues()
		return quantileOfSorted(p.sorted, prob)
	}
	slices.Sort(within)
	return between(within[k-1-below], within[k-below], weight)
}

// hpdiOfSorted returns the HPDI of x, ascending with NaNs last.
func hpdiOfSorted(x []float64, prob float64) (low, high float64) {
	n := len(x)
	if n == 0 {
		return math.NaN(), math.NaN()
	}
	span := min(int(prob*float64(n)), n-1)
	best, shortest := 0, math.Inf(1)
	for i := range n - span {
		width := x[i+span] - x[i]
		if math.IsNaN(width) {
			best = i
			break
		}
		if width < shortest {
			best, shortest = i, width
		}
	}
	return x[best], x[best+span]
}
