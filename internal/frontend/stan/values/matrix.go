package values

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// batchArgs returns the values as tensors. If any of them has lanes, all are broadcast to those.
func (s *State) batchArgs(args []*Value) ([]tensor.Value, *Lanes) {
	var l *Lanes
	for _, v := range args {
		if v.Lanes != nil {
			l = v.Lanes
		}
	}
	out := make([]tensor.Value, len(args))
	for i, v := range args {
		out[i] = s.Tensor(s.Broadcast(v, l))
	}
	return out, l
}

// Batched applies f to the values as tensors. If any has a lane axis, all have it as their first axis, and so must f's
// result.
func (s *State) Batched(args []*Value, t syntax.Type, shape []int, f func(x []tensor.Value) tensor.Value) *Value {
	if CheckSize(shape...) == 0 {
		return FromSlice(t, shape, nil)
	}
	return s.Apply(args, func(s *State, args []*Value) *Value {
		x, l := s.batchArgs(args)
		return s.Wrap(t, shape, l, f(x))
	})
}

// Transpose returns x'.
func (s *State) Transpose(x *Value) *Value {
	if x.Type.IsComplex() {
		return Linear(x, s.Transpose)
	}
	x = s.InLanes(x)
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
func (s *State) Product(x, y *Value) *Value {
	inner := x.Shape[len(x.Shape)-1]
	if x.Type.Kind == syntax.Vector {
		inner = 1
	}
	if other := y.Shape[0]; y.Type.Kind != syntax.RowVector && other != inner || y.Type.Kind == syntax.RowVector && inner != 1 {
		Fail("the sizes of a product don't fit: %s and %s", FormatShape(x.Shape), FormatShape(y.Shape))
	}
	if x.Size() == 0 || y.Size() == 0 {
		return emptyProduct(x, y)
	}
	return s.Apply([]*Value{x, y}, func(s *State, a []*Value) *Value { return s.product(a[0], a[1]) })
}

// emptyProduct returns the product when a factor has no elements: all zeros.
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
	Reserve(nil, shape...)
	return FromSlice(syntax.Of(kind), shape, make([]float64, tensor.NumElements(shape)))
}

func (s *State) product(x, y *Value) *Value {
	row, column, matrix := syntax.Of(syntax.RowVector), syntax.Of(syntax.Vector), syntax.Of(syntax.Matrix)
	xMatrix, yMatrix := x.Type.Is(syntax.Matrix), y.Type.Is(syntax.Matrix)
	switch {
	case xMatrix && y.Type.Is(syntax.Vector) && x.Lanes == nil: // one product serves the vectors of all lanes
		if !y.Lanes.HasAxis() {
			return s.Wrap(column, x.Shape[:1], y.Lanes, s.Tensor(x).Dot(s.Tensor(y)))
		}
		return s.Wrap(column, x.Shape[:1], y.Lanes, s.Tensor(y).MatMul(s.Tensor(x).Transpose()))
	case x.Type.Is(syntax.RowVector) && y.Lanes == nil && x.Lanes.HasAxis():
		if yMatrix {
			return s.Wrap(row, y.Shape[1:], x.Lanes, s.Tensor(x).MatMul(s.Tensor(y)))
		}
		return s.Wrap(syntax.Of(syntax.Real), nil, x.Lanes, s.Tensor(x).Dot(s.Tensor(y)))
	}
	v, l := s.batchArgs([]*Value{x, y})
	a, b := v[0], v[1]
	switch {
	case xMatrix && yMatrix:
		return s.Wrap(matrix, []int{x.Shape[0], y.Shape[1]}, l, a.MatMul(b))
	case xMatrix:
		return s.Wrap(column, x.Shape[:1], l, a.MatMul(b.ExpandDims(-1)).Squeeze(-1))
	case yMatrix:
		return s.Wrap(row, y.Shape[1:], l, a.ExpandDims(-2).MatMul(b).Squeeze(-2))
	case x.Type.Is(syntax.Vector):
		return s.Wrap(matrix, []int{x.Shape[0], y.Shape[0]}, l, a.ExpandDims(-1).Mul(b.ExpandDims(-2)))
	}
	return s.Wrap(syntax.Of(syntax.Real), nil, l, a.Mul(b).Sum(-1))
}

// MatrixKind is the known structure of the matrix in a linear system.
type MatrixKind int

// The kinds of matrices.
const (
	General          MatrixKind = iota
	PositiveDefinite            // and symmetric
	LowerTriangular
)

// Solve returns the solution z of x·z = y, for a vector or a matrix y.
func (s *State) Solve(x, y *Value, kind MatrixKind) *Value {
	if x.Shape[0] != x.Shape[1] {
		Fail("a system of equations needs a square matrix, and this is %s", FormatShape(x.Shape))
	}
	if x.Shape[0] != y.Shape[0] {
		Fail("the sizes of a system of equations don't fit: %s and %s", FormatShape(x.Shape), FormatShape(y.Shape))
	}
	return s.Batched([]*Value{x, y}, y.Type, y.Shape, func(v []tensor.Value) tensor.Value {
		b := v[1]
		if y.Type.Kind == syntax.Vector {
			b = b.ExpandDims(-1)
		}
		z := SolveTensors(v[0], b, kind)
		if y.Type.Kind == syntax.Vector {
			z = z.Squeeze(-1)
		}
		return z
	})
}

// SolveTensors returns a⁻¹·b for matrices in the last two axes.
func SolveTensors(a, b tensor.Value, kind MatrixKind) tensor.Value {
	switch kind {
	case LowerTriangular:
		return a.TriangularSolve(b, true, false)
	case PositiveDefinite:
		l := a.Cholesky()
		return l.TriangularSolve(l.TriangularSolve(b, true, false), true, true)
	}
	return linalg.Solve(tensor.In(b, a), b) // the factorisation is a traced loop, even if a is a literal
}

// Stack stacks values of equal shape along a new first dimension.
func (s *State) Stack(t syntax.Type, args []*Value) *Value {
	if t.PartTypes() != nil {
		return MapParts(t, args, s.Stack)
	}
	for _, v := range args {
		if !slices.Equal(v.Shape, args[0].Shape) {
			Fail("the elements of an array or matrix have one size, and here are %s and %s", FormatShape(args[0].Shape), FormatShape(v.Shape))
		}
	}
	return s.Concat(t, append([]int{len(args)}, args[0].Shape...), 0, args, true)
}

// Concat joins values along an existing axis or, if stack is set, along a new one.
func (s *State) Concat(t syntax.Type, shape []int, axis int, args []*Value, stack bool) *Value {
	here := make([]*Value, len(args))
	var l *Lanes
	for i, v := range args {
		here[i] = s.InLanes(v)
		if here[i].Lanes != nil {
			l = here[i].Lanes
		}
	}
	out := &Value{Type: t, Shape: shape, Lanes: l}
	if CheckSize(shape...) == 0 {
		return FromSlice(t, shape, nil)
	}
	if AllKnown(here) {
		Reserve(l, shape...)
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
			parts = append(parts, tensor.In(s.Trace, s.Tensor(s.Broadcast(v, l))))
		}
	}
	if l.HasAxis() {
		axis++
	}
	if stack {
		out.Traced = tensor.Stack(axis, parts...)
	} else {
		out.Traced = tensor.Concat(axis, parts...)
	}
	return out
}
