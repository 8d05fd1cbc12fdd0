package wasm_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestNarrowProducts: matrices of few columns times a vector have the reference's bits, also in a row whose products are all -0.
func TestNarrowProducts(t *testing.T) {
	r := rand.New(rand.NewPCG(13, 14))
	for columns := 1; columns <= 5; columns++ {
		for _, rows := range []int{16, 101} {
			a, x := random(r, rows*columns), random(r, columns)
			a.Shape = []int{rows, columns}
			for j, v := range x.Float64s() {
				a.Bits[j] = math.Float64bits(math.Copysign(0, -v))
			}
			in := []tensor.Param{{Name: "a", DType: a.DType, Shape: a.Shape}, {Name: "x", DType: x.DType, Shape: x.Shape}}
			f, err := tensor.Trace("narrow", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
				y := v[0].MatMul(v[1])
				return []tensor.Value{y, y.Square().Sum(), y.MatMul(v[0])}
			})
			if err != nil {
				t.Fatal(err)
			}
			sameBits(t, fmt.Sprint(rows, "×", columns), f, []*tensor.Array{a, x})
		}
	}
}
