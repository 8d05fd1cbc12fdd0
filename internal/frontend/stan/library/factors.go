package library

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// factors are what pkg/tensor/linalg computes.
var factors = []function{
	{"determinant", "matrix -> real", determinant(func(log, sign tensor.Value) tensor.Value { return sign.Mul(log.Exp()) })},
	{"log_determinant", "matrix -> real", determinant(func(log, _ tensor.Value) tensor.Value { return log })},
	{"matrix_exp", oneMatrix, square(linalg.Exp)},
	{"matrix_exp_multiply", "matrix, matrix -> matrix", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Product(square(linalg.Exp)(s, a[:1]), a[1])
	}},
	{"scale_matrix_exp_multiply", "real, matrix, matrix -> matrix", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Product(square(linalg.Exp)(s, []*lanes.Value{s.Binary("*", a[0], a[1])}), a[2])
	}},
	{"generalized_inverse", oneMatrix, func(s *lanes.Space, a []*lanes.Value) *lanes.Value { // of full rank, as in Stan
		return matrixOf(s, a, []int{a[0].Shape[1], a[0].Shape[0]}, func(x []tensor.Value) tensor.Value { return pseudoInverse(x[0]) })
	}},
	{"eigendecompose_sym", "matrix -> tuple matrix vector", eigen.all},
	{"eigenvectors_sym", oneMatrix, eigen.part(0)},
	{"eigenvalues_sym", "matrix -> vector", eigen.part(1)},
	{"qr_thin", "matrix -> tuple matrix matrix", qr(false).all},
	{"qr_thin_Q", oneMatrix, qr(false).part(0)},
	{"qr_thin_R", oneMatrix, qr(false).part(1)},
	{"qr", "matrix -> tuple matrix matrix", qr(true).all},
	{"qr_Q", oneMatrix, qr(true).part(0)},
	{"qr_R", oneMatrix, qr(true).part(1)},
	{"svd", "matrix -> tuple matrix vector matrix", svd.all},
	{"svd_U", oneMatrix, svd.part(0)},
	{"singular_values", "matrix -> vector", svd.part(1)},
	{"svd_V", oneMatrix, svd.part(2)},
}

func determinant(f func(log, sign tensor.Value) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		if a[0].Size() == 0 {
			a = []*lanes.Value{identity(1)}
		}
		return s.Together(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value { return f(linalg.LogDeterminant(x[0])) })
	}
}

func pseudoInverse(x tensor.Value) tensor.Value {
	if x.Dim(-2) < x.Dim(-1) {
		return pseudoInverse(x.SwapAxes(-1, -2)).SwapAxes(-1, -2)
	}
	q, r := linalg.QR(x, false)
	return r.TriangularSolve(q.SwapAxes(-1, -2), false, false)
}

// decomposition makes several vectors and matrices of one of m × n.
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

func (d decomposition) part(i int) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		shape := d.shapes(a[0].Shape[0], a[0].Shape[1])[i]
		t := syntax.Of([]syntax.Kind{syntax.Vector, syntax.Matrix}[len(shape)-1])
		return s.Together(a, t, shape, func(x []tensor.Value) tensor.Value { return d.make(x[0])[i] })
	}
}

func (d decomposition) all(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	out := &lanes.Value{Type: syntax.Of(syntax.Tuple)}
	for i := range d.shapes(0, 0) {
		out.Parts = append(out.Parts, d.part(i)(s, a))
	}
	return out
}

// sparse are the functions of matrices in compressed rows: values w, their columns v, and where each row begins, u.
var sparse = []function{
	{"csr_extract", "matrix -> tuple vector []int []int", extracted},
	{"csr_extract_w", "matrix -> vector", func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return extracted(s, a).Parts[0] }},
	{"csr_extract_v", "matrix -> []int", func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return extracted(s, a).Parts[1] }},
	{"csr_extract_u", "matrix -> []int", func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return extracted(s, a).Parts[2] }},
	{"csr_to_dense_matrix", "int, int, vector, []int, []int -> matrix", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		m, n, places := size(a[0]), size(a[1]), rowsOfValues(s, a)
		for i, column := range a[3].Numbers {
			places[i] = places[i]*n + int(column) - 1
		}
		return s.Put(lanes.Numbers(syntax.Of(syntax.Matrix), []int{m, n}, make([]float64, m*n)), places, a[2], true)
	}},
	{"csr_matrix_times_vector", "int, int, vector, []int, []int, vector -> vector", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		m, rows := size(a[0]), rowsOfValues(s, a)
		fits(size(a[1]), a[5].Size())
		return s.Put(lanes.Numbers(syntax.Of(syntax.Vector), []int{m}, make([]float64, m)), rows, s.Binary(".*", a[2], at(s, a[5], lanes.Index{One: a[3]})), true)
	}},
}

// alone has the steps of a loop run one after the other, for what has no lanes.
func alone(s *lanes.Space, why string) {
	if s.Lanes != nil {
		panic(&lanes.Conflict{Why: why})
	}
}

// rowsOfValues returns the row of each value of a sparse matrix, from 0.
func rowsOfValues(s *lanes.Space, a []*lanes.Value) []int {
	alone(s, "each has a sparse matrix")
	v, u := a[3].Numbers, a[4].Numbers
	fits(len(u), size(a[0])+1)
	fits(len(v), a[2].Size())
	if u[0] != 1 || !slices.IsSorted(u) || int(u[len(u)-1]) != len(v)+1 || slices.ContainsFunc(v, func(j float64) bool { return j < 1 || int(j) > size(a[1]) }) {
		lanes.Fail("these are not the columns of a sparse matrix, and the places at which its rows begin")
	}
	var rows []int
	for i := range len(u) - 1 {
		rows = append(rows, slices.Repeat([]int{i}, int(u[i+1]-u[i]))...)
	}
	return rows
}

func extracted(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	if alone(s, "each has a sparse matrix"); !a[0].Known() {
		lanes.Fail("which elements of this matrix are 0 depends on parameters")
	}
	var w, v []float64
	u, n := []float64{1}, a[0].Shape[1]
	for i := range a[0].Shape[0] {
		for j, x := range a[0].Numbers[i*n : (i+1)*n] {
			if x != 0 {
				w, v = append(w, x), append(v, float64(j+1))
			}
		}
		u = append(u, float64(len(w)+1))
	}
	ints := syntax.ArrayOf(syntax.Of(syntax.Int), 1)
	return &lanes.Value{Type: syntax.Of(syntax.Tuple), Parts: []*lanes.Value{
		lanes.Numbers(syntax.Of(syntax.Vector), []int{len(w)}, w), lanes.Numbers(ints, []int{len(v)}, v), lanes.Numbers(ints, []int{len(u)}, u),
	}}
}
