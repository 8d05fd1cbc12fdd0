// Package dense has the linear algebra of small row-major matrices that the host needs to plan a run and to adapt
// a metric. Its results have the same bits on every machine.
package dense

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// CholeskySolve solves L·Lᵀ·x = b.
func CholeskySolve(n int, l, b []float64) []float64 {
	x := make([]float64, n)
	for i := range n {
		x[i] = (b[i] - lanes.Dot(l[i*n:i*n+i], x[:i])) / l[i*n+i]
	}
	for i := n - 1; i >= 0; i-- {
		for k := i + 1; k < n; k++ {
			x[i] -= float64(l[k*n+i] * x[k])
		}
		x[i] /= l[i*n+i]
	}
	return x
}

// Cholesky returns the lower triangular factor of a symmetric matrix. ok is false unless the matrix is finite and positive
// definite. It is the factorisation of mass matrices: lanes.Factor sums in another order, and would change the draws.
func Cholesky(a []float64, d int) (factor []float64, ok bool) {
	f := make([]float64, d*d)
	for i := range d {
		for j := range i + 1 {
			x := a[i*d+j]
			for k := range j {
				x -= float64(f[i*d+k] * f[j*d+k])
			}
			if i != j {
				f[i*d+j] = x / f[j*d+j]
				continue
			}
			if !(x > 0) || math.IsInf(x, 0) {
				return nil, false
			}
			f[i*d+i] = math.Sqrt(x)
		}
	}
	return f, true
}

// SolveLower returns L⁻¹·a.
func SolveLower(l, a []float64, d int) []float64 {
	out := append([]float64(nil), a...)
	for i := range d {
		for k := range i {
			for j := range d {
				out[i*d+j] -= float64(l[i*d+k] * out[k*d+j])
			}
		}
		for j := range d {
			out[i*d+j] /= l[i*(d+1)]
		}
	}
	return out
}

// Transposed returns aᵀ.
func Transposed(a []float64, d int) []float64 {
	out := make([]float64, d*d)
	for i, x := range a {
		out[i%d*d+i/d] = x
	}
	return out
}

// Product returns a·b, on the threads of a pool that may be nil. It skips the zeros of a.
func Product(pool *concurrent.Pool, a, b []float64, d int) []float64 {
	out := make([]float64, d*d)
	pool.Ranges(d, func(from, to int) {
		for i := from; i < to; i++ {
			for k, x := range a[i*d : i*d+d] {
				if x != 0 {
					numeric.AddScaled(out[i*d:i*d+d], x, b[k*d:k*d+d])
				}
			}
		}
	})
	return out
}
