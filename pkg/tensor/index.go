package tensor

import (
	"math"
	"slices"
	"strings"
)

// At returns x[i] along the first axis. i is either a Go int (negative counts from the end), which drops the axis, or
// an I32 Value of any shape, which replaces it (x[group]). Indices given as Values are clamped to the axis. Further
// indices apply to the following axes, as in x[annotator, class]; they broadcast against each other, as in NumPy's
// advanced indexing.
func (x Value) At(i any, more ...any) Value {
	shape := x.node("take").Shape
	if len(shape) == 0 {
		fail(OpTake, "a single number has no elements to look up: a variable has one for each group in a Plate, as c.Plate(\"city\", n).Sample(…)")
	}
	if len(more) == 0 {
		return x.Take(i, 0)
	}
	if 1+len(more) > len(shape) {
		fail(OpTake, "%d indices for %s", 1+len(more), x)
	}
	rows, at := 1, Lift(0)
	for k, j := range append([]any{i}, more...) {
		n := shape[k]
		if c, ok := j.(int); ok && (c < -n || c >= n) {
			fail(OpTake, "index %d is outside axis %d of %s", c, k, x)
		} else if ok {
			j = (c + n) % n
		} else {
			x.mustReach(j, k)
		}
		rows, at = rows*n, at.Mul(n).Add(Lift(j).Clamp(0, n-1))
	}
	return x.Reshape(append([]int{rows}, shape[1+len(more):]...)...).Take(at, 0)
}

// Take returns x indexed along an axis, as At does along the first.
func (x Value) Take(i any, axis int) Value {
	n := x.node("take")
	a := normAxis(OpTake, axis, len(n.Shape))
	if k, ok := i.(int); ok {
		if k < 0 {
			k += n.Shape[a]
		}
		if k < 0 || k >= n.Shape[a] {
			fail(OpTake, "index %d is outside axis %d of %s", i, axis, x)
		}
		return x.Slice(a, k, k+1).Squeeze(a)
	}
	x.mustReach(i, a)
	return emit(OpTake, &Attr{Axis: a}, x, Lift(i))
}

// mustReach fails if the indices are a parameter that is known to exceed the length of the axis. Clamping would map
// those indices to the last element and silently change the model's posterior.
func (x Value) mustReach(indices any, axis int) {
	i := Lift(indices)
	if !i.IsValid() || i.n.owner == nil {
		return
	}
	if n, below := x.n.Shape[axis], i.n.owner.params[i.n].Below; below > n {
		_, name, _ := strings.Cut(i.n.Attr.Name, ":") // models prefix column names with "data:"
		fail(OpTake, "%q has indices up to %d, and axis %d of %s ends at %d, counted from 0: is it the axis of other groups, or do the indices count from 1?",
			name, below-1, axis, x, n-1)
	}
}

// TakeAlong returns x[…, idx] along the last axis, where idx has the shape of x without that axis. It selects one
// element per row.
func (x Value) TakeAlong(idx any) Value {
	i := Lift(idx)
	shape := x.node("take").Shape
	if len(shape) == 0 {
		fail(OpTake, "%s has no axis to index", x)
	}
	last := shape[len(shape)-1]
	lead := shape[:len(shape)-1]
	x.mustReach(i, len(lead))
	if !sameShape(lead, i.Shape()) {
		b, ok := BroadcastShapes(lead, i.Shape())
		if !ok {
			fail(OpTake, "indices %s do not match the rows of %s", i, x)
		}
		x = x.BroadcastTo(append(slices.Clone(b), last)...)
		i, lead = i.BroadcastTo(b...), b
	}
	if len(lead) == 0 {
		return x.Take(i, 0)
	}
	rows := NumElements(lead)
	if rows == 0 {
		return x.Reshape(lead...)
	}
	flat := Iota(I32, 0, rows).Mul(last).Add(i.Reshape(rows).Clamp(0, last-1))
	return x.Reshape(rows*last).Take(flat, 0).Reshape(lead...)
}

// Along reports whether TakeAlong emitted the instruction n, with operands in, and if so returns TakeAlong's arguments.
func Along(n *Node, in []Value) (x, index Value, ok bool) {
	if n.Op != OpTake || n.Attr.Axis != 0 || in[0].Node().Op != OpReshape {
		return x, index, false
	}
	x = in[0].Node().In[0]
	last := x.Rank() - 1
	if last < 1 || !IsAlong(in[1], x.Size()/max(1, x.Dim(last)), x.Dim(last)) {
		return x, index, false
	}
	return x, in[1].Node().In[1], true
}

// IsAlong reports whether at is a flat index, as built by TakeAlong, that selects one element from each of rows
// consecutive rows of the given length.
func IsAlong(at Value, rows, length int) bool {
	sum := at.Node()
	if sum.Op != OpAdd || sum.In[0].Node().Op != OpMul {
		return false
	}
	row, by := sum.In[0].Node().In[0].Node(), sum.In[0].Node().In[1]
	each, known := Static(by)
	return known && row.Op == OpIota && len(row.Shape) == 1 && row.Shape[0] == rows && int(each[0]) == length
}

