package pass

// This file has the rule for the leaves of a sum's tree. A leaf is a run of shards that one thread adds up in order, so that
// it clears and returns a gradient only once for all of them.

import "github.com/drey-sampler/drey/internal/format/shards"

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

// leavesPerLength is the least ratio of the number of leaves to their length. Both then grow as the square root of the rows:
// a million rows have 16 leaves of 4 shards, and ten million 77 of 8. Tuned on the model mixed of the suite tall.
const leavesPerLength = 3

// LeafShards returns the length of the longest leaf of any program over a table of count shards. It is a power of two. A
// machine must be asked for whole leaves, that is, for ranges that begin and end at its multiples or at the table's end.
func LeafShards(count int) int {
	length := 1
	for next := 2; leavesPerLength*next*next <= count; next *= 2 {
		length = next
	}
	return length
}

// rowsPerValue is the number of rows for each of a program's values beyond which a longer leaf gains under a tenth. Derived:
// clearing, returning and adding a value costs about as much as a row.
const rowsPerValue = 10

// leafLevel returns the base-2 logarithm of the length of a program's leaves. They divide those of LeafShards, so that
// narrow programs have more leaves for a machine's threads.
func leafLevel(count, width int) (level int) {
	for 1<<level < LeafShards(count) && shards.Size<<level < rowsPerValue*width {
		level++
	}
	return level
}
