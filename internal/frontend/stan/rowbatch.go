package stan

// This file turns values that were traced for one row into values for all rows, like JAX's vmap. Unlike package vmap
// it works within the current trace, puts the rows first, and never computes offsets across rows, so that the result
// can be cut into shards.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// rowBatch maps values of one row to those of all rows.
type rowBatch struct {
	rows    int
	trace   tensor.Value
	all     map[tensor.Value]tensor.Value // invalid for a value that all rows share
	refused map[tensor.Value]string       // placeholders that no result may depend on, with the reason
}

// placeholder returns a new value that is distinct from every other. No program ever computes it.
func (b *rowBatch) placeholder(shape []int) tensor.Value {
	some := b.trace.Sum().Float() // not a constant, which distributions would validate
	return tensor.Emit(tensor.OpStopGradient, nil, some.BroadcastTo(shape...))
}

// rowOf returns the placeholder for a row of x.
func (b *rowBatch) rowOf(x tensor.Value) tensor.Value {
	row := b.placeholder(x.Shape()[1:])
	b.all[row] = tensor.In(b.trace, x)
	return row
}

func (b *rowBatch) varies(v tensor.Value) bool {
	if reason, ok := b.refused[v]; ok {
		cannotStream(reason)
	}
	if _, ok := b.all[v]; !ok {
		b.all[v] = tensor.Value{}
		if n := v.Node(); slices.ContainsFunc(n.Inputs(), b.varies) {
			b.all[v] = b.batch(n)
		}
	}
	return b.all[v].IsValid()
}

// of returns v for all rows, along a new first axis.
func (b *rowBatch) of(v tensor.Value) tensor.Value {
	if b.varies(v) {
		return b.all[v]
	}
	return tensor.In(b.trace, v).BroadcastTo(prepend(b.rows, v.Shape())...)
}

func prepend(first int, rest []int) []int { return append([]int{first}, rest...) }

func shifted(axes []int) (out []int) {
	for _, a := range axes {
		out = append(out, a+1)
	}
	return out
}

// batch returns the result for all rows of an instruction with some operand that differs between them.
func (b *rowBatch) batch(n *tensor.Node) tensor.Value {
	a := n.Attr.Clone()
	switch n.Op {
	case tensor.OpCall, tensor.OpCond:
		return b.trace // only its OpGet instructions have values
	case tensor.OpGet:
		return b.of(inlined(n.In[0].Node(), a.Index))
	case tensor.OpDot:
		return b.dot(n)
	case tensor.OpTake:
		return b.take(n.In[0], n.In[1], a.Axis)
	case tensor.OpScatter:
		return b.of(scatterByElement(n.In[0], n.In[1], n.In[2]))
	case tensor.OpPad:
		a.Start, a.Limit = prepend(0, a.Start), prepend(0, a.Limit)
		if b.varies(n.In[1]) {
			cannotStream("it pads with a value of the row")
		}
		return tensor.Emit(n.Op, a, b.of(n.In[0]), n.In[1])
	case tensor.OpReshape:
		a.Shape = prepend(b.rows, n.Shape)
	case tensor.OpBroadcast:
		a.Shape, a.Axes = prepend(b.rows, n.Shape), prepend(0, shifted(a.Axes))
	case tensor.OpTranspose:
		a.Axes = prepend(0, shifted(a.Axes))
	case tensor.OpSlice:
		a.Start, a.Limit, a.Step = prepend(0, a.Start), prepend(b.rows, a.Limit), prepend(1, a.Step)
	case tensor.OpConcat, tensor.OpCumsum, tensor.OpSort, tensor.OpArgsort:
		a.Axis++
	default:
		if n.Op.IsReduction() {
			a.Axis, a.Axis2 = a.Axis+1, a.Axis2+1
		} else if !n.Op.IsElementwise() {
			cannotStream("it needs the operation " + n.Op.String() + " for each row")
		}
	}
	var in []tensor.Value
	for _, x := range n.In {
		in = append(in, b.of(x))
	}
	return tensor.Emit(n.Op, a, in...)
}

// inlined returns a result of a call or a conditional, computed without regions.
func inlined(n *tensor.Node, result int) tensor.Value {
	region := func(i int, args []tensor.Value) tensor.Value {
		env := tensor.Env{}
		for _, v := range n.Inputs() {
			env[v] = v
		}
		return tensor.CopyRegion(n.Regions[i], env, args, nil)[result]
	}
	if n.Op == tensor.OpCall {
		return region(0, n.In)
	}
	return tensor.Select(n.In[0], region(0, nil), region(1, nil))
}

func (b *rowBatch) dot(n *tensor.Node) tensor.Value {
	x, y, d := n.In[0], n.In[1], *n.Attr.Dot
	at := 0 // the axis of the rows in the product
	left, right := b.varies(x), b.varies(y)
	if left {
		x, d.BatchA, d.ContractA = b.of(x), shifted(d.BatchA), shifted(d.ContractA)
	}
	if right {
		y, d.BatchB, d.ContractB = b.of(y), shifted(d.BatchB), shifted(d.ContractB)
	}
	switch {
	case left && right:
		d.BatchA, d.BatchB = prepend(0, d.BatchA), prepend(0, d.BatchB)
	case left:
		at = len(d.BatchA)
	default:
		at = x.Rank() - len(d.ContractA)
	}
	return toFront(tensor.Emit(n.Op, tensor.Attr{Dot: &d}, x, y), at)
}

func toFront(x tensor.Value, axis int) tensor.Value {
	for ; axis > 0; axis-- {
		x = x.SwapAxes(axis-1, axis)
	}
	return x
}

func (b *rowBatch) take(x, index tensor.Value, axis int) tensor.Value {
	switch {
	case !b.varies(x):
		return toFront(tensor.Emit(tensor.OpTake, tensor.Attr{Axis: axis}, x, b.of(index)), axis)
	case !b.varies(index):
		return tensor.Emit(tensor.OpTake, tensor.Attr{Axis: axis + 1}, b.of(x), index)
	}
	// Each row chooses among its own elements. Like a gather, this clamps the index.
	index = index.Reshape(slices.Concat(index.Shape(), slices.Repeat([]int{1}, x.Rank()-axis-1))...)
	ones := slices.Repeat([]int{1}, index.Rank()-(x.Rank()-axis-1))
	element := func(k int) tensor.Value {
		return x.Slice(axis, k, k+1).Reshape(slices.Concat(x.Shape()[:axis], ones, x.Shape()[axis+1:])...)
	}
	out := element(0)
	for k := range x.Dim(axis) {
		out = tensor.Select(index.Ge(int32(k)), element(k), out)
	}
	return b.of(out)
}

// scatterByElement is Scatter for the vectors of an assignment.
func scatterByElement(x, index, updates tensor.Value) tensor.Value {
	known, isKnown := tensor.Static(index)
	for i := range index.Size() {
		update := updates.Slice(0, i, i+1)
		if !isKnown {
			x = tensor.Select(index.Slice(0, i, i+1).Eq(tensor.Iota(tensor.I32, 0, x.Size())), update, x)
			continue
		}
		at := int(known[min(i, len(known)-1)])
		parts := []any{update}
		if at > 0 {
			parts = []any{x.Slice(0, 0, at), update}
		}
		if at+1 < x.Size() {
			parts = append(parts, x.Slice(0, at+1, x.Size()))
		}
		x = tensor.Concat(0, parts...)
	}
	return x
}
