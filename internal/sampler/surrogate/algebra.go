package surrogate

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/lanes"
)

// solve returns x with L·Lᵀ·x = b, for a factor L.
func solve(n int, l, b []float64) []float64 {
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

// mostTurned is the most rows of a matrix whose eigenvectors are looked for on the way to a peak: with more that takes minutes.
const mostTurned = 300

// bend returns how much a Hessian curves, downward or upward: a positive matrix, but where it has more than mostTurned rows.
func bend(n int, hessian []float64) []float64 {
	a := negative(hessian)
	if n > mostTurned || lanes.Factor(slices.Clone(a), n) {
		return a
	}
	vectors := rotate(n, a)
	out := make([]float64, n*n)
	for k := range n {
		by := math.Abs(a[k*n+k])
		for i := range n {
			for j := range n {
				out[i*n+j] += float64(by * float64(vectors[i*n+k]*vectors[j*n+k]))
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

// concave takes out of rows, a Hessian, the directions in which all, of which it is a part, curves upward: along those there is no largest value, and
// chains on the expansion would run away.
func concave(n int, rows, all []float64) {
	if lanes.Factor(negative(all), n) {
		return
	}
	a := slices.Clone(all)
	vectors := rotate(n, a)
	for k := range n {
		up := a[k*n+k]
		if up <= 0 {
			continue
		}
		for i := range n {
			for j := range n {
				rows[i*n+j] -= float64(up * float64(vectors[i*n+k]*vectors[j*n+k]))
			}
		}
	}
}

// rotate makes a symmetric matrix diagonal, and returns its eigenvectors as columns: Jacobi's method, Golub & Van Loan (2013), Matrix Computations,
// section 8.5.
func rotate(n int, a []float64) (v []float64) {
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
				turn(n, a, v, p, q)
			}
		}
	}
	return v
}

// turn makes the element of rows p and q zero.
func turn(n int, a, v []float64, p, q int) {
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
