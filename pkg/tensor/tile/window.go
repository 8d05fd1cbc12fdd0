package tile

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// window computes one tile of arrays: size rows from start on.
type window struct {
	*tiler
	within *tensor.Region // what is computed outside it, such as a function of the data alone, is only sliced
	start  tensor.Value   // i32[]
	size   int
	cut    map[along]tensor.Value
}

// along is an array of the original program with the axis of its rows.
type along struct {
	v    tensor.Value
	axis int
}

// operands returns the tiles of an instruction's operands along the given axes, and the whole operand for -1.
func (w *window) operands(n *tensor.Node, axes []int) []tensor.Value {
	in := make([]tensor.Value, len(n.In))
	for i, v := range n.In {
		if axes[i] < 0 {
			in[i] = w.whole(v, w.start)
			continue
		}
		key := along{v, axes[i]}
		if _, ok := w.cut[key]; !ok {
			w.cut[key] = w.tile(v, axes[i])
		}
		in[i] = w.cut[key]
	}
	return in
}

// tile computes the tile of v from tiles of its operands where it can, and otherwise slices the whole array.
func (w *window) tile(v tensor.Value, axis int) tensor.Value {
	n, shape := v.Node(), slices.Clone(v.Shape())
	shape[axis] = w.size
	axes := operandAxes(n, axis)
	if axes == nil || w.region[n] != w.within || sumOf(n) != nil {
		starts := slices.Repeat([]any{0}, len(shape))
		starts[axis] = w.start
		return w.whole(v, w.start).DynamicSlice(starts, shape...)
	}
	in, attr := w.operands(n, axes), n.Attr
	switch n.Op {
	case tensor.OpReshape:
		return in[0].Reshape(shape...)
	case tensor.OpBroadcast:
		return in[0].BroadcastInDim(shape, attr.Axes)
	case tensor.OpSlice:
		attr = attr.Clone()
		attr.Limit = slices.Clone(attr.Limit)
		attr.Limit[axis] = w.size
	}
	return tensor.Emit(n.Op, attr, in...)
}

// operandAxes returns the axis of each operand that becomes an axis of n's result row by row, or -1 for an operand that
// every row needs whole. It returns nil if a row of the result depends on other rows.
func operandAxes(n *tensor.Node, axis int) []int {
	a := n.Attr
	same := func(rowWise bool) []int {
		if !rowWise {
			return nil
		}
		return slices.Repeat([]int{axis}, len(n.In))
	}
	switch {
	case n.Op.IsElementwise():
		return same(true)
	case n.Op.IsReduction() && axis >= a.Axis:
		return []int{axis + a.Axis2 - a.Axis}
	case n.Op.IsReduction():
		return same(true)
	}
	switch n.Op {
	case tensor.OpConcat, tensor.OpCumsum, tensor.OpSort, tensor.OpArgsort:
		return same(axis != a.Axis)
	case tensor.OpSlice:
		return same(n.In[0].Dim(axis) == n.Shape[axis])
	case tensor.OpPad:
		if a.Start[axis] == 0 && a.Limit[axis] == 0 {
			return []int{axis, -1}
		}
	case tensor.OpTranspose:
		return []int{a.Axes[axis]}
	case tensor.OpBroadcast:
		if from := slices.Index(a.Axes, axis); from >= 0 && n.In[0].Dim(from) > 1 {
			return []int{from}
		}
		return []int{-1}
	case tensor.OpReshape:
		from := n.In[0].Shape()
		for i, d := range from {
			if d == n.Shape[axis] && tensor.NumElements(from[:i]) == tensor.NumElements(n.Shape[:axis]) {
				return []int{i}
			}
		}
	case tensor.OpTake:
		return takeAxes(n, axis)
	case tensor.OpDot:
		return dotAxes(n, axis)
	}
	return nil
}

// takeAxes is operandAxes for a gather, in whose result the axes of the indices replace the gathered axis.
func takeAxes(n *tensor.Node, axis int) []int {
	switch at, rank := n.Attr.Axis, n.In[1].Rank(); {
	case axis < at:
		return []int{axis, -1}
	case axis < at+rank:
		return []int{-1, axis - at}
	default:
		return []int{axis - rank + 1, -1}
	}
}

// dotAxes is operandAxes for a product, whose result has the batch axes and then the free axes of each operand.
func dotAxes(n *tensor.Node, axis int) []int {
	d := n.Attr.Dot
	var all [][]int
	for i, a := range d.BatchA {
		all = append(all, []int{a, d.BatchB[i]})
	}
	for a := range n.In[0].Rank() {
		if !slices.Contains(d.BatchA, a) && !slices.Contains(d.ContractA, a) {
			all = append(all, []int{a, -1})
		}
	}
	for b := range n.In[1].Rank() {
		if !slices.Contains(d.BatchB, b) && !slices.Contains(d.ContractB, b) {
			all = append(all, []int{-1, b})
		}
	}
	return all[axis]
}
