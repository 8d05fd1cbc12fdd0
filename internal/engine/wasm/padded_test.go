package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestLargeMatrices: rows of any length that begin with whole vectors in memory, and blocks that are read ahead, change no bit. One matrix is also a
// result, and has its rows where they were.
func TestLargeMatrices(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	for _, c := range []struct {
		rows, cols int
		returned   bool
	}{{701, 54, false}, {704, 57, false}, {640, 56, false}, {130, 259, false}, {500, 70, true}} {
		args := []*tensor.Array{random(r, c.rows, c.cols), random(r, c.rows), random(r, c.cols)}
		var in []tensor.Param
		for _, a := range args {
			in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
		}
		f, err := tensor.Trace("regression", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
			x, y, beta := v[0], v[1], v[2]
			eta := x.MatMul(beta)
			p := eta.Sigmoid()
			out := []tensor.Value{eta.Softplus().Sum(), y.Sub(p).MatMul(x)}
			if c.returned {
				out = append(out, x)
			}
			return out
		})
		if err != nil {
			t.Fatal(err)
		}
		sameBits(t, fmt.Sprintf("%d×%d", c.rows, c.cols), f, args)
	}
}
