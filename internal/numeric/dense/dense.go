// Package dense has the linear algebra of small row-major matrices that the host needs while it plans a run. Its results
// have the same bits on every machine.
package dense

import "github.com/drey-sampler/drey/pkg/lanes"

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
