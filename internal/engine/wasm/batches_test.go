package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestBatchesOfProducts has products that are large enough for machine code, with several axes in each role.
func TestBatchesOfProducts(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		common := []int{1 + r.IntN(3), 1 + r.IntN(3), 1 + r.IntN(3), 12 + r.IntN(9)} // two batch axes, two contracted ones
		p, q := r.Perm(6), r.Perm(6)
		operand := func(perm []int) *tensor.Array {
			shape := make([]int, len(perm))
			for role, n := range append(common, 2+r.IntN(2), 4+r.IntN(5)) {
				shape[perm[role]] = n
			}
			return random(r, shape...)
		}
		args := []*tensor.Array{operand(p), operand(q), random(r, 3, 2, 9, common[3])}
		f := traced(t, args, func(v []tensor.Value) []tensor.Value {
			matrices := v[2].Reshape(3, 18, -1)
			return []tensor.Value{
				tensor.DotGeneral(v[0].Reverse(r.IntN(6)), v[1], p[:2], p[2:4], q[:2], q[2:4]),
				tensor.DotGeneral(v[2], v[2].Reverse(0), []int{0}, []int{3}, []int{0}, []int{3}), // in lanes
				tensor.DotGeneral(matrices.SwapAxes(0, 2), matrices.Reverse(1), []int{2}, []int{1}, []int{0}, []int{1}),
			}
		})
		sameBits(t, fmt.Sprint(common, p, q), f, args)
	}
}

// TestColumnSums adds up masked and gathered rows, with lengths on both sides of the limit for unrolling.
func TestColumnSums(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for columns := 1; columns <= 27; columns++ {
		rows := []int{40, 70, 1100}[columns%3] // a routine, a pipeline, several blocks
		args := []*tensor.Array{random(r, rows, columns), random(r, rows, 1)}
		for i, terms := range []func(x, w tensor.Value) tensor.Value{
			func(x, w tensor.Value) tensor.Value { return tensor.Select(w.Gt(0), x.Mul(w), 0.0) },
			func(x, w tensor.Value) tensor.Value { return x.Take(w.Squeeze(1).Argsort(0), 0).Mul(x.Reverse(1)) },
		} {
			f := traced(t, args, func(v []tensor.Value) []tensor.Value { return []tensor.Value{terms(v[0], v[1]).Sum(0)} })
			sameBits(t, fmt.Sprint(rows, columns, i), f, args)
		}
	}
}