// IsSparseRead reports whether n reads only a small part of a large array.
func (n *Node) IsSparseRead() bool {
	const minArray, minRatio = 32, 4
	return (n.Op == OpTake || n.Op == OpDynamicSlice) && n.In[0].Size() >= max(minArray, minRatio*NumElements(n.Shape))
}

// TakeLanes is like Take with indices of shape [n, lanes…]: the last axes of x are lanes (batch axes), each with its
// own indices. It gathers the elements that Scatter would write, and the indexed axis gets length n. Indices are
// clamped.
func (x Value) TakeLanes(idx any, axis int) Value {
	i, shape := Lift(idx), x.node("take").Shape
	a, first := normAxis(OpTake, axis, len(shape)), len(shape)-(i.Rank()-1)
	if i.Rank() == 0 || first <= a || !sameShape(i.n.Shape[1:], shape[first:]) {
		fail(OpTake, "the axes of the indices %s after the first are not the last ones of %s after axis %d", i, x, a)
	}
	if i.Rank() == 1 {
		return x.Take(i, a)
	}
	if x.Size() > math.MaxInt32 {
		fail(OpTake, "%s has more elements than i32 positions reach", x)
	}
	n, lanes := i.n.Shape[0], NumElements(i.n.Shape[1:])
	out := slices.Clone(shape)
	out[a] = n
	if NumElements(out) == 0 {
		return x.Slice(a, 0, 0).Reshape(out...)
	}
	block := []int{NumElements(shape[:a]), n, NumElements(shape[a+1 : first]), lanes}
	at := func(k, of int, v Value) Value { return v.Mul(of).Add(Iota(I32, k, block...)) }
	row := i.Clamp(0, shape[a]-1).Reshape(n, lanes).BroadcastInDim(block, []int{1, 3})
	from := at(3, lanes, at(2, block[2], Iota(I32, 0, block...).Mul(shape[a]).Add(row)))
	return x.Reshape(x.Size()).Take(from.Reshape(from.Size()), 0).Reshape(out...)
}

// ScatterAdd returns x with updates added along an axis at the I32 indices idx (rank 1), in index order: the transpose
// of Take. Indices out of range are dropped.
func (x Value) ScatterAdd(axis int, idx, updates any) Value {
	a := normAxis(OpScatterAdd, axis, x.Rank())
	return emit(OpScatterAdd, &Attr{Axis: a}, x, Lift(idx), Lift(updates).as("scatter_add", x.n.DType))
}

// Scatter returns x with the elements at the I32 indices idx along an axis replaced by updates. Updates apply in order,
// so the last of duplicate indices wins. Indices out of range are dropped. idx has shape [n], or [n, lanes…] if the
// last axes of x and updates are lanes (batch axes), each with its own indices.
func (x Value) Scatter(axis int, idx, updates any) Value {
	a := normAxis(OpScatter, axis, x.Rank())
	return emit(OpScatter, &Attr{Axis: a}, x, Lift(idx), Lift(updates).as("scatter", x.n.DType))
}

// DynamicSlice returns the block of the given sizes that begins at the I32 scalars starts, one per axis; starts clamp
// so that the block fits.
func (x Value) DynamicSlice(starts []any, sizes ...int) Value {
	x.node("dynamic_slice")
	return emit(OpDynamicSlice, &Attr{Shape: slices.Clone(sizes)}, liftAll(x, starts)...)
}

// DynamicUpdate returns x with the block at starts replaced by update; starts clamp so that the block fits.
func (x Value) DynamicUpdate(update any, starts ...any) Value {
	x.node("dynamic_update")
	in := liftAll(x, starts)
	return emit(OpDynamicUpdate, nil, slices.Insert(in, 1, Lift(update).as("dynamic_update", x.n.DType))...)
}

// Row returns x[i] along the first axis for an I32 scalar i, as a dynamic slice.
func (x Value) Row(i any) Value {
	shape := x.node("row").Shape
	starts := make([]any, len(shape))
	for k := range starts {
		starts[k] = 0
	}
	starts[0] = i
	sizes := slices.Clone(shape)
	sizes[0] = 1
	return x.DynamicSlice(starts, sizes...).Reshape(shape[1:]...)
}

// SetRow returns x with x[i] replaced along the first axis for an I32 scalar i.
func (x Value) SetRow(i, row any) Value {
	shape := x.node("set row").Shape
	starts := make([]any, len(shape))
	for k := range starts {
		starts[k] = 0
	}
	starts[0] = i
	r := Lift(row)
	return x.DynamicUpdate(r.Reshape(append([]int{1}, shape[1:]...)...), starts...)
}

func liftAll(x Value, rest []any) []Value {
	in := []Value{x}
	for _, r := range rest {
		in = append(in, Lift(r))
	}
	return in
}
