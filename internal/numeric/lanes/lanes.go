// Package lanes computes dot products and Cholesky factors in the fixed order of summation that all engines follow.
//
// This package is part of drey's implementation, and not meant for users.
package lanes

import "math"

// Dot returns Σ x[k]·y[k]: product k is added to lane k mod 4, and lanes begin at +0. No machine fuses a product with its sum.
func Dot[F float32 | float64](x, y []F) F {
	var s [4]F
	for k, v := range x {
		s[k&3] += F(v * y[k])
	}
	return Join(&s)
}

// Join returns the sum of the lanes.
func Join[F float32 | float64](s *[4]F) F { return (s[0] + s[2]) + (s[1] + s[3]) }

// Column writes column j of the Cholesky factor l of the n × n matrix a, from the diagonal down, and returns the diagonal's element. It
// wants the columns before it, and reads the lower triangle of a, which may be l. In this order, which defines the bits:
//
//	for i = j … n-1:
//		s = a[i][j] - Dot(l[i][:j], l[j][:j])
//		l[j][j] = sqrt(s) where i = j, else l[i][j] = s / l[j][j]
//
// A negative pivot gives NaN, which reaches every later element of its row and column and all that depends on them; a
// pivot of zero gives 0 on the diagonal and s / 0 (NaN or an infinity) below it.
func Column[F float32 | float64](l, a []F, n, j int) F {
	top := l[j*n : j*n+j]
	pivot := F(math.Sqrt(float64(a[j*n+j] - Dot(top, top))))
	l[j*n+j] = pivot
	for i := j + 1; i < n; i++ {
		l[i*n+j] = (a[i*n+j] - Dot(l[i*n:i*n+j], top)) / pivot
	}
	return pivot
}

// Factor replaces the lower triangle of a matrix of n rows by its Cholesky factor; false where it isn't positive definite and finite.
func Factor(a []float64, n int) bool {
	for j := range n {
		if pivot := Column(a, a, n, j); !(pivot > 0) || math.IsInf(pivot, 1) {
			return false
		}
	}
	return true
}
