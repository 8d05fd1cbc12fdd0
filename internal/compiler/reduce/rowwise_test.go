package reduce

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestChainOfSums checks that the analysis keeps to its budget where each sum depends on all earlier ones.
func TestChainOfSums(t *testing.T) {
	const rows, sums = 8, 1000
	y := tensor.NewArray(tensor.F64, []int{rows})
	in := []tensor.Param{{DType: tensor.F64}, {DType: tensor.F64, Shape: y.Shape}}
	f, err := tensor.Trace("chain", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		x := v[1].Mul(v[0])
		for range sums {
			x = x.Div(x.Sum()).Add(v[1])
		}
		return []tensor.Value{x}
	})
	if err != nil {
		t.Fatal(err)
	}
	s, w := newSource(f, func(int) *tensor.Array { return y }), &rewriter{float: f.Float}
	for _, n := range f.Body.Nodes {
		if s.isSum(n) {
			w.sum(s, n)
		}
		if s.work > 2*baseWork {
			t.Fatalf("the work is %d at instruction %d of %d", s.work, n.ID, len(f.Body.Nodes))
		}
	}
	if !s.exhausted() {
		t.Errorf("the work is only %d, so the budget is not tested", s.work)
	}
}
