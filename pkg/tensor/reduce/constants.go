package reduce

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Constants returns f with its small constants of floats as further parameters, and their elements. Programs that differ in those alone then are the same: in
// a number of rows, say, or in priors that follow the data. f is simplified, so that what its constants spare is spared.
func Constants(f *tensor.Func) (*tensor.Func, []*tensor.Array, error) {
	var data []*tensor.Array
	made := map[*tensor.Node]func(*emission) tensor.Value{}
	for _, n := range f.Body.Nodes {
		if n.Op != tensor.OpConst || n.DType != f.Float || n.Attr.Array == nil || len(n.Attr.Array.Bits) > mostKept {
			continue
		}
		if a, at := n.Attr.Array, len(data); isFinite(a) && slices.ContainsFunc(a.Float64s(), isParticular) {
			data, made[n] = append(data, a), func(e *emission) tensor.Value { return e.data[at] }
		}
	}
	g, err := rewritten(f, data, made)
	return g, data, err
}

// isParticular reports whether x is none of the numbers that formulas are made of, with which an engine may know a shorter way.
func isParticular(x float64) bool { return !slices.Contains([]float64{0, 0.5, 1, 2}, math.Abs(x)) }
