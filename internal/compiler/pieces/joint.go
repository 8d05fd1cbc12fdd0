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
// copies of all that they depend on. Package simplify would undo it.
func Together(sums []*tensor.Node, fixed *prologue.Fixed, env tensor.Env) []tensor.Value {
	shape := slices.Concat([]int{len(sums)}, sums[0].In[0].Shape())
	r := &repeater{shape: shape, fixed: fixed, env: env, made: map[repeated]tensor.Value{}}
	var operands []tensor.Value
	for _, n := range sums {
		operands = append(operands, r.repeat(n.In[0], len(shape)).At(0))
	}
	return lower.JointSums(sums[0].Attr.Axis, operands)
}

// repeater copies the instructions that compute terms, with another leading axis. It stops at the columns that a prologue
// stores. It includes the arithmetic on them that has left a loop, so that the kernel reads the narrow column.
type repeater struct {
	shape []int // of the sums' operands, with that axis
	fixed *prologue.Fixed
	env   tensor.Env
	made  map[repeated]tensor.Value
}

// repeated is a value with some of the axes of repeater.shape.
type repeated struct {
	v    tensor.Value
	rank int
}

// slotAxes is the number of leading axes that all terms of a sum have: the rows of a piece, and the pieces.
const slotAxes = 2

// isTerm reports whether v has those axes and no others, or all axes of the operands.
func (r *repeater) isTerm(v tensor.Value) bool {
	return slices.Equal(v.Shape(), r.shape[1:]) || slices.Equal(v.Shape(), r.shape[1:1+slotAxes])
}

// repeat returns a term broadcast to r.shape[:rank]. Masks are computed at that shape too, since XLA would give a smaller one
// a kernel of its own.
func (r *repeater) repeat(v tensor.Value, rank int) tensor.Value {
	if x, ok := r.made[repeated{v, rank}]; ok {
		return x
	}
	n, shape, own := v.Node(), r.shape[:rank], axesOf(v.Shape(), func(int) bool { return true })
	broadcast := func(x tensor.Value, axes []int) tensor.Value {
		var after []int
		for _, axis := range axes {
			after = append(after, 1+axis)
		}
		return x.BroadcastInDim(shape, after)
	}
	var x tensor.Value
	switch {
	case n.Op.IsElementwise() && (!r.fixed.Has(v) || prologue.IsArithmetic(n.Op)):
		in := make([]tensor.Value, len(n.In))
		for i, operand := range n.In {
			in[i] = r.repeat(operand, rank)
		}
		x = tensor.Emit(n.Op, n.Attr, in...)
	case n.Op == tensor.OpTake && !r.fixed.Has(v) && n.Attr.Axis == 0 && r.isTerm(n.In[1]):
		x = r.env[n.In[0]].Take(r.repeat(n.In[1], 1+n.In[1].Rank()), 0)
		x = x.BroadcastInDim(shape, append(own, len(own)))
	case n.Op == tensor.OpIota:
		x = tensor.In(r.env[v], tensor.Iota(n.DType, 1+n.Attr.Axis, shape...))
	case n.Op == tensor.OpBroadcast && r.isTerm(n.In[0]) && slices.Equal(n.Attr.Axes, own[:n.In[0].Rank()]):
		x = r.repeat(n.In[0], rank)
	case n.Op == tensor.OpBroadcast:
		x = broadcast(r.env[n.In[0]], n.Attr.Axes)
	default:
		x = broadcast(r.env[v], own)
	}
	r.made[repeated{v, rank}] = x
	return x
}
