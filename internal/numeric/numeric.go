// Package numeric has the sums and moments of float64 slices that the analyses of a run share. It adds in the order of
// the elements and fuses no multiply-add, so its results have the same bits on every machine.
package numeric

import "math"

// Sum returns the sum of x.
func Sum(x []float64) (sum float64) {
	for _, v := range x {
		sum += v
	}
	return sum
}

// Mean returns the mean of x, NaN if it is empty.
func Mean(x []float64) float64 { return Sum(x) / float64(len(x)) }

// SumOfSquares returns the sum of the squared deviations of x from its mean.
func SumOfSquares(x []float64) (sum float64) {
	mean := Mean(x)
	for _, v := range x {
		sum += float64((v - mean) * (v - mean))
	}
	return sum
}

// SD returns the standard deviation of x, with divisor n − 1.
func SD(x []float64) float64 { return math.Sqrt(SumOfSquares(x) / float64(len(x)-1)) }

// Dot returns the inner product of x with the first len(x) elements of y.
func Dot(x, y []float64) (sum float64) {
	for i, v := range x {
		sum += float64(v * y[i])
	}
	return sum
}

// AddScaled adds a·x to y.
func AddScaled(y []float64, a float64, x []float64) {
	y = y[:len(x)]
	for i, v := range x {
		y[i] += float64(a * v)
	}
}

// IsFinite reports whether x is neither NaN nor infinite.
func IsFinite(x float64) bool { return !math.IsNaN(x) && !math.IsInf(x, 0) }
