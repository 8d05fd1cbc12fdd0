package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestWideSystemsKeepBits has sizes on both sides of the limits within which a triangular system is unrolled.
func TestWideSystemsKeepBits(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	for _, shape := range [][]int{{1, 16}, {2, 15}, {2, 17}, {3, 801}, {6, 19}, {8, 33}, {9, 33}, {2, 3, 18}, {0, 3, 18}} {
		square := append(slices.Clone(shape[:len(shape)-1]), shape[len(shape)-2])
		in := []tensor.Param{{Name: "a", DType: tensor.F64, Shape: square}, {Name: "b", DType: tensor.F64, Shape: shape}}
		f, err := tensor.Trace("solve", tensor.F64, in, func(v []tensor.Value) (out []tensor.Value) {
			for kind := range 4 {
				out = append(out, v[0].TriangularSolve(v[1], kind < 2, kind%2 == 0))
			}
			return out
		})
		if err != nil {
			t.Fatal(err)
		}
		sameBits(t, fmt.Sprint(shape), f, []*tensor.Array{random(r, square...), random(r, shape...)})
	}
}
