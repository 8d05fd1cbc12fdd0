package library

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// variant is what a function is for complex numbers. It takes them wherever the function takes real ones.
type variant struct {
	names   string
	real    bool // so is the result
	compute func(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value
}

// complexes are complex numbers.
type complexes = linalg.Complex

// ofComplex are functions that make complex numbers, or take nothing else.
var ofComplex = []function{
	{"to_complex", " -> complex; real -> complex; each, each -> complex each", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		a = append(slices.Clone(a), lanes.Number(0), lanes.Number(0))[:2]
		part := func(i int) *lanes.Value {
			return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return x[i] })
		}
		return lanes.Pair(part(0), part(1))
	}},
	{"polar", "real, real -> complex", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.MapComplex(a, func(z []complexes) complexes {
			return linalg.Polar(tensor.Select(z[0].Re.Lt(0.0), math.NaN(), z[0].Re), z[1].Re)
		})
	}},
	{"get_real", one, func(_ *lanes.Space, a []*lanes.Value) *lanes.Value { return lanes.Promoted(a[0]).Parts[0] }},
	{"get_imag", one, func(_ *lanes.Space, a []*lanes.Value) *lanes.Value { return lanes.Promoted(a[0]).Parts[1] }},
	{"conj", "each -> complex each", conjugate},
	{"arg", one, measure(func(z complexes) tensor.Value { return z.Im.Atan2(z.Re) })},
	{"norm", one, measure(complexes.Norm)},
	{"proj", "complex -> complex", elements(func(z complexes) complexes {
		far := z.Re.Abs().Max(z.Im.Abs()).Eq(math.Inf(1))
		return complexes{Re: tensor.Select(far, math.Inf(1), z.Re), Im: tensor.Select(far, 0.0, z.Im)}
	})},
	{"fft", "complex_vector -> complex_vector", fourier(complexes.Fourier)},
	{"inv_fft", "complex_vector -> complex_vector", fourier(inverseFourier)},
	{"fft2", "complex_matrix -> complex_matrix", fourier(rowsAndThenColumns(complexes.Fourier))},
	{"inv_fft2", "complex_matrix -> complex_matrix", fourier(rowsAndThenColumns(inverseFourier))},
}

