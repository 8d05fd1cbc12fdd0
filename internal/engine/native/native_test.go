package native_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// forms returns the kernels that run here.
func forms() []*native.Kernels {
	all := []*native.Kernels{native.Portable()}
	if v := native.Vectors(); v != nil {
		all = append(all, v)
	}
	return all
}

// sizes of matrices: every remainder of the groups of four rows, and one with two blocks of rows.
var sizes = []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 15, 16, 17, 18, 39, 102, 267}

// matrix returns a positive definite matrix, or one with a negative pivot.
func matrix(r *rand.Rand, n int, definite bool) *tensor.Array {
	a := make([]float64, n*n)
	for i := range n {
		for j := range i + 1 {
			a[i*n+j] = r.NormFloat64()
		}
		a[i*n+i] = 2 * float64(n)
	}
	if !definite {
		a[(n/2)*(n+1)] = -1
	}
	for i := range n { // what is above the diagonal is not read
		for j := i + 1; j < n; j++ {
			a[i*n+j] = math.NaN()
		}
	}
	return tensor.ArrayOf(tensor.F64, []int{n, n}, a)
}

// filled returns n elements that say so if they are read.
func filled(n int) []float64 {
	x := make([]float64, n)
	for i := range x {
		x[i] = math.NaN()
	}
	return x
}

// evaluated returns what the reference makes of the arguments.
func evaluated(t *testing.T, args []*tensor.Array, fn func(v []tensor.Value) tensor.Value) []float64 {
	t.Helper()
	var in []tensor.Param
	for _, a := range args {
		in = append(in, tensor.Param{Name: "a", DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{fn(v)} })
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	return out[0].Float64s()
}

// sameBits compares numbers; NaNs have many bits.
func sameBits(t *testing.T, what string, got, want []float64) {
	t.Helper()
	for i, w := range want {
		if math.Float64bits(got[i]) != math.Float64bits(w) && (got[i] == got[i] || w == w) {
			t.Fatalf("%s: element %d is %v, want %v", what, i, got[i], w)
		}
	}
}

// TestCholesky compares the factor and its adjoint with the reference.
func TestCholesky(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, n := range sizes {
		for _, definite := range []bool{true, false} {
			a, cotangent := matrix(r, n, definite), matrix(r, n, true)
			want := evaluated(t, []*tensor.Array{a}, func(v []tensor.Value) tensor.Value { return v[0].Cholesky() })
			factor := tensor.ArrayOf(tensor.F64, a.Shape, want)
			wantVJP := evaluated(t, []*tensor.Array{factor, cotangent}, func(v []tensor.Value) tensor.Value {
				return tensor.Emit(tensor.OpCholeskyVJP, nil, v[0], v[1])
			})
			for _, k := range forms() {
				what := fmt.Sprintf("%s, %d rows, definite: %v", k.Name, n, definite)
				l := filled(n * n)
				k.Cholesky(l, a.Float64s(), n)
				sameBits(t, what, l, want)

				f := filled(n * n)
				k.CholeskyVJP(f, l, cotangent.Float64s(), n, filled(native.AdjointRoom(n)))
				sameBits(t, what+", adjoint", f, wantVJP)
			}
		}
	}
}

// TestSolve compares the solutions of triangular systems with the reference.
func TestSolve(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for _, n := range sizes {
		l, b := matrix(r, n, n%2 == 0), tensor.NewArray(tensor.F64, []int{n, 1})
		for i := range b.Bits {
			b.Bits[i] = math.Float64bits(r.NormFloat64())
		}
		for _, transposed := range []bool{false, true} {
			want := evaluated(t, []*tensor.Array{l, b}, func(v []tensor.Value) tensor.Value { return v[0].TriangularSolve(v[1], true, transposed) })
			for _, k := range forms() {
				x, f := b.Float64s(), k.Solve
				if transposed {
					f = k.SolveTransposed
				}
				f(x, l.Float64s(), n)
				sameBits(t, fmt.Sprintf("%s, %d unknowns, transposed: %v", k.Name, n, transposed), x, want)
			}
		}
	}
}
