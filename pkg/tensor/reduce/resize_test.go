package reduce

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestResize checks that a resized program agrees with the original, and that programs that mix rows are rejected.
func TestResize(t *testing.T) {
	const rows = 7
	in := []tensor.Param{{Name: "b", DType: tensor.F64, Shape: []int{3}}, {Name: "group", DType: tensor.I32, Shape: []int{rows}}, {Name: "x", DType: tensor.F64, Shape: []int{rows, 3}}}
	program := func(fn func(b, group, x tensor.Value) tensor.Value) *tensor.Func {
		f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{fn(v[0], v[1], v[2])} })
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	f := program(func(b, group, x tensor.Value) tensor.Value {
		return x.Dot(b).Sigmoid().Mul(b.Sum()).Add(b.At(group)).Sub(x.Mul(b).Sum(1)).Reshape(rows, 1).BroadcastTo(rows, 2)
	})
	x, b, group := make([]float64, 3*rows), tensor.ArrayOf(tensor.F64, []int{3}, []float64{0.5, -1, 2}), []float64{2, 0, 1, 1, 2, 0, 0}
	for i := range x {
		x[i] = float64(i*i%11) / 3
	}
	run := func(f *tensor.Func, n int) []float64 {
		out, err := eval.Run(f, []*tensor.Array{b, tensor.ArrayOf(tensor.I32, []int{n}, group[:n]), tensor.ArrayOf(tensor.F64, []int{n, 3}, x[:3*n])})
		if err != nil {
			t.Fatal(err)
		}
		return out[0].Float64s()
	}
	all := run(f, rows)
	for _, n := range []int{1, 2, 5} {
		g := Resize(f, 1, n)
		if g == nil {
			t.Fatalf("no program of %d rows", n)
		}
		if got := run(g, n); !slices.Equal(got, all[:2*n]) {
			t.Errorf("%d rows: %v, want %v", n, got, all[:2*n])
		}
	}
	for name, fn := range map[string]func(b, group, x tensor.Value) tensor.Value{
		"a sum over rows":      func(_, _, x tensor.Value) tensor.Value { return x.Sub(x.Sum(0)) },
		"a running sum":        func(_, _, x tensor.Value) tensor.Value { return x.Cumsum(0) },
		"rows of other rows":   func(_, group, x tensor.Value) tensor.Value { return x.At(group) },
		"products of all rows": func(_, _, x tensor.Value) tensor.Value { return x.MatMul(x.Transpose(1, 0)) },
	} {
		if Resize(program(fn), 1, 2) != nil {
			t.Errorf("%s: there is a program of fewer rows", name)
		}
	}
}
