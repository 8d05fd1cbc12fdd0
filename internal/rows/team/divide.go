package team

import (
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/internal/rows/pass"
)

// within returns the part of an ascending list that is in a range.
func within(list []int, r pass.Range) []int {
	from, _ := slices.BinarySearch(list, r.From)
	until, _ := slices.BinarySearch(list, r.Until)
	return list[from:until]
}

// unitsPerShare bounds the imbalance of a division by its inverse.
const unitsPerShare = 16

// Divide divides count shards in proportion to weights. Each share is one range of whole leaves, so that machines decode different
// row groups however large those are. It begins at a multiple of a power of two, so that it is a few subtrees of a sum.
func Divide(count int, weights []int) []pass.Range {
	return divide(count, pass.LeafShards(count), weights)
}

// divide is Divide for leaves of a given length.
func divide(count, length int, weights []int) []pass.Range {
	total := 0
	for _, w := range weights {
		total += w
	}
	leaves := (count + length - 1) / length
	smallest := leaves * slices.Min(weights) / total
	unit := 1 << (bits.Len(uint(max(1, smallest/unitsPerShare))) - 1) // in leaves
	out := make([]pass.Range, len(weights))
	from, sum := 0, 0
	for i, w := range weights {
		sum += w
		out[i] = pass.Range{From: from, Until: min(count, leaves*sum/total/unit*unit*length)}
		from = out[i].Until
	}
	out[len(out)-1].Until = count
	return out
}
