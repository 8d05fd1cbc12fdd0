package values

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Value is an immutable value of a Stan program.
type Value struct {
	Type  syntax.Type
	Shape []int  // the array dimensions, then those of a vector or matrix
	Lanes *Lanes // nil if the value is shared by all lanes
	// Numbers holds the elements of a known value, lane after lane, in row-major order. Uninitialized elements are NaN.
	Numbers []float64
	// Traced holds a value that depends on parameters, as floats of shape [lanes, shape].
	Traced tensor.Value
	// Parts holds the parts of a tuple or complex value: see syntax.Type.PartTypes.
	Parts []*Value
	// Lengths is set for a ragged value, whose first dimension differs between lanes: see ragged.go.
	Lengths *Value
}

// Known reports whether the value is independent of the parameters.
func (v *Value) Known() bool {
	if v.Parts != nil {
		return !slices.ContainsFunc(v.Parts, func(p *Value) bool { return !p.Known() })
	}
	return v.Numbers != nil
}

// Size returns the number of elements in a lane.
func (v *Value) Size() int { return tensor.NumElements(v.Shape) }

// Lane returns the known elements of a lane.
func (v *Value) Lane(i int) []float64 {
	if v.Lanes == nil {
		return v.Numbers
	}
	n := v.Size()
	return v.Numbers[i*n : (i+1)*n]
}

// Scalar returns a known scalar's value in a lane.
func (v *Value) Scalar(lane int) float64 { return v.Numbers[min(lane, len(v.Numbers)-1)] }

// tracedShape returns the shape of the value's tensor, including the lane axis.
func (v *Value) tracedShape() []int { return withLanes(v.Lanes, v.Shape) }

func withLanes(l *Lanes, shape []int) []int {
	if !l.HasAxis() {
		return shape
	}
	return slices.Concat([]int{l.Len()}, shape)
}

// Real returns a known real.
func Real(x float64) *Value { return &Value{Type: syntax.Of(syntax.Real), Numbers: []float64{x}} }

// Int returns a known int.
func Int(n int) *Value {
	return &Value{Type: syntax.Of(syntax.Int), Numbers: []float64{float64(n)}}
}

// Bool returns the int 1 for true and 0 for false.
func Bool(b bool) *Value {
	if b {
		return Int(1)
	}
	return Int(0)
}

// FromSlice returns a known value with the given elements.
func FromSlice(t syntax.Type, shape []int, x []float64) *Value {
	if x == nil {
		x = []float64{}
	}
	return &Value{Type: t, Shape: shape, Numbers: x}
}

// As converts v to another type with the same number of dimensions, such as int to real or vector to row vector.
func (v *Value) As(t syntax.Type) *Value {
	if v.Type.Equal(t) {
		return v
	}
	if t.IsComplex() {
		v = ToComplex(v)
	}
	if v.Parts != nil {
		return Tuple(t, func(i int, t syntax.Type) *Value { return v.Parts[i].As(t) })
	}
	out := *v
	out.Type = t
	return &out
}

// Reshaped returns the elements of v, in row-major order, as a value of another type and shape.
func (v *Value) Reshaped(t syntax.Type, shape ...int) *Value {
	out := &Value{Type: t, Shape: shape, Lanes: v.Lanes, Numbers: v.Numbers}
	if !v.Known() {
		out.Traced = v.Traced.Reshape(out.tracedShape()...)
	}
	return out
}

// Tuple returns a tuple or complex value of type t. f returns each part, given its index and type.
func Tuple(t syntax.Type, f func(i int, t syntax.Type) *Value) *Value {
	out := &Value{Type: t}
	for i, p := range t.PartTypes() {
		out.Parts = append(out.Parts, f(i, p))
	}
	out.Shape = out.Parts[0].Shape[:t.Rank()]
	return out
}

// MapParts applies f to the values, giving a result of type t. If t has parts, f is applied to each part in turn, and
// arguments without parts are passed unchanged.
func MapParts(t syntax.Type, args []*Value, f func(t syntax.Type, args []*Value) *Value) *Value {
	if t.PartTypes() == nil {
		return f(t, args)
	}
	return Tuple(t, func(i int, t syntax.Type) *Value {
		parts := slices.Clone(args)
		for k, v := range args {
			if v.Parts != nil {
				parts[k] = v.Parts[i]
			}
		}
		return MapParts(t, parts, f)
	})
}

// Flatten returns the elements of all lanes as one vector without lanes.
func (v *Value) Flatten() *Value {
	out := &Value{Type: syntax.Of(syntax.Vector), Shape: []int{v.Size() * v.Lanes.Len()}, Numbers: v.Numbers}
	if !v.Known() {
		out.Traced = v.Traced.Reshape(out.Shape...)
	}
	return out
}
