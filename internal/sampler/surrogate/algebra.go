package surrogate

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/dense"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// maxEigenDim is the largest Hessian that the search diagonalises. Larger ones would take minutes.
const maxEigenDim = 300

// absCurvature returns the Hessian with its eigenvalues replaced by their absolute values. Above maxEigenDim it returns
// the negated Hessian, which may be indefinite.
func absCurvature(n int, hessian []float64) []float64 {
	a := negative(hessian)
	if n > maxEigenDim || lanes.Factor(slices.Clone(a), n) {
		return a
	}
	values, vectors := dense.Eigen(n, a)
	out := make([]float64, n*n)
	for k, v := range vectors {
		by := math.Abs(values[k])
		for i := range n {
			for j := range n {
				out[i*n+j] += float64(by * float64(v[i]*v[j]))
			}
		}
	}
	return out
}

func negative(x []float64) []float64 {
	out := make([]float64, len(x))
	for i, v := range x {
		out[i] = -v
	}
	return out
}

// makeConcave subtracts from the rows' Hessian the directions in which the total Hessian, all, is positive. The
// expansion would be unbounded along them, and chains would run away.
func makeConcave(n int, rows, all []float64) {
	if lanes.Factor(negative(all), n) {
		return
	}
	values, vectors := dense.Eigen(n, slices.Clone(all))
	for k, v := range vectors {
		up := values[k]
		if up <= 0 {
			continue
		}
		for i := range n {
			for j := range n {
				rows[i*n+j] -= float64(up * float64(v[i]*v[j]))
			}
		}
	}
}
