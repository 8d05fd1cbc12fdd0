package linalg

import "github.com/drey-sampler/drey/pkg/tensor"

// mostSweeps limits Jacobi's method, which converges quadratically and needs only about log n sweeps.
const mostSweeps = 50

// jacobi returns unordered eigenvalues and eigenvectors by Jacobi's method: Golub & Van Loan (2013), 8.5. Step k
// rotates all pairs (i, j) with i + j = k modulo n in parallel.
func jacobi(a tensor.Value) (values, vectors tensor.Value) {
	n := a.Dim(-1)
	own := tensor.Iota(tensor.I32, 0, n)
	last := tensor.WhileN([]tensor.Value{a, eye(a, n, n), tensor.In(a, int32(0))}, func(c []tensor.Value) tensor.Value {
		return exceedsDiagonal(c[0]).Reshape(-1).Any().And(c[2].Lt(mostSweeps * n))
	}, func(c []tensor.Value) []tensor.Value {
		a, other := c[0], c[2].Add(n).Sub(own).Rem(n)
		paired := other.ExpandDims(-1).Eq(own).And(other.Ne(own).ExpandDims(-1))
		off := tensor.Select(paired, a.Add(transposed(a)), 0.0).Sum(-1) // twice the pair's off-diagonal element
		gap := a.Diagonal().Take(other, -1).Sub(a.Diagonal())
		up := gap.Gt(0.0).Or(gap.Eq(0.0).And(other.Gt(own)))
		_, _, length := givens(gap, off)
		tan := tensor.Select(off.Eq(0.0), 0.0, tensor.Select(up, off, off.Neg()).Div(gap.Abs().Add(length)))
		cos := tan.Square().Add(1.0).Sqrt().Reciprocal().ExpandDims(-2)
		rotated := func(x tensor.Value) tensor.Value { return x.Sub(x.Take(other, -1).Mul(tan.ExpandDims(-2))).Mul(cos) }
		return []tensor.Value{tensor.Select(paired, 0.0, rotated(transposed(rotated(a)))), rotated(c[1]), c[2].Add(1)}
	})
	return last[0].Diagonal(), last[1]
}

// exceedsDiagonal reports which off-diagonal elements exceed the rounding error of √|aᵢᵢ·aⱼⱼ|. With this test, Jacobi's
// method resolves the small eigenvalues of a graded positive definite matrix (Demmel & Veselić 1992).
func exceedsDiagonal(a tensor.Value) tensor.Value {
	n := a.Dim(-1)
	root := a.Diagonal().Abs().Sqrt()
	return eye(a, n, n).Eq(0.0).And(a.Abs().Gt(root.ExpandDims(-1).Mul(root.ExpandDims(-2)).Mul(rounding(a))))
}
