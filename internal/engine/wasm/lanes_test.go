package wasm_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// lengths of the loops of lanes: some are done while others go on.
var lengths = []float64{1, 4, 2, 3}

// climb makes steps along the gradient of a regression, as many as n says.
func climb(x, y, group, beta, effects, n tensor.Value) []tensor.Value {
	type state struct{ I, Sum, Beta, Effects tensor.Value }
	end := tensor.While(state{tensor.In(beta, 0.0), tensor.ZerosLike(n), beta, effects},
		func(s state) tensor.Value { return s.I.Lt(n) },
		func(s state) state {
			r := regression(x, y, group, s.Beta, s.Effects)
			return state{s.I.Add(1), s.Sum.Add(r[0]), s.Beta.Add(r[1].Mul(1e-3)), s.Effects.Add(r[2].Mul(1e-3))}
		})
	return tensor.Flatten(end)
}

// TestLanesShareRows: the gradients of several chains, computed lane by lane, read the data in one pipeline; where few chains go on,
// those of each come from a pipeline alone. Neither changes a bit, wherever pipelines pause.
func TestLanesShareRows(t *testing.T) {
	defer wasm.LowerLimits()()
	r := rand.New(rand.NewPCG(5, 6))
	for _, rows := range []int{16, 35} {
		args := []*tensor.Array{random(r, rows, 6), random(r, rows), indices(r, rows, 5), random(r, 6), random(r, 5), random(r)}
		var in []tensor.Param
		for _, a := range args {
			in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
		}
		f, err := tensor.Trace("climb", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return climb(v[0], v[1], v[2], v[3], v[4], v[5]) })
		if err != nil {
			t.Fatal(err)
		}
		g, err := vmap.ByLane(f, len(lengths), []bool{false, false, false, true, true, true}, 10)
		if err != nil {
			t.Fatal(err)
		}
		args[3], args[4] = random(r, 6, len(lengths)), random(r, 5, len(lengths))
		args[5] = tensor.ArrayOf(tensor.F64, []int{len(lengths)}, lengths)
		sameBits(t, "lanes", g, args)
		restore := wasm.WithoutMachineCode() // for which loops are split
		one, err := wasm.Pipelines(f)
		if err != nil {
			t.Fatal(err)
		}
		got, err := wasm.Pipelines(g)
		restore()
		if want := slices.Max(one); err != nil || len(got) != 2 || got[0] < len(lengths)*want || got[1] < want {
			t.Errorf("%d rows: pipelines of %v stages for %d lanes, %v; want two, of %[3]d times %d and of %[5]d", rows, got, len(lengths), err, want)
		}
	}
}

// TestShortFolds: the largest, the least and the product of short rows are those of the reference, with all kinds of numbers in them.
func TestShortFolds(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	odd := []float64{math.NaN(), math.Inf(1), math.Inf(-1), math.Copysign(0, -1), 0}
	for _, columns := range []int{2, 3, 4, 7, 16, 17} {
		x := random(r, 4, 61, columns)
		for i := range x.Bits {
			if r.IntN(6) == 0 {
				x.Bits[i] = math.Float64bits(odd[r.IntN(len(odd))])
			}
		}
		f, err := tensor.Trace("fold", tensor.F64, []tensor.Param{{Name: "x", DType: x.DType, Shape: x.Shape}}, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{v[0].MaxOver(2), v[0].MinOver(2), v[0].Prod(2)}
		})
		if err != nil {
			t.Fatal(err)
		}
		sameBits(t, "fold", f, []*tensor.Array{x})
	}
}
