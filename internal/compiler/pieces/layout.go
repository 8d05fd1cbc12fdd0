package pieces

// This file sorts rows by level and cuts them into pieces. All of it depends on the indices alone.

import (
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// factor assigns rows to levels.
type factor struct {
	index  tensor.Value // i32[rows]
	levels int
}

// digits returns the number of the factor's values in a key: one for indices below 0, its levels, and one for those beyond.
func (x factor) digits() int { return x.levels + 2 }

const (
	// longestPiece keeps a piece's sum in one thread. From 32 terms on, XLA divides a sum among the threads of a warp.
	longestPiece = 16
	// shortestPiece is the length for the thinnest levels.
	shortestPiece = 4
	// piecesPerCell is the mean that longer pieces must leave to a cell. Each cell has one spare piece, so that bounds the
	// padding at a quarter.
	piecesPerCell = 4
	// rowsPerCombination is the mean that the combinations of several factors must have to share a layout. Their padding and
	// their sums of pieces then cost less than another pass over the rows.
	rowsPerCombination = 256
)

// combine groups factors so that those with few levels share a layout, and so one pass over the rows.
func combine(factors []factor, rows int) (groups [][]factor) {
	slices.SortStableFunc(factors, func(a, b factor) int { return a.levels - b.levels })
	cells := 0
	for _, x := range factors {
		if cells *= x.digits(); cells == 0 || cells > rows/rowsPerCombination {
			groups, cells = append(groups, nil), x.digits()
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], x)
	}
	return groups
}

// layout is the rows in pieces. A cell is a combination of the factors' digits, in row-major order. Every row is in one
// piece, and the pieces of a cell are consecutive.
type layout struct {
	factors        []factor
	length, pieces int

	rows   tensor.Value // i32[length, pieces]: the row in each slot, and any row in the unused ones
	used   tensor.Value // i32[pieces]: the slots from this one on are unused
	cell   tensor.Value // i32[pieces]
	bounds tensor.Value // i32[cells+1]: the first piece of each cell, and the number of pieces
}

func newLayout(factors []factor) *layout {
	key, cells := tensor.ZerosLike(factors[0].index), 1
	for _, x := range factors {
		key = key.Mul(x.digits()).Add(x.index.Clamp(-1, x.levels).Add(1))
		cells *= x.digits()
	}
	rows := key.Dim(0)
	l := &layout{factors: factors, length: longestPiece}
	for l.length > shortestPiece && rows < piecesPerCell*l.length*cells {
		l.length /= 2
	}
	// A cell that begins at sorted row s begins at piece s/length + cell. Its c rows thus get more than c/length pieces.
	l.pieces = rows/l.length + cells
	order := radixOrder(key, bits.Len(uint(cells-1)))
	starts := countBelow(key.Take(order, 0), count(key, cells+1))
	l.bounds = starts.Shr(log2(l.length)).Add(count(key, cells+1))
	l.cell = countBelow(l.bounds, count(key, l.pieces).Add(1)).Sub(1)
	first := count(key, l.pieces).Sub(l.bounds.Take(l.cell, 0)).Mul(l.length).Add(starts.Take(l.cell, 0))
	l.used = starts.Take(l.cell.Add(1), 0).Sub(first)
	l.rows = order.Take(first.Add(tensor.Iota(tensor.I32, 0, l.length, l.pieces)), 0)
	return l
}

// index returns a factor's index in each piece, i32[pieces]. One that is out of range is -1 or the number of levels.
func (l *layout) index(of int) tensor.Value {
	digit := l.cell
	for _, x := range l.factors[of+1:] {
		digit = digit.Div(x.digits())
	}
	if of > 0 {
		digit = digit.Rem(l.factors[of].digits())
	}
	return digit.Sub(1)
}

// count returns 0 … n-1 in the trace of v.
func count(v tensor.Value, n int) tensor.Value { return tensor.In(v, tensor.Iota(tensor.I32, 0, n)) }

// log2 is the logarithm of a power of two.
func log2(n int) int { return bits.TrailingZeros(uint(n)) }

// radixOrder returns the stable order of keys of width bits. It partitions by one bit at a time, since XLA's own
// sort takes tens of seconds to compile.
func radixOrder(key tensor.Value, width int) tensor.Value {
	type carry struct{ Bit, Order tensor.Value }
	n := key.Dim(0)
	return tensor.While(carry{tensor.In(key, 0), count(key, n)},
		func(c carry) tensor.Value { return c.Bit.Lt(width) },
		func(c carry) carry {
			bit := key.Take(c.Order, 0).Shr(c.Bit).And(1)
			ones := bit.Cumsum(0)
			to := tensor.Select(bit.Eq(1), ones.Sub(ones.At(-1)).Add(n-1), count(key, n).Sub(ones))
			return carry{c.Bit.Add(1), tensor.ZerosLike(key).ScatterAdd(0, to, c.Order)}
		}).Order
}

// countBelow returns for each limit the number of smaller elements in an ascending vector, by binary search.
func countBelow(ascending, limits tensor.Value) tensor.Value {
	type carry struct{ Step, Count tensor.Value }
	n := ascending.Dim(0)
	return tensor.While(carry{tensor.In(limits, 1<<(bits.Len(uint(n))-1)), tensor.ZerosLike(limits)},
		func(c carry) tensor.Value { return c.Step.Gt(0) },
		func(c carry) carry {
			more := c.Count.Add(c.Step).Min(n)
			return carry{c.Step.Shr(1), tensor.Select(ascending.Take(more.Sub(1), 0).Lt(limits), more, c.Count)}
		}).Count
}
