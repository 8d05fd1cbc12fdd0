package linalg

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// transposed swaps the last two axes.
func transposed(a tensor.Value) tensor.Value { return a.SwapAxes(-1, -2) }

// eye returns a rows × columns identity matrix for each matrix in the batch a.
func eye(a tensor.Value, rows, columns int) tensor.Value {
	one := tensor.In(a, tensor.Iota(tensor.I32, 0, rows, columns)).Eq(tensor.Iota(tensor.I32, 1, rows, columns))
	return one.Convert(a.DType()).BroadcastTo(slices.Concat(a.Shape()[:a.Rank()-2], []int{rows, columns})...)
}

func mustBeSquare(op string, a tensor.Value) {
	if a.Rank() < 2 || a.Dim(-1) != a.Dim(-2) {
		tensor.Fail(op, "%s is no square matrix", a)
	}
}

// reflected returns (I - v·vᵀ)·a.
func reflected(v, a tensor.Value) tensor.Value {
	v = v.ExpandDims(-1)
	return a.Sub(v.Mul(v.Mul(a).Sum(-2).ExpandDims(-2)))
}

// householder reduces a to an upper triangular r by Householder reflections: Golub & Van Loan (2013), algorithm 5.2.1.
// It also returns the reflection vectors, one per column, stacked along a new first axis.
func householder(a tensor.Value) (r, reflections tensor.Value) {
	m, n := a.Dim(-2), a.Dim(-1)
	k := min(m, n)
	rows, columns := tensor.Iota(tensor.I32, 0, m), tensor.Iota(tensor.I32, 0, n)
	last, v := tensor.ScanN([]tensor.Value{a}, []tensor.Value{tensor.In(a, tensor.Iota(tensor.I32, 0, k))}, k, false, func(c, at []tensor.Value) (_, _ []tensor.Value) {
		diagonal := at[0].Eq(rows)
		x := tensor.Select(at[0].Le(rows), tensor.Select(at[0].Eq(columns), c[0], 0.0).Sum(-1), 0.0)
		length, first := x.Square().Sum(-1).Sqrt().ExpandDims(-1), tensor.Select(diagonal, x, 0.0).Sum(-1).ExpandDims(-1)
		v := x.Add(tensor.Select(diagonal, tensor.Select(first.Lt(0.0), length.Neg(), length), 0.0))
		v = tensor.Select(length.Eq(0.0), 0.0, v.Div(length.Mul(length.Add(first.Abs())).Sqrt()))
		return []tensor.Value{reflected(v, c[0])}, []tensor.Value{v}
	})
	return transposed(transposed(last[0]).Tril(0)), v[0]
}

// QR returns the decomposition a = q·r of m × n matrices, where q has orthonormal columns and r is upper triangular
// with a non-negative diagonal. q has min(m, n) columns, or m if full is set.
func QR(a tensor.Value, full bool) (q, r tensor.Value) {
	m, k := a.Dim(-2), min(a.Dim(-2), a.Dim(-1))
	columns := k
	if full {
		columns = m
	}
	r, v := householder(a)
	last, _ := tensor.ScanN([]tensor.Value{eye(a, m, columns)}, []tensor.Value{v}, k, true, func(c, v []tensor.Value) (_, _ []tensor.Value) {
		return []tensor.Value{reflected(v[0], c[0])}, nil
	})
	r = r.Slice(-2, 0, columns)
	sign := tensor.Select(r.Mul(eye(a, columns, a.Dim(-1))).Sum(-1).Lt(0.0), -1.0, 1.0).Convert(a.DType())
	return last[0].Mul(sign.ExpandDims(-2)), r.Mul(sign.ExpandDims(-1))
}

// solver factorises a = q·r, treating a as a constant. It returns a function that multiplies by a⁻¹, and the diagonal
// of r.
func solver(a tensor.Value) (solve func(b tensor.Value) tensor.Value, diagonal tensor.Value) {
	q, r := QR(a.StopGradient(), false)
	return func(b tensor.Value) tensor.Value { return r.TriangularSolve(transposed(q).MatMul(b), false, false) }, r.Diagonal()
}

// Solve returns x with a·x = b, for square matrices a and matrices b with the same batch axes. It is NaN or infinite if
// a is singular.
func Solve(a, b tensor.Value) tensor.Value {
	mustBeSquare("Solve", a)
	solve, _ := solver(a)
	x := solve(b).StopGradient()
	for range 2 { // each refinement step makes one more order of derivative exact, without differentiating q and r
		x = x.Add(solve(b.Sub(a.MatMul(x))))
	}
	return x
}

// Inverse returns a⁻¹.
func Inverse(a tensor.Value) tensor.Value { return Solve(a, eye(a, a.Dim(-2), a.Dim(-1))) }

// LogDeterminant returns log |det a| and the sign of det a. If a is singular they are -∞ and 0, up to rounding error.
func LogDeterminant(a tensor.Value) (log, sign tensor.Value) {
	mustBeSquare("LogDeterminant", a)
	solve, diagonal := solver(a)
	e := solve(a.Sub(a.StopGradient())) // zero, but log det(I + e) = tr e - tr e²/2 + … carries the derivatives
	change := e.Diagonal().Sum(-1).Sub(e.Mul(transposed(e)).Sum(-2, -1).Mul(0.5))
	r, _ := householder(a.StopGradient())
	sign = r.Diagonal().Sign().Neg().Prod(-1) // each reflection has the determinant -1
	return diagonal.Log().Sum(-1).Add(tensor.Select(sign.Eq(0.0), 0.0, change)), sign
}
