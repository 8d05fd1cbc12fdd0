package marginal

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestHoist has costly terms of the data and of the second vector. Only the former may be computed in advance.
func TestHoist(t *testing.T) {
	const rows = 1000
	columns := []dataset.Column{dataset.ColumnOf("x", vec.Vector(slices.Repeat([]float64{2}, rows)))}
	in := []tensor.Param{{Name: "a", DType: tensor.F64, Shape: []int{2}}, {Name: "b", DType: tensor.F64, Shape: []int{1}}}
	f, err := tensor.Trace("f", tensor.F64, slices.Concat(in, DataParams(columns)), func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[2].Log().Mul(v[1]).Exp().Sum().Add(v[0].Sum())}
	})
	if err == nil {
		f, columns, err = hoist(f, columns)
	}
	if err != nil {
		t.Fatal(err)
	}
	if f.Body.Contains(tensor.OpLog) {
		t.Error("each call takes the logarithm of the data")
	}
	args := []*tensor.Array{vec.Vector([]float64{1, 4}), vec.Vector([]float64{3})}
	for _, c := range columns {
		args = append(args, c.Shared())
	}
	out, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := out[0].Float64s()[0], 8.0*rows+5; !(math.Abs(got-want) < 1e-8) {
		t.Errorf("got %v, want %v", got, want)
	}
}
