package lanes

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Lanes are iterations that are computed side by side. nil stands for a single one: what is outside of loops.
type Lanes struct {
	Up   *Lanes // the iterations around, or those of which these are a part
	From []int  // to which of Up each belongs
	// Step is, where the iterations run one after the other in a loop of drey's programs, the number of the one that runs. What is traced is that of one step
	// then, and has no axis for lanes; what is known is known for all.
	Step tensor.Value
	// Active are the steps for which what is computed counts, nil for all: the others have some value.
	Active []bool
}

// Stepped reports whether these are steps of a loop that is traced once.
func (l *Lanes) Stepped() bool { return l != nil && l.Step.IsValid() }

// Axis reports whether traced values have an axis for the lanes.
func (l *Lanes) Axis() bool { return l != nil && !l.Step.IsValid() }

// Counts reports whether what is computed for a lane counts.
func (l *Lanes) Counts(i int) bool { return l == nil || l.Active == nil || l.Active[i] }

// Len returns the number of lanes.
func (l *Lanes) Len() int {
	if l == nil {
		return 1
	}
	return len(l.From)
}

// To returns for each lane the one of up that it belongs to. up is among those around l; nil there stands for the first.
func (l *Lanes) To(up *Lanes) []int {
	at := make([]int, l.Len())
	if up == nil {
		return at
	}
	for i := range at {
		at[i] = i
	}
	for ; l != up; l = l.Up {
		for i := range at {
			at[i] = l.From[at[i]]
		}
	}
	return at
}

// depth returns how many lanes are around l, itself counted.
func (l *Lanes) depth() int {
	n := 0
	for ; l != nil; l = l.Up {
		n++
	}
	return n
}

// Value is a value of a program. It doesn't change.
type Value struct {
	Type  syntax.Type
	Shape []int  // the dimensions of its arrays, then those of its vectors or matrices
	Lanes *Lanes // nil: the same in all
	// Numbers are the elements where they are known, in row-major order, those of each lane one after the other. Values that are not assigned yet are NaN.
	Numbers []float64
	// Traced is what depends on parameters: [lanes, shape], floats.
	Traced tensor.Value
	// Parts are those of a tuple or of complex numbers: see Type.Split.
	Parts []*Value
}

// Known reports whether the value doesn't depend on parameters.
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

// whole returns the shape of what is traced: with that of the lanes before it.
func (v *Value) whole() []int { return withLanes(v.Lanes, v.Shape) }

func withLanes(l *Lanes, shape []int) []int {
	if !l.Axis() {
		return shape
	}
	return slices.Concat([]int{l.Len()}, shape)
}

// Number returns a real number.
func Number(x float64) *Value { return &Value{Type: syntax.Of(syntax.Real), Numbers: []float64{x}} }

// Whole returns an int.
func Whole(n int) *Value {
	return &Value{Type: syntax.Of(syntax.Int), Numbers: []float64{float64(n)}}
}

// Truth returns 1 for true and 0 for false, which Stan has as ints.
func Truth(b bool) *Value {
	if b {
		return Whole(1)
	}
	return Whole(0)
}

// Numbers returns a known value.
func Numbers(t syntax.Type, shape []int, x []float64) *Value {
	if x == nil {
		x = []float64{}
	}
	return &Value{Type: t, Shape: shape, Numbers: x}
}

// As returns v as a value of another type with as many dimensions: int as real, vector as row vector.
func (v *Value) As(t syntax.Type) *Value {
	if v.Type.Equal(t) {
		return v
	}
	if t.IsComplex() {
		v = Promoted(v)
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
		out.Traced = v.Traced.Reshape(out.whole()...)
	}
	return out
}

// Tuple returns a value of type t whose parts f returns, given their places and types.
func Tuple(t syntax.Type, f func(i int, t syntax.Type) *Value) *Value {
	out := &Value{Type: t}
	for i, p := range t.Split() {
		out.Parts = append(out.Parts, f(i, p))
	}
	out.Shape = out.Parts[0].Shape[:t.Axes()]
	return out
}

// Partwise returns what f makes of values, which is of type t. Where that has parts, f gets the same part of all that have some, one part after the other.
func Partwise(t syntax.Type, args []*Value, f func(t syntax.Type, args []*Value) *Value) *Value {
	if t.Split() == nil {
		return f(t, args)
	}
	return Tuple(t, func(i int, t syntax.Type) *Value {
		parts := slices.Clone(args)
		for k, v := range args {
			if v.Parts != nil {
				parts[k] = v.Parts[i]
			}
		}
		return Partwise(t, parts, f)
	})
}

// Elements returns the elements of all lanes as one vector without lanes.
func (v *Value) Elements() *Value {
	out := &Value{Type: syntax.Of(syntax.Vector), Shape: []int{v.Size() * v.Lanes.Len()}, Numbers: v.Numbers}
	if !v.Known() {
		out.Traced = v.Traced.Reshape(out.Shape...)
	}
	return out
}
