package reduce

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestHoistRows checks that the two programs compute the original result, and that no invariant per-row function
// remains in the second.
func TestHoistRows(t *testing.T) {
	const rows = 600
	x := make([]float64, rows)
	for i := range x {
		x[i] = 1 + float64(i%17)
	}
	in := []tensor.Param{{Name: "q", DType: tensor.F64}, {Name: "scale", DType: tensor.F64}, {Name: "x", DType: tensor.F64, Shape: []int{rows}}}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[2].Log().Mul(v[0]).Exp().Mul(v[1]).Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	before, rest, err := HoistRows(f, 1)
	if err != nil || before == nil {
		t.Fatal(before, err)
	}
	for _, n := range rest.Body.Nodes {
		if n.Op == tensor.OpLog {
			t.Error("the logarithm of the rows is computed each time")
		}
	}
	scalar := func(x float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, nil, []float64{x}) }
	data := tensor.ArrayOf(tensor.F64, []int{rows}, x)
	run := func(f *tensor.Func, in ...*tensor.Array) []*tensor.Array {
		out, err := eval.Run(f, in)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	ready := run(before, scalar(0), scalar(2), data)
	for _, q := range []float64{0, 0.5, -2} {
		want := run(f, scalar(q), scalar(2), data)[0].Float64s()[0]
		got := run(rest, append(append([]*tensor.Array{scalar(q), scalar(2)}, ready...), data)...)[0].Float64s()[0]
		if math.Abs(got-want) > 1e-12*math.Abs(want) {
			t.Errorf("at %v: %v, want %v", q, got, want)
		}
	}
}
