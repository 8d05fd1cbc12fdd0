package vec

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
)

// RootOf returns the columns of L⁻ᵀ as vectors in all of θ, where L·Lᵀ is the precision of the free elements.
func RootOf(precision []float64, free []int, globals int) [][]float64 {
	n := len(free)
	l := slices.Clone(precision)
	lanes.Factor(l, n)
	root := make([][]float64, n)
	for c := range root {
		root[c] = make([]float64, globals)
		root[c][free[c]] = 1
		for i := c; i >= 0; i-- {
			for j := i + 1; j <= c; j++ {
				root[c][free[i]] -= float64(l[j*n+i] * root[c][free[j]])
			}
			root[c][free[i]] /= l[i*n+i]
		}
	}
	return root
}

// Inverse inverts a positive definite matrix.
func Inverse(n int, a []float64) (out []float64) {
	l := slices.Clone(a)
	lanes.Factor(l, n)
	for i := range n {
		out = append(out, dense.CholeskySolve(n, l, Moved(make([]float64, n), i, 1))...)
	}
	return out
}

// Submatrix returns some rows of a matrix of order n, with the same columns.
func Submatrix(a []float64, n int, keep []int) (out []float64) {
	for _, i := range keep {
		for _, j := range keep {
			out = append(out, a[i*n+j])
		}
	}
	return out
}

// Diagonal returns that of a matrix of order n.
func Diagonal(a []float64, n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = a[i*n+i]
	}
	return out
}
