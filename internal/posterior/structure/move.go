package structure

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file holds the rules for operations that move elements.

// view selects elements of a row-major array: element (i, j, …) is at offset + i·strides[0] + j·strides[1] + ….
type view struct {
	shape, strides []int
	offset         int
}

// window returns the view of a block of the given shape, at start, within an array of the shape outer.
func window(outer, start, shape []int) view {
	v := view{shape: shape, strides: tensor.Strides(outer)}
	for axis, at := range start {
		v.offset += at * v.strides[axis]
	}
	return v
}

// permuted returns the view whose axis i is axis axes[i] of an array.
func permuted(shape, axes []int) view {
	var v view
	strides := tensor.Strides(shape)
	for _, axis := range axes {
		v.shape, v.strides = append(v.shape, shape[axis]), append(v.strides, strides[axis])
	}
	return v
}

// viewOf returns the view that a transpose, broadcast, slice or reverse takes of its operand.
func viewOf(n *tensor.Node) view {
	from := n.In[0].Node().Shape
	if n.Op == tensor.OpTranspose {
		return permuted(from, n.Attr.Axes)
	}
	v := window(from, n.Attr.Start, n.Shape)
	switch n.Op {
	case tensor.OpBroadcast:
		strides := make([]int, len(n.Shape))
		for axis, to := range n.Attr.Axes {
			if from[axis] > 1 {
				strides[to] = v.strides[axis]
			}
		}
		v.strides = strides
	case tensor.OpSlice:
		for axis, step := range n.Attr.Step {
			v.strides[axis] *= step
		}
	case tensor.OpReverse:
		for _, axis := range n.Attr.Axes {
			v.offset += (from[axis] - 1) * v.strides[axis]
			v.strides[axis] *= -1
		}
	}
	return v
}

// positions returns the position of each element of a view.
func (in *interpreter) positions(v view) []int32 {
	out := in.allocate(tensor.NumElements(v.shape))
	if len(out) == 0 {
		return out
	}
	out[0] = int32(v.offset)
	done := 1
	for axis, length := range slices.Backward(v.shape) {
		stride := int32(v.strides[axis])
		for i := done; i < done*length; i++ {
			out[i] = out[i-done] + stride
		}
		done *= length
	}
	return out
}

// gather returns the dependence of count elements that are read from an array of n. It calls from for their positions
// only if it needs them, and clamps them.
func (in *interpreter) gather(d dependence, n, count int, from func() []int32) dependence {
	if count > n {
		d = in.pruned(d, n)
	}
	var out dependence
	var positions []int32
	for _, l := range d {
		if l.isUniform() {
			out = in.join(out, in.repeat(l.all, count), count)
			continue
		}
		if positions == nil {
			positions = from()
		}
		source, ids := in.elements(l, n), in.allocate(count)
		for i, at := range positions {
			ids[i] = source[max(0, min(int(at), n-1))]
		}
		out = in.with(out, ids)
	}
	return out
}

// block returns the view of a dynamic slice or update, and false if its start depends on parameters.
func (in *interpreter) block(outer []int, starts []tensor.Value, shape []int) (view, bool) {
	start := make([]int, len(starts))
	for axis, s := range starts {
		c := in.of(s).known
		if c == nil {
			return view{}, false
		}
		start[axis] = max(0, min(int(in.indices(c)[0]), outer[axis]-shape[axis]))
	}
	return window(outer, start, shape), true
}

// indexed returns the dependence of a take or a dynamic slice.
func (in *interpreter) indexed(n *tensor.Node, count int) dependence {
	x := n.In[0]
	d, shape := in.of(x).on, x.Node().Shape
	if n.Op == tensor.OpDynamicSlice {
		if v, ok := in.block(shape, n.In[1:], n.Shape); ok {
			return in.gather(d, size(x), count, func() []int32 { return in.positions(v) })
		}
	} else if c := in.of(n.In[1]).known; c != nil {
		axes := split(shape, n.Attr.Axis, n.Attr.Axis+1)
		return in.gather(d, size(x), count, func() []int32 {
			if axes.outer == 1 && axes.inner == 1 {
				return in.indices(c)
			}
			return in.alongAxis(axes, in.indices(c), 1, true)
		})
	}
	return in.repeat(in.whole(d, size(x)), count)
}

