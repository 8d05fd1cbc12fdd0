package library

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const matrixToMatrix = "matrix -> matrix"

// matrices are the linear algebra functions.
var matrices = []builtin{
	{"add_diag", "matrix, real -> matrix; matrix, line -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		rows, columns := a[0].Shape[0], a[0].Shape[1]
		if len(a[1].Shape) > 0 {
			checkSizes(a[1].Size(), min(rows, columns))
		}
		return matrixOf(s, a, a[0].Shape, func(x []tensor.Value) tensor.Value {
			d := x[1]
			if len(a[1].Shape) == 0 {
				d = d.ExpandDims(-1)
			}
			along := -1
			if rows > columns {
				along = -2
			}
			diagonal := tensor.Iota(tensor.I32, 0, rows, columns).Eq(tensor.Iota(tensor.I32, 1, rows, columns))
			return x[0].Add(tensor.Select(diagonal, d.ExpandDims(along), 0.0))
		})
	}},
	{"crossprod", matrixToMatrix, func(s *values.State, a []*values.Value) *values.Value { return s.Product(s.Transpose(a[0]), a[0]) }},
	{"tcrossprod", matrixToMatrix, func(s *values.State, a []*values.Value) *values.Value { return s.Product(a[0], s.Transpose(a[0])) }},
	{"multiply_lower_tri_self_transpose", matrixToMatrix, func(s *values.State, a []*values.Value) *values.Value {
		return matrixOf(s, a, []int{a[0].Shape[0], a[0].Shape[0]}, func(x []tensor.Value) tensor.Value {
			l := x[0].Tril(0)
			return l.MatMul(l.SwapAxes(-1, -2))
		})
	}},
	{"diag_pre_multiply", "line, matrix -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		checkSizes(a[0].Shape[0], a[1].Shape[0])
		return matrixOf(s, a, a[1].Shape, func(x []tensor.Value) tensor.Value { return x[0].ExpandDims(-1).Mul(x[1]) })
	}},
	{"diag_post_multiply", "matrix, line -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		checkSizes(a[0].Shape[1], a[1].Shape[0])
		return matrixOf(s, a, a[0].Shape, func(x []tensor.Value) tensor.Value { return x[0].Mul(x[1].ExpandDims(-2)) })
	}},
	{"quad_form_diag", "matrix, line -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		checkSizes(a[0].Shape[0], a[1].Shape[0])
		checkSizes(a[0].Shape[1], a[1].Shape[0])
		return matrixOf(s, a, a[0].Shape, func(x []tensor.Value) tensor.Value { return x[0].Mul(x[1].ExpandDims(-2)).Mul(x[1].ExpandDims(-1)) })
	}},
	{"quad_form", "matrix, vector -> real; matrix, matrix -> matrix", quadForm},
	{"quad_form_sym", "matrix, vector -> real; matrix, matrix -> matrix", quadForm},
	{"trace_quad_form", "matrix, vector -> real; matrix, matrix -> real", func(s *values.State, a []*values.Value) *values.Value {
		if len(a[1].Shape) == 1 {
			return quadForm(s, a)
		}
		return trace(s, quadForm(s, a))
	}},
	{"trace_gen_quad_form", "matrix, matrix, matrix -> real", func(s *values.State, a []*values.Value) *values.Value {
		return trace(s, s.Product(a[0], quadForm(s, a[1:])))
	}},
	{"trace_dot", "matrix, matrix -> real", func(s *values.State, a []*values.Value) *values.Value {
		return s.Sum(s.Binary(".*", a[0], s.Transpose(a[1])))
	}},
	{"trace", "matrix -> real", func(s *values.State, a []*values.Value) *values.Value { return trace(s, a[0]) }},
	{"columns_dot_product", "vector, vector -> row_vector; row_vector, row_vector -> row_vector; matrix, matrix -> row_vector", dotProducts(true)},
	{"columns_dot_self", "vector -> row_vector; row_vector -> row_vector; matrix -> row_vector", dotProducts(true)},
	{"rows_dot_product", "vector, vector -> vector; row_vector, row_vector -> vector; matrix, matrix -> vector", dotProducts(false)},
	{"rows_dot_self", "vector -> vector; row_vector -> vector; matrix -> vector", dotProducts(false)},

	{"cholesky_decompose", matrixToMatrix, squareMatrixFunc(func(x tensor.Value) tensor.Value { return x.Cholesky() })},
	{"inverse", matrixToMatrix, inverse(values.General)},
	{"inverse_spd", matrixToMatrix, inverse(values.PositiveDefinite)},
	{"chol2inv", matrixToMatrix, squareMatrixFunc(func(l tensor.Value) tensor.Value {
		z := l.TriangularSolve(tensor.Eye(l.Dim(-1)).BroadcastTo(l.Shape()...), true, false)
		return z.SwapAxes(-1, -2).MatMul(z)
	})},
	{"mdivide_left", "matrix, vector -> vector; matrix, matrix -> matrix", divideLeft(values.General)},
	{"mdivide_left_spd", "matrix, vector -> vector; matrix, matrix -> matrix", divideLeft(values.PositiveDefinite)},
	{"mdivide_left_tri_low", "matrix, vector -> vector; matrix, matrix -> matrix", divideLeft(values.LowerTriangular)},
	{"mdivide_right", "row_vector, matrix -> row_vector; matrix, matrix -> matrix", divideRight(values.General)},
	{"mdivide_right_spd", "row_vector, matrix -> row_vector; matrix, matrix -> matrix", divideRight(values.PositiveDefinite)},
	{"mdivide_right_tri_low", "row_vector, matrix -> row_vector; matrix, matrix -> matrix", divideRight(values.LowerTriangular)},
	{"log_determinant_spd", "matrix -> real", func(s *values.State, a []*values.Value) *values.Value {
		return s.Batched(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value { return logSqrtDet(x[0]).Mul(2.0) })
	}},
	{"matrix_power", "matrix, int -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		out := identity(a[0].Shape[0])
		for range size(a[1]) {
			out = s.Product(out, a[0])
		}
		return out
	}},
	{"symmetrize_from_lower_tri", matrixToMatrix, squareMatrixFunc(func(x tensor.Value) tensor.Value { return x.Tril(0).Add(x.Tril(-1).SwapAxes(-1, -2)) })},
	{"softmax", "line -> T; []vector -> []vector; []row_vector -> []row_vector", lastAxis(func(x tensor.Value) tensor.Value { return x.Softmax(-1) })},
	{"log_softmax", "line -> T; []vector -> []vector; []row_vector -> []row_vector", lastAxis(func(x tensor.Value) tensor.Value { return x.Sub(x.LogSumExp(-1).ExpandDims(-1)) })},
	{"cumulative_sum", "line -> T; []int -> []int; []real -> []real", lastAxis(func(x tensor.Value) tensor.Value { return x.Cumsum(-1) })},
}

