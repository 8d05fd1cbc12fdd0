package plot

import (
	"math"
	"slices"
)

// curve is a density: its value at places that are equally far apart.
type curve struct {
	x, y []float64
}

// places is at how many places a density is computed.
const places = 256

// densityOf estimates a density from numbers in order between two ends, at which it is reflected: there it ends, or is near 0. The kernel is normal, with the
// width of Silverman (1986), equation 3.31. Numbers are first spread over the places around them (Wand 1994).
func densityOf(sorted []float64, low, high float64) curve {
	return weightedDensity(sorted, nil, low, high)
}

// weightedDensity is densityOf with a weight for each number, whose mean is 1; nil: all are 1. As in R, the weights leave
// the kernel's width alone.
func weightedDensity(sorted, weights []float64, low, high float64) curve {
	out := curve{make([]float64, places), make([]float64, places)}
	step := (high - low) / (places - 1)
	for i := range out.x {
		out.x[i] = low + step*float64(i)
	}
	n := float64(len(sorted))
	if n == 0 || !(step > 0) {
		return out
	}
	counts := make([]float64, places)
	for i, x := range sorted {
		if x < low || x > high {
			continue
		}
		at := (x - low) / step
		k, w := min(int(at), places-2), 1.0
		if weights != nil {
			w = weights[i]
		}
		counts[k] += w * (1 - (at - float64(k)))
		counts[k+1] += w * (at - float64(k))
	}
	spread := quantile(sorted, 0.75) - quantile(sorted, 0.25)
	width := deviation(sorted)
	if spread > 0 {
		width = min(width, spread/1.34)
	}
	width = max(0.9*width*math.Pow(n, -0.2)/step, 0.5) // in steps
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
	out.y[0], out.y[places-1] = 2*out.y[0], 2*out.y[places-1] // their mirrors are they themselves, and stand for half a step
	return out
}

// mirrored returns the place at which one beyond the ends is.
func mirrored(i int) int {
	const period = 2 * (places - 1)
	i = ((i % period) + period) % period
	return min(i, period-i)
}

// quantile returns that of numbers in order, as R's type 7.
func quantile(sorted []float64, prob float64) float64 {
	if len(sorted) == 0 {
		return math.NaN()
	}
	at := prob * float64(len(sorted)-1)
	k := int(at)
	if k+1 >= len(sorted) {
		return sorted[len(sorted)-1]
	}
	return sorted[k] + (at-float64(k))*(sorted[k+1]-sorted[k])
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

// pooled returns the finite draws of all chains in order.
func pooled(draws [][]float64) []float64 {
	out := slices.DeleteFunc(slices.Concat(draws...), func(x float64) bool { return !finite(x) })
	slices.Sort(out)
	return out
}

// bulk returns the ends of numbers in order, without tails that would leave the rest no room: those further from the central 99 % than so many times its width.
// Where they thin out towards an end, as they don't at 0 if they are positive, there is some room beyond it, so that densityOf doesn't take it for a bound.
func bulk(sorted []float64, times float64) (low, high float64) {
	low, high = ends(sorted)
	q1, q2 := quantile(sorted, 0.005), quantile(sorted, 0.995)
	if room := times * (q2 - q1); room > 0 {
		low, high = max(low, q1-room), min(high, q2+room)
	}
	const edge, few = 0.05, 0.02 // of the width, and of the numbers
	room := edge * (high - low)
	if first, _ := slices.BinarySearch(sorted, low+room); float64(first) < few*float64(len(sorted)) {
		low -= room
	}
	if last, _ := slices.BinarySearch(sorted, high-room); float64(len(sorted)-last) < few*float64(len(sorted)) {
		high += room
	}
	return low, high
}

// mostValues is of how many values numbers may be to have a bar for each.
const mostValues = 25

// countsOf returns how often whole numbers occur, by value, where there are few of them; nil for others.
func countsOf(sorted []float64) map[float64]int {
	out := map[float64]int{}
	for _, x := range sorted {
		if out[x]++; x != math.Round(x) || len(out) > mostValues {
			return nil
		}
	}
	if len(out) < 2 {
		return nil
	}
	return out
}