// alongAxis returns the positions that indices of shape [n, lanes] select along the middle axis. An index that is out of
// range is clamped, or gives none.
func (in *interpreter) alongAxis(a axes, indices []int32, lanes int, clamp bool) []int32 {
	n := len(indices) / lanes
	out := in.allocate(a.outer * n * a.inner)[:0]
	for o := range a.outer {
		for k := range n {
			for j := range a.inner {
				i := int(indices[k*lanes+j%lanes])
				if inside := max(0, min(i, a.length-1)); clamp || i == inside {
					out = append(out, int32((o*a.length+inside)*a.inner+j))
				} else {
					out = append(out, none)
				}
			}
		}
	}
	return out
}

// assemble returns the dependence of a concatenation or a padded array.
func (in *interpreter) assemble(n *tensor.Node, count int) dependence {
	var layers [][]int32
	if n.Op == tensor.OpPad {
		for _, l := range in.of(n.In[1]).on {
			layers = append(layers, in.filled(count, l.all))
		}
		to := in.positions(window(n.Shape, n.Attr.Start, n.In[0].Node().Shape))
		return in.fromLayers(in.write(layers, count, to, in.of(n.In[0]).on))
	}
	start := make([]int, len(n.Shape))
	for _, x := range n.In {
		shape := x.Node().Shape
		if d := in.of(x).on; len(d) > 0 {
			layers = in.write(layers, count, in.positions(window(n.Shape, start, shape)), d)
		}
		start[n.Attr.Axis] += shape[n.Attr.Axis]
	}
	return in.fromLayers(layers)
}

// write overwrites the positions to of an array of count elements with an array that has the dependence d.
func (in *interpreter) write(layers [][]int32, count int, to []int32, d dependence) [][]int32 {
	for len(layers) < len(d) {
		layers = append(layers, in.filled(count, none))
	}
	for k, ids := range layers {
		l := uniform(none)
		if k < len(d) {
			l = d[k]
		}
		for i, id := range in.elements(l, len(to)) {
			if to[i] != none {
				ids[to[i]] = id
			}
		}
	}
	return layers
}

func (in *interpreter) fromLayers(layers [][]int32) (d dependence) {
	for _, ids := range layers {
		d = in.with(d, ids)
	}
	return d
}

// targets returns the update of a dynamic update or scatter, and the position of each of its elements in the result. It
// returns false if those depend on parameters.
func (in *interpreter) targets(n *tensor.Node) (update tensor.Value, to []int32, ok bool) {
	if n.Op == tensor.OpDynamicUpdate {
		v, ok := in.block(n.Shape, n.In[2:], n.In[1].Node().Shape)
		return n.In[1], in.positions(v), ok
	}
	c := in.of(n.In[1]).known
	if c == nil || size(n.In[2]) == 0 {
		return n.In[2], nil, c != nil
	}
	lanes := tensor.NumElements(n.In[1].Node().Shape[1:])
	return n.In[2], in.alongAxis(split(n.Shape, n.Attr.Axis, n.Attr.Axis+1), in.indices(c), lanes, false), true
}

// update returns the dependence of a dynamic update, a scatter or a scatter-add.
func (in *interpreter) update(n *tensor.Node, count int) dependence {
	update, to, ok := in.targets(n)
	x, u, add := in.of(n.In[0]).on, in.of(update).on, n.Op == tensor.OpScatterAdd
	switch {
	case !ok:
		return in.join(x, in.repeat(in.whole(u, size(update)), count), count)
	case len(to) == 0 || add && len(u) == 0:
		return x
	case in.loops > 0 && len(to) < count || len(to) <= count/few:
		ids := in.elements(in.merged(u, len(to)), len(to))
		return dependence{in.patch(in.merged(x, count), count, to, ids, add)}
	case add:
		return in.join(x, in.segments(u, to, count), count)
	}
	layers := make([][]int32, len(x))
	for k, l := range x {
		layers[k] = in.allocate(count)
		copy(layers[k], in.elements(l, count))
	}
	return in.fromLayers(in.write(layers, count, to, u))
}
