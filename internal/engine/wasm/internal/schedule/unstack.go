package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A stack is an array [rows, k, lanes] of a few packed arrays, its layers: the logits of a categorical outcome, the terms of a
// mixture, an intercept and its slopes. A pipeline has no machine code for loops over three axes, so instructions on stacks
// are written once for each layer. Each result is a concatenation again, which the next instruction takes apart. Only those
// that others need, such as a scatter, are ever computed. No bit changes.

// mostLayers is a resource bound: the code grows with them.
const mostLayers = 16

func (l Limits) isStack(shape []int) bool {
	return len(shape) == 3 && shape[1] >= 1 && shape[1] <= mostLayers && l.IsPacked([]int{shape[0], shape[2]})
}

// IsStacking reports whether n concatenates a stack of floats, and can run block by block.
func (p *Plan) IsStacking(n *tensor.Node) bool {
	if n.Op != tensor.OpConcat || n.Attr.Axis != 1 || !n.DType.IsFloat() || !p.Options.Limits.isStack(n.Shape) {
		return false
	}
	return !slices.ContainsFunc(n.In, func(v tensor.Value) bool { return v.Size() == 0 || !p.View(v).dense(v.Shape()) })
}

// unstacked returns f with its stacks taken apart.
func unstacked(f *tensor.Func, l Limits) (*tensor.Func, error) {
	if !l.hasStack(f.Body) {
		return f, nil
	}
	g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		return f.ApplyWith(func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			out := l.byLayers(n, in)
			return []tensor.Value{out}, out.IsValid()
		}, args...)
	})
	if err != nil {
		return nil, err
	}
	return simplify.Exact(g), nil
}

func (l Limits) hasStack(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		return l.isStack(n.Shape) || slices.ContainsFunc(n.Regions, l.hasStack)
	})
}

// byLayers returns the result of n from the layers of its operands, or an invalid Value if n stays as it is.
func (l Limits) byLayers(n *tensor.Node, in []tensor.Value) tensor.Value {
	switch {
	case n.Op.IsElementwise() && l.isStack(n.Shape):
		return stack(n.Shape[1], func(k int) tensor.Value {
			var operands []tensor.Value
			for _, x := range in {
				operands = append(operands, layer(x, k))
			}
			return tensor.Emit(n.Op, n.Attr, operands...)
		})
	case n.Op == tensor.OpTake && l.isStack(n.Shape) && n.Attr.Axis == 0 && in[1].Rank() == 1:
		return stack(n.Shape[1], func(k int) tensor.Value { return layer(in[0], k).Take(in[1], 0) })
	case n.Op.HasRegions() || len(in) == 0 || !l.isStack(in[0].Shape()):
		return tensor.Value{}
	}
	x := in[0]
	keepsRows := l.isStack(n.Shape) && n.Shape[0] == x.Dim(0) && n.Shape[2] == x.Dim(2)
	switch {
	case n.Op == tensor.OpSlice && keepsRows:
		return stack(n.Shape[1], func(k int) tensor.Value { return layer(x, n.Attr.Start[1]+k*n.Attr.Step[1]) })
	case n.Op == tensor.OpPad && keepsRows:
		return stack(n.Shape[1], func(k int) tensor.Value {
			if k -= n.Attr.Start[1]; k >= 0 && k < x.Dim(1) {
				return layer(x, k)
			}
			return in[1].BroadcastTo(x.Dim(0), x.Dim(2))
		})
	case isFusedReduction(n) && n.Attr.Axis == 1 && n.Attr.Axis2 == 2:
		return acrossLayers(n, x)
	case isFusedReduction(n) && n.Attr.Axis == 0 && n.Attr.Axis2 == 1:
		var totals []any
		for k := range x.Dim(1) {
			totals = append(totals, tensor.Emit(n.Op, n.Attr, layer(x, k)).ExpandDims(0))
		}
		return tensor.Concat(0, totals...)
	case n.Op == tensor.OpReduceSum && n.Attr.Axis == 0 && n.Attr.Axis2 == 2: // its order follows the flat index
		overRows := &tensor.Attr{Axis: 0, Axis2: 1, Order: n.Attr.Order}
		return tensor.Emit(n.Op, overRows, x.Reshape(x.Dim(0)*x.Dim(1), x.Dim(2)))
	}
	return tensor.Value{}
}

// stack returns the stack of some layers.
func stack(layers int, each func(k int) tensor.Value) tensor.Value {
	var all []any
	for k := range layers {
		all = append(all, each(k).ExpandDims(1))
	}
	return tensor.Concat(1, all...)
}

// layer returns x[:, k, :], from the operand that has it if x is a concatenation.
func layer(x tensor.Value, k int) tensor.Value {
	if n := x.Node(); n.Op == tensor.OpConcat && n.Attr.Axis == 1 {
		for _, part := range n.In {
			if k < part.Dim(1) {
				return layer(part, k)
			}
			k -= part.Dim(1)
		}
	}
	return x.Slice(1, k, k+1).Squeeze(1)
}

// combining has the elementwise operation of each reduction.
var combining = map[tensor.Op]tensor.Op{
	tensor.OpReduceSum: tensor.OpAdd, tensor.OpReduceProd: tensor.OpMul,
	tensor.OpReduceMin: tensor.OpMin, tensor.OpReduceMax: tensor.OpMax,
	tensor.OpReduceAny: tensor.OpOr, tensor.OpReduceAll: tensor.OpAnd,
}

// acrossLayers returns reduction n of the layers of x, in its order.
func acrossLayers(n *tensor.Node, x tensor.Value) tensor.Value {
	isSum := n.Op == tensor.OpReduceSum
	if isSum && n.Attr.Order == tensor.SumLanes {
		return laneSum(x.Dim(1), func(k int) tensor.Value { return layer(x, k) })
	}
	total := layer(x, 0)
	if isSum { // the accumulator starts at +0
		total = total.Add(0)
	}
	for k := 1; k < x.Dim(1); k++ {
		total = tensor.Emit(combining[n.Op], nil, total, layer(x, k))
	}
	return total
}
