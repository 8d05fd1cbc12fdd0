package lanes

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// together returns values as tensors that all have lanes, if any has.
func (s *Space) together(args []*Value) ([]tensor.Value, *Lanes) {
	var l *Lanes
	for _, v := range args {
		if v.Lanes != nil {
			l = v.Lanes
		}
	}
	out := make([]tensor.Value, len(args))
	for i, v := range args {
		out[i] = s.Tensor(s.Each(v, l))
	}
	return out, l
}

// Together computes f of values as tensors whose first axis, where there is one of lanes, all of them have. f returns its result with that axis.
func (s *Space) Together(args []*Value, t syntax.Type, shape []int, f func(x []tensor.Value) tensor.Value) *Value {
	if tensor.NumElements(shape) == 0 {
		return Numbers(t, shape, nil)
	}
	return s.Apply(args, func(s *Space, args []*Value) *Value {
		x, l := s.together(args)
		return s.Made(t, shape, l, f(x))
	})
}

// Transpose returns x'.
func (s *Space) Transpose(x *Value) *Value {
	if x.Type.IsComplex() {
		return Linear(x, s.Transpose)
	}
	x = s.Here(x)
	switch x.Type.Kind {
	case syntax.Vector:
		return x.As(syntax.Of(syntax.RowVector))
	case syntax.RowVector:
		return x.As(syntax.Of(syntax.Vector))
	case syntax.Matrix:
	default:
		return x
	}
	out := &Value{Type: x.Type, Shape: []int{x.Shape[1], x.Shape[0]}, Lanes: x.Lanes}
	if !x.Known() {
		out.Traced = x.Traced.SwapAxes(-1, -2)
		return out
	}
	out.Numbers = make([]float64, 0, len(x.Numbers))
	for l := range x.Lanes.Len() {
		from := x.Lane(l)
		for j := range x.Shape[1] {
			for i := range x.Shape[0] {
				out.Numbers = append(out.Numbers, from[i*x.Shape[1]+j])
			}
		}
	}
	return out
}

// Product returns the product of vectors and matrices.
func (s *Space) Product(x, y *Value) *Value {
	inner := x.Shape[len(x.Shape)-1]
	if x.Type.Kind == syntax.Vector {
		inner = 1
	}
	if other := y.Shape[0]; y.Type.Kind != syntax.RowVector && other != inner || y.Type.Kind == syntax.RowVector && inner != 1 {
		Fail("the sizes of a product don't fit: %s and %s", Sizes(x.Shape), Sizes(y.Shape))
	}
	if x.Size() == 0 || y.Size() == 0 {
		return emptyProduct(x, y)
	}
	return s.Apply([]*Value{x, y}, func(s *Space, a []*Value) *Value { return s.product(a[0], a[1]) })
}

// emptyProduct returns the product where a factor has no elements: sums of nothing.
func emptyProduct(x, y *Value) *Value {
	var shape []int
	kind := syntax.Real
	if x.Type.Kind != syntax.RowVector {
		shape, kind = []int{x.Shape[0]}, syntax.Vector
	}
	if y.Type.Kind != syntax.Vector {
		shape = append(shape, y.Shape[len(y.Shape)-1])
		kind = []syntax.Kind{syntax.RowVector, syntax.Matrix}[len(shape)-1]
	}
	return Numbers(syntax.Of(kind), shape, make([]float64, tensor.NumElements(shape)))
}

func (s *Space) product(x, y *Value) *Value {
	row, column, matrix := syntax.Of(syntax.RowVector), syntax.Of(syntax.Vector), syntax.Of(syntax.Matrix)
	xMatrix, yMatrix := x.Type.Is(syntax.Matrix), y.Type.Is(syntax.Matrix)
	switch {
	case xMatrix && y.Type.Is(syntax.Vector) && x.Lanes == nil: // also of many vectors one product
		if !y.Lanes.Axis() {
			return s.Made(column, x.Shape[:1], y.Lanes, s.Tensor(x).Dot(s.Tensor(y)))
		}
		return s.Made(column, x.Shape[:1], y.Lanes, s.Tensor(y).MatMul(s.Tensor(x).Transpose()))
	case x.Type.Is(syntax.RowVector) && y.Lanes == nil && x.Lanes.Axis():
		if yMatrix {
			return s.Made(row, y.Shape[1:], x.Lanes, s.Tensor(x).MatMul(s.Tensor(y)))
		}
		return s.Made(syntax.Of(syntax.Real), nil, x.Lanes, s.Tensor(x).Dot(s.Tensor(y)))
	}
	v, l := s.together([]*Value{x, y})
	a, b := v[0], v[1]
	switch {
	case xMatrix && yMatrix:
		return s.Made(matrix, []int{x.Shape[0], y.Shape[1]}, l, a.MatMul(b))
	case xMatrix:
		return s.Made(column, x.Shape[:1], l, a.MatMul(b.ExpandDims(-1)).Squeeze(-1))
	case yMatrix:
		return s.Made(row, y.Shape[1:], l, a.ExpandDims(-2).MatMul(b).Squeeze(-2))
	case x.Type.Is(syntax.Vector):
		return s.Made(matrix, []int{x.Shape[0], y.Shape[0]}, l, a.ExpandDims(-1).Mul(b.ExpandDims(-2)))
	}
	return s.Made(syntax.Of(syntax.Real), nil, l, a.Mul(b).Sum(-1))
}

