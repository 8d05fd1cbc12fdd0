package simplify

import (
	"testing"

	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestLargeConstants: constants of more elements than are folded stay apart, in any order, with signs, and beside what is none.
func TestLargeConstants(t *testing.T) {
	constants := func(d tensor.DType) []any {
		out := make([]any, 3)
		for k := range out {
			a := tensor.NewArray(d, []int{maxFold + 1})
			for i := range a.Bits {
				a.Bits[i] = tensor.EncodeFloat(d, float64((i*(k+3))%11))
			}
			out[k] = a
		}
		return out
	}
	for _, d := range []tensor.DType{tensor.I32, tensor.F64} {
		x := tensor.ArrayOf(d, nil, []float64{3})
		for _, op := range []tensor.Op{tensor.OpAdd, tensor.OpSub, tensor.OpMul, tensor.OpDiv, tensor.OpMin, tensor.OpMax} {
			f, err := tensor.Trace("constants", tensor.F64, []tensor.Param{{Name: "x", DType: d}}, func(v []tensor.Value) []tensor.Value {
				c := constants(d)
				a, b, z := tensor.In(v[0], c[0]), tensor.In(v[0], c[1]), tensor.In(v[0], c[2])
				do := func(x, y tensor.Value) tensor.Value { return tensor.Emit(op, nil, x, y) }
				y := v[0].BroadcastTo(maxFold + 1)
				return []tensor.Value{do(do(a, b), z), do(a, do(b, z)), do(a.Neg(), b), do(a.Neg(), do(b, z).Neg()).Neg(), do(do(y, a), b), do(do(a, y), do(b, z))}
			})
			if err != nil {
				t.Fatal(err)
			}
			c := enginetest.Case{Func: f, Args: []*tensor.Array{x}}
			want := evaluate(t, f, c.Args)
			for _, pass := range []func(*tensor.Func) *tensor.Func{Run, Exact} {
				once := pass(f)
				compare(t, op.String(), c, once, want)
				if a, b := once.String(), pass(once).String(); a != b {
					t.Errorf("%s: a second run changes\n%s\ninto\n%s", op, a, b)
				}
			}
		}
	}
}
