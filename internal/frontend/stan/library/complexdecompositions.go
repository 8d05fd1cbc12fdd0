package library

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// complexDecomposition is a matrix decomposition with complex results.
type complexDecomposition struct {
	names  string // the function that returns all factors, then those that return one each
	kinds  string // the types of the factors
	shapes func(m, n int) [][]int
	make   func(z complexTensor, real bool) []complexTensor
}

var complexDecompositions = []complexDecomposition{
	// Stan sorts the eigenvalues of a complex matrix by increasing modulus, and leaves those of a real one unsorted.
	// Programs that rely on an order there expect the largest first.
	{"eigendecompose eigenvectors eigenvalues", "complex_matrix complex_vector", eigen.shapes, func(z complexTensor, real bool) []complexTensor {
		return eigenBy(z, func(v complexTensor) tensor.Value {
			if real { // of a conjugate pair, the one in the upper half-plane comes first
				return v.Norm().Sqrt().Add(v.Im.Mul(1e-9)).Neg()
			}
			return v.Norm()
		})
	}},
	{"complex_schur_decompose complex_schur_decompose_u complex_schur_decompose_t", "complex_matrix complex_matrix",
		func(_, n int) [][]int { return [][]int{{n, n}, {n, n}} }, func(z complexTensor, _ bool) []complexTensor {
			u, n := eigenBy(z, complexTensor.Norm)[0].Unitary(), z.Re.Dim(0)
			return []complexTensor{u, u.Adjoint().MatMul(z).MatMul(u).Scale(tensor.Iota(tensor.I32, 0, n, 1).Le(tensor.Iota(tensor.I32, 0, n)).Float())}
		}},
	{"eigendecompose_sym eigenvectors_sym eigenvalues_sym", "complex_matrix complex_vector", eigen.shapes, func(z complexTensor, _ bool) []complexTensor { return hermitian(z) }},
	{"svd svd_U singular_values svd_V", "complex_matrix vector complex_matrix", svd.shapes, func(z complexTensor, _ bool) []complexTensor { return singular(z) }},
}

// eigenBy returns the eigenvectors and eigenvalues, sorted by a key of the eigenvalues.
func eigenBy(z complexTensor, key func(values complexTensor) tensor.Value) []complexTensor {
	values, vectors := linalg.Eigen(z)
	order := key(values).Argsort(0)
	ordered := func(x tensor.Value) tensor.Value { return x.Take(order, -1) }
	return []complexTensor{vectors.Each(ordered), values.Each(ordered)}
}

func hermitian(z complexTensor) []complexTensor {
	parts := eigenBy(z.Add(z.Adjoint()).Scale(0.5), func(v complexTensor) tensor.Value { return v.Re })
	return []complexTensor{parts[0].Unitary(), linalg.Real(parts[1].Re)}
}

func singular(z complexTensor) []complexTensor {
	if z.Re.Dim(0) < z.Re.Dim(1) {
		parts := singular(z.Adjoint())
		slices.Reverse(parts)
		return parts
	}
	v := hermitian(z.Adjoint().MatMul(z))[0].Each(func(x tensor.Value) tensor.Value { return x.Reverse(-1) })
	scaled := z.MatMul(v)
	return []complexTensor{scaled.Unitary(), linalg.Real(scaled.Norm().Sum(0).Sqrt()), v}
}

// addComplexDecompositions adds these functions, or adds complex signatures to those that exist for real matrices.
func addComplexDecompositions(all map[string]*Function) {
	add := func(name, result string, ofComplex evalFunc) {
		f := all[name]
		if f == nil {
			f = &Function{Name: name, eval: ofComplex}
		}
		ofReal := f.eval
		all[name], f.signatures = f, append(f.signatures, signatures("complex_matrix -> "+result)...)
		f.eval = func(s *values.State, a []*values.Value) *values.Value {
			if a[0].Type.IsComplex() {
				return ofComplex(s, a)
			}
			return ofReal(s, a)
		}
	}
	for _, d := range complexDecompositions {
		names, kinds := strings.Fields(d.names), strings.Fields(d.kinds)
		for i, kind := range kinds {
			add(names[1+i], kind, func(s *values.State, a []*values.Value) *values.Value { return d.part(s, a[0], i) })
		}
		add(names[0], "tuple "+d.kinds, func(s *values.State, a []*values.Value) *values.Value {
			out := &values.Value{Type: syntax.Of(syntax.Tuple)}
			for i := range kinds {
				out.Parts = append(out.Parts, d.part(s, a[0], i))
			}
			return out
		})
	}
}

func (d complexDecomposition) part(s *values.State, of *values.Value, i int) *values.Value {
	requireNoLanes(s, "each has eigenvalues")
	t, _ := parseType(strings.Fields(d.kinds)[i])
	out := s.BatchedComplex([]*values.Value{of}, t, d.shapes(of.Shape[0], of.Shape[1])[i], func(z []complexTensor) complexTensor { return d.make(z[0], !of.Type.IsComplex())[i] })
	if !t.IsComplex() {
		return out.Parts[0]
	}
	return out
}
