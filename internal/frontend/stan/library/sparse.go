package library

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// sparse are the functions of matrices in compressed sparse row (CSR) form: values w, column indices v and row starts
// u.
var sparse = []builtin{
	{"csr_extract", "matrix -> tuple vector []int []int", csrExtract},
	{"csr_extract_w", "matrix -> vector", func(s *values.State, a []*values.Value) *values.Value { return csrExtract(s, a).Parts[0] }},
	{"csr_extract_v", "matrix -> []int", func(s *values.State, a []*values.Value) *values.Value { return csrExtract(s, a).Parts[1] }},
	{"csr_extract_u", "matrix -> []int", func(s *values.State, a []*values.Value) *values.Value { return csrExtract(s, a).Parts[2] }},
	{"csr_to_dense_matrix", "int, int, vector, []int, []int -> matrix", func(s *values.State, a []*values.Value) *values.Value {
		m, n, places := size(a[0]), size(a[1]), csrRows(s, a)
		for i, column := range a[3].Numbers {
			places[i] = places[i]*n + int(column) - 1
		}
		return s.Put(values.FromSlice(syntax.Of(syntax.Matrix), []int{m, n}, make([]float64, m*n)), places, a[2], true)
	}},
	{"csr_matrix_times_vector", "int, int, vector, []int, []int, vector -> vector", func(s *values.State, a []*values.Value) *values.Value {
		m, rows := size(a[0]), csrRows(s, a)
		checkSizes(size(a[1]), a[5].Size())
		return s.Put(values.FromSlice(syntax.Of(syntax.Vector), []int{m}, make([]float64, m)), rows, s.Binary(".*", a[2], indexValue(s, a[5], values.Index{Value: a[3]})), true)
	}},
}

// csrRows returns the zero-based row of each stored value of a sparse matrix.
func csrRows(s *values.State, a []*values.Value) []int {
	requireNoLanes(s, "each has a sparse matrix")
	v, u := a[3].Numbers, a[4].Numbers
	checkSizes(len(u), size(a[0])+1)
	checkSizes(len(v), a[2].Size())
	if u[0] != 1 || !slices.IsSorted(u) || int(u[len(u)-1]) != len(v)+1 || slices.ContainsFunc(v, func(j float64) bool { return j < 1 || int(j) > size(a[1]) }) {
		values.Fail("these are not the columns of a sparse matrix, and the places at which its rows begin")
	}
	var rows []int
	for i := range len(u) - 1 {
		rows = append(rows, slices.Repeat([]int{i}, int(u[i+1]-u[i]))...)
	}
	return rows
}

func csrExtract(s *values.State, a []*values.Value) *values.Value {
	if requireNoLanes(s, "each has a sparse matrix"); !a[0].Known() {
		values.Fail("which elements of this matrix are 0 depends on parameters")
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
	return &values.Value{Type: syntax.Of(syntax.Tuple), Parts: []*values.Value{
		values.FromSlice(syntax.Of(syntax.Vector), []int{len(w)}, w), values.FromSlice(ints, []int{len(v)}, v), values.FromSlice(ints, []int{len(u)}, u),
	}}
}
