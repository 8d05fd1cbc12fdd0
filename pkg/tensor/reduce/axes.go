package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// shared marks an operand that is the same for all indices along an axis.
const shared = -1

// axesOf returns, for each operand of n, the axis that corresponds to the given axis of n, or shared. ok is false if a
// slice of n along that axis depends on more than one slice of an operand.
func axesOf(n *tensor.Node, axis int) (of []int, ok bool) {
	switch {
	case n.Op.IsElementwise():
		return slices.Repeat([]int{axis}, len(n.In)), true
	case n.Op.IsReduction():
		if axis >= n.Attr.Axis {
			axis += n.Attr.Axis2 - n.Attr.Axis
		}
		return []int{axis}, true
	}
	switch n.Op {
	case tensor.OpTranspose:
		return []int{n.Attr.Axes[axis]}, true
	case tensor.OpBroadcast:
		from := slices.Index(n.Attr.Axes, axis)
		if from >= 0 && n.In[0].Dim(from) < n.Shape[axis] {
			from = shared
		}
		return []int{from}, true
	case tensor.OpReshape:
		from, inner := reshaped(n, axis)
		return []int{from}, from >= 0 && inner == 1
	case tensor.OpSlice:
		return []int{axis}, n.Shape[axis] == n.In[0].Dim(axis)
	case tensor.OpCumsum, tensor.OpSort, tensor.OpArgsort:
		return []int{axis}, axis != n.Attr.Axis
	case tensor.OpConcat:
		return slices.Repeat([]int{axis}, len(n.In)), axis != n.Attr.Axis
	case tensor.OpPad:
		return []int{axis, shared}, n.Shape[axis] == n.In[0].Dim(axis)
	case tensor.OpTake:
		a, indexed := n.Attr.Axis, n.In[1].Rank()
		switch {
		case axis < a:
			return []int{axis, shared}, true
		case axis >= a+indexed:
			return []int{axis - indexed + 1, shared}, true
		}
		return []int{shared, axis - a}, true
	case tensor.OpScatterAdd:
		return []int{axis, shared, axis}, axis != n.Attr.Axis
	case tensor.OpDot:
		return axesOfDot(n, axis)
	}
	return nil, false
}

// axesOfDot is axesOf for a dot product, whose result has the batch axes followed by each operand's free axes.
func axesOfDot(n *tensor.Node, axis int) (of []int, ok bool) {
	d := n.Attr.Dot
	if axis < len(d.BatchA) {
		return []int{d.BatchA[axis], d.BatchB[axis]}, true
	}
	axis -= len(d.BatchA)
	free := func(x tensor.Value, batch, contract []int) (axes []int) {
		for a := range x.Rank() {
			if !slices.Contains(batch, a) && !slices.Contains(contract, a) {
				axes = append(axes, a)
			}
		}
		return axes
	}
	a := free(n.In[0], d.BatchA, d.ContractA)
	if axis < len(a) {
		return []int{a[axis], shared}, true
	}
	return []int{shared, free(n.In[1], d.BatchB, d.ContractB)[axis-len(a)]}, true
}

// reshaped returns the axis of a reshape's operand that starts where the given result axis starts, and the number of
// elements in the following operand axes that are merged into it: index p is element p%inner of index p/inner. from is
// negative if there is no such axis.
func reshaped(n *tensor.Node, axis int) (from, inner int) {
	in, size := n.In[0].Shape(), n.Shape[axis]
	before := tensor.NumElements(n.Shape[:axis])
	for k := range in {
		if tensor.NumElements(in[:k]) != before || in[k] == 1 && size > 1 {
			continue
		}
		rest := 1
		for j := k + 1; in[k]*rest < size && j < len(in); j++ {
			rest *= in[j]
		}
		if in[k]*rest == size {
			return k, rest
		}
		return -1, 0
	}
	return -1, 0
}
