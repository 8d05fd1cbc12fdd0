package tile

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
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

// operands returns the tiles of an instruction's operands along the given axes, and the whole operand for reduce.Shared.
func (w *window) operands(n *tensor.Node, of []int) []tensor.Value {
	in := make([]tensor.Value, len(n.In))
	for i, v := range n.In {
		if of[i] == reduce.Shared {
			in[i] = w.whole(v, w.start)
			continue
		}
		key := along{v, of[i]}
		if _, ok := w.cut[key]; !ok {
			w.cut[key] = w.tile(v, of[i])
		}
		in[i] = w.cut[key]
	}
	return in
}

// tile computes the tile of v from tiles of its operands where it can, and otherwise slices the whole array.
func (w *window) tile(v tensor.Value, axis int) tensor.Value {
	n, shape := v.Node(), slices.Clone(v.Shape())
	shape[axis] = w.size
	of, ok := reduce.OperandAxes(n, axis)
	if !ok || n.Op == tensor.OpScatterAdd || w.region[n] != w.within || sumOf(n) != nil {
		starts := slices.Repeat([]any{0}, len(shape))
		starts[axis] = w.start
		return w.whole(v, w.start).DynamicSlice(starts, shape...)
	}
	in, attr := w.operands(n, of), n.Attr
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
