package fitted

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// bytesPerValue is the peak memory of a run in memory for each value that rowValues counts: eight copies of a number.
// It is tuned: the logistic regression of the benchmark suite tall takes 52.
const bytesPerValue = 64

// RunBytes estimates the peak memory of a run that holds all its rows, given its log density.
func RunBytes(logDensity *tensor.Func, rows int) int64 {
	return bytesPerValue * rowValues(logDensity, rows)
}

// rowValues counts the elements of the arrays over the rows that a run precomputes, such as spline bases: those that
// depend only on the data, and are combined with the position, which is the first parameter of f.
func rowValues(f *tensor.Func, rows int) (count int64) {
	varies := map[*tensor.Node]bool{f.Body.Params[0].Node(): true}
	counted := map[tensor.Value]bool{}
	for _, n := range f.Body.Nodes {
		inputs := n.Inputs()
		if !slices.ContainsFunc(inputs, func(x tensor.Value) bool { return varies[x.Node()] }) {
			continue
		}
		varies[n] = true
		for _, x := range inputs {
			if !varies[x.Node()] && !counted[x] && slices.Contains(x.Shape(), rows) {
				counted[x] = true
				count += int64(x.Size())
			}
		}
	}
	return count
}
