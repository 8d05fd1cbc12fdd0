// Package dense has the linear algebra of small row-major matrices that the host needs while it plans a run. Its results
// have the same bits on every machine.
package dense

import (
	"math"

	"github.com/drey-sampler/drey/pkg/lanes"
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

// Eigen diagonalises a symmetric matrix in place and returns its eigenvectors as columns. Source: Golub & Van
// Loan (2013), Matrix Computations, section 8.5.
func Eigen(n int, a []float64) (v []float64) {
	v = make([]float64, n*n)
	for i := range n {
		v[i*n+i] = 1
	}
	for range 30 {
		off, all := 0.0, 0.0
		for i := range n {
			for j := range n {
				if all += float64(a[i*n+j] * a[i*n+j]); i != j {
					off += float64(a[i*n+j] * a[i*n+j])
				}
			}
		}
		if off <= 1e-24*all || all != all {
			break
		}
		for p := range n {
			for q := p + 1; q < n; q++ {
				jacobiRotate(n, a, v, p, q)
			}
		}
	}
	return v
}

// jacobiRotate zeroes element (p, q).
func jacobiRotate(n int, a, v []float64, p, q int) {
	if a[p*n+q] == 0 {
		return
	}
	tau := (a[q*n+q] - a[p*n+p]) / float64(2*a[p*n+q])
	t := 1 / (math.Abs(tau) + math.Sqrt(1+float64(tau*tau)))
	if tau < 0 {
		t = -t
	}
	c := 1 / math.Sqrt(1+float64(t*t))
	s := float64(t * c)
	mix := func(m []float64, i, j int) {
		x, y := m[i], m[j]
		m[i], m[j] = float64(c*x)-float64(s*y), float64(s*x)+float64(c*y)
	}
	for k := range n {
		mix(a, k*n+p, k*n+q)
	}
	for k := range n {
		mix(a, p*n+k, q*n+k)
		mix(v, k*n+p, k*n+q)
	}
}
