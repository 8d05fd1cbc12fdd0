package linalg

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has linear systems and determinants, with the rules of Giles (2008), "Collected matrix derivative results",
// 2.2 and 2.3. Each call takes a matrix and its LU factorisation, and attributes the whole derivative to the matrix.
// Only higher derivatives differentiate the factors.

// factorsIn returns the factorisation among the arguments of such a call.
func factorsIn(in []tensor.Value) LU { return LU{Factors: in[1], Rows: in[2]} }

// Solve returns x with a·x = b, for square matrices a and matrices b with the same batch axes. It is NaN or infinite if
// a is singular.
func Solve(a, b tensor.Value) tensor.Value {
	mustBeSquare("Solve", a)
	if b.Rank() == 1 {
		return Solve(a, b.ExpandDims(-1)).Squeeze(-1)
	}
	if b.Rank() >= 2 {
		b = b.BroadcastTo(slices.Concat(a.Shape()[:a.Rank()-2], b.Shape()[b.Rank()-2:])...)
	}
	f := FactorLU(a)
	f.mustMatch(b)
	return differentiable{
		name:  "solve",
		shape: b.Shape(),
		value: func(in []tensor.Value) tensor.Value { return factorsIn(in).Solve(in[3]) },
		jvp: func(in []tensor.Value, x tensor.Value, tangents []tensor.Value) tensor.Value {
			da, db := tangents[0], tangents[2]
			return factorsIn(in).Solve(db.Sub(da.MatMul(x)))
		},
		vjp: func(in []tensor.Value, x, ct tensor.Value) []tensor.Value {
			ctB := unlessDiscarded(factorsIn(in).SolveTransposed(ct), ct)
			ctA := unlessDiscarded(ctB.MatMul(transposed(x)).Neg(), ct)
			return []tensor.Value{ctA, tensor.ZerosLike(ctA), ctB}
		},
	}.call(a, f.Factors, f.Rows, tensor.In(a, b).Convert(a.DType()))
}

// Inverse returns a⁻¹.
func Inverse(a tensor.Value) tensor.Value { return Solve(a, eye(a, a.Dim(-2), a.Dim(-1))) }

// LogDeterminant returns log |det a| and the sign of det a. If a is singular they are -∞ and 0, up to rounding error.
func LogDeterminant(a tensor.Value) (log, sign tensor.Value) {
	mustBeSquare("LogDeterminant", a)
	gradient := func(in []tensor.Value, log tensor.Value) tensor.Value {
		inverse := factorsIn(in).Solve(eye(in[0], a.Dim(-1), a.Dim(-1)))
		return transposed(tensor.Select(perMatrix(log.IsFinite()), inverse, 0.0))
	}
	f := FactorLU(a)
	return differentiable{
		name:  "log_determinant",
		shape: a.Shape()[:a.Rank()-2],
		value: func(in []tensor.Value) tensor.Value { return factorsIn(in).Factors.Diagonal().Abs().Log().Sum(-1) },
		jvp: func(in []tensor.Value, log tensor.Value, tangents []tensor.Value) tensor.Value {
			return gradient(in, log).Mul(tangents[0]).Sum(-2, -1)
		},
		vjp: func(in []tensor.Value, log, ct tensor.Value) []tensor.Value {
			return []tensor.Value{gradient(in, log).Mul(perMatrix(ct)), tensor.ZerosLike(in[0])}
		},
	}.call(a, f.Factors, f.Rows), f.sign()
}
