package wasm_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestFewRegisters: after loops that many scalars pass, wazero has hardly a register left, and what it makes several instructions of
// gave wrong results.
func TestFewRegisters(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	const scalars = 24
	vectors := map[string]func(a, b tensor.Value) tensor.Value{
		"select":   func(a, b tensor.Value) tensor.Value { return tensor.Select(a.Eq(b), 1, a.Div(b)) },
		"min":      func(a, b tensor.Value) tensor.Value { return a.Min(b) },
		"max":      func(a, b tensor.Value) tensor.Value { return a.Max(b) },
		"least":    func(a, b tensor.Value) tensor.Value { return tensor.Stack(0, a, b).MinOver(0) },
		"most":     func(a, b tensor.Value) tensor.Value { return tensor.Stack(0, a, b).MaxOver(0) },
		"sign":     func(a, b tensor.Value) tensor.Value { return a.Sign().Add(b) },
		"ne":       func(a, b tensor.Value) tensor.Value { return bits(a).Ne(bits(b)).Convert(tensor.F64) },
		"le":       func(a, b tensor.Value) tensor.Value { return bits(a).Le(bits(b)).Convert(tensor.F64) },
		"ge":       func(a, b tensor.Value) tensor.Value { return bits(a).Ge(bits(b)).Convert(tensor.F64) },
		"abs":      func(a, b tensor.Value) tensor.Value { return bits(a).Sub(bits(b)).Abs().Convert(tensor.F64) },
		"product":  func(a, b tensor.Value) tensor.Value { return bits(a).Mul(bits(b)).Convert(tensor.F64) },
		"unsigned": func(a, b tensor.Value) tensor.Value { return a.Bitcast(tensor.U64).Convert(tensor.F64).Add(b) },
	}
	for name, op := range vectors {
		for _, n := range []int{1, 2, 4, 7} {
			args := []*tensor.Array{random(r, scalars), random(r, 300), random(r, n), random(r, n)}
			args[2].Bits[0] = math.Float64bits(math.Copysign(0, -1))
			args[3].Bits[0] = 0
			var in []tensor.Param
			for _, a := range args {
				in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
			}
			f, err := tensor.Trace(name, tensor.F64, in, func(v []tensor.Value) []tensor.Value {
				var kept []tensor.Value
				for i := range scalars {
					kept = append(kept, v[0].At(i).Abs().Sqrt())
				}
				chain := func(sum tensor.Value) tensor.Value { // which needs all
					for _, s := range kept {
						sum = sum.Mul(s).Add(s)
					}
					return sum
				}
				last := chain(v[1].Mul(chain(v[1].Mul(chain(kept[0])).Sum())).Sum())
				var row []any
				for i := range n {
					row = append(row, last.Mul(kept[i]).Add(v[2].At(i)).Reshape(1))
				}
				x := tensor.Concat(0, row...)
				y := v[3].Mul(chain(x.Sum()))       // so they are in registers once more
				most := v[1].Mul(y.Sum()).MaxOver() // a loop that needs few
				a, b := x.Add(most), v[3].Sub(most)
				return []tensor.Value{y, op(a, b), op(b, a)}
			})
			if err != nil {
				t.Fatal(err)
			}
			sameBits(t, name, f, args)
		}
	}
}

func bits(x tensor.Value) tensor.Value { return x.Bitcast(tensor.I64) }
