package vmap

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// indexRules batches indexing. With per-lane indices, reads become gathers and writes become scatters.
var indexRules = map[tensor.Op]func(*site) lanes{
	tensor.OpTake:          func(s *site) lanes { return s.take(s.in[0], s.in[1], s.Attr.Axis) },
	tensor.OpDynamicSlice:  (*site).dynamicSlice,
	tensor.OpDynamicUpdate: (*site).dynamicUpdate,
	tensor.OpScatter:       (*site).scatter,
	tensor.OpScatterAdd:    (*site).scatterAdd,
}

// shortAxis is the longest axis that is indexed with selects instead of a gather. Selects vectorise across lanes: on
// the wasm engine with 64 lanes, they take 0.6 times as long as a gather for 2 elements, as long for 4 and twice as
// long for 12. Writes always use scatters: for the 10 rows of NUTS checkpoints, selects make a whole tick a third
// slower.
const shortAxis = 4

// take returns x at indices of any shape along an axis.
func (s *site) take(x, idx lanes, axis int) lanes {
	switch {
	case !idx.batched() && x.at == lead && idx.v.Size() > x.shape()[axis]:
		// Transposing the table is cheap, and makes each lookup one vector load.
		return lanes{s.as(x, last).Take(idx.v, axis), last}
	case !idx.batched():
		return lanes{x.v.Take(idx.v, x.at.axis(axis)), x.at}
	case !x.batched():
		at := lead
		if axis == x.rank()-1 {
			at = last
		}
		to := axis
		if at == last {
			to += idx.rank()
		}
		return moved(x.v.Take(s.as(idx, at), axis), to)
	}
	v, i := s.as(x, last), s.as(idx, last)
	shape := slices.Concat(x.shape()[:axis], idx.shape(), x.shape()[axis+1:])
	if n := x.shape()[axis]; n <= shortAxis {
		return lanes{s.takeShort(v, i, axis, n, last.with(shape, s.width)), last}
	}
	flat := i.Reshape(tensor.NumElements(idx.shape()), s.width)
	return lanes{v.TakeLanes(flat, axis).Reshape(last.with(shape, s.width)...), last}
}

// takeShort selects among the n elements along an axis. The axes of the indices replace that axis in the result.
func (s *site) takeShort(x, idx tensor.Value, axis, n int, shape []int) tensor.Value {
	var to, of []int // the result axes for an element's axes and for the indices' axes
	k := idx.Rank() - 1
	for a := range shape {
		if a < axis || a >= axis+k {
			to = append(to, a)
		}
		if a >= axis && a < axis+k || a == len(shape)-1 {
			of = append(of, a)
		}
	}
	var out tensor.Value
	for r := range n {
		v := x.Slice(axis, r, r+1).Squeeze(axis).BroadcastInDim(shape, to)
		if r > 0 {
			v = tensor.Select(idx.Ge(r).BroadcastInDim(shape, of), v, out)
		}
		out = v
	}
	return out
}

// part is a block of an array, with a start index for each axis.
type part struct {
	of, size []int
	starts   []lanes
}

// apart returns the axes along which the block's start differs between lanes.
func (b part) apart() []int {
	var out []int
	for a, s := range b.starts {
		if s.batched() && b.size[a] < b.of[a] {
			out = append(out, a)
		}
	}
	return out
}

// shared returns the starts, with 0 for those that differ between lanes and for the lane axis of layout at.
func (b part) shared(at layout) []any {
	var out []any
	for _, s := range b.starts {
		if s.batched() {
			out = append(out, 0)
			continue
		}
		out = append(out, s.v)
	}
	switch at {
	case lead:
		return append([]any{0}, out...)
	case last:
		return append(out, 0)
	}
	return out
}

// rows returns the indices [size, width] of the block along an axis.
func (s *site) rows(b part, axis int) tensor.Value {
	first := s.as(b.starts[axis], last).Clamp(0, b.of[axis]-b.size[axis])
	shape := []int{b.size[axis], s.width}
	return first.BroadcastInDim(shape, []int{1}).Add(tensor.Iota(tensor.I32, 0, shape...))
}

// dynamicSlice slices the axes whose start all lanes share, then gathers along the others.
func (s *site) dynamicSlice() lanes {
	x := s.in[0]
	b := part{x.shape(), s.Shape, s.in[1:]}
	size := slices.Clone(s.Shape)
	for _, a := range b.apart() {
		size[a] = b.of[a]
	}
	switch {
	case slices.Equal(size, b.of):
	case x.batched():
		x.v = x.v.DynamicSlice(b.shared(x.at), x.at.with(size, s.width)...)
	default:
		x.v = x.v.DynamicSlice(b.shared(none), size...)
	}
	for _, a := range b.apart() {
		idx := lanes{s.rows(b, a), last}
		if b.size[a] == 1 {
			idx.v = idx.v.Reshape(s.width)
		}
		x = s.take(x, idx, a)
		if b.size[a] == 1 {
			x.v = x.v.ExpandDims(x.at.axis(a))
		}
	}
	return x
}

