package values

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// State is the context in which operations are evaluated.
type State struct {
	Lanes *Lanes // the current lanes
	// Trace is any value of the program being traced. It is invalid where nothing depends on parameters, as in
	// transformed data.
	Trace     tensor.Value
	Float     tensor.DType // the traced program's float type
	Constants *Constants   // if nil, arrays become literals
	// Column returns a pooled constant as an input of the traced program. It is nil while the constants are being
	// collected.
	Column func(name string) tensor.Value
	// Placeholder, if valid, is a traced scalar that stands for every known array. It makes a trace cheaper whose
	// operations will be discarded.
	Placeholder tensor.Value
	Memo        *Memo // may be nil
}

// InLanes returns v in the current lanes. A value without lanes is returned as it is.
func (s *State) InLanes(v *Value) *Value { return s.in(v, s.Lanes) }

// in returns v in the lanes l, which are nested in its own.
func (s *State) in(v *Value, l *Lanes) *Value {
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
	if l.IsScan() && !v.Known() {
		out := *v
		out.Lanes = l
		return &out
	}
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: l, Lengths: v.Lengths}
	if v.Known() {
		out.Numbers = Memoize(s.LoopMemo(), "in", func() []float64 { return v.gather(SelectAll(v.Type, v.Shape), l) }, v, l)
		return out
	}
	if v.Lanes.IsScan() {
		cannotVectorize("a loop over data uses a value that depends on parameters")
	}
	out.Traced = s.takeRows(v.Traced, l.IndicesIn(v.Lanes))
	return out
}

// Broadcast returns v with its own elements for each lane of l.
func (s *State) Broadcast(v *Value, l *Lanes) *Value {
	switch {
	case l == nil || v.Lanes == l:
		return v
	case v.Lanes != nil:
		return s.in(v, l)
	case v.Known():
		return &Value{Type: v.Type, Shape: v.Shape, Lanes: l, Numbers: Memoize(s.LoopMemo(), "broadcast", func() []float64 {
			Reserve(l, v.Shape...)
			return slices.Repeat(v.Numbers, l.Len())
		}, v.Numbers, l.Len())}
	}
	return &Value{Type: v.Type, Shape: v.Shape, Lanes: l, Traced: v.Traced.BroadcastTo(withLanes(l, v.Shape)...)}
}

// takeRows gathers along the first axis of x. For consecutive rows it returns a slice, or x itself.
func (s *State) takeRows(x tensor.Value, at []int) tensor.Value {
	follow := len(at) > 0 && isRun(at)
	switch {
	case follow && len(at) == x.Dim(0):
		return x
	case follow:
		return x.Slice(0, at[0], at[0]+len(at))
	}
	return x.Take(s.indices(at), 0)
}

// indices returns known zero-based indices as a tensor.
func (s *State) indices(at []int) tensor.Value {
	x := Memoize(s.LoopMemo(), "floats", func() []float64 {
		x := make([]float64, len(at))
		for i, n := range at {
			x[i] = float64(n)
		}
		return x
	}, at)
	v := s.constant(tensor.I32, []int{len(at)}, x)
	if v.Rank() == 0 {
		return v.BroadcastTo(len(at))
	}
	return v
}

// Tensor returns v as a float tensor of shape [lanes, shape].
func (s *State) Tensor(v *Value) tensor.Value {
	if v.Known() {
		return s.knownTensor(tensor.Invalid, v, v.Numbers)
	}
	return v.Traced
}

// knownTensor returns the numbers x as a tensor with the shape and lanes of v.
func (s *State) knownTensor(d tensor.DType, v *Value, x []float64) tensor.Value {
	if !v.Lanes.IsScan() {
		return s.constant(d, v.tracedShape(), x)
	}
	return s.currentStep(d, v, x)
}

// Indices returns an int or an array of ints, minus base, as I32. Stan numbers categories from 1, drey from 0.
func (s *State) Indices(v *Value, base int) tensor.Value {
	if !v.Known() {
		return v.Traced.Sub(float64(base)).Convert(tensor.I32)
	}
	if base == 0 {
		return s.knownTensor(tensor.I32, v, v.Numbers)
	}
	return s.knownTensor(tensor.I32, v, Memoize(s.LoopMemo(), "from zero", func() []float64 {
		x := make([]float64, len(v.Numbers))
		for i, n := range v.Numbers {
			x[i] = n - float64(base)
		}
		return x
	}, v.Numbers, base))
}

// maxLiterals is the size of the largest array that is embedded in a program. Larger ones would bloat its text, and the
// reduction to sufficient statistics would not recognize them as data.
const maxLiterals = 8

