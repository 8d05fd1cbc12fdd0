package rowprogram

// This file finds the sparsity of the rows' Hessian. A row looks up a few levels, such as the effects of its groups, by
// its own indices. All other values, such as slopes, are dense: every row may depend on them.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// maxSlots is a resource bound on the levels that one row looks up. A block stores its square for each row: 16 MB.
const maxSlots = 32

// Lookup is an instruction table[index], where the index is data and the table only rearranges values.
type Lookup struct {
	Node   *tensor.Node
	Levels *tensor.Array // like the table: 1 + the index of each element's value; 0 for a constant or a dense value
	Slots  int           // elements for each row
}

// rearrangements are the operations that only move elements.
var rearrangements = []tensor.Op{
	tensor.OpSlice, tensor.OpReshape, tensor.OpTranspose, tensor.OpConcat, tensor.OpPad, tensor.OpReverse, tensor.OpConvert,
}

// provenance follows the values through the rearrangements of a program.
type provenance struct {
	varies map[*tensor.Node]bool
	labels map[*tensor.Node]*tensor.Array // 1 + the index of each element's value; 0 for a constant
}

// follow labels n, and reports whether it only rearranges values.
func (p *provenance) follow(n *tensor.Node) bool {
	if !slices.Contains(rearrangements, n.Op) || !n.DType.IsFloat() {
		return false
	}
	var in []*tensor.Array
	for _, v := range n.In {
		a := p.labels[v.Node()]
		if !p.varies[v.Node()] {
			a = tensor.ArrayOf(tensor.I32, v.Shape(), make([]float64, v.Size()))
		}
		if a == nil {
			return false
		}
		in = append(in, a)
	}
	if n.Op == tensor.OpConvert {
		p.labels[n] = in[0]
		return true
	}
	out, err := eval.Fold(n.Op, n.Attr, in)
	if err == nil {
		p.labels[n] = out
	}
	return err == nil
}

// FindLookups analyses reduce.Cut.Each, which has the given number of shared parameters. It returns its lookups, and the
// indices of the dense values.
func FindLookups(each *tensor.Func, shared int) (lookups []Lookup, dense []int) {
	values, height := each.Body.Params[ParamValues], each.Out[0].Shape[0]
	all := &tensor.Array{DType: tensor.I32, Shape: values.Shape()}
	for i := range values.Size() {
		all.Bits = append(all.Bits, uint64(i+1))
	}
	p := provenance{varies: dependents(each, []tensor.Value{values}), labels: map[*tensor.Node]*tensor.Array{values.Node(): all}}
	byRow := dependents(each, each.Body.Params[ParamShared+shared:])
	isDense, slots := make([]bool, 1+values.Size()), 0
	for _, n := range each.Body.Nodes {
		if !p.varies[n] || p.follow(n) {
			continue
		}
		if n.Op == tensor.OpTake && n.Attr.Axis == 0 && p.labels[n.In[0].Node()] != nil {
			index, width := n.In[1].Node(), tensor.NumElements(n.Shape)/height
			if byRow[index] && !p.varies[index] && width > 0 && slots+width <= maxSlots {
				lookups = append(lookups, Lookup{Node: n, Levels: p.labels[n.In[0].Node()], Slots: width})
				slots += width
				continue
			}
		}
		for _, v := range n.Inputs() {
			if a := p.labels[v.Node()]; a != nil {
				for _, label := range a.Bits {
					isDense[label] = true
				}
			}
		}
	}
	for i, is := range isDense[1:] {
		if is {
			dense = append(dense, i)
		}
	}
	for _, l := range lookups {
		for k, label := range l.Levels.Bits {
			if isDense[label] {
				l.Levels.Bits[k] = 0
			}
		}
	}
	allDense := func(l Lookup) bool {
		return !slices.ContainsFunc(l.Levels.Bits, func(label uint64) bool { return label > 0 })
	}
	return slices.DeleteFunc(lookups, allDense), dense
}
