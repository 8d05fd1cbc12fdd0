package density

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestChooseRows checks that a sample of all rows has each once, and that periodic data do not bias a smaller one.
func TestChooseRows(t *testing.T) {
	for n := range 4 {
		if got := chooseRows(n, n); !slices.Equal(got, []int{0, 1, 2}[:n]) {
			t.Errorf("all of %d rows: %v", n, got)
		}
	}
	odd := 0.0
	for i, row := range chooseRows(20_000, 2000) {
		if row/10 != i {
			t.Fatalf("row %d is not in interval %d", row, i)
		}
		odd += float64(row % 2)
	}
	if math.Abs(odd-1000) > 4*math.Sqrt(2000*0.25) {
		t.Errorf("%v of 2000 rows are odd", odd)
	}
}

// TestPromoteFunc promotes a loop, an iota, bitcasts and a custom derivative, which is deliberately not the true one.
func TestPromoteFunc(t *testing.T) {
	type values = []tensor.Value
	in := []tensor.Param{{Name: "x", DType: tensor.F32}, {Name: "y", DType: tensor.F32}}
	f, err := tensor.Trace("f", tensor.F32, in, func(v values) values {
		square := tensor.CustomVJP("square", v[:1],
			func(a values) values { return values{a[0].Square()} },
			func(a, _, ct values) values { return values{a[0].Mul(ct[0]).Mul(5)} })[0]
		sum, _ := tensor.Scan(square, tensor.In(v[0], tensor.Iota(tensor.F32, 0, 3)), func(sum, i tensor.Value) (tensor.Value, tensor.Value) {
			return sum.Add(i.Mul(v[0])), i
		})
		return values{sum.Add(v[1].Bitcast(tensor.U32).And(uint32(math.MaxInt32)).Bitcast(tensor.F32))}
	})
	if err == nil {
		f, err = PromoteFunc(f, 1)
	}
	if err == nil {
		f, err = bundle.WithGradient(f, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{0.1}), tensor.ArrayOf(tensor.F32, nil, []float64{-2})})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{0.01 + 0.3 + 2, 0.5 + 3} {
		if got := out[i].Float64s()[0]; !(math.Abs(got-want) < 1e-14) {
			t.Errorf("result %d is %v, want %v", i, got, want)
		}
	}
}

func TestDropParams(t *testing.T) {
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{1}}, {Name: "rows", DType: tensor.F64, Shape: []int{100}}}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[1].Mul(v[0]), v[0].Mul(2)} })
	if err == nil {
		f, _, err = dropParams(f, 1)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, []*tensor.Array{vec.Vector([]float64{3})})
	if err != nil || !math.IsNaN(out[0].Float64s()[0]) || out[1].Float64s()[0] != 6 {
		t.Errorf("got %v, %v, want NaN and 6", out, err)
	}
}
