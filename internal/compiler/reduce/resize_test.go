package reduce

import (
	"math/rand/v2"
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

// TestResizeRandomPrograms checks that whatever Resize accepts computes the first rows of the original program.
func TestResizeRandomPrograms(t *testing.T) {
	const rows, fewer, seed = 7, 4, 1
	steps := []func(v, b, group tensor.Value) tensor.Value{
		func(v, b, _ tensor.Value) tensor.Value { return v.Mul(b).Sigmoid() },
		func(v, b, _ tensor.Value) tensor.Value { return v.Add(v.Dot(b).Reshape(rows, 1)) },
		func(v, b, group tensor.Value) tensor.Value { return v.Mul(b.At(group).Reshape(rows, 1)) },
		func(v, _, _ tensor.Value) tensor.Value { return v.Sub(v.Sum(1).Reshape(rows, 1)) },
		func(v, b, _ tensor.Value) tensor.Value { return v.MatMul(b.BroadcastTo(3, 3)) },
		func(v, b, _ tensor.Value) tensor.Value { return v.Take(b.Abs().Convert(tensor.I32), 1) },
		func(v, _, _ tensor.Value) tensor.Value { return v.Reshape(rows, 3, 1).Sum(2) },
		// The others mix rows.
		func(v, _, _ tensor.Value) tensor.Value { return v.Sub(v.Sum(0)) },
		func(v, _, group tensor.Value) tensor.Value { return v.At(group) },
		func(v, _, _ tensor.Value) tensor.Value { return v.Reshape(3, rows).Transpose(1, 0) },
	}
	in := []tensor.Param{{Name: "b", DType: tensor.F64, Shape: []int{3}}, {Name: "group", DType: tensor.I32, Shape: []int{rows}}, {Name: "x", DType: tensor.F64, Shape: []int{rows, 3}}}
	r, x := rand.New(rand.NewPCG(seed, 0)), make([]float64, 3*rows)
	for i := range x {
		x[i] = r.NormFloat64()
	}
	run := func(f *tensor.Func, n int) []float64 {
		out, err := eval.Run(f, []*tensor.Array{
			tensor.ArrayOf(tensor.F64, []int{3}, []float64{0.5, -1, 2}),
			tensor.ArrayOf(tensor.I32, []int{n}, []float64{2, 0, 1, 1, 2, 0, 0}[:n]), tensor.ArrayOf(tensor.F64, []int{n, 3}, x[:3*n]),
		})
		if err != nil {
			t.Fatal(err)
		}
		return out[0].Float64s()
	}
	for range 200 {
		chosen := []int{r.IntN(len(steps)), r.IntN(len(steps)), r.IntN(len(steps))}
		f, err := tensor.Trace("f", tensor.F64, in, func(args []tensor.Value) []tensor.Value {
			v := args[2]
			for _, k := range chosen {
				v = steps[k](v, args[0], args[1])
			}
			return []tensor.Value{v}
		})
		if err != nil {
			t.Fatal(err)
		}
		g := Resize(f, 1, fewer)
		if mixes := slices.Max(chosen) >= len(steps)-3; mixes != (g == nil) {
			t.Errorf("seed %d, steps %v: resized is %v", seed, chosen, g != nil)
		} else if !mixes && !slices.Equal(run(g, fewer), run(f, rows)[:3*fewer]) {
			t.Errorf("seed %d, steps %v: other results for fewer rows", seed, chosen)
		}
	}
}
