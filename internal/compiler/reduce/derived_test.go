package reduce

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestLongColumnInBlocks checks that a long column has the evaluator's bits, and that its intermediate results aren't kept.
func TestLongColumnInBlocks(t *testing.T) {
	shape := []int{maxIntermediate + 1}
	numbers := make([]float64, shape[0])
	for i := range numbers {
		numbers[i] = float64(i % 997)
	}
	args := []*tensor.Array{tensor.NewArray(tensor.F64, nil), tensor.ArrayOf(tensor.F64, shape, numbers)}
	in := []tensor.Param{{Name: "position", DType: tensor.F64}, {Name: "x", DType: tensor.F64, Shape: shape}}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		x := v[1]
		return []tensor.Value{x.Sub(x.Sum()).Div(3.0).Add(x.Take(x.Convert(tensor.I32), 0))}
	})
	if err != nil {
		t.Fatal(err)
	}
	want, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	s := newSource(f, func(param int) *tensor.Array { return args[param] })
	if !slices.Equal(s.array(f.Body.Results[0]).Bits, want[0].Bits) {
		t.Error("the elements differ from the evaluator's")
	}
	for n := range s.arrays {
		if n.Op == tensor.OpSub || n.Op == tensor.OpDiv {
			t.Errorf("the result of %s is kept", n.Op)
		}
	}
}
