package wasm_test

import (
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestUpdatesInLoops: steps of a loop that change a few elements of a large array, whose old elements are needed again: at the next step, or later in the same one.
func TestUpdatesInLoops(t *testing.T) {
	const n, steps = 9000, 5
	r := rand.New(rand.NewPCG(9, 10))
	args := []*tensor.Array{random(r, n), random(r, steps), indices(r, steps, n)}
	var in []tensor.Param
	for _, a := range args {
		in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
	}
	type step struct{ Noise, At tensor.Value }
	for name, body := range map[string]func(k, noise, at tensor.Value) (next, y tensor.Value){
		"from outside": nil,
		"old after new": func(k, noise, at tensor.Value) (tensor.Value, tensor.Value) {
			next := k.ScatterAdd(0, at, noise)
			return next, next.Sum().Sub(k.Sum())
		},
		"block": func(k, noise, at tensor.Value) (tensor.Value, tensor.Value) {
			next := k.DynamicUpdate(noise, at.At(0))
			return next, next.Exp().Sum().Mul(k.Sum())
		},
		"elements": func(k, noise, at tensor.Value) (tensor.Value, tensor.Value) {
			return k, k.Scatter(0, at, noise).Square().Sum()
		},
	} {
		f, err := tensor.Trace(name, tensor.F64, in, func(v []tensor.Value) []tensor.Value {
			last, ys := tensor.Scan(v[0], step{v[1], v[2]}, func(k tensor.Value, s step) (tensor.Value, tensor.Value) {
				noise, at := s.Noise.Reshape(1), s.At.Reshape(1)
				if body == nil {
					return k, v[0].ScatterAdd(0, at, noise).Square().Sum()
				}
				return body(k, noise, at)
			})
			return []tensor.Value{last, ys}
		})
		if err != nil {
			t.Fatal(err)
		}
		sameBits(t, name, f, args)
	}
}

// TestRowToRow: a row that a branch of a loop copies within its array leaves the array where it is.
func TestRowToRow(t *testing.T) {
	const n, width, steps = 500, 10, 9
	r := rand.New(rand.NewPCG(11, 12))
	args := []*tensor.Array{random(r, n*width), indices(r, steps, n)}
	in := []tensor.Param{{Name: "rows", DType: args[0].DType, Shape: args[0].Shape}, {Name: "at", DType: args[1].DType, Shape: args[1].Shape}}
	memory := func(name string, change func(row tensor.Value) tensor.Value) int {
		f, err := tensor.Trace(name, tensor.F64, in, func(v []tensor.Value) []tensor.Value {
			last, ys := tensor.Scan(v[0].Reshape(n, width).Neg(), v[1], func(k, at tensor.Value) (tensor.Value, tensor.Value) {
				next := tensor.Cond(at.Gt(n/3), func() tensor.Value { return k.SetRow(at.Div(2), change(k.Row(at))) }, func() tensor.Value { return k })
				return next, next.Row(at.Div(2)).Sum()
			})
			return []tensor.Value{last.Sum(), ys}
		})
		if err != nil {
			t.Fatal(err)
		}
		sameBits(t, name, f, args)
		bytes, err := wasm.Memory(f)
		if err != nil {
			t.Fatal(err)
		}
		return bytes
	}
	if copied, computed := memory("copied", func(v tensor.Value) tensor.Value { return v }), memory("computed", tensor.Value.Neg); copied > computed+8*n*width/2 {
		t.Errorf("%d bytes, and %d where the row is computed", copied, computed)
	}
}

// TestMaskedIndices checks that a masked index is still clamped if the mask doesn't keep it within the axis.
func TestMaskedIndices(t *testing.T) {
	const n = 8
	at := tensor.ArrayOf(tensor.I32, []int{6}, []float64{3, -1, 7, 8, -12, 1 << 30})
	args := []*tensor.Array{random(rand.New(rand.NewPCG(13, 14)), n), at}
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{n}}, {Name: "at", DType: at.DType, Shape: at.Shape}}
	for _, mask := range []int{n - 1, n, 2*n - 1, -2} {
		f, err := tensor.Trace("masked", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
			last, ys := tensor.Scan(v[0], v[1], func(x, at tensor.Value) (tensor.Value, tensor.Value) {
				i := at.And(mask)
				return x.SetRow(i, x.Row(i).Add(1)), x.DynamicSlice([]any{i}, 2)
			})
			return []tensor.Value{last, ys}
		})
		if err != nil {
			t.Fatal(err)
		}
		sameBits(t, f.Name, f, args)
	}
}
