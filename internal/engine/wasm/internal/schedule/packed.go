package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// An array is packed if it is tall and has one or two vectors in a row: so are those of a sum over the rows of a table, once
// package vmap has made four or eight chains its lanes. This file brings the sums and products of such arrays into forms that
// are stages of a pipeline. None of it changes a bit.

// IsPacked reports whether arrays of a shape are packed.
func (l Limits) IsPacked(shape []int) bool {
	return len(shape) == 2 && shape[0] >= l.Tall && (shape[1] == 4 || shape[1] == 8)
}

// Resource bounds on code that is written out: the columns of a matrix that multiplies lanes, and the elements in a row of a scatter.
const widestBasis, widestScatter = 256, 8 * mostLayers

// lowerPacked is lowerNode for instructions on packed arrays.
func (l Limits) lowerPacked(n *tensor.Node, in []tensor.Value) (_ tensor.Value, ok bool) {
	switch {
	case !n.DType.IsFloat():
	case n.Op == tensor.OpReduceSum && n.Attr.Order == tensor.SumLanes && n.Attr.Axis == 0 && n.Attr.Axis2 == 1 && l.IsPacked(in[0].Shape()):
		return sumByScatter(in[0]), true
	case n.Op == tensor.OpDot && l.IsPacked(n.Shape) && contracts(n, 1, tensor.SumLanes):
		return basisByColumns(in[0], in[1]), true
	}
	return tensor.Value{}, false
}

// contracts reports whether a dot is over the same axis of two matrices, in some order, and the first is no wider than widestBasis.
func contracts(n *tensor.Node, axis int, order tensor.SumOrder) bool {
	d := n.Attr.Dot
	if n.In[0].Rank() != 2 || n.In[1].Rank() != 2 || len(d.BatchA) > 0 || d.Order != order {
		return false
	}
	columns := n.In[0].Dim(1)
	return slices.Equal(d.ContractA, []int{axis}) && slices.Equal(d.ContractB, []int{axis}) && columns > 0 && columns <= widestBasis
}

// sumByScatter returns the sum of the rows of x by the lane rule: row i is added to lane i mod 4.
func sumByScatter(x tensor.Value) tensor.Value {
	lane := tensor.NewArray(tensor.I32, []int{x.Dim(0)})
	for i := range lane.Bits {
		lane.Bits[i] = uint64(i % 4)
	}
	lanes := tensor.In(x, tensor.Zeros(x.DType(), 4, x.Dim(1))).ScatterAdd(0, tensor.In(x, tensor.Lift(lane)), x)
	return laneSum(4, func(i int) tensor.Value { return lanes.Slice(0, i, i+1).Squeeze(0) })
}

// SumsLanes reports whether a scatter-add is like those of sumByScatter.
func (p *Plan) SumsLanes(n *tensor.Node) bool {
	index := n.In[1].Node()
	if index.Op != tensor.OpConst || n.Shape[0] != 4 || !p.Options.Limits.IsPacked(n.In[2].Shape()) {
		return false
	}
	for i, lane := range index.Attr.Array.Bits {
		if lane != uint64(i%4) {
			return false
		}
	}
	return true
}

// basisByColumns returns basis[rows, k]·coefficients[lanes, k]ᵀ by the lane rule, as elementwise operations on packed arrays.
func basisByColumns(basis, coefficients tensor.Value) tensor.Value {
	lanes := coefficients.Dim(0)
	flat := coefficients.Transpose().Reshape(coefficients.Size()) // a copy, unless the lanes lie side by side already
	return laneSum(basis.Dim(1), func(k int) tensor.Value { return basis.Slice(1, k, k+1).Mul(flat.Slice(0, k*lanes, (k+1)*lanes)) })
}

// IsWeightedSums reports whether a dot is aᵀ·b, for a matrix a and a packed array b, and can run block by block.
func (p *Plan) IsWeightedSums(n *tensor.Node) bool {
	if n.Op != tensor.OpDot || !n.DType.IsFloat() || !contracts(n, 0, tensor.SumIndex) {
		return false
	}
	a, b := n.In[0], n.In[1]
	return p.Options.Limits.IsPacked(b.Shape()) && p.View(b).dense(b.Shape()) && a.Dim(1) > 1 && !IsScalar(p.View(a).Root)
}

// IsRowScatter reports whether a scatter-add has many rows of whole vectors, and can run block by block.
func (p *Plan) IsRowScatter(n *tensor.Node) bool {
	updates := n.In[2]
	if !n.DType.IsFloat() || n.Attr.Axis != 0 || updates.Dim(0) < p.Options.Limits.Tall || IsScalar(p.View(n.In[1]).Root) {
		return false
	}
	width := tensor.NumElements(n.Shape[1:])
	return width > 0 && width%4 == 0 && width <= widestScatter && p.View(updates).dense(updates.Shape())
}

// looksUpLanes reports whether a gather takes the rows of a packed array from a smaller table, whose lanes should then lie side by side.
func (p *Plan) looksUpLanes(n *tensor.Node) bool {
	table := n.In[0]
	return n.Attr.Axis == 0 && table.Rank() == 2 && p.Options.Limits.IsPacked(n.Shape) && table.Dim(0) <= n.Shape[0]
}
