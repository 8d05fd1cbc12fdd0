package tensor_test

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestIndicesOfLiterals checks that indices stay integers when an array of Go numbers joins a trace, as the value of a
// conditioned site does.
func TestIndicesOfLiterals(t *testing.T) {
	f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64}}, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Add(tensor.Lift([]float64{0.5, 1.5, 2.5}).At([]int{2, 0}))}
	})
	if err != nil {
		t.Fatal(err)
	}
	program, err := eval.Compile(f)
	if err != nil {
		t.Fatal(err)
	}
	out, err := program.Run([]*tensor.Array{tensor.NewArray(tensor.F64, nil)})
	if err != nil {
		t.Fatal(err)
	}
	if got := out[0].Float64s(); !slices.Equal(got, []float64{2.5, 0.5}) {
		t.Errorf("got %v", got)
	}
}
