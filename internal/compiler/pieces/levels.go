package pieces

// This file adds up the rows of each piece, and the pieces of each level.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// fanIn is the number of pieces in a block, and of blocks in a larger one. Like a piece, a block is added by one thread.
const fanIn = longestPiece

// shortSumName marks the sums that IsShortSum recognises.
const shortSumName = "pieces"

// IsShortSum reports whether n is one of the sums of Rewrite that a single thread computes. Independent ones of one
// shape are meant for Together.
func IsShortSum(n *tensor.Node) bool {
	return n.Op == tensor.OpReduceSum && n.Attr.Name == shortSumName
}

func shortSum(x tensor.Value, axis int) tensor.Value {
	return tensor.Emit(tensor.OpReduceSum, tensor.Attr{Axis: axis, Axis2: axis + 1, Order: tensor.SumIndex, Name: shortSumName}, x)
}

// masked returns x with zeros where keep, which has the leading axes of x, is false.
func masked(x, keep tensor.Value) tensor.Value {
	return tensor.Select(keep.BroadcastInDim(x.Shape(), []int{0, 1}), x, 0.0)
}

// pieceSums returns the sums [pieces, …] of the terms [length, pieces, …] in the used slots.
func (l *layout) pieceSums(terms tensor.Value) tensor.Value {
	return shortSum(masked(terms, l.used.Gt(tensor.Iota(tensor.I32, 0, l.length, l.pieces))), 0)
}

// cellSums returns the sums [cells, …] of the pieces x [pieces, …] of each cell, however unequal their numbers are.
//
// The pieces are divided into aligned blocks. A block's sum includes only the pieces of the cell that its last piece
// belongs to. That leaves each cell fewer than fanIn pieces, those after its last block, and a range of consecutive
// blocks, which are treated as the pieces were.
func (l *layout) cellSums(x tensor.Value) tensor.Value {
	cells, shift := l.bounds.Dim(0)-1, log2(fanIn)
	begin, end := l.bounds.Slice(0, 0, cells), l.bounds.Slice(0, 1, cells+1)
	first := l.bounds.Take(l.cell, 0) // for each element of x, the first of its cell
	var left tensor.Value             // [fanIn, cells, …]
	for {
		at := end.And(-fanIn).Add(tensor.Iota(tensor.I32, 0, fanIn, cells))
		isOwn := at.Ge(begin).And(at.Lt(end))
		own := masked(x.Take(tensor.Select(isOwn, at, 0), 0), isOwn) // the others all read one cached element
		if left.IsValid() {
			own = own.Add(left)
		}
		left = own
		blocks := x.Dim(0) / fanIn
		if blocks == 0 {
			return shortSum(left, 0)
		}
		first = first.SliceStep([]int{fanIn - 1}, []int{blocks * fanIn}, []int{fanIn})
		firstInBlock := first.Sub(count(x, blocks).Mul(fanIn))
		isOfLast := firstInBlock.ExpandDims(1).Le(tensor.Iota(tensor.I32, 1, blocks, fanIn))
		x = x.Slice(0, 0, blocks*fanIn).Reshape(slices.Concat([]int{blocks, fanIn}, x.Shape()[1:])...)
		x = shortSum(masked(x, isOfLast), 1)
		first, begin, end = first.Shr(shift), begin.Shr(shift), end.Shr(shift)
	}
}

// levelSums returns the sums [levels, …] of the terms [length, pieces, …] of each level of a factor.
func (l *layout) levelSums(terms tensor.Value, of factor) tensor.Value {
	x := l.cellSums(l.pieceSums(terms))
	var digits, others []int
	for i, other := range l.factors {
		if digits = append(digits, other.digits()); other != of {
			others = append(others, i)
		}
	}
	if len(others) > 0 {
		x = x.Reshape(slices.Concat(digits, x.Shape()[1:])...).Sum(others...)
	}
	return x.Slice(0, 1, 1+of.levels)
}
