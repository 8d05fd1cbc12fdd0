package wasm_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestLoopsOfWords: what runs on eight words at a time has the bits of the evaluator, for every remainder of a vector, flat,
// by rows, and with two rows in a vector. x is F32, d F64 and i I32, all with the extremes of conversions.
func TestLoopsOfWords(t *testing.T) {
	if !native.Assembles() {
		t.Skip("skipped: this processor has no AVX2")
	}
	defer wasm.LowerLimits()()
	first := func(v tensor.Value, axis int) tensor.Value { return v.Slice(axis, 0, 1) }
	forms := map[string]func(x, d, i tensor.Value) []tensor.Value{
		"conversions": func(x, d, i tensor.Value) []tensor.Value {
			return []tensor.Value{
				d.Convert(tensor.F32), d.Convert(tensor.I32), x.Convert(tensor.I32), x.Convert(tensor.F64), i.Convert(tensor.F32), i.Convert(tensor.F64),
				d.Reverse(0).Convert(tensor.F32), i.Convert(tensor.U32), i.Gt(0).Convert(tensor.I32),
			}
		},
		"integers": func(_, _, i tensor.Value) []tensor.Value {
			j, u := first(i, -1), i.Convert(tensor.U32)
			return []tensor.Value{
				i.Mul(j).Sub(i.Neg()).Abs(), i.Min(j), i.Max(j), u.Min(uint32(7)), u.Max(uint32(7)), i.Shr(35), u.Shr(3), i.Shl(31).Not(),
				i.Le(j), i.Ge(j).Ne(i.Eq(1)), tensor.Select(i.Lt(j), i, 3),
			}
		},
		"floats": func(x, _, _ tensor.Value) []tensor.Value {
			y := first(x, 0)
			z := x.Div(first(x, -1)).Sub(y.Sqrt())
			return []tensor.Value{z.Floor(), z.Ceil(), z.Round(), z.Trunc(), x.Max(y), x.Min(y.Neg()), x.Clamp(-1.0, 1.0), z.IsFinite(), x.Sigmoid(), x.Log()}
		},
		"masks": func(x, d, _ tensor.Value) []tensor.Value {
			return []tensor.Value{tensor.Select(d.Gt(0), x, 1.0), tensor.Select(first(d, 0).Gt(0), x, 2.0), tensor.Select(first(d, -1).Gt(0), x, 3.0)}
		},
		"gathers": func(x, _, i tensor.Value) []tensor.Value {
			byRow := first(i, -1).Reshape(-1)
			return []tensor.Value{x.Reshape(-1).Take(i, 0), x.Take(byRow, 0), x.Reverse(-1).Take(byRow, 0), x.Transpose().Add(1.0)}
		},
		"reductions": func(x, _, _ tensor.Value) []tensor.Value {
			y := tensor.Select(x.Abs().Lt(10), x, 0.1)
			out := []tensor.Value{y.Sum(-1), y.Sum(0)}
			if x.Rank() > 1 {
				out = append(out, x.MaxOver(0), x.MinOver(0), y.Prod(0))
			}
			return out
		},
	}
	r := rand.New(rand.NewPCG(15, 16))
	extremes := []float64{0, math.Copysign(0, -1), math.NaN(), math.Inf(1), math.Inf(-1), 1 << 31, 1<<31 - 0.5, -1<<31 - 0.5, -3e9, 1<<24 + 1, 1e-42, 1e39}
	draw := func(d tensor.DType, shape []int) *tensor.Array {
		x := make([]float64, tensor.NumElements(shape))
		for k := range x {
			if x[k] = 3 * r.NormFloat64(); r.IntN(4) == 0 {
				x[k] = extremes[r.IntN(len(extremes))]
			}
		}
		a, err := eval.Fold(tensor.OpConvert, &tensor.Attr{DType: d}, []*tensor.Array{tensor.ArrayOf(tensor.F64, shape, x)})
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	for _, shape := range [][]int{{9}, {10}, {35}, {44}, {45}, {70}, {79}, {39, 4}, {10, 4}, {35, 8}, {11, 3}, {34, 7}, {9, 21}} {
		args := []*tensor.Array{draw(tensor.F32, shape), draw(tensor.F64, shape), draw(tensor.I32, shape)}
		for name, fn := range forms {
			f := traceOn(t, args, func(v []tensor.Value) []tensor.Value { return fn(v[0], v[1], v[2]) })
			want, err := eval.Run(f, args)
			if err != nil {
				t.Fatal(err)
			}
			sameBitsAs(t, fmt.Sprintf("%s, %v", name, shape), f, args, want)
			if calls, err := wasm.LongLoops(f); err != nil || calls == 0 {
				t.Errorf("%s, %v: no 256-bit code (%v)", name, shape, err)
			}
		}
	}
}
