package linalg

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// LU is the factorisation P·A = L·U of square matrices, with the row interchanges of LAPACK's dgetrf.
type LU struct {
	Factors tensor.Value // [..., n, n]: U on and above the diagonal, and L, which has a unit diagonal, below it
	Rows    tensor.Value // [..., n], I32: row i of P·A is row Rows[i] of A
}

// FactorLU factorises a by Gaussian elimination with partial pivoting. If a is singular, U has a zero on its diagonal,
// up to rounding error. For a single system, Solve has a cheaper derivative.
func FactorLU(a tensor.Value) LU {
	mustBeSquare("FactorLU", a)
	if a.Size() == 0 {
		return LU{Factors: a, Rows: a.Diagonal().Convert(tensor.I32)}
	}
	out := tensor.CustomJVP(shortcut+"lu", []tensor.Value{a}, func(a []tensor.Value) []tensor.Value {
		return eachMatrix(func(a []tensor.Value) []tensor.Value {
			f := factorColumns(a[0])
			return []tensor.Value{f.Factors, f.Rows}
		}, a[0])
	}, luJVP)
	return LU{Factors: out[0], Rows: out[1]}
}

// luJVP splits L⁻¹·P·dA·U⁻¹ into its strictly lower triangle L⁻¹·dL and its upper triangle dU·U⁻¹.
func luJVP(_, out, da []tensor.Value) []tensor.Value {
	f := LU{Factors: out[0], Rows: out[1]}
	l := unitDiagonal(f.Factors).Tril(0)
	half := l.TriangularSolve(f.permuted(da[0]), true, false)
	both := transposed(f.Factors.TriangularSolve(transposed(half), false, true))
	return []tensor.Value{l.MatMul(both.Tril(-1)).Add(upper(both).MatMul(upper(f.Factors)))}
}

// Solve returns x with A·x = b, for matrices b with the batch axes of A. It is NaN or infinite if A is singular.
func (f LU) Solve(b tensor.Value) tensor.Value {
	f.mustMatch(b)
	if b.Size() == 0 {
		return b
	}
	half := unitDiagonal(f.Factors).TriangularSolve(f.permuted(b), true, false)
	return f.Factors.TriangularSolve(half, false, false)
}

// SolveTransposed is Solve for Aᵀ·x = b.
func (f LU) SolveTransposed(b tensor.Value) tensor.Value {
	f.mustMatch(b)
	if b.Size() == 0 {
		return b
	}
	half := f.Factors.TriangularSolve(b, false, true)
	x := unitDiagonal(f.Factors).TriangularSolve(half, true, true)
	return x.Reshape(-1, b.Dim(-1)).At(inversePermutation(f.flatRows())).Reshape(b.Shape()...)
}

func (f LU) mustMatch(b tensor.Value) {
	if b.Rank() < 2 || !slices.Equal(b.Shape()[:b.Rank()-1], f.Rows.Shape()) {
		tensor.Fail("Solve", "the right-hand side %s must be a matrix with the batch axes and rows of %s", b, f.Factors)
	}
}

// permuted returns P·b.
func (f LU) permuted(b tensor.Value) tensor.Value {
	return b.Reshape(-1, b.Dim(-1)).At(f.flatRows()).Reshape(b.Shape()...)
}

// flatRows returns Rows as one permutation of the rows of the whole batch.
func (f LU) flatRows() tensor.Value {
	if f.Rows.Rank() == 1 {
		return f.Rows
	}
	rows := f.Rows.Reshape(-1, f.Rows.Dim(-1))
	first := indices(rows, rows.Dim(0)).Mul(rows.Dim(1))
	return rows.Add(first.ExpandDims(1)).Reshape(-1)
}

// sign returns the sign of det A. That of det P is the parity of the number of inversions.
func (f LU) sign() tensor.Value {
	i := indices(f.Rows, f.Rows.Dim(-1))
	inverted := i.ExpandDims(-1).Lt(i).And(f.Rows.ExpandDims(-1).Gt(f.Rows.ExpandDims(-2)))
	odd := inverted.Convert(tensor.I32).Sum(-2, -1).And(1).Eq(1)
	sign := f.Factors.StopGradient().Diagonal().Sign().Prod(-1)
	return tensor.Select(odd, sign.Neg(), sign)
}

func inversePermutation(p tensor.Value) tensor.Value {
	return tensor.ZerosLike(p).ScatterAdd(0, p, indices(p, p.Dim(0)))
}

func unitDiagonal(a tensor.Value) tensor.Value {
	i := indices(a, a.Dim(-1))
	return tensor.Select(i.ExpandDims(-1).Eq(i), 1.0, a)
}

func upper(a tensor.Value) tensor.Value { return transposed(transposed(a).Tril(0)) }

// panelColumns is the most columns that are eliminated one at a time. Tuned on BenchmarkGradient: narrower panels
// copy more, and wider ones leave less to matrix products.
const panelColumns = 24

// factorColumns factorises one m × n matrix, m ≥ n, by recursion on halves of its columns, as LAPACK's dgetrf2 does.
func factorColumns(a tensor.Value) LU {
	m, n := a.Dim(0), a.Dim(1)
	if n <= panelColumns {
		return factorPanel(a)
	}
	h := (n + 8) / 16 * 8 // whole vectors
	left := factorColumns(a.Slice(1, 0, h))
	l11, l21 := left.Factors.Slice(0, 0, h), left.Factors.Slice(0, h, m)
	pivots, others := left.Rows.Slice(0, 0, h), left.Rows.Slice(0, h, m)
	rest := a.Slice(1, h, n)
	u12 := unitDiagonal(l11).TriangularSolve(rest.At(pivots), true, false)
	right := factorColumns(rest.At(others).Sub(l21.MatMul(u12)))
	return LU{
		Factors: tensor.Concat(0, tensor.Concat(1, l11, u12), tensor.Concat(1, l21.At(right.Rows), right.Factors)),
		Rows:    tensor.Concat(0, pivots, others.At(right.Rows)),
	}
}

// factorPanel is factorColumns by outer products: Golub & Van Loan (2013), algorithm 3.4.1. It works on the transpose,
// so that vectors run along the longer side, and interchanges only the rows' numbers. The update needs no mask, since
// nothing reads what it leaves in finished rows and columns.
func factorPanel(a tensor.Value) LU {
	type state struct{ Columns, Rows tensor.Value }
	type step struct{ L, U tensor.Value } // a column of L in the original order of rows, and a row of U
	m, n := a.Dim(0), a.Dim(1)
	down, across := indices(a, m), indices(a, n)
	end, steps := tensor.Scan(state{Columns: transposed(a), Rows: down}, across, func(s state, k tensor.Value) (state, step) {
		column := s.Columns.Row(k)
		best := tensor.Select(down.Ge(k), column.At(s.Rows).Abs(), -1.0).ArgMax(0)
		row, displaced := s.Rows.Row(best), s.Rows.Row(k)
		u := s.Columns.Take(row, 1)
		pivot := u.Row(k)
		l := column.Div(tensor.Select(pivot.Eq(0.0), 1.0, pivot))
		next := state{Columns: s.Columns.Sub(u.Outer(l)), Rows: s.Rows.SetRow(best, displaced).SetRow(k, row)}
		return next, step{L: l, U: u}
	})
	l := transposed(steps.L).At(end.Rows)
	top := tensor.Select(across.ExpandDims(1).Gt(across), l.Slice(0, 0, n), steps.U)
	return LU{Factors: tensor.Concat(0, top, l.Slice(0, n, m)), Rows: end.Rows}
}
