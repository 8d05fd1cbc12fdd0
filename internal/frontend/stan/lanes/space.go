package lanes

import (
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// folders have what Compute needs for a logarithm, say, from one call to the next.
var folders = sync.Pool{New: func() any { return eval.NewFolder() }}

// Space is where values are computed.
type Space struct {
	Lanes *Lanes // the present ones
	// Trace is any Value of the program that is traced; absent where nothing depends on parameters, as in transformed data.
	Trace     tensor.Value
	Float     tensor.DType // of the program
	Constants *Constants   // nil: arrays become literals
	// Column returns one of the constants in the program that is traced; nil: they are being collected.
	Column func(name string) tensor.Value
}

// Here returns v in the present lanes, if it has any.
func (s *Space) Here(v *Value) *Value { return s.in(v, s.Lanes) }

// in returns v in lanes that are within its own.
func (s *Space) in(v *Value, l *Lanes) *Value {
	if v.Parts != nil {
		out := *v
		out.Parts = make([]*Value, len(v.Parts))
		for i, p := range v.Parts {
			out.Parts[i] = s.in(p, l)
		}
		return &out
	}
	if v.Lanes == nil || v.Lanes == l {
		return v
	}
	return s.pick(v, l.To(v.Lanes), l)
}

// pick returns a value whose lanes are some of v's.
func (s *Space) pick(v *Value, at []int, l *Lanes) *Value {
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: l}
	if v.Known() {
		out.Numbers = make([]float64, 0, v.Size()*len(at))
		for _, i := range at {
			out.Numbers = append(out.Numbers, v.Lane(i)...)
		}
		return out
	}
	out.Traced = s.rows(v.Traced, at)
	return out
}

// Each returns v with elements for each lane of l.
func (s *Space) Each(v *Value, l *Lanes) *Value {
	switch {
	case l == nil || v.Lanes == l:
		return v
	case v.Lanes != nil:
		return s.in(v, l)
	case v.Known():
		return &Value{Type: v.Type, Shape: v.Shape, Lanes: l, Numbers: slices.Repeat(v.Numbers, l.Len())}
	}
	return &Value{Type: v.Type, Shape: v.Shape, Lanes: l, Traced: v.Traced.BroadcastTo(withLanes(l, v.Shape)...)}
}

// rows returns rows of x, along its first axis: x itself or a slice of it where they follow each other.
func (s *Space) rows(x tensor.Value, at []int) tensor.Value {
	follow := len(at) > 0
	for i := range at {
		follow = follow && at[i] == at[0]+i
	}
	switch {
	case follow && len(at) == x.Dim(0):
		return x
	case follow:
		return x.Slice(0, at[0], at[0]+len(at))
	}
	return x.Take(s.indices(at), 0)
}

// indices returns known indices, from 0, for look-ups.
func (s *Space) indices(at []int) tensor.Value {
	x := make([]float64, len(at))
	for i, n := range at {
		x[i] = float64(n)
	}
	v := s.constant(tensor.I32, []int{len(at)}, x)
	if v.Rank() == 0 {
		return v.BroadcastTo(len(at))
	}
	return v
}

// Tensor returns v as floats of the trace: [lanes, shape].
func (s *Space) Tensor(v *Value) tensor.Value {
	if v.Known() {
		return s.known(tensor.Invalid, v, v.Numbers)
	}
	return v.Traced
}

// known returns numbers with the shape and lanes of v as a Value.
func (s *Space) known(d tensor.DType, v *Value, x []float64) tensor.Value {
	if !v.Lanes.Stepped() {
		return s.constant(d, v.whole(), x)
	}
	all := s.constant(d, slices.Concat([]int{v.Lanes.Len()}, v.Shape), x)
	return tensor.In(v.Lanes.Step, all).At(v.Lanes.Step)
}

// Indices returns an int or an array of ints as I32, less base: categories count from 1 in Stan and from 0 in drey.
func (s *Space) Indices(v *Value, base int) tensor.Value {
	if !v.Known() {
		return v.Traced.Sub(float64(base)).Convert(tensor.I32)
	}
	x := make([]float64, len(v.Numbers))
	for i, n := range v.Numbers {
		x[i] = n - float64(base)
	}
	return s.known(tensor.I32, v, x)
}

// literals is how many numbers are written into a program. More would make its text long, and hide from what sums rows up that they are data.
const literals = 8

// constant returns known numbers as a Value: one number where all are the same, a literal where they are few, else a column of the model's data.
func (s *Space) constant(d tensor.DType, shape []int, x []float64) tensor.Value {
	if d == tensor.Invalid {
		d = s.Float
	}
	same := len(x) > 0 && !slices.ContainsFunc(x, func(y float64) bool { return math.Float64bits(y) != math.Float64bits(x[0]) })
	switch {
	case same && len(shape) == 0:
		return tensor.Lift(tensor.ArrayOf(d, nil, x[:1]))
	case same:
		return tensor.Lift(tensor.ArrayOf(d, nil, x[:1])).BroadcastTo(shape...)
	case len(x) > literals && s.Constants != nil:
		if name := s.Constants.find(d, shape, x); name != "" && s.Column != nil {
			return s.Column(name)
		}
	}
	return tensor.Lift(tensor.ArrayOf(d, shape, x))
}

