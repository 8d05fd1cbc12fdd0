package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// BeforeGathers moves computation ahead of gathers from a smaller table: g(table[index]) becomes g(table)[index]. A
// table of probabilities then needs one logarithm per entry, rather than one per data row and enumerated value.
func BeforeGathers(f *tensor.Func) (*tensor.Func, error) {
	return tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return f.ApplyWith(beforeGather, args...) })
}

// gathered returns the table and the index if v gathers rows from a table with fewer elements than v.
func gathered(v tensor.Value) (table, index tensor.Value, ok bool) {
	n := v.Node()
	if n.Op != tensor.OpTake || n.Attr.Axis != 0 || n.In[1].Rank() == 0 || n.In[0].Size() >= v.Size() {
		return table, index, false
	}
	return n.In[0], n.In[1], true
}

func beforeGather(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if v := gatherTwice(n, in); v.IsValid() {
		return []tensor.Value{v}, true
	}
	i := slices.IndexFunc(in, func(v tensor.Value) bool { _, _, ok := gathered(v); return ok })
	if i < 0 {
		return nil, false
	}
	table, index, _ := gathered(in[i])
	rank := index.Rank() // number of index axes
	var y tensor.Value
	switch {
	case n.Op.IsElementwise():
		y = elementwiseBefore(n, in, table, index)
	case n.Op.IsReduction() && n.Attr.Axis >= rank:
		attr := n.Attr.Clone()
		attr.Axis, attr.Axis2 = attr.Axis-rank+1, attr.Axis2-rank+1
		y = tensor.Emit(n.Op, attr, table)
	case n.Op == tensor.OpReshape && len(n.Shape) >= rank && slices.Equal(n.Shape[:rank], index.Shape()):
		y = table.Reshape(append([]int{table.Dim(0)}, n.Shape[rank:]...)...)
	case n.Op == tensor.OpBroadcast && keeps(n, index.Shape()):
		axes := []int{0}
		for _, a := range n.Attr.Axes[rank:] {
			axes = append(axes, a-rank+1)
		}
		y = table.BroadcastInDim(append([]int{table.Dim(0)}, n.Shape[rank:]...), axes)
	}
	if !y.IsValid() || y.Size() >= tensor.NumElements(n.Shape) {
		return nil, false
	}
	return []tensor.Value{y.Take(index, 0)}, true
}

// gatherTwice fuses a gather of rows and a TakeAlong on those rows into one gather.
func gatherTwice(n *tensor.Node, in []tensor.Value) tensor.Value {
	x, which, ok := tensor.Along(n, in)
	if !ok {
		return tensor.Value{}
	}
	table, row, ok := gathered(x)
	if !ok || table.Rank() != 2 {
		return tensor.Value{}
	}
	rows, last := table.Dim(0), table.Dim(1)
	return table.Reshape(rows*last).Take(row.Clamp(0, rows-1).Reshape(which.Shape()...).Mul(last).Add(which), 0)
}

// keeps reports whether a broadcast leaves the first axes, of the given shape, as they are.
func keeps(n *tensor.Node, shape []int) bool {
	for i := range shape {
		if i >= len(n.Attr.Axes) || n.Attr.Axes[i] != i || n.Shape[i] != shape[i] {
			return false
		}
	}
	return true
}

// elementwiseBefore applies an elementwise operation to the tables instead of the gathered rows. Each operand must be a
// gather with the same index, or constant across rows; otherwise it returns an absent Value.
func elementwiseBefore(n *tensor.Node, in []tensor.Value, table, index tensor.Value) tensor.Value {
	small := make([]tensor.Value, len(in))
	for i, v := range in {
		if t, at, ok := gathered(v); ok && at == index && t.Dim(0) == table.Dim(0) {
			small[i] = t
			continue
		}
		m := v.Node()
		if m.Op != tensor.OpBroadcast || slices.ContainsFunc(m.Attr.Axes, func(a int) bool { return a < index.Rank() }) {
			return tensor.Value{}
		}
		axes := make([]int, len(m.Attr.Axes))
		for k, a := range m.Attr.Axes {
			axes[k] = a - index.Rank() + 1
		}
		small[i] = m.In[0].BroadcastInDim(table.Shape(), axes)
	}
	return tensor.Emit(n.Op, n.Attr, small...)
}
