package plot

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// curve is a density on an evenly spaced grid.
type curve struct {
	x, y []float64
}

// gridPoints is the size of that grid.
const gridPoints = 256

// densityOf is a Gaussian kernel density estimate of sorted values, reflected at low and high, which are bounds or lie
// far in the tails. The bandwidth is the rule of thumb of Silverman (1986), equation 3.31. Values are first binned
// linearly (Wand 1994).
func densityOf(sorted []float64, low, high float64) curve {
	return weightedDensity(sorted, nil, low, high)
}

// weightedDensity is densityOf with weights whose mean is 1; nil means all 1. As in R, weights do not affect the
// bandwidth. The values must be finite, but need not be sorted.
func weightedDensity(values, weights []float64, low, high float64) curve {
	out := curve{make([]float64, gridPoints), make([]float64, gridPoints)}
	step := (high - low) / (gridPoints - 1)
	for i := range out.x {
		out.x[i] = low + step*float64(i)
	}
	n := float64(len(values))
	if n == 0 || !(step > 0) {
		return out
	}
	counts := make([]float64, gridPoints)
	for i, x := range values {
		if x < low || x > high {
			continue
		}
		at := (x - low) / step
		k, w := min(int(at), gridPoints-2), 1.0
		if weights != nil {
			w = weights[i]
		}
		counts[k] += w * (1 - (at - float64(k)))
		counts[k+1] += w * (at - float64(k))
	}
	sorted := sampleOf([][]float64{values}, quartileSample)
	spread := numeric.Quantile(sorted, 0.75) - numeric.Quantile(sorted, 0.25)
	width := deviation(values)
	if spread > 0 {
		width = min(width, spread/1.34)
	}
	width = max(0.9*width*math.Pow(n, -0.2)/step, 0.5) // in grid steps
	reach := int(math.Ceil(4 * width))
	kernel := make([]float64, reach+1)
	for k := range kernel {
		kernel[k] = math.Exp(-0.5*float64(k)*float64(k)/(width*width)) / (width * math.Sqrt(2*math.Pi))
	}
	for i, count := range counts {
		if count == 0 {
			continue
		}
		for k := -reach; k <= reach; k++ {
			out.y[mirrored(i+k)] += count * kernel[max(k, -k)] / (n * step)
		}
	}
	out.y[0], out.y[gridPoints-1] = 2*out.y[0], 2*out.y[gridPoints-1] // the end points are their own reflections, and cover half a step
	return out
}

// quartileSample is how many values determine the quartiles in a bandwidth, at most. That gives it to about 1 %.
const quartileSample = 1 << 14

// sampleOf is pooled for about most of the values, if there are more. They are picked by the golden ratio sequence,
// because a fixed stride could fall in step with a balanced design.
func sampleOf(sets [][]float64, most int) []float64 {
	if len(sets) == 0 || len(sets)*len(sets[0]) <= most {
		return pooled(sets)
	}
	some := make([]float64, most)
	for i := range some {
		set := sets[i%len(sets)]
		_, at := math.Modf(float64(i) * math.Phi)
		some[i] = set[int(at*float64(len(set)))]
	}
	return pooled([][]float64{some})
}

// mirrored reflects a grid index that is out of range.
func mirrored(i int) int {
	const period = 2 * (gridPoints - 1)
	i = ((i % period) + period) % period
	return min(i, period-i)
}

func deviation(x []float64) float64 {
	mean, sum := 0.0, 0.0
	for _, v := range x {
		mean += v / float64(len(x))
	}
	for _, v := range x {
		sum += (v - mean) * (v - mean)
	}
	return math.Sqrt(sum / max(1, float64(len(x)-1)))
}

// pooled returns the finite draws of all chains, sorted.
func pooled(draws [][]float64) []float64 {
	out := slices.DeleteFunc(slices.Concat(draws...), func(x float64) bool { return !finite(x) })
	slices.Sort(out)
	return out
}

// bulk returns plot limits for sorted values. It drops tails that lie further from the central 99 % than times its
// width. Where the values thin out towards a limit, unlike positive values near 0, it adds padding, so that densityOf
// does not treat the limit as a bound.
func bulk(sorted []float64, times float64) (low, high float64) {
	low, high = finiteRange(sorted)
	q1, q2 := numeric.Quantile(sorted, 0.005), numeric.Quantile(sorted, 0.995)
	if room := times * (q2 - q1); room > 0 {
		low, high = max(low, q1-room), min(high, q2+room)
	}
	const edge, few = 0.05, 0.02 // fractions of the width, and of the values
	room := edge * (high - low)
	if first, _ := slices.BinarySearch(sorted, low+room); float64(first) < few*float64(len(sorted)) {
		low -= room
	}
	if last, _ := slices.BinarySearch(sorted, high-room); float64(len(sorted)-last) < few*float64(len(sorted)) {
		high += room
	}
	return low, high
}

// maxBars is the largest number of distinct integers that are drawn as bars.
const maxBars = 25

// countsOf returns the frequency of each value if the values are a few integers, and otherwise nil.
func countsOf(sorted []float64) map[float64]int {
	out := map[float64]int{}
	for _, x := range sorted {
		if out[x]++; x != math.Round(x) || len(out) > maxBars {
			return nil
		}
	}
	if len(out) < 2 {
		return nil
	}
	return out
}
