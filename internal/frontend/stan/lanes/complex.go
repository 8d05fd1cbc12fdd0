package lanes

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// Complex numbers are kept as tuples are: Parts has all real parts and all imaginary ones. So variables, indices, loops and branches know nothing of them.

// Pair returns the complex numbers that have two parts of one type and shape.
func Pair(re, im *Value) *Value {
	t := re.Type.Complex()
	return &Value{Type: t, Shape: re.Shape, Parts: []*Value{re.As(t.Real()), im.As(t.Real())}}
}

// Promoted returns numbers as complex ones.
func Promoted(v *Value) *Value {
	if v.Type.IsComplex() {
		return v
	}
	return Pair(v, Numbers(v.Type, v.Shape, make([]float64, v.Size())))
}

// Linear returns f of complex numbers, for an f that is linear.
func Linear(z *Value, f func(*Value) *Value) *Value { return Pair(f(z.Parts[0]), f(z.Parts[1])) }

// Bilinear returns a product of complex numbers, given that of real ones.
func (s *Space) Bilinear(x, y *Value, times func(x, y *Value) *Value) *Value {
	switch {
	case !x.Type.IsComplex():
		return Linear(Promoted(y), func(y *Value) *Value { return times(x, y) })
	case !y.Type.IsComplex():
		return Linear(x, func(x *Value) *Value { return times(x, y) })
	}
	a, b := x.Parts, y.Parts
	return Pair(s.Binary("-", times(a[0], b[0]), times(a[1], b[1])), s.Binary("+", times(a[0], b[1]), times(a[1], b[0])))
}

// complexes returns what f makes of values. over computes one of its parts from theirs.
func complexes(args []*Value, f func(z []linalg.Complex) linalg.Complex, over func(parts []*Value, f func(x []tensor.Value) tensor.Value) *Value) *Value {
	var parts []*Value
	for _, v := range args {
		parts = append(parts, Promoted(v).Parts...)
	}
	of := func(x []tensor.Value) linalg.Complex {
		var z []linalg.Complex
		for pair := range slices.Chunk(x, 2) {
			z = append(z, linalg.Complex{Re: pair[0], Im: pair[1]})
		}
		return f(z)
	}
	return Pair(over(parts, func(x []tensor.Value) tensor.Value { return of(x).Re }), over(parts, func(x []tensor.Value) tensor.Value { return of(x).Im }))
}

// MapComplex is Map for complex numbers.
func (s *Space) MapComplex(args []*Value, f func(z []linalg.Complex) linalg.Complex) *Value {
	return complexes(args, f, func(parts []*Value, f func([]tensor.Value) tensor.Value) *Value { return s.Map(syntax.Real, parts, f) })
}

// TogetherComplex is Together for complex numbers.
func (s *Space) TogetherComplex(args []*Value, t syntax.Type, shape []int, f func(z []linalg.Complex) linalg.Complex) *Value {
	return complexes(args, f, func(parts []*Value, f func([]tensor.Value) tensor.Value) *Value {
		return s.Apply(parts, func(s *Space, parts []*Value) *Value {
			return s.Together(parts, t.Real(), shape, func(x []tensor.Value) tensor.Value {
				for i := range x {
					x[i] = tensor.In(s.Trace, x[i])
				}
				return f(x)
			})
		})
	})
}

// complexBinary is Binary where one of the values is complex.
func (s *Space) complexBinary(op string, x, y *Value) *Value {
	switch {
	case op == "*" || op == ".*":
		return s.Bilinear(x, y, func(x, y *Value) *Value { return s.Binary(op, x, y) })
	case op == "/" && y.Type.Real().Is(syntax.Matrix) && len(x.Shape) > 0:
		if y.Shape[0] != y.Shape[1] || x.Shape[len(x.Shape)-1] != y.Shape[0] {
			Fail("the sizes of a system of equations don't fit: %s and %s", Sizes(x.Shape), Sizes(y.Shape))
		}
		return s.TogetherComplex([]*Value{x, y}, x.Type, x.Shape, func(z []linalg.Complex) linalg.Complex {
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
	a, b := Promoted(x).Parts, Promoted(y).Parts
	re, im := s.Binary(op, a[0], b[0]), s.Binary(op, a[1], b[1])
	if both := map[string]string{"==": "&&", "!=": "||"}[op]; both != "" {
		return s.Binary(both, re, im)
	}
	return Pair(re, im)
}
