package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Shared marks an operand that is the same for all indices along an axis.
const Shared = -1

// OperandAxes returns, for each operand of n, the axis that corresponds to the given axis of n, or Shared. ok is false
// if a slice of n along that axis depends on more than one slice of an operand, or if the operation has no rule.
func OperandAxes(n *tensor.Node, axis int) (of []int, ok bool) {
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
			from = Shared
		}
		return []int{from}, true
	case tensor.OpReshape:
		from, ok := SameAxis(n.Shape, axis, n.In[0].Shape())
		return []int{from}, ok
	case tensor.OpSlice:
		return []int{axis}, n.Shape[axis] == n.In[0].Dim(axis)
	case tensor.OpCumsum, tensor.OpSort, tensor.OpArgsort:
		return []int{axis}, axis != n.Attr.Axis
	case tensor.OpConcat:
		return slices.Repeat([]int{axis}, len(n.In)), axis != n.Attr.Axis
	case tensor.OpPad:
		return []int{axis, Shared}, n.Shape[axis] == n.In[0].Dim(axis)
	case tensor.OpTake:
		a, indexed := n.Attr.Axis, n.In[1].Rank()
		switch {
		case axis < a:
			return []int{axis, Shared}, true
		case axis >= a+indexed:
			return []int{axis - indexed + 1, Shared}, true
		}
		return []int{Shared, axis - a}, true
	case tensor.OpScatterAdd:
		return []int{axis, Shared, axis}, axis != n.Attr.Axis
	case tensor.OpDot:
		return dotAxes(n, axis)
	}
	return nil, false
}

// dotAxes is OperandAxes for a dot product, whose result has the batch axes followed by each operand's free axes.
func dotAxes(n *tensor.Node, axis int) (of []int, ok bool) {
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
		return []int{a[axis], Shared}, true
	}
	return []int{Shared, free(n.In[1], d.BatchB, d.ContractB)[axis-len(a)]}, true
}

// SameAxis returns the first axis of the shape to that indexes the same elements as the given axis of the shape from.
// ok is false if reshaping splits that axis or merges it with another.
func SameAxis(from []int, axis int, to []int) (at int, ok bool) {
	before := tensor.NumElements(from[:axis])
	for at, length := range to {
		if length == from[axis] && tensor.NumElements(to[:at]) == before {
			return at, true
		}
	}
	return 0, false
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