// Kind of a matrix whose equations are solved.
type Kind int

// What is known of the matrix.
const (
	General    Kind = iota
	Definite        // symmetric and positive definite
	Triangular      // lower triangular
)

// Solve returns the solution z of x·z = y, for a vector or a matrix y.
func (s *Space) Solve(x, y *Value, kind Kind) *Value {
	if x.Shape[0] != x.Shape[1] {
		Fail("a system of equations needs a square matrix, and this is %s", Sizes(x.Shape))
	}
	if x.Shape[0] != y.Shape[0] {
		Fail("the sizes of a system of equations don't fit: %s and %s", Sizes(x.Shape), Sizes(y.Shape))
	}
	return s.Together([]*Value{x, y}, y.Type, y.Shape, func(v []tensor.Value) tensor.Value {
		b := v[1]
		if y.Type.Kind == syntax.Vector {
			b = b.ExpandDims(-1)
		}
		z := Solved(v[0], b, kind)
		if y.Type.Kind == syntax.Vector {
			z = z.Squeeze(-1)
		}
		return z
	})
}

// Solved returns a⁻¹·b for matrices over the last two axes.
func Solved(a, b tensor.Value, kind Kind) tensor.Value {
	switch kind {
	case Triangular:
		return a.TriangularSolve(b, true, false)
	case Definite:
		l := a.Cholesky()
		return l.TriangularSolve(l.TriangularSolve(b, true, false), true, true)
	}
	return linalg.Solve(a, b)
}

// Stack returns values of one shape as the rows or elements of one that has a dimension more.
func (s *Space) Stack(t syntax.Type, args []*Value) *Value {
	if t.Split() != nil {
		return Partwise(t, args, s.Stack)
	}
	for _, v := range args {
		if !slices.Equal(v.Shape, args[0].Shape) {
			Fail("the elements of an array or matrix have one size, and here are %s and %s", Sizes(args[0].Shape), Sizes(v.Shape))
		}
	}
	return s.Joined(t, append([]int{len(args)}, args[0].Shape...), 0, args, true)
}

// Joined returns values behind each other along an axis: that which they have, or a new one.
func (s *Space) Joined(t syntax.Type, shape []int, axis int, args []*Value, stack bool) *Value {
	here := make([]*Value, len(args))
	var l *Lanes
	for i, v := range args {
		here[i] = s.Here(v)
		if here[i].Lanes != nil {
			l = here[i].Lanes
		}
	}
	out := &Value{Type: t, Shape: shape, Lanes: l}
	if out.Size() == 0 {
		return Numbers(t, shape, nil)
	}
	if AllKnown(here) {
		out.Numbers = make([]float64, 0, out.Size()*l.Len())
		before := tensor.NumElements(shape[:axis])
		for lane := range l.Len() {
			for i := range before {
				for _, v := range here {
					x := v.Lane(lane)
					n := len(x) / max(before, 1)
					out.Numbers = append(out.Numbers, x[i*n:(i+1)*n]...)
				}
			}
		}
		return out
	}
	var parts []any
	for _, v := range here {
		if v.Size() > 0 || stack {
			parts = append(parts, tensor.In(s.Trace, s.Tensor(s.Each(v, l))))
		}
	}
	if l.Axis() {
		axis++
	}
	if stack {
		out.Traced = tensor.Stack(axis, parts...)
	} else {
		out.Traced = tensor.Concat(axis, parts...)
	}
	return out
}
