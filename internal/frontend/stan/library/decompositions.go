package library

import (
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// factorizations are the matrix decompositions and related functions that package linalg computes.
var factorizations = []builtin{
	{"determinant", "matrix -> real", determinant(func(log, sign tensor.Value) tensor.Value { return sign.Mul(log.Exp()) })},
	{"log_determinant", "matrix -> real", determinant(func(log, _ tensor.Value) tensor.Value { return log })},
	{"matrix_exp", matrixToMatrix, squareMatrixFunc(linalg.Exp)},
	{"matrix_exp_multiply", "matrix, matrix -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		return s.Product(squareMatrixFunc(linalg.Exp)(s, a[:1]), a[1])
	}},
	{"scale_matrix_exp_multiply", "real, matrix, matrix -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		return s.Product(squareMatrixFunc(linalg.Exp)(s, []*values.Value{s.Binary("*", a[0], a[1])}), a[2])
	}},
	{"generalized_inverse", matrixToMatrix, func(s *values.State, a []*values.Value) *values.Value { // for full rank only, as in Stan
		return matrixOf(s, a, []int{a[0].Shape[1], a[0].Shape[0]}, func(x []tensor.Value) tensor.Value { return pseudoInverse(x[0]) })
	}},
	{"eigendecompose_sym", "matrix -> tuple matrix vector", eigen.all},
	{"eigenvectors_sym", matrixToMatrix, eigen.part(0)},
	{"eigenvalues_sym", "matrix -> vector", eigen.part(1)},
	{"qr_thin", "matrix -> tuple matrix matrix", qr(false).all},
	{"qr_thin_Q", matrixToMatrix, qr(false).part(0)},
	{"qr_thin_R", matrixToMatrix, qr(false).part(1)},
	{"qr", "matrix -> tuple matrix matrix", qr(true).all},
	{"qr_Q", matrixToMatrix, qr(true).part(0)},
	{"qr_R", matrixToMatrix, qr(true).part(1)},
	{"svd", "matrix -> tuple matrix vector matrix", svd.all},
	{"svd_U", matrixToMatrix, svd.part(0)},
	{"singular_values", "matrix -> vector", svd.part(1)},
	{"svd_V", matrixToMatrix, svd.part(2)},
}

func determinant(f func(log, sign tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if a[0].Size() == 0 {
			a = []*values.Value{identity(1)}
		}
		return s.Batched(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value { return f(linalg.LogDeterminant(x[0])) })
	}
}

func pseudoInverse(x tensor.Value) tensor.Value {
	if x.Dim(-2) < x.Dim(-1) {
		return pseudoInverse(x.SwapAxes(-1, -2)).SwapAxes(-1, -2)
	}
	q, r := linalg.QR(x, false)
	return r.TriangularSolve(q.SwapAxes(-1, -2), false, false)
}

// decomposition factorizes an m × n matrix into vectors and matrices.
type decomposition struct {
	shapes func(m, n int) [][]int
	make   func(x tensor.Value) []tensor.Value
}

var eigen = decomposition{func(m, n int) [][]int { return [][]int{{n, n}, {n}} }, func(x tensor.Value) []tensor.Value {
	values, vectors := linalg.SymmetricEigen(x)
	return []tensor.Value{vectors, values}
}}

var svd = decomposition{func(m, n int) [][]int { return [][]int{{m, min(m, n)}, {min(m, n)}, {n, min(m, n)}} }, func(x tensor.Value) []tensor.Value {
	u, values, v := linalg.SVD(x)
	return []tensor.Value{u, values, v}
}}

func qr(full bool) decomposition {
	return decomposition{func(m, n int) [][]int {
		if full {
			return [][]int{{m, m}, {m, n}}
		}
		return [][]int{{m, min(m, n)}, {min(m, n), n}}
	}, func(x tensor.Value) []tensor.Value {
		q, r := linalg.QR(x, full)
		return []tensor.Value{q, r}
	}}
}

func (d decomposition) part(i int) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		shape := d.shapes(a[0].Shape[0], a[0].Shape[1])[i]
		t := syntax.Of([]syntax.Kind{syntax.Vector, syntax.Matrix}[len(shape)-1])
		return s.Batched(a, t, shape, func(x []tensor.Value) tensor.Value { return d.make(x[0])[i] })
	}
}

func (d decomposition) all(s *values.State, a []*values.Value) *values.Value {
	out := &values.Value{Type: syntax.Of(syntax.Tuple)}
	for i := range d.shapes(0, 0) {
		out.Parts = append(out.Parts, d.part(i)(s, a))
	}
	return out
}

// requireNoLanes prevents the vectorization of the enclosing loop, for an operation that can't be batched.
func requireNoLanes(s *values.State, why string) {
	if s.Lanes != nil {
		panic(&values.VectorizeError{Reason: why, Scan: true})
	}
}
