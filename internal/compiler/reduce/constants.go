package reduce

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// LiftConstants turns the small floating-point constants of f into additional parameters, and returns their values.
// Programs that differ only in such constants, like a row count or a data-dependent prior scale, then become identical.
// f should already be simplified, so that the optimizations its constants allow have been applied.
func LiftConstants(f *tensor.Func) (*tensor.Func, []*tensor.Array, error) {
	var data []*tensor.Array
	made := map[*tensor.Node]func(*emission) tensor.Value{}
	for _, n := range f.Body.Nodes {
		if n.Op != tensor.OpConst || n.DType != f.Float || n.Attr.Array == nil || len(n.Attr.Array.Bits) > maxHoistedSize {
			continue
		}
		if a, at := n.Attr.Array, len(data); isFinite(a) && slices.ContainsFunc(a.Float64s(), isLiftable) {
			data, made[n] = append(data, a), func(e *emission) tensor.Value { return e.data[at] }
		}
	}
	g, err := rewritten(f, data, made)
	return g, data, err
}

// isLiftable reports whether x is not one of the common constants that an engine may optimize for.
func isLiftable(x float64) bool { return !slices.Contains([]float64{0, 0.5, 1, 2}, math.Abs(x)) }
