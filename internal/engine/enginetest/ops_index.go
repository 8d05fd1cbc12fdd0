package enginetest

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

var indexMakers = map[tensor.Op]maker{
	tensor.OpDynamicSlice: single(func(g *generator) tensor.Value {
		x := anyOperand(g, 0)
		starts, sizes := g.block(x.Shape())
		return x.DynamicSlice(starts, sizes...)
	}),
	tensor.OpDynamicUpdate: single(dynamicUpdate),
	tensor.OpTake:          single(take),
	tensor.OpScatterAdd: single(func(g *generator) tensor.Value {
		x := operandOf(g, numbers, 1)
		axis := g.r.IntN(x.Rank())
		s := g.along(x.Shape(), axis, 8)
		return x.ScatterAdd(axis, g.index([]int{s[axis]}, x.Dim(axis)), g.operand(x.DType(), s))
	}),
	tensor.OpScatter: single(func(g *generator) tensor.Value {
		x := anyOperand(g, 1)
		axis := g.r.IntN(x.Rank())
		s := g.along(x.Shape(), axis, 8)
		idx := []int{s[axis]}
		if lanes := g.between(axis+1, x.Rank()); g.chance(0.5) {
			idx = append(idx, s[lanes:]...)
		}
		return x.Scatter(axis, g.index(idx, x.Dim(axis)), g.operand(x.DType(), s))
	}),
}

// dynamicUpdate writes a block into an array, or exchanges two blocks that were read before.
func dynamicUpdate(g *generator) tensor.Value {
	x := anyOperand(g, 0)
	starts, sizes := g.block(x.Shape())
	if g.chance(0.7) {
		return x.DynamicUpdate(g.operand(x.DType(), sizes), starts...)
	}
	others, _ := g.block(x.Shape())
	a, b := x.DynamicSlice(starts, sizes...), x.DynamicSlice(others, sizes...)
	return x.DynamicUpdate(b, starts...).DynamicUpdate(a, others...)
}

// block returns where a block of an array begins, and its sizes: often one element or all along an axis.
func (g *generator) block(shape []int) (starts []any, sizes []int) {
	for _, d := range shape {
		starts = append(starts, g.start(d))
		sizes = append(sizes, pick(g, []int{min(1, d), d, g.between(min(1, d), d)}))
	}
	return starts, sizes
}

// take gathers along an axis, one element a row, or along lanes that have indices of their own.
func take(g *generator) tensor.Value {
	if g.chance(0.1) { // as a model with one group has it
		return g.operand(g.dtype(allDTypes...), []int{1}).Take(g.index(g.dims(1, 40), 1), 0)
	}
	x := anyOperand(g, 1)
	axis, s := g.r.IntN(x.Rank()), slices.Clone(x.Shape())
	if s[axis] == 0 || s[len(s)-1] == 0 {
		x = g.operand(x.DType(), g.filled(s))
		s = x.Shape()
	}
	switch {
	case g.chance(0.15):
		return x.TakeAlong(g.index(s[:len(s)-1], s[len(s)-1]))
	case g.chance(0.15):
		lanes := g.between(axis+1, len(s))
		return x.TakeLanes(g.index(append(g.along(s, axis, 6)[axis:axis+1], s[lanes:]...), s[axis]), axis)
	}
	idx := g.dims(g.between(0, 2), 6)
	if tensor.NumElements(idx)*x.Size()/s[axis] > g.sizes.most {
		idx = idx[:0]
	}
	return x.Take(g.index(idx, s[axis]), axis)
}

// byGroup computes what models with groups do: sums of rows by group, looked up again for each row, beside functions of the same rows in another type. Engines
// run all that over a block of rows after the other, and have code of their own for some of it only.
func byGroup(g *generator) []tensor.Value {
	d, rows, groups := g.dtype(floats...), g.dims(1, 40), g.between(1, 9)
	group, x := g.index(rows, groups), g.operand(d, rows)
	var out []tensor.Value
	for range g.between(1, 3) {
		start := tensor.In(x, tensor.Zeros(d, groups))
		if g.chance(0.5) {
			start = g.operand(d, []int{groups})
		}
		sums := start.ScatterAdd(0, group, x)
		other := x.Abs().Min(1e6).Convert(g.dtype(numbers...))
		out = append(out, sums, other.Mul(other).Sum())
		x = x.Mul(0.5).Sub(sums.Take(group, 0).Tanh())
	}
	return append(out, x)
}

// index returns indices of an axis of length n: given ones, in the form that gradients of gathers have too, or any integers that
// the program computes.
func (g *generator) index(shape []int, n int) tensor.Value {
	if g.chance(0.25) {
		return g.operand(tensor.I32, shape)
	}
	i := g.given(g.indices(shape, n))
	if g.chance(0.2) {
		return i.Clamp(0, max(0, n-1))
	}
	return i
}

// start returns an index for a block in an axis of length n: mostly legal, else outside.
func (g *generator) start(n int) tensor.Value {
	if g.chance(0.3) {
		return g.scalar(tensor.I32)
	}
	return g.given(g.indices(nil, n))
}