// dynamicUpdate writes into the active lanes.
func (s *site) dynamicUpdate() lanes {
	x, u := s.in[0], s.in[1]
	b := part{x.shape(), u.shape(), s.in[2:]}
	switch apart := b.apart(); {
	case len(apart) == 0:
		return s.updateTogether(x, u, b)
	case len(apart) == 1 && s.isRows(b, apart[0]):
		return s.writeRows(x, u, apart[0], s.rows(b, apart[0]))
	}
	// Compute the flat indices of the block's elements.
	shape := last.with(b.size, s.width)
	at := tensor.In(s.anchor, tensor.Full(0, shape...))
	for a, stride := range tensor.Strides(b.of) {
		at = at.Add(s.rows(b, a).BroadcastInDim(shape, []int{a, len(b.size)}).Mul(stride))
	}
	n := tensor.NumElements(b.size)
	flat := lanes{s.as(x, last).Reshape(tensor.NumElements(b.of), s.width), last}
	flat = s.writeRows(flat, lanes{s.as(u, last).Reshape(n, s.width), last}, 0, at.Reshape(n, s.width))
	out := flat.v.Reshape(last.with(s.Shape, s.width)...)
	s.changed(out, s.as(x, last))
	return lanes{out, last}
}

// isRows reports whether a block is as long as the array along every axis but one.
func (s *site) isRows(b part, axis int) bool {
	for a, n := range b.size {
		if a != axis && n < b.of[a] {
			return false
		}
	}
	return true
}

// updateTogether writes a block that has the same position in all lanes. Inactive lanes rewrite their old values.
func (s *site) updateTogether(x, u lanes, b part) lanes {
	at := x.at
	if at == none {
		at = last
	}
	v, w := s.as(x, at), s.as(u, at)
	starts := b.shared(at)
	if s.active != nil {
		w = tensor.Select(s.spread(s.active.v, b.size, at), w, v.DynamicSlice(starts, w.Shape()...))
	}
	out := v.DynamicUpdate(w, starts...)
	s.changed(out, v)
	return lanes{out, at}
}

// writeRows replaces rows of x along an axis by u, at the per-lane indices [n, lanes…, width].
func (s *site) writeRows(x, u lanes, axis int, idx tensor.Value) lanes {
	if s.active != nil { // dropping an index is cheaper than rewriting the old value
		idx = tensor.Select(s.spread(s.active.v, idx.Shape()[:idx.Rank()-1], last), idx, -1)
	}
	v := s.as(x, last)
	out := v.Scatter(axis, idx, s.as(u, last))
	s.changed(out, v)
	return lanes{out, last}
}

func (s *site) scatter() lanes {
	x, idx, u := s.in[0], s.in[1], s.in[2]
	if idx.rank() == 1 && !idx.batched() && s.active == nil {
		at := common([]lanes{x, u})
		return lanes{s.as(x, at).Scatter(at.axis(s.Attr.Axis), idx.v, s.as(u, at)), at}
	}
	return s.writeRows(x, u, s.Attr.Axis, s.as(idx, last))
}

// scatterAdd masks inactive lanes by adding -0, the additive identity, or by dropping their indices.
func (s *site) scatterAdd() lanes {
	x, idx, u, axis := s.in[0], s.in[1], s.in[2], s.Attr.Axis
	if idx.batched() {
		return s.addLanes(s.as(x, last), s.as(idx, last), s.as(u, last), axis)
	}
	at := common([]lanes{x, u})
	v, w := s.as(x, at), s.as(u, at)
	if s.active != nil {
		w = tensor.Select(s.spread(s.active.v, u.shape(), at), w, negativeZero(s.DType))
	}
	out := v.ScatterAdd(at.axis(axis), idx.v, w)
	s.changed(out, v)
	return lanes{out, at}
}

func negativeZero(d tensor.DType) tensor.Value {
	z := tensor.NewArray(d, nil)
	if d.IsFloat() {
		z.Bits[0] = 1 << (d.Bits() - 1)
	}
	return tensor.Lift(z)
}

// addLanes scatter-adds into the flattened array, preserving the order of each lane's indices.
func (s *site) addLanes(x, idx, u tensor.Value, axis int) lanes {
	if x.Size() > math.MaxInt32 {
		tensor.Fail("vmap", "scatter_add into %s, which has more elements than i32 positions reach", x)
	}
	count, n := s.Shape[axis], idx.Dim(0)
	row := tensor.NumElements(s.Shape[axis+1:])
	block := []int{tensor.NumElements(s.Shape[:axis]), n, row, s.width}
	valid := idx.Ge(0).And(idx.Lt(count))
	if s.active != nil {
		valid = valid.And(s.spread(s.active.v, []int{n}, last))
	}
	iota := func(axis int) tensor.Value { return tensor.Iota(tensor.I32, axis, block...) }
	spread := func(v tensor.Value) tensor.Value { return v.BroadcastInDim(block, []int{1, 3}) }
	at := iota(0).Mul(count).Add(spread(idx)).Mul(row).Add(iota(2)).Mul(s.width).Add(iota(3))
	at = tensor.Select(spread(valid), at, -1)
	out := x.Reshape(x.Size()).ScatterAdd(0, at.Reshape(at.Size()), u.Reshape(u.Size())).Reshape(x.Shape()...)
	s.changed(out, x)
	return lanes{out, last}
}
