package sparse

import "github.com/drey-sampler/drey/pkg/tensor"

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
		end, _ := tensor.ScanN([]tensor.Value{x}, []tensor.Value{n, to, from}, n.Dim(0), reverse,
			func(carry, entry []tensor.Value) (_, _ []tensor.Value) {
				x, n, to, from := carry[0], entry[0], entry[1], entry[2]
				return []tensor.Value{x.SetRow(to, x.Row(to).Sub(n.Mul(x.Row(from))))}, nil
			})
		return end[0]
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
