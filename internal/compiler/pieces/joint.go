package pieces

// This file makes XLA compute sums that share their terms in one kernel.
//
// XLA's cost model charges a term once for each operand of a reduction that uses it, although the kernel computes it once.
// It would therefore store a residual that several sums need. It also charges a term only for the part that is read. So the
// terms of k sums get a leading axis of length k, of which each sum reads the first slice alone. Fusing then looks as cheap
// as it is, and the other slices are never computed.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Together traces independent sums of one shape and axis, for which IsShortSum holds, and returns their results. env has the
// copies of their operands. Package simplify would undo it.
func Together(sums []*tensor.Node, fixed *prologue.Fixed, env tensor.Env) []tensor.Value {
	shape := sums[0].In[0].Shape()
	r := &repeater{slots: shape[:2], times: len(sums), fixed: fixed, env: env, made: map[tensor.Value]tensor.Value{}}
	var operands []tensor.Value
	for _, n := range sums {
		x := env[n.In[0]]
		if n.Attr.Name == sumOfRows {
			x = r.repeat(n.In[0]).At(0)
		}
		operands = append(operands, x)
	}
	return lower.JointSums(sums[0].Attr.Axis, operands)
}

// repeater copies the instructions that compute terms, with another leading axis. It stops at the columns that a prologue
// stores. It includes the arithmetic on them that has left a loop, so that the kernel reads the narrow column.
type repeater struct {
	slots []int // the leading axes of a term
	times int
	fixed *prologue.Fixed
	env   tensor.Env
	made  map[tensor.Value]tensor.Value
}

// repeat returns v repeated along a new first axis.
func (r *repeater) repeat(v tensor.Value) tensor.Value {
	if x, ok := r.made[v]; ok {
		return x
	}
	n, shape := v.Node(), slices.Concat([]int{r.times}, v.Shape())
	isTerm := func(v tensor.Value) bool { return v.Rank() >= 2 && slices.Equal(v.Shape()[:2], r.slots) }
	var x tensor.Value
	switch {
	case n.Op.IsElementwise() && (!r.fixed.Has(v) || prologue.IsArithmetic(n.Op)):
		in := make([]tensor.Value, len(n.In))
		for i, operand := range n.In {
			in[i] = r.repeat(operand)
		}
		x = tensor.Emit(n.Op, n.Attr, in...)
	case n.Op == tensor.OpTake && !r.fixed.Has(v) && n.Attr.Axis == 0 && isTerm(n.In[1]):
		x = r.env[n.In[0]].Take(r.repeat(n.In[1]), 0)
	case n.Op == tensor.OpBroadcast:
		var axes []int
		for _, axis := range n.Attr.Axes {
			axes = append(axes, axis+1)
		}
		if x = r.env[n.In[0]]; isTerm(n.In[0]) {
			x, axes = r.repeat(n.In[0]), slices.Insert(axes, 0, 0)
		}
		x = x.BroadcastInDim(shape, axes)
	default:
		x = r.env[v].BroadcastTo(shape...)
	}
	r.made[v] = x
	return x
}
