package pass

import (
	"math/bits"
	"slices"
)

// Range is the shards from From up to, but not including, Until.
type Range struct{ From, Until int }

// List returns the shards.
func (r Range) List() []int {
	out := make([]int, r.Until-r.From)
	for i := range out {
		out[i] = r.From + i
	}
	return out
}

// within returns the part of an ascending list that is in the range.
func (r Range) within(list []int) []int {
	from, _ := slices.BinarySearch(list, r.From)
	until, _ := slices.BinarySearch(list, r.Until)
	return list[from:until]
}

// unitsPerShare bounds the imbalance of a division by its inverse.
const unitsPerShare = 16

// Divide divides count shards in proportion to positive weights. Each share is one range, so that machines decode different
// row groups however large those are. It begins at a multiple of a power of two, so that it is a few subtrees of a sum.
func Divide(count int, weights []int) []Range {
	total := 0
	for _, w := range weights {
		total += w
	}
	smallest := count * slices.Min(weights) / total
	unit := 1 << (bits.Len(uint(max(1, smallest/unitsPerShare))) - 1)
	out := make([]Range, len(weights))
	from, sum := 0, 0
	for i, w := range weights {
		sum += w
		out[i] = Range{From: from, Until: count * sum / total / unit * unit}
		from = out[i].Until
	}
	out[len(out)-1].Until = count
	return out
}