// Compute returns what f makes of known values, as a known one.
func (s *Space) Compute(args []*Value, f func(t *Space, args []*Value) *Value) *Value {
	params := []tensor.Param{{Name: "trace", DType: tensor.F64}}
	given := []*tensor.Array{tensor.NewArray(tensor.F64, nil)}
	here := s.Lanes
	if here.Stepped() {
		here = &Lanes{From: here.From}
	}
	lanesOf := func(v *Value) *Lanes {
		if v.Lanes.Stepped() {
			return here
		}
		return v.Lanes
	}
	for _, v := range args {
		shape := withLanes(lanesOf(v), v.Shape)
		params = append(params, tensor.Param{DType: tensor.F64, Shape: shape})
		given = append(given, tensor.ArrayOf(tensor.F64, shape, v.Numbers))
	}
	var out *Value
	program, err := tensor.Trace("constant", tensor.F64, params, func(in []tensor.Value) []tensor.Value {
		traced := make([]*Value, len(args))
		for i, v := range args {
			traced[i] = &Value{Type: v.Type, Shape: v.Shape, Lanes: lanesOf(v), Traced: in[i+1]}
		}
		t := &Space{Lanes: here, Trace: in[0], Float: tensor.F64}
		out = f(t, traced)
		return []tensor.Value{tensor.In(in[0], t.Tensor(out)).Float()}
	})
	if err != nil {
		panic(err)
	}
	folder := folders.Get().(*eval.Folder)
	defer folders.Put(folder)
	results, err := folder.Run(program, given)
	if err != nil {
		panic(err)
	}
	known := Numbers(out.Type, out.Shape, results[0].Float64s())
	if known.Lanes = out.Lanes; out.Lanes == here {
		known.Lanes = s.Lanes
	}
	return known
}

// AllKnown reports whether all values are known.
func AllKnown(args []*Value) bool {
	return !slices.ContainsFunc(args, func(v *Value) bool { return !v.Known() })
}

// Apply returns f of values that are traced: where all are known, f is traced as a program of its own and computed at once. f gets them in the present
// lanes.
func (s *Space) Apply(args []*Value, f func(s *Space, args []*Value) *Value) *Value {
	here := make([]*Value, len(args))
	for i, v := range args {
		here[i] = s.Here(v)
	}
	if AllKnown(here) {
		return s.Compute(here, f)
	}
	return f(s, here)
}

// Map returns f of elements. Single numbers go with all elements of containers, which have one shape.
func (s *Space) Map(kind syntax.Kind, args []*Value, f func(x []tensor.Value) tensor.Value) *Value {
	return s.Apply(args, func(s *Space, args []*Value) *Value {
		x, like := s.Aligned(args)
		t := like.Type
		if t.Kind == syntax.Int || t.Kind == syntax.Real {
			t.Kind = kind
		}
		return s.Made(t, like.Shape, like.Lanes, f(x))
	})
}

// Made returns a traced value, broadcast to its shape.
func (s *Space) Made(t syntax.Type, shape []int, l *Lanes, x tensor.Value) *Value {
	out := &Value{Type: t, Shape: shape, Lanes: l}
	if out.Size() == 0 {
		return Numbers(t, shape, nil)
	}
	if x.DType() == tensor.Bool || x.DType().IsInt() && x.DType().Size() > 0 {
		x = x.Float()
	}
	if want := out.whole(); !slices.Equal(x.Shape(), want) {
		x = x.BroadcastTo(want...)
	}
	out.Traced = x
	return out
}

// Aligned returns values as tensors that broadcast with each other, and one that has the type, shape and lanes of what is made of their elements.
func (s *Space) Aligned(args []*Value) ([]tensor.Value, *Value) {
	like := &Value{Type: args[0].Type}
	for _, v := range args {
		if len(v.Shape) > 0 && len(like.Shape) > 0 && !slices.Equal(v.Shape, like.Shape) {
			Fail("sizes differ: %s and %s", Sizes(like.Shape), Sizes(v.Shape))
		}
		if len(v.Shape) > 0 && len(like.Shape) == 0 {
			like.Type, like.Shape = v.Type, v.Shape
		}
		if v.Lanes != nil {
			like.Lanes = v.Lanes
		}
	}
	out := make([]tensor.Value, len(args))
	for i, v := range args {
		out[i] = s.Tensor(v)
		if v.Lanes.Axis() && len(v.Shape) < len(like.Shape) {
			out[i] = out[i].Reshape(slices.Concat([]int{v.Lanes.Len()}, slices.Repeat([]int{1}, len(like.Shape)))...)
		}
	}
	return out, like
}
