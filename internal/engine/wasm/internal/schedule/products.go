package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file rewrites a large dot-general as a batch of matrix products, the form for which there is machine code. Further
// axes typically come from vectorising a product over groups or chains.

// IsLargeProduct reports whether a batch of matrix products is worth a call of machine code. least is Limits.Matrix.
func IsLargeProduct(batch, rows, inner, columns, least int) bool {
	if inner > longestProduct {
		return false
	}
	if batch == 1 {
		return 2*min(rows, columns) >= least && rows*inner*columns >= least*least*least
	}
	// The call is shared, so that smaller matrices pay, as long as they fill most of a tile.
	return 2*columns >= least && rows > 1 && rows*inner*columns >= 2*least*least && batch*rows*inner*columns >= least*least*least
}

// asMatrices returns a large dot-general with its batch, free and contracted axes each merged into one. Merging keeps the
// order of the terms, and so the bits.
func asMatrices(n *tensor.Node, a, b tensor.Value) (_ tensor.Value, ok bool) {
	d := n.Attr.Dot
	freeA, freeB := freeAxes(a, d.BatchA, d.ContractA), freeAxes(b, d.BatchB, d.ContractB)
	if n.DType != tensor.F64 || max(len(d.BatchA), len(d.ContractA), len(freeA), len(freeB)) < 2 {
		return tensor.Value{}, false
	}
	batch, rows, inner, columns := extent(a, d.BatchA), extent(a, freeA), extent(a, d.ContractA), extent(b, freeB)
	if !IsLargeProduct(batch, rows, inner, columns, Usual.Matrix) {
		return tensor.Value{}, false
	}
	a = a.Transpose(slices.Concat(d.BatchA, freeA, d.ContractA)...).Reshape(batch, rows, inner)
	dims := &tensor.DotDims{BatchA: []int{0}, BatchB: []int{0}, ContractA: []int{2}, Order: d.Order}
	if d.Order == tensor.SumLanes {
		b = b.Transpose(slices.Concat(d.BatchB, freeB, d.ContractB)...).Reshape(batch, columns, inner)
		dims.ContractB = []int{2}
	} else {
		b = b.Transpose(slices.Concat(d.BatchB, d.ContractB, freeB)...).Reshape(batch, inner, columns)
		dims.ContractB = []int{1}
	}
	return tensor.Emit(tensor.OpDot, &tensor.Attr{Dot: dims}, a, b).Reshape(n.Shape...), true
}

// longestProduct is the most terms of a product's sums that machine code takes: it copies as many rows of the second
// matrix, which then stay in the cache.
const longestProduct = 4096

// freeAxes returns the axes of an operand that are neither batch axes nor contracted.
func freeAxes(x tensor.Value, batch, contracted []int) (free []int) {
	for axis := range x.Rank() {
		if !slices.Contains(batch, axis) && !slices.Contains(contracted, axis) {
			free = append(free, axis)
		}
	}
	return free
}

// extent returns the product of the lengths of some axes.
func extent(x tensor.Value, axes []int) int {
	n := 1
	for _, axis := range axes {
		n *= x.Dim(axis)
	}
	return n
}