// variants is no variable, since some call functions of the library.
func variants() []variant {
	own := func(c compute) func(*Function, *lanes.Space, []*lanes.Value) *lanes.Value {
		return func(_ *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value { return c(s, a) }
	}
	same := func(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value { return f.compute(s, a) }
	out := []variant{
		{"size num_elements rows cols dims", true, func(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value { return f.compute(s, a[0].Parts[:1]) }},
		{"get_real get_imag arg norm", true, same},
		{"logical_eq logical_neq", true, same},
		{"conj add subtract multiply divide elt_multiply elt_divide minus plus transpose", false, same},
		{"append_array append_col append_row block col row sub_col sub_row head tail segment reverse rep_array rep_matrix rep_row_vector rep_vector to_array_1d to_array_2d " +
			"to_matrix to_row_vector to_vector diag_matrix diagonal add_diag sum cumulative_sum trace", false, linearly},
		{"diag_pre_multiply diag_post_multiply columns_dot_product rows_dot_product", false, func(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value { return bilinearly(f, s, a[0], a[1]) }},
		{"dot_product", false, func(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value { // as Eigen's
			return bilinearly(f, s, conjugate(s, a[:1]), a[1])
		}},
		{"dot_self columns_dot_self rows_dot_self", false, func(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value {
			return s.Binary("+", f.Call(s, a[0].Parts[:1]), f.Call(s, a[0].Parts[1:]))
		}},
		{"symmetrize_from_lower_tri", false, func(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value { // with conjugates above
			im := matrixOf(s, a[0].Parts[1:], a[0].Shape, func(x []tensor.Value) tensor.Value { return x[0].Tril(0).Sub(x[0].Tril(-1).SwapAxes(-1, -2)) })
			return lanes.Pair(f.Call(s, a[0].Parts[:1]), im)
		}},
		{"pow", false, own(func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return s.Binary(".^", a[0], a[1]) })},
		{"mdivide_right", false, own(func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return s.Binary("/", a[0], a[1]) })},
		{"prod", false, own(complexProduct)},
		{"abs", true, own(measure(func(z complexes) tensor.Value { return z.Norm().Sqrt() }))},
	}
	for name, f := range analytic {
		out = append(out, variant{name, false, own(elements(f))})
	}
	return out
}

// analytic are the functions of one complex number, with the branches of C's.
var analytic = map[string]func(z complexes) complexes{
	"exp": complexes.Exp, "log": complexes.Log, "sqrt": complexes.Sqrt, "log10": func(z complexes) complexes { return z.Log().Scale(1 / math.Ln10) },
	"sinh": sinh, "cosh": cosh, "tanh": tanh, "asinh": asinh, "atanh": atanh,
	"sin": turned(sinh), "tan": turned(tanh), "asin": turned(asinh), "atan": turned(atanh),
	"cos":   func(z complexes) complexes { return cosh(complexes{Re: z.Im.Neg(), Im: z.Re}) },
	"acosh": func(z complexes) complexes { return shifted(z, 1).Sqrt().Mul(shifted(z, -1).Sqrt()).Add(z).Log() },
	"acos":  func(z complexes) complexes { return shifted(turned(asinh)(z).Scale(-1.0), math.Pi/2) },
}

func shifted(z complexes, x float64) complexes { return complexes{Re: z.Re.Add(x), Im: z.Im} }

func sinh(z complexes) complexes { return z.Exp().Sub(z.Scale(-1.0).Exp()).Scale(0.5) }
func cosh(z complexes) complexes { return z.Exp().Add(z.Scale(-1.0).Exp()).Scale(0.5) }
func tanh(z complexes) complexes { return sinh(z).Div(cosh(z)) }

func asinh(z complexes) complexes { // of the half plane where nothing cancels
	sign := tensor.Select(z.Re.Lt(0.0), -1.0, 1.0)
	z = z.Scale(sign)
	return shifted(z.Mul(z), 1).Sqrt().Add(z).Log().Scale(sign)
}

func atanh(z complexes) complexes {
	return shifted(z, 1).Log().Sub(shifted(z.Scale(-1.0), 1).Log()).Scale(0.5)
}

// turned returns z ↦ f(iz)/i.
func turned(f func(complexes) complexes) func(complexes) complexes {
	return func(z complexes) complexes {
		w := f(complexes{Re: z.Im.Neg(), Im: z.Re})
		return complexes{Re: w.Im, Im: w.Re.Neg()}
	}
}

func elements(f func(complexes) complexes) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.MapComplex(a, func(z []complexes) complexes { return f(z[0]) })
	}
}

func measure(f func(complexes) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Map(syntax.Real, lanes.Promoted(a[0]).Parts, func(x []tensor.Value) tensor.Value { return f(complexes{Re: x[0], Im: x[1]}) })
	}
}

func conjugate(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	z := lanes.Promoted(a[0]).Parts
	return lanes.Pair(z[0], s.Unary("-", z[1]))
}

// linearly calls a function with the real parts and with the imaginary ones. Sizes and places are the same for both.
func linearly(f *Function, s *lanes.Space, a []*lanes.Value) *lanes.Value {
	types := realTypes(typesOf(a))
	takes := f.signatures[slices.IndexFunc(f.signatures, func(s signature) bool { _, ok := s.call(types); return ok })]
	part := func(k int) *lanes.Value {
		parts := slices.Clone(a)
		for i, v := range a {
			if takes.args[i] != "int" {
				parts[i] = lanes.Promoted(v).Parts[k]
			}
		}
		return f.Call(s, parts)
	}
	return lanes.Pair(part(0), part(1))
}

func bilinearly(f *Function, s *lanes.Space, x, y *lanes.Value) *lanes.Value {
	return s.Bilinear(x, y, func(x, y *lanes.Value) *lanes.Value { return f.Call(s, []*lanes.Value{x, y}) })
}

// complexProduct multiplies halves until one number is left.
func complexProduct(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	if a[0].Size() == 0 {
		return lanes.Number(1)
	}
	list := lanes.Linear(s.Here(a[0]), func(v *lanes.Value) *lanes.Value { return v.Reshaped(syntax.Of(syntax.Vector), v.Size()) })
	return s.TogetherComplex([]*lanes.Value{list}, syntax.Of(syntax.Complex), nil, func(all []complexes) complexes {
		z := all[0]
		part := func(from, to int) complexes {
			return z.Each(func(x tensor.Value) tensor.Value { return x.Slice(-1, from, to) })
		}
		for n := z.Re.Dim(-1); n > 1; n = z.Re.Dim(-1) {
			both, odd := part(0, n/2).Mul(part(n/2, n/2*2)), part(n-1, n)
			if z = both; n%2 == 1 {
				z = complexes{Re: tensor.Concat(-1, both.Re, odd.Re), Im: tensor.Concat(-1, both.Im, odd.Im)}
			}
		}
		return z.Each(func(x tensor.Value) tensor.Value { return x.Squeeze(-1) })
	})
}

func fourier(f func(complexes) complexes) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.TogetherComplex(a, a[0].Type, a[0].Shape, func(z []complexes) complexes { return f(z[0]) })
	}
}

func inverseFourier(z complexes) complexes {
	return z.Conj().Fourier().Conj().Scale(1 / float64(z.Re.Dim(-1)))
}

// rowsAndThenColumns returns f along the rows and along the columns.
func rowsAndThenColumns(f func(complexes) complexes) func(complexes) complexes {
	swap := func(x tensor.Value) tensor.Value { return x.SwapAxes(-1, -2) }
	return func(z complexes) complexes { return f(f(z).Each(swap)).Each(swap) }
}

// addVariants gives functions what they are for complex numbers.
func addVariants(all map[string]*Function) {
	for _, v := range variants() {
		for name := range strings.FieldsSeq(v.names) {
			all[name].variant = &v
		}
	}
}

// varied reports whether a call is one of the function's variant.
func (f *Function) varied(args []syntax.Type) bool {
	return f.variant != nil && slices.ContainsFunc(args, syntax.Type.IsComplex)
}

func realTypes(types []syntax.Type) []syntax.Type {
	out := make([]syntax.Type, len(types))
	for i, t := range types {
		out[i] = t.Real()
	}
	return out
}

func typesOf(a []*lanes.Value) []syntax.Type {
	out := make([]syntax.Type, len(a))
	for i, v := range a {
		out[i] = v.Type
	}
	return out
}
