package numeric

import "math"

// This file has an exponential and a logarithm with the same bits on every machine, which those of package math lack.

// ln 2 as a sum, whose first part has trailing zeros so that small multiples of it are exact.
const ln2Hi, ln2Lo = 6.93147180369123816490e-01, 1.90821492927058770002e-10

// Exp returns eˣ. It has a relative error of a few units in the last place.
func Exp(x float64) float64 {
	if !(math.Abs(x) < 700) {
		return math.Exp(x * math.Inf(1)) // 0, +Inf or NaN
	}
	k := math.Floor(float64(x*math.Log2E) + 0.5)
	r := x - float64(k*ln2Hi) - float64(k*ln2Lo)
	series := 1.0 / 479001600
	for _, c := range [...]float64{1.0 / 39916800, 1.0 / 3628800, 1.0 / 362880, 1.0 / 40320, 1.0 / 5040, 1.0 / 720, 1.0 / 120, 1.0 / 24, 1.0 / 6, 0.5, 1, 1} {
		series = float64(series*r) + c
	}
	return series * math.Float64frombits(uint64(int64(k)+1023)<<52)
}

// Log returns the natural logarithm. It has a relative error of a few units in the last place.
func Log(x float64) float64 {
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log(x) // infinite or NaN
	}
	f, k := math.Frexp(x)
	if f < math.Sqrt2/2 {
		f, k = 2*f, k-1
	}
	s := (f - 1) / (f + 1)
	s2, series := float64(s*s), 1.0/21
	for _, c := range [...]float64{1.0 / 19, 1.0 / 17, 1.0 / 15, 1.0 / 13, 1.0 / 11, 1.0 / 9, 1.0 / 7, 1.0 / 5, 1.0 / 3, 1} {
		series = float64(series*s2) + c
	}
	return float64(float64(k)*math.Ln2) + float64(2*s*series)
}
