package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// withoutMachineCode are sums over rows that the module computes itself, so that it runs, and pauses, whatever goes over the same rows.
var withoutMachineCode = map[string]func(x tensor.Value) tensor.Value{
	"words":    func(x tensor.Value) tensor.Value { return x.Convert(tensor.F32).Square().Prod() },
	"integers": func(x tensor.Value) tensor.Value { return x.Convert(tensor.I64).Popcount().Sum() },
	"axes": func(x tensor.Value) tensor.Value {
		other := tensor.In(x, tensor.Iota(tensor.F64, 0, 7, 5, 3, x.Dim(0))).Transpose(3, 1, 0, 2)
		return x.Reshape(x.Dim(0), 1, 1, 1).Mul(other).Exp().MaxOver(1, 2, 3)
	},
}

// TestPausesWithoutMachineCode: where the module pauses, it keeps what it has collected over the rows so far.
func TestPausesWithoutMachineCode(t *testing.T) {
	defer wasm.LowerLimits()()
	r := rand.New(rand.NewPCG(5, 6))
	for name, other := range withoutMachineCode {
		for _, rows := range []int{8, 17, 64} {
			args := []*tensor.Array{random(r, rows), indices(r, rows, 5), random(r, 5), random(r, rows, 4), random(r, 4)}
			var in []tensor.Param
			for _, a := range args {
				in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
			}
			f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
				x, group, start, matrix, b := v[0], v[1], v[2], v[3], v[4]
				y := x.Add(matrix.MatMul(b)).Exp()
				return []tensor.Value{start.ScatterAdd(0, group, y), tensor.ZerosLike(start).ScatterAdd(0, group, y), y.MatMul(matrix), y.Sum(), other(y)}
			})
			if err != nil {
				t.Fatal(err)
			}
			sameBits(t, fmt.Sprintf("%s, %d rows", name, rows), f, args)
		}
	}
}