// constant returns known numbers as a tensor: a broadcast scalar if all are equal, a literal if there are few, and
// otherwise a column of the model's data.
func (s *State) constant(d tensor.DType, shape []int, x []float64) tensor.Value {
	if d == tensor.Invalid {
		d = s.Float
	}
	same := len(x) > 0 && !slices.ContainsFunc(x, func(y float64) bool { return math.Float64bits(y) != math.Float64bits(x[0]) })
	switch {
	case same && len(shape) == 0:
		return tensor.Lift(tensor.ArrayOf(d, nil, x[:1]))
	case same:
		return tensor.Lift(tensor.ArrayOf(d, nil, x[:1])).BroadcastTo(shape...)
	case len(x) > maxLiterals && s.Placeholder.IsValid():
		return s.Placeholder.Convert(d).BroadcastTo(shape...)
	case len(x) > maxLiterals && s.Constants != nil:
		if name := s.Constants.find(d, shape, x); name != "" && s.Column != nil {
			return s.Column(name)
		}
	}
	return tensor.Lift(tensor.ArrayOf(d, shape, x))
}

// Pooled returns an array of the pool.
func (s *State) Pooled(name string) tensor.Value {
	if s.Column != nil {
		return s.Column(name)
	}
	c := s.Constants.Named(name)
	return tensor.Lift(tensor.ArrayOf(c.DTypeIn(s.Float), c.Shape, c.X))
}

// Fold applies f to known values by tracing it as a separate program and evaluating that. The result is known.
func (s *State) Fold(args []*Value, f func(t *State, args []*Value) *Value) *Value {
	params := []tensor.Param{{Name: "trace", DType: tensor.F64}}
	given := []*tensor.Array{tensor.NewArray(tensor.F64, nil)}
	here := s.Lanes
	if here.IsScan() {
		here = &Lanes{ParentLane: here.ParentLane}
	}
	lanesOf := func(v *Value) *Lanes {
		if v.Lanes.IsScan() {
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
		t := &State{Lanes: here, Trace: in[0], Float: tensor.F64}
		out = f(t, traced)
		return []tensor.Value{tensor.In(in[0], t.Tensor(out)).Float()}
	})
	if err != nil {
		panic(err)
	}
	Reserve(out.Lanes, out.Shape...)
	results, err := eval.Run(program, given)
	if err != nil {
		panic(err)
	}
	known := FromSlice(out.Type, out.Shape, results[0].Float64s())
	if known.Lanes = out.Lanes; out.Lanes == here {
		known.Lanes = s.Lanes
	}
	return known
}

// AllKnown reports whether all values are known.
func AllKnown(args []*Value) bool {
	return !slices.ContainsFunc(args, func(v *Value) bool { return !v.Known() })
}

// Apply calls f with the values in the current lanes. If all are known, it folds the call, so f always sees a traced
// value.
func (s *State) Apply(args []*Value, f func(s *State, args []*Value) *Value) *Value {
	here := make([]*Value, len(args))
	for i, v := range args {
		here[i] = s.InLanes(v)
	}
	if AllKnown(here) {
		return s.Fold(here, f)
	}
	return f(s, here)
}

// Map applies f elementwise. Scalars are broadcast against containers, which must have equal shapes.
func (s *State) Map(kind syntax.Kind, args []*Value, f func(x []tensor.Value) tensor.Value) *Value {
	return s.Apply(args, func(s *State, args []*Value) *Value {
		x, like := s.BroadcastArgs(args)
		t := like.Type
		if t.Kind == syntax.Int || t.Kind == syntax.Real {
			t.Kind = kind
		}
		return s.Wrap(t, like.Shape, like.Lanes, f(x))
	})
}

// Wrap returns a tensor as a traced value, broadcast to the given shape and lanes.
func (s *State) Wrap(t syntax.Type, shape []int, l *Lanes, x tensor.Value) *Value {
	CheckSize(shape...)
	out := &Value{Type: t, Shape: shape, Lanes: l}
	if out.Size() == 0 {
		return FromSlice(t, shape, nil)
	}
	if x.DType() == tensor.Bool || x.DType().IsInt() && x.DType().Size() > 0 {
		x = x.Float()
	}
	if want := out.tracedShape(); !slices.Equal(x.Shape(), want) {
		x = x.BroadcastTo(want...)
	}
	out.Traced = x
	return out
}

// BroadcastArgs returns the values as tensors that broadcast against each other, and a value with the type, shape and
// lanes of an elementwise result.
func (s *State) BroadcastArgs(args []*Value) ([]tensor.Value, *Value) {
	like := &Value{Type: args[0].Type}
	for _, v := range args {
		if len(v.Shape) > 0 && len(like.Shape) > 0 && !slices.Equal(v.Shape, like.Shape) {
			Fail("sizes differ: %s and %s", FormatShape(like.Shape), FormatShape(v.Shape))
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
		if v.Lanes.HasAxis() && len(v.Shape) < len(like.Shape) {
			out[i] = out[i].Reshape(slices.Concat([]int{v.Lanes.Len()}, slices.Repeat([]int{1}, len(like.Shape)))...)
		}
	}
	return out, like
}
