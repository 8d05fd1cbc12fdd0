package sparse

import (
	"math/bits"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// maxUnrolledLevels is the most levels that are traced one by one. Each is a pass of its own in the compiled program.
const maxUnrolledLevels = 8

// Substitute traces a sparse triangular solve, and returns x after
//
//	for k ascending (descending if reverse) { x[to[k]] -= n[k] * x[from[k]] }
//
// n and the I32 vectors to and from are in the order that Schedule returned, and levels is its second result. For
// SolveLower, to holds the rows and from the columns; for SolveUpper they are swapped and reverse is true. It is not
// meant to be differentiated: the transpose of one solve is the other.
func Substitute(x, n, to, from tensor.Value, levels []int, reverse bool) tensor.Value {
	count := len(levels) - 1
	if count > maxUnrolledLevels {
		return substituteInOrder(x, []tensor.Value{n, to, from}, reverse)
	}
	for k := range count {
		if reverse {
			k = count - 1 - k
		}
		level := func(v tensor.Value) tensor.Value { return v.Slice(0, levels[k], levels[k+1]) }
		x = x.ScatterAdd(0, level(to), level(n).Mul(x.Take(level(from), 0)).Neg())
	}
	return x
}

// unroll is the number of entries in one step of the sequential loop, which share its counter and its test. With
// more, their indices no longer fit in the registers of amd64.
const unroll = 4

// substituteInOrder applies the entries (n, to and from) one after the other.
func substituteInOrder(x tensor.Value, entries []tensor.Value, reverse bool) tensor.Value {
	// Engines clamp every index, which costs as much as the rest of the loop, unless they can see that it is in range.
	// With x padded to a power of two, a mask shows that in one instruction.
	size, total := x.Dim(0), entries[0].Dim(0)
	x = x.Pad(0, []int{0}, []int{1<<bits.Len(uint(size-1)) - size})
	whole, rest := tensor.Span{To: total - total%unroll}, tensor.Span{From: total - total%unroll, To: total}
	if reverse {
		x = scanEntries(x, entries, rest, 1, true)
	}
	x = scanEntries(x, entries, whole, unroll, reverse)
	if !reverse {
		x = scanEntries(x, entries, rest, 1, false)
	}
	return x.Slice(0, 0, size)
}

// scanEntries traces a loop over a span of the entries, width at a time. The length of x is a power of two.
func scanEntries(x tensor.Value, entries []tensor.Value, span tensor.Span, width int, reverse bool) tensor.Value {
	steps := (span.To - span.From) / width
	if steps == 0 {
		return x
	}
	var rows []tensor.Value
	for _, v := range entries {
		rows = append(rows, v.Slice(0, span.From, span.To).Reshape(steps, width))
	}
	end, _ := tensor.ScanN([]tensor.Value{x}, rows, steps, reverse, func(carry, row []tensor.Value) (_, _ []tensor.Value) {
		x, mask := carry[0], x.Dim(0)-1
		for k := range width {
			if reverse {
				k = width - 1 - k
			}
			n, to, from := row[0].At(k), row[1].At(k).And(mask), row[2].At(k).And(mask)
			x = x.SetRow(to, x.Row(to).Sub(n.Mul(x.Row(from))))
		}
		return []tensor.Value{x}, nil
	})
	return end[0]
}
