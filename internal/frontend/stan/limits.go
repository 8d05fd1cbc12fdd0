package stan

import (
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// Limits on what a program may ask for. Packages syntax and values have those on its text and on the sizes of values.
// docs/models/stan.md lists them all.
const (
	maxParameters = 100_000_000 // the state of one chain takes tens of gigabytes at this size
	maxIterations = 250_000_000 // of a loop, over all iterations of the vectorized loops around it
)

// exceedsLimit reports whether a recovered panic says that the program exceeds a limit.
func exceedsLimit(r any) bool {
	switch e := r.(type) {
	case *syntax.Error:
		return e.Limit
	case *values.Error:
		return e.Limit
	case *values.VectorizeError:
		return e.Limit
	}
	return false
}

// countParameters adds the elements of a parameter to the total.
func (m *interpreter) countParameters(n int) {
	if m.dimension += n; m.dimension > maxParameters {
		values.Exceed("the parameters have %d elements: the limit is %d", m.dimension, maxParameters)
	}
}

// countIterations returns the sum of a loop's lengths in the active lanes. It fails if those are too many to list.
func countIterations(lanes *values.Lanes, lengths *values.Value) int {
	total := 0.0
	for l := range lanes.Len() {
		if lanes.IsActive(l) {
			total += lengths.Scalar(l)
		}
	}
	if total > maxIterations {
		values.Exceed("a loop has %.0f iterations: the limit is %d", total, maxIterations)
	}
	values.Reserve(nil, int(total))
	return int(total)
}
