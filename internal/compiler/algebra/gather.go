package algebra

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// BeforeGathers moves elementwise work with scalars from the rows of the data to the groups they index: mu + tau·z[group]
// becomes (mu + tau·z)[group]. Every element is computed as before, once per group instead of once per row, and the
// gradient's sums over rows become one scatter and sums over groups.
func BeforeGathers(f *tensor.Func) (*tensor.Func, error) {
	return tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return f.ApplyWith(beforeGather, args...) })
}

func beforeGather(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if n.Op == tensor.OpTake {
		if treeBudget(in[0], maxTree) < 0 {
			return nil, false
		}
		v := taken(in[0], in[1], n.Attr.Axis)
		return []tensor.Value{v}, v.Node().Op != tensor.OpTake || v.Node().In[0] != in[0]
	}
	if v := ofBranches(n, in); v.IsValid() {
		return []tensor.Value{v}, true
	}
	if !n.Op.IsElementwise() {
		return nil, false
	}
	var take *tensor.Node
	for _, v := range in {
		if m := v.Node(); GathersGroups(m) && take == nil {
			take = m
		}
	}
	if take == nil {
		return nil, false
	}
	groups := take.In[0].Shape()
	small := make([]tensor.Value, len(in))
	for i, v := range in {
		m := v.Node()
		switch {
		case GathersGroups(m) && m.In[1] == take.In[1] && m.In[0].Dim(0) == groups[0]:
			small[i] = m.In[0]
		case m.Op == tensor.OpBroadcast && m.In[0].Size() == 1:
			small[i] = m.In[0].Reshape().BroadcastTo(groups...)
		default:
			return nil, false
		}
	}
	y := tensor.Emit(n.Op, n.Attr, small...)
	return []tensor.Value{y.Take(take.In[1], 0)}, true
}

// GathersGroups reports whether n gathers from a vector that is shorter than its result.
func GathersGroups(n *tensor.Node) bool {
	return n.Op == tensor.OpTake && n.Attr.Axis == 0 && n.In[0].Rank() == 1 && n.In[1].Rank() == 1 && n.In[0].Size() < n.In[1].Size()
}

// maxTree limits the instructions that taken may copy for one gather. It follows every path to a value, and an unrolled
// recursion has exponentially many.
const maxTree = 1024

// treeBudget subtracts from budget the size of the elementwise expression for v, as a tree. It stops below 0.
func treeBudget(v tensor.Value, budget int) int {
	if n := v.Node(); n.Op.IsElementwise() || n.Op == tensor.OpReshape {
		budget--
		for i := 0; i < len(n.In) && budget >= 0; i++ {
			budget = treeBudget(n.In[i], budget)
		}
	}
	return budget
}

// taken returns x.Take(index, axis), pushing the gather through elementwise operations, so that only the selected
// elements are computed, and through broadcasts, so that it reads the original tables. This pays off for
// Value.TakeAlong, which takes one element per row from rows that may share values.
func taken(x, index tensor.Value, axis int) tensor.Value {
	of := x
	if x.Node().Op == tensor.OpReshape {
		of = x.Node().In[0]
	}
	n := of.Node()
	switch {
	case n.Op == tensor.OpBroadcast:
		if v := ofNarrower(x, index, axis); v.IsValid() {
			return v
		}
	case n.Op.IsElementwise() && 2*index.Size() <= x.Dim(axis):
		in := make([]tensor.Value, len(n.In))
		for i, v := range n.In {
			in[i] = taken(v.Reshape(x.Shape()...), index, axis)
		}
		return tensor.Emit(n.Op, n.Attr, in...)
	}
	return x.Take(index, axis)
}

// ofNarrower rewrites a gather from a broadcast, and possibly reshaped, table as a gather from the table itself. It
// returns an absent Value if the table is not smaller.
func ofNarrower(x, index tensor.Value, axis int) tensor.Value {
	flat, wide := x.Shape(), x.Node()
	if wide.Op == tensor.OpReshape {
		wide = wide.In[0].Node()
	}
	last := len(wide.Shape) - (len(flat) - axis - 1) // the first axis after the indexed ones
	if last <= axis || !slices.Equal(flat[:axis], wide.Shape[:axis]) || !slices.Equal(flat[axis+1:], wide.Shape[last:]) {
		return tensor.Value{}
	}
	table, narrow := wide.In[0], slices.Repeat([]int{1}, len(wide.Shape))
	for i, a := range wide.Attr.Axes {
		narrow[a] = table.Dim(i)
	}
	if table.Size() == tensor.NumElements(wide.Shape) {
		return tensor.Value{}
	}
	rows, all := narrow[axis:last], wide.Shape[axis:last]
	n, shape := tensor.NumElements(rows), slices.Concat(flat[:axis], index.Shape(), flat[axis+1:])
	table = table.Reshape(slices.Concat(narrow[:axis], []int{n}, narrow[last:])...)
	k := len(all) - 1
	switch along := tensor.IsAlong(index, tensor.NumElements(all[:k]), all[k]); {
	case along && rows[k] == 1 && slices.Equal(rows[:k], all[:k]): // each row has a single distinct element
		return table.BroadcastTo(shape...)
	case along && rows[k] == n && n == all[k]: // one row for all
		index = index.Node().In[1]
	case n != tensor.NumElements(all):
		which := tensor.In(table, tensor.Iota(tensor.I32, 0, n)).Reshape(rows...).BroadcastTo(all...).Reshape(-1)
		index = which.Take(index, 0)
	}
	return table.Take(index, axis).BroadcastTo(shape...)
}

// ofBranches rewrites the log of a Select between small broadcast arrays as a Select between their logs, which takes
// fewer logarithms.
func ofBranches(n *tensor.Node, in []tensor.Value) tensor.Value {
	if n.Op != tensor.OpLog || in[0].Node().Op != tensor.OpSelect {
		return tensor.Value{}
	}
	choice, size := in[0].Node().In, 0
	for _, v := range choice[1:] {
		if m := v.Node(); m.Op == tensor.OpBroadcast {
			size += m.In[0].Size()
		} else {
			size += v.Size()
		}
	}
	if 2*size > in[0].Size() {
		return tensor.Value{}
	}
	logs := make([]tensor.Value, 2)
	for i, v := range choice[1:] {
		if m := v.Node(); m.Op == tensor.OpBroadcast {
			logs[i] = m.In[0].Log().BroadcastInDim(m.Shape, m.Attr.Axes)
		} else {
			logs[i] = v.Log()
		}
	}
	return tensor.Select(choice[0], logs[0], logs[1])
}
