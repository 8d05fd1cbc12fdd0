// Package sliding traces sliding dot products, that is, one-dimensional cross-correlations, as products with a Toeplitz
// matrix (ADR 0100). They consist of ordinary operations, so they have all derivatives and run on every engine.
package sliding

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// MinSize is the number of weights, and of results, from which Correlate is faster than gathering every window. It is
// tuned on bench/gradients/adstock.stan.
const MinSize = 16

// tileWidth is the number of columns that the engine's matrix product computes at once.
const tileWidth = 16

// Correlate returns y[…, t] = Σ w[…, k] · x[…, first+t+k] for 0 ≤ t < count, where x is 0 beyond its ends. The leading
// axes of x and w are equal, and no size is 0. All elements must be finite, since they also meet the zeros of the
// Toeplitz matrix: see Finite.
//
// A block of b consecutive results is one window of x times a Toeplitz matrix of b columns, which all blocks share. With
// b of the order of √count, only about 2·√count windows are copied. A short kernel limits b, since each column has b zeros.
func Correlate(x, w tensor.Value, first, count int) tensor.Value {
	ideal := min(math.Sqrt(float64(2*count)), float64(w.Dim(-1))/3)
	block := tileWidth * max(1, int(math.Round(ideal/tileWidth)))
	blocks := (count + block - 1) / block
	span := (w.Dim(-1) + 2*(block-1)) / block // the blocks of x in a window

	rows := reshapeLast(section(x, first, (blocks+span-1)*block), 1, blocks+span-1, block)
	at := tensor.Iota(tensor.I32, 0, blocks, span).Add(tensor.Iota(tensor.I32, 1, blocks, span))
	windows := reshapeLast(rows.Take(at, -2), 3, blocks, span*block)

	// With the terms on the last axes, both adjoints add in index order too, which is faster than lanes for short sums.
	dims := &tensor.DotDims{ContractA: []int{x.Rank()}, ContractB: []int{x.Rank()}, Order: tensor.SumIndex}
	for axis := range x.Rank() - 1 {
		dims.BatchA, dims.BatchB = append(dims.BatchA, axis), append(dims.BatchB, axis)
	}
	y := tensor.Emit(tensor.OpDot, &tensor.Attr{Dot: dims}, windows, toeplitz(w, block, span*block))
	return reshapeLast(y, 2, blocks*block).Slice(-1, 0, count)
}

// toeplitz returns the matrix that has w[…, j-i] in row i and column j, and zeros elsewhere. Each row must have room
// for all of w. Reading copies of length columns+1 in pieces of length columns shifts each by one more element.
func toeplitz(w tensor.Value, rows, columns int) tensor.Value {
	batch := w.Shape()[:w.Rank()-1]
	copies := section(w, 0, columns+1).ExpandDims(-2).BroadcastTo(slices.Concat(batch, []int{rows, columns + 1})...)
	flat := reshapeLast(copies, 2, rows*(columns+1)).Slice(-1, 0, columns*rows)
	return reshapeLast(flat, 1, rows, columns)
}

// Finite returns x with zeros for its infinite and NaN elements, and their running count along the last axis, which has
// one more element. The range [i, j) of x is finite if the counts at i and j are equal.
func Finite(x tensor.Value) (finite, counts tensor.Value) {
	ok := x.IsFinite()
	counts = ok.Not().Convert(x.DType()).Cumsum(-1)
	return tensor.Select(ok, x, 0.0), section(counts, -1, x.Dim(-1)+1)
}

// section returns x[…, first:first+size], where x is 0 beyond its ends.
func section(x tensor.Value, first, size int) tensor.Value {
	last := x.Rank() - 1
	low, high := make([]int, x.Rank()), make([]int, x.Rank())
	low[last] = max(0, -first)
	high[last] = max(0, first+size-x.Dim(last))
	return x.Pad(0.0, low, high).Slice(last, first+low[last], first+low[last]+size)
}

// reshapeLast gives the last axes of x another shape.
func reshapeLast(x tensor.Value, axes int, shape ...int) tensor.Value {
	return x.Reshape(slices.Concat(x.Shape()[:x.Rank()-axes], shape)...)
}
