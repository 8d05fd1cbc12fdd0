package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestRowMasks checks a loop with three masks that are constant along its rows, and enough live values to need their
// registers.
func TestRowMasks(t *testing.T) {
	const rows, masks, live = 200, 3, 9
	r := rand.New(rand.NewPCG(5, 6))
	for _, width := range []int{2, 4, 15} {
		args := []*tensor.Array{random(r, masks, rows, 1), random(r, rows, width)}
		params := []tensor.Param{{Name: "c", DType: tensor.F64, Shape: args[0].Shape}, {Name: "x", DType: tensor.F64, Shape: args[1].Shape}}
		f, err := tensor.Trace("masks", tensor.F64, params, func(in []tensor.Value) (out []tensor.Value) {
			mask, x := in[0].Gt(0), in[1]
			for k := range masks {
				x = tensor.Select(mask.At(k), x, in[1].Add(k+1))
			}
			for k := range live {
				out = append(out, x.Add(k+1))
			}
			return out
		})
		if err != nil {
			t.Fatal(err)
		}
		sameBits(t, fmt.Sprint(width), f, args)
	}
}
