package values

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// Complex values are stored like tuples: Parts holds all real parts and all imaginary parts. Variables, indexing, loops
// and branches therefore need no special cases for them.

// Complex returns the complex value with the given real and imaginary parts, which have the same type and shape.
func Complex(re, im *Value) *Value {
	t := re.Type.Complex()
	return &Value{Type: t, Shape: re.Shape, Parts: []*Value{re.As(t.Real()), im.As(t.Real())}}
}

// ToComplex promotes a value to complex.
func ToComplex(v *Value) *Value {
	if v.Type.IsComplex() {
		return v
	}
	return Complex(v, FromSlice(v.Type, v.Shape, make([]float64, v.Size())))
}

// Linear applies a linear function of real values to a complex value.
func Linear(z *Value, f func(*Value) *Value) *Value { return Complex(f(z.Parts[0]), f(z.Parts[1])) }

// Bilinear extends a product of real values to complex ones.
func (s *State) Bilinear(x, y *Value, times func(x, y *Value) *Value) *Value {
	switch {
	case !x.Type.IsComplex():
		return Linear(ToComplex(y), func(y *Value) *Value { return times(x, y) })
	case !y.Type.IsComplex():
		return Linear(x, func(x *Value) *Value { return times(x, y) })
	}
	a, b := x.Parts, y.Parts
	return Complex(s.Binary("-", times(a[0], b[0]), times(a[1], b[1])), s.Binary("+", times(a[0], b[1]), times(a[1], b[0])))
}

// applyComplex applies f to complex values. over computes one part of the result from the parts of the arguments.
func applyComplex(args []*Value, f func(z []linalg.Complex) linalg.Complex, over func(parts []*Value, f func(x []tensor.Value) tensor.Value) *Value) *Value {
	var parts []*Value
	for _, v := range args {
		parts = append(parts, ToComplex(v).Parts...)
	}
	of := func(x []tensor.Value) linalg.Complex {
		var z []linalg.Complex
		for pair := range slices.Chunk(x, 2) {
			z = append(z, linalg.Complex{Re: pair[0], Im: pair[1]})
		}
		return f(z)
	}
	return Complex(over(parts, func(x []tensor.Value) tensor.Value { return of(x).Re }), over(parts, func(x []tensor.Value) tensor.Value { return of(x).Im }))
}

// MapComplex is Map for complex values.
func (s *State) MapComplex(args []*Value, f func(z []linalg.Complex) linalg.Complex) *Value {
	return applyComplex(args, f, func(parts []*Value, f func([]tensor.Value) tensor.Value) *Value { return s.Map(syntax.Real, parts, f) })
}

// BatchedComplex is Batched for complex values.
func (s *State) BatchedComplex(args []*Value, t syntax.Type, shape []int, f func(z []linalg.Complex) linalg.Complex) *Value {
	return applyComplex(args, f, func(parts []*Value, f func([]tensor.Value) tensor.Value) *Value {
		return s.Apply(parts, func(s *State, parts []*Value) *Value {
			return s.Batched(parts, t.Real(), shape, func(x []tensor.Value) tensor.Value {
				for i := range x {
					x[i] = tensor.In(s.Trace, x[i])
				}
				return f(x)
			})
		})
	})
}

// complexBinary is Binary with at least one complex operand.
func (s *State) complexBinary(op string, x, y *Value) *Value {
	switch {
	case op == "*" || op == ".*":
		return s.Bilinear(x, y, func(x, y *Value) *Value { return s.Binary(op, x, y) })
	case op == "/" && y.Type.Real().Is(syntax.Matrix) && len(x.Shape) > 0:
		if y.Shape[0] != y.Shape[1] || x.Shape[len(x.Shape)-1] != y.Shape[0] {
			Fail("the sizes of a system of equations don't fit: %s and %s", FormatShape(x.Shape), FormatShape(y.Shape))
		}
		return s.BatchedComplex([]*Value{x, y}, x.Type, x.Shape, func(z []linalg.Complex) linalg.Complex {
			rows := z[0].Each(func(v tensor.Value) tensor.Value {
				return v.Reshape(slices.Concat(v.Shape()[:v.Rank()-len(x.Shape)], []int{-1, y.Shape[0]})...)
			})
			return z[1].Adjoint().Solve(rows.Adjoint()).Adjoint().Each(func(v tensor.Value) tensor.Value { return v.Reshape(z[0].Re.Shape()...) })
		})
	case op == "/" || op == "./":
		return s.MapComplex([]*Value{x, y}, func(z []linalg.Complex) linalg.Complex { return z[0].Div(z[1]) })
	case op == "^" || op == ".^":
		return s.MapComplex([]*Value{x, y}, func(z []linalg.Complex) linalg.Complex {
			zero := z[0].Norm().Eq(0.0)
			return z[0].Log().Mul(z[1]).Exp().Each(func(v tensor.Value) tensor.Value { return tensor.Select(zero, 0.0, v) })
		})
	}
	a, b := ToComplex(x).Parts, ToComplex(y).Parts
	re, im := s.Binary(op, a[0], b[0]), s.Binary(op, a[1], b[1])
	if both := map[string]string{"==": "&&", "!=": "||"}[op]; both != "" {
		return s.Binary(both, re, im)
	}
	return Complex(re, im)
}
