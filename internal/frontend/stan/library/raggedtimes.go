package library

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// PadTimes makes ragged output times among the arguments of an ODE solver rectangular, by repeating the last time. Subjects
// with different numbers of records then share one copy of the solver. It returns the lengths of the solution, or nil if it
// has changed nothing.
func PadTimes(s *values.State, name string, a []*values.Value) (lengths *values.Value) {
	const times = 2 // after the initial state and time
	if !slices.Contains(odeSolvers, strings.TrimSuffix(name, "_tol")) || a[times].Lengths == nil {
		return nil
	}
	lengths = a[times].Lengths
	at := &values.Value{Type: syntax.ArrayOf(syntax.Of(syntax.Int), 1), Shape: a[times].Shape, Lanes: lengths.Lanes}
	for lane, n := range lengths.Numbers {
		if !lengths.Lanes.IsActive(lane) {
			n = 1
		} else if n < 1 { // an error, which the solver reports
			return nil
		}
		for k := range at.Shape[0] {
			at.Numbers = append(at.Numbers, min(float64(k+1), n))
		}
	}
	a[times] = indexValue(s, a[times].WithLengths(nil), values.Index{Value: at})
	return lengths
}