func checkSizes(a, b int) {
	if a != b {
		values.Fail("sizes differ: %d and %d", a, b)
	}
}

func matrixOf(s *values.State, a []*values.Value, shape []int, f func(x []tensor.Value) tensor.Value) *values.Value {
	return s.Batched(a, syntax.Of(syntax.Matrix), shape, f)
}

// squareMatrixFunc returns a function from a square matrix to a matrix of the same size.
func squareMatrixFunc(f func(x tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if a[0].Shape[0] != a[0].Shape[1] {
			values.Fail("this needs a square matrix, and here is one of %d × %d", a[0].Shape[0], a[0].Shape[1])
		}
		if a[0].Size() == 0 {
			return a[0]
		}
		return matrixOf(s, a, a[0].Shape, func(x []tensor.Value) tensor.Value { return f(x[0]) })
	}
}

func identity(n int) *values.Value {
	values.Reserve(nil, n, n)
	x := make([]float64, n*n)
	for i := range n {
		x[i*n+i] = 1
	}
	return values.FromSlice(syntax.Of(syntax.Matrix), []int{n, n}, x)
}

// quadForm returns b'·a·b.
func quadForm(s *values.State, a []*values.Value) *values.Value {
	return s.Product(s.Transpose(a[1]), s.Product(a[0], a[1]))
}

func trace(s *values.State, x *values.Value) *values.Value {
	return s.Batched([]*values.Value{x}, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value { return x[0].Diagonal().Sum(-1) })
}

// dotProducts returns a function that computes dot products column by column, or row by row.
func dotProducts(columns bool) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		r, c := rowsAndColumns(a[0])
		t, n, axis := syntax.Of(syntax.RowVector), c, -2
		if !columns {
			t, n, axis = syntax.Of(syntax.Vector), r, -1
		}
		args := make([]*values.Value, len(a))
		for i, v := range a {
			checkSizes(v.Size(), a[0].Size())
			args[i] = s.InLanes(v).Reshaped(syntax.Of(syntax.Matrix), r, c)
		}
		return s.Batched(args, t, []int{n}, func(x []tensor.Value) tensor.Value {
			return x[0].Mul(x[len(x)-1]).Sum(axis)
		})
	}
}

func inverse(kind values.MatrixKind) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if a[0].Size() == 0 {
			return a[0]
		}
		return s.Solve(a[0], identity(a[0].Shape[0]), kind)
	}
}

func divideLeft(kind values.MatrixKind) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value { return s.Solve(a[0], a[1], kind) }
}

// divideRight returns a·b⁻¹ = (b'⁻¹·a')'.
func divideRight(kind values.MatrixKind) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if kind != values.LowerTriangular {
			return s.Transpose(s.Solve(s.Transpose(a[1]), s.Transpose(a[0]), kind))
		}
		left := s.Transpose(a[0])
		z := s.Batched([]*values.Value{a[1], left}, left.Type, left.Shape, func(x []tensor.Value) tensor.Value {
			if len(left.Shape) == 1 {
				return x[0].TriangularSolve(x[1].ExpandDims(-1), true, true).Squeeze(-1)
			}
			return x[0].TriangularSolve(x[1], true, true)
		})
		return s.Transpose(z)
	}
}

// logSqrtDet returns half the log determinant of a positive definite matrix.
func logSqrtDet(x tensor.Value) tensor.Value { return x.Cholesky().Diagonal().Log().Sum(-1) }

// lastAxis returns a shape-preserving function of vectors.
func lastAxis(f func(x tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if a[0].Size() == 0 {
			return a[0]
		}
		return s.Batched(a, a[0].Type, slices.Clone(a[0].Shape), func(x []tensor.Value) tensor.Value { return f(x[0]) })
	}
}
