package lower

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// mostFolded bounds the elements of each array that withStaticIndex computes. A resource bound.
const mostFolded = 1 << 16

// withStaticIndex returns the operands of a scatter-add with a constant index, if the index is computed from constants and
// ascends. Otherwise it returns nil. JAX computes the index of a diagonal in this way, and a sum by level would make several
// passes over the whole matrix.
func withStaticIndex(n *tensor.Node, in []tensor.Value) []tensor.Value {
	index := n.In[1].Node()
	if index.Op == tensor.OpConst {
		return nil
	}
	array := folded{}.of(index)
	if array == nil || !ascends(tensor.Lift(array)) {
		return nil
	}
	return []tensor.Value{in[0], tensor.In(in[0], tensor.Lift(array)), in[2]}
}

// folded holds the results of instructions, or nil for those that are not static.
type folded map[*tensor.Node]*tensor.Array

func (f folded) of(n *tensor.Node) *tensor.Array {
	if array, seen := f[n]; seen {
		return array
	}
	f[n] = nil
	switch {
	case n.Op == tensor.OpParam || n.Op == tensor.OpGet || n.Op.HasRegions() || tensor.NumElements(n.Shape) > mostFolded:
		return nil
	case n.Op == tensor.OpConst:
		f[n] = n.Attr.Array
		return f[n]
	}
	operands := make([]*tensor.Array, len(n.In))
	for i, v := range n.In {
		if operands[i] = f.of(v.Node()); operands[i] == nil {
			return nil
		}
	}
	f[n], _ = eval.Fold(n.Op, n.Attr, operands) // what can't be evaluated is not static
	return f[n]
}
