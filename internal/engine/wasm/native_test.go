package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// everyKernel runs f where programs have none but WebAssembly, where they call Go, and where they call the machine code for this processor, if any.
func everyKernel(t *testing.T, f func(t *testing.T)) {
	for name, k := range map[string]*native.Kernels{"wasm": nil, "portable": native.Portable(), "vectors": native.Vectors()} {
		if k == nil && name != "wasm" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			defer wasm.SetKernels(k)()
			f(t)
		})
	}
}

// TestKernelsOfMatrices: whoever factors a stack of matrices and makes the gradient, the bits are the same.
func TestKernelsOfMatrices(t *testing.T) {
	everyKernel(t, func(t *testing.T) {
		defer wasm.LowerLimits()()
		r := rand.New(rand.NewPCG(7, 8))
		for _, n := range []int{1, 2, 3, 5, 8, 21} {
			args := []*tensor.Array{random(r, 2, 3, n, n), random(r, 2, 3, n, n)}
			in := []tensor.Param{{DType: tensor.F64, Shape: args[0].Shape}, {DType: tensor.F64, Shape: args[1].Shape}}
			f, err := tensor.Trace("factor", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
				square := tensor.DotGeneral(v[0], v[0], []int{0, 1}, []int{3}, []int{0, 1}, []int{3})
				l := square.Add(tensor.In(square, 1.0).BroadcastTo(n).Diag()).Cholesky()
				b := v[1].Sum(3).ExpandDims(3)
				u, many := l.SwapAxes(2, 3), v[1].Reverse(2)
				return []tensor.Value{
					l, tensor.Emit(tensor.OpCholeskyVJP, nil, l, v[1]), l.TriangularSolve(b, true, false), l.TriangularSolve(b, true, true),
					l.TriangularSolve(many, true, false), l.TriangularSolve(many, true, true), u.TriangularSolve(many, false, false), u.TriangularSolve(many, false, true),
				}
			})
			if err != nil {
				t.Fatal(err)
			}
			sameBits(t, fmt.Sprint(n), f, args)
		}
	})
}

// TestKernelsOfProducts: whoever multiplies matrices, however they lie, the bits are the same.
func TestKernelsOfProducts(t *testing.T) {
	everyKernel(t, func(t *testing.T) {
		defer wasm.LowerLimits()()
		r := rand.New(rand.NewPCG(9, 10))
		for _, n := range [][3]int{{2, 2, 2}, {5, 3, 17}, {8, 22, 32}, {97, 677, 98}} {
			args := []*tensor.Array{random(r, n[0], n[1]), random(r, n[1], n[2]), random(r, n[2], n[1]), random(r, n[0], n[2])}
			var in []tensor.Param
			for _, a := range args {
				in = append(in, tensor.Param{DType: tensor.F64, Shape: a.Shape})
			}
			f, err := tensor.Trace("products", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
				over := func(a, b tensor.Value, i, j int) tensor.Value {
					return tensor.DotGeneral(a, b, nil, []int{i}, nil, []int{j})
				}
				return []tensor.Value{over(v[0], v[1], 1, 0), over(v[0].Reverse(0), v[2], 1, 1), over(v[0], v[3], 0, 0), over(v[1], v[2].Reverse(1), 0, 1)}
			})
			if err != nil {
				t.Fatal(err)
			}
			sameBits(t, fmt.Sprint(n), f, args)
		}
	})
}
