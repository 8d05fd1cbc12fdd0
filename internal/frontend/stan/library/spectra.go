package library

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// spectrum is a decomposition into complex vectors and matrices.
type spectrum struct {
	names  string // of the function that returns all parts, and of those that return one
	kinds  string // of the parts
	shapes func(m, n int) [][]int
	make   func(z complexes, real bool) []complexes
}

var spectra = []spectrum{
	// Stan has the eigenvalues of complex matrices by rising modulus, and those of real ones in no order. Programs that rely on one want the largest first.
	{"eigendecompose eigenvectors eigenvalues", "complex_matrix complex_vector", eigen.shapes, func(z complexes, real bool) []complexes {
		return eigenBy(z, func(v complexes) tensor.Value {
			if real { // of two conjugates the upper one first
				return v.Norm().Sqrt().Add(v.Im.Mul(1e-9)).Neg()
			}
			return v.Norm()
		})
	}},
	{"complex_schur_decompose complex_schur_decompose_u complex_schur_decompose_t", "complex_matrix complex_matrix",
		func(_, n int) [][]int { return [][]int{{n, n}, {n, n}} }, func(z complexes, _ bool) []complexes {
			u, n := eigenBy(z, complexes.Norm)[0].Unitary(), z.Re.Dim(0)
			return []complexes{u, u.Adjoint().MatMul(z).MatMul(u).Scale(tensor.Iota(tensor.I32, 0, n, 1).Le(tensor.Iota(tensor.I32, 0, n)).Float())}
		}},
	{"eigendecompose_sym eigenvectors_sym eigenvalues_sym", "complex_matrix complex_vector", eigen.shapes, func(z complexes, _ bool) []complexes { return hermitian(z) }},
	{"svd svd_U singular_values svd_V", "complex_matrix vector complex_matrix", svd.shapes, func(z complexes, _ bool) []complexes { return singular(z) }},
}

// eigenBy returns eigenvectors and eigenvalues, in the order of a number that these have.
func eigenBy(z complexes, key func(values complexes) tensor.Value) []complexes {
	values, vectors := linalg.Eigen(z)
	order := key(values).Argsort(0)
	ordered := func(x tensor.Value) tensor.Value { return x.Take(order, -1) }
	return []complexes{vectors.Each(ordered), values.Each(ordered)}
}

func hermitian(z complexes) []complexes {
	parts := eigenBy(z.Add(z.Adjoint()).Scale(0.5), func(v complexes) tensor.Value { return v.Re })
	return []complexes{parts[0].Unitary(), linalg.Real(parts[1].Re)}
}

func singular(z complexes) []complexes {
	if z.Re.Dim(0) < z.Re.Dim(1) {
		parts := singular(z.Adjoint())
		slices.Reverse(parts)
		return parts
	}
	v := hermitian(z.Adjoint().MatMul(z))[0].Each(func(x tensor.Value) tensor.Value { return x.Reverse(-1) })
	scaled := z.MatMul(v)
	return []complexes{scaled.Unitary(), linalg.Real(scaled.Norm().Sum(0).Sqrt()), v}
}

// addSpectra adds the functions, or their signatures for complex matrices to those for real ones.
func addSpectra(all map[string]*Function) {
	add := func(name, result string, ofComplex compute) {
		f := all[name]
		if f == nil {
			f = &Function{Name: name, compute: ofComplex}
		}
		ofReal := f.compute
		all[name], f.signatures = f, append(f.signatures, signatures("complex_matrix -> "+result)...)
		f.compute = func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
			if a[0].Type.IsComplex() {
				return ofComplex(s, a)
			}
			return ofReal(s, a)
		}
	}
	for _, d := range spectra {
		names, kinds := strings.Fields(d.names), strings.Fields(d.kinds)
		for i, kind := range kinds {
			add(names[1+i], kind, func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return d.part(s, a[0], i) })
		}
		add(names[0], "tuple "+d.kinds, func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
			out := &lanes.Value{Type: syntax.Of(syntax.Tuple)}
			for i := range kinds {
				out.Parts = append(out.Parts, d.part(s, a[0], i))
			}
			return out
		})
	}
}

func (d spectrum) part(s *lanes.Space, of *lanes.Value, i int) *lanes.Value {
	alone(s, "each has eigenvalues")
	t, _ := plain(strings.Fields(d.kinds)[i])
	out := s.TogetherComplex([]*lanes.Value{of}, t, d.shapes(of.Shape[0], of.Shape[1])[i], func(z []complexes) complexes { return d.make(z[0], !of.Type.IsComplex())[i] })
	if !t.IsComplex() {
		return out.Parts[0]
	}
	return out
}
