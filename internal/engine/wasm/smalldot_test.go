package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// traced returns fn as a function of the arguments.
func traced(t *testing.T, args []*tensor.Array, fn func(v []tensor.Value) []tensor.Value) *tensor.Func {
	t.Helper()
	var in []tensor.Param
	for _, a := range args {
		in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("f", tensor.F64, in, fn)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// TestStridedDots contracts axes in any position, of reversed operands too, with lengths around the limit of unrolling.
func TestStridedDots(t *testing.T) {
	r, lengths := rand.New(rand.NewPCG(1, 2)), []int{1, 2, 3, 4, 6, 9, 11}
	for range 150 {
		var dims [5]int // the batch, two contracted axes, and a free axis of each operand
		for i := range dims {
			dims[i] = lengths[r.IntN(len(lengths))]
		}
		p, q := r.Perm(4), r.Perm(4)
		shape := func(perm []int, free int) []int {
			out := make([]int, 4)
			for role, axis := range perm {
				out[axis] = []int{dims[0], dims[1], dims[2], free}[role]
			}
			return out
		}
		args := []*tensor.Array{random(r, shape(p, dims[3])...), random(r, shape(q, dims[4])...)}
		f := traced(t, args, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{tensor.DotGeneral(v[0].Reverse(r.IntN(4)), v[1], p[:1], p[1:3], q[:1], q[1:3])}
		})
		sameBits(t, fmt.Sprint(dims, p, q), f, args)
	}
}

// TestTinyMatricesInLoops has the operations of a Kalman filter, at sizes on both sides of the limit for scalars.
func TestTinyMatricesInLoops(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for _, size := range [][2]int{{1, 1}, {2, 1}, {1, 2}, {2, 2}, {3, 2}, {3, 3}, {4, 2}, {2, 4}} {
		n, k := size[0], size[1]
		args := []*tensor.Array{random(r, n, n), random(r, 5, k, n)}
		f := traced(t, args, func(v []tensor.Value) []tensor.Value {
			last, all := tensor.ScanN(v[:1], v[1:], 5, false, func(carry, row []tensor.Value) (next, out []tensor.Value) {
				p, z := carry[0], row[0]
				gain := tensor.DotGeneral(p, z, nil, []int{1}, nil, []int{1})
				wide := tensor.Concat(1, gain.Reverse(0), p.Slice(1, 0, 1)).Pad(0.5, []int{0, 1}, []int{0, 0})
				p = p.Sub(gain.MatMul(z).Transpose(1, 0).Mul(z.Sum(0))).Tanh()
				batched := tensor.DotGeneral(z, gain, []int{0}, []int{1}, []int{1}, []int{0})
				return []tensor.Value{tensor.Select(p.Gt(0.9), p.Sum(), p)}, []tensor.Value{wide.Sum(1), batched.Exp()}
			})
			return slices.Concat(last, all)
		})
		sameBits(t, fmt.Sprint(size), f, args)
	}
}

// TestShortRows has a batch of narrow matrix-vector products, and a function of their short rows.
func TestShortRows(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for batch := 1; batch <= 4; batch++ {
		for columns := 1; columns <= 5; columns++ {
			args := []*tensor.Array{random(r, batch, 17, columns), random(r, batch, columns)}
			f := traced(t, args, func(v []tensor.Value) []tensor.Value {
				product := tensor.DotGeneral(v[0], v[1], []int{0}, []int{2}, []int{0}, []int{1})
				return []tensor.Value{product.Transpose(1, 0).Mul(v[1].Sum(1)).Exp().Sum(1)}
			})
			sameBits(t, fmt.Sprint(batch, columns), f, args)
		}
	}
}
