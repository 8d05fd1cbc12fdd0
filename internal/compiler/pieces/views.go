package pieces

// This file follows a position through the instructions that only rearrange elements.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// throughView returns the operand of n that holds the elements at a position, and their position there. The operand is
// absent if n computes them, or if they are no position of one operand.
func throughView(n *tensor.Node, at position) (x tensor.Value, from position) {
	switch n.Op {
	case tensor.OpBroadcast:
		for axis, to := range n.Attr.Axes {
			if from = append(from, at[to]); n.In[0].Dim(axis) < n.Shape[to] {
				from[axis] = 0
			}
		}
		return n.In[0], from
	case tensor.OpTranspose:
		from = make(position, len(at))
		for axis, i := range at {
			from[n.Attr.Axes[axis]] = i
		}
		return n.In[0], from
	case tensor.OpReshape:
		return throughReshape(n, at)
	case tensor.OpSlice:
		return shifted(n, n.In[0], at, func(axis, i int) int { return n.Attr.Start[axis] + i*n.Attr.Step[axis] })
	case tensor.OpReverse:
		if !slices.ContainsFunc(n.Attr.Axes, func(axis int) bool { return at[axis] < 0 }) {
			from = slices.Clone(at)
			for _, axis := range n.Attr.Axes {
				from[axis] = n.Shape[axis] - 1 - at[axis]
			}
			return n.In[0], from
		}
	case tensor.OpPad:
		for axis, i := range at {
			if inside := i - n.Attr.Start[axis]; i >= 0 && (inside < 0 || inside >= n.In[0].Dim(axis)) {
				return n.In[1], nil
			}
		}
		return shifted(n, n.In[0], at, func(axis, i int) int { return i - n.Attr.Start[axis] })
	case tensor.OpConcat:
		from = slices.Clone(at)
		for _, part := range n.In {
			if i := from[n.Attr.Axis]; i >= 0 && i < part.Dim(n.Attr.Axis) {
				return part, from
			}
			from[n.Attr.Axis] -= part.Dim(n.Attr.Axis)
		}
	}
	return tensor.Value{}, nil
}

// shifted is throughView for a slice or a padding of x, which must leave the whole axes as they are.
func shifted(n *tensor.Node, x tensor.Value, at position, move func(axis, i int) int) (tensor.Value, position) {
	from := slices.Clone(at)
	for axis, i := range at {
		if i >= 0 {
			from[axis] = move(axis, i)
		} else if x.Dim(axis) != n.Shape[axis] || move(axis, 0) != 0 {
			return tensor.Value{}, nil
		}
	}
	return x, from
}

// throughReshape is throughView for a reshape, which must leave the whole axes as they are.
func throughReshape(n *tensor.Node, at position) (tensor.Value, position) {
	x := n.In[0]
	strides, own := tensor.Strides(n.Shape), tensor.Strides(x.Shape())
	offset := 0
	for axis, i := range at {
		offset += max(i, 0) * strides[axis]
	}
	from := make(position, x.Rank())
	for axis := range from {
		from[axis] = offset / own[axis] % x.Dim(axis)
	}
	for axis, i := range at {
		if i >= 0 {
			continue
		}
		same := -1
		for k := range from {
			if own[k] == strides[axis] && x.Dim(k) == n.Shape[axis] {
				same = k
			}
		}
		if same < 0 {
			return tensor.Value{}, nil
		}
		from[same] = i
	}
	return x, from
}
