package diag

import "math"

// The innermost loops of the diagnostics. Each has an AVX version in loops_amd64.s that performs the same operations in
// the same order, so results have the same bits on every CPU. Conversions prevent fused multiply-add.

// lanes is the number of interleaved accumulators, and of float64s in an AVX register.
const lanes = 4

// vectorised splits x into the part that the AVX loops take, which is empty without AVX, and the rest.
func vectorised(x []float64) (head, rest []float64) {
	if !useAVX {
		return nil, x
	}
	n := len(x) &^ (lanes - 1)
	return x[:n], x[n:]
}

// shiftedSum returns Σ(x − m).
func shiftedSum(x []float64, m float64) float64 {
	var s [lanes]float64
	head, x := vectorised(x)
	if len(head) > 0 {
		shiftedSumAVX(&s, head, m)
	}
	a, b, c, d := s[0], s[1], s[2], s[3]
	for ; len(x) >= lanes; x = x[lanes:] {
		a += x[0] - m
		b += x[1] - m
		c += x[2] - m
		d += x[3] - m
	}
	for _, v := range x {
		a += v - m
	}
	return (a + b) + (c + d)
}

// squaredDistances returns Σ(x − m)².
func squaredDistances(x []float64, m float64) float64 {
	var s [lanes]float64
	head, x := vectorised(x)
	if len(head) > 0 {
		squaredDistancesAVX(&s, head, m)
	}
	a, b, c, d := s[0], s[1], s[2], s[3]
	for ; len(x) >= lanes; x = x[lanes:] {
		a += float64((x[0] - m) * (x[0] - m))
		b += float64((x[1] - m) * (x[1] - m))
		c += float64((x[2] - m) * (x[2] - m))
		d += float64((x[3] - m) * (x[3] - m))
	}
	for _, v := range x {
		a += float64((v - m) * (v - m))
	}
	return (a + b) + (c + d)
}

// subtract sets dst[i] to x[i] − m.
func subtract(dst, x []float64, m float64) {
	dst = dst[:len(x)]
	head, rest := vectorised(x)
	if len(head) > 0 {
		subtractAVX(dst, head, m)
	}
	dst = dst[len(head):]
	for i, v := range rest {
		dst[i] = v - m
	}
}

// extent returns the smallest and largest elements of x, and whether any is NaN, in which case they mean nothing.
func extent(x []float64) (least, most float64, hasNaN bool) {
	least, most = math.Inf(1), math.Inf(-1)
	head, rest := vectorised(x)
	if len(head) > 0 {
		var ends [2][lanes]float64
		hasNaN = extentAVX(&ends, head)
		least, most = min(ends[0][0], ends[0][1], ends[0][2], ends[0][3]), max(ends[1][0], ends[1][1], ends[1][2], ends[1][3])
	}
	for _, v := range rest {
		if v < least {
			least = v
		}
		if v > most {
			most = v
		}
		hasNaN = hasNaN || v != v
	}
	return least, most, hasNaN
}

// maskWithin returns a word whose bit i is set if low ≤ x[i] ≤ high. x has at most 64 elements.
func maskWithin(x []float64, low, high float64) (word uint64) {
	head, rest := vectorised(x)
	for j := len(rest) - 1; j >= 0; j-- {
		word += word + oneIf(rest[j] <= high)&^oneIf(rest[j] < low)
	}
	if len(head) > 0 {
		word = word<<len(head) | maskWithinAVX(head, low, high)
	}
	return word
}

func oneIf(holds bool) uint64 {
	if holds {
		return 1
	}
	return 0
}

// widestProducts is the largest number of lags that products computes in one pass.
const widestProducts = 4 * lanes

// products sets sums[k] to Σ x(t)·x(t+lag+k) for the first few k, and returns how many: widestProducts with AVX, where
// they take no longer than one, and otherwise productLags. lag is below len(x), and widestProducts zeros follow x
// within its capacity.
func products(sums *[widestProducts]float64, x []float64, lag int) int {
	x, y := x[:len(x)-lag], x[lag:len(x)+widestProducts]
	if useAVX {
		productsAVX(sums, x, y)
		return widestProducts
	}
	var a, b, c, d float64
	for i, v := range x {
		w := y[i : i+productLags]
		a += float64(v * w[0])
		b += float64(v * w[1])
		c += float64(v * w[2])
		d += float64(v * w[3])
	}
	sums[0], sums[1], sums[2], sums[3] = a, b, c, d
	return productLags
}
