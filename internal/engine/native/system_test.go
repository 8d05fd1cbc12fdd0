package native_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestSubstitute compares systems with many right-hand sides with the reference, for each triangle and its transpose.
func TestSubstitute(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for _, size := range [][2]int{{1, 1}, {2, 2}, {3, 9}, {7, 16}, {12, 37}, {131, 3}, {136, 17}} {
		n, columns := size[0], size[1]
		l, b := matrix(r, n, true), make([]float64, n*columns)
		for i := range b {
			b[i] = r.NormFloat64()
		}
		for _, form := range [][2]bool{{true, false}, {true, true}, {false, false}, {false, true}} {
			lower, transposed := form[0], form[1]
			stored := func(l tensor.Value) tensor.Value {
				if lower {
					return l
				}
				return l.SwapAxes(0, 1)
			}
			args := []*tensor.Array{l, tensor.ArrayOf(tensor.F64, []int{n, columns}, b)}
			a := evaluated(t, args, func(v []tensor.Value) tensor.Value { return stored(v[0]) })
			want := evaluated(t, args, func(v []tensor.Value) tensor.Value { return stored(v[0]).TriangularSolve(v[1], lower, transposed) })
			s := native.System{
				A: native.Matrix{Down: n, Across: 1}, B: native.Matrix{At: n * n, Down: columns, Across: 1},
				Out:  native.Matrix{At: n*n + len(b), Down: columns, Across: 1},
				Rows: n, Columns: columns, Lower: lower != transposed, Scratch: n*n + 2*len(b),
			}
			if transposed {
				s.A.Down, s.A.Across = 1, n
			}
			for _, k := range forms() {
				mem := slices.Concat(a, b, filled(len(b)+s.Room()))
				k.Substitute(mem, s)
				sameBits(t, fmt.Sprintf("%s, %d × %d, lower: %v, transposed: %v", k.Name, n, columns, lower, transposed), mem[s.Out.At:], want)
			}
		}
	}
}

// BenchmarkDense reports the fastest kernels' rates on square matrices, for comparison with a BLAS.
func BenchmarkDense(b *testing.B) {
	k := forms()[len(forms())-1]
	for _, n := range []int{100, 500, 2000} {
		square := func(i int) native.Matrix { return native.Matrix{At: i * n * n, Down: n, Across: 1} }
		transposed := native.Matrix{Down: 1, Across: n}
		a := matrix(rand.New(rand.NewPCG(1, 2)), n, true).Float64s()
		p := native.Product{A: square(0), B: square(1), Out: square(2), Rows: n, Inner: n, Columns: n, Scratch: 3 * n * n, Blocked: n > 100}
		mem := make([]float64, 4*n*n+p.Room())
		k.Cholesky(mem, a, n)
		copy(mem[n*n:], mem[:n*n])
		left, right := p, p
		left.A, right.B, right.Lanes = transposed, transposed, true
		forward := native.System{A: square(0), B: square(1), Out: square(2), Rows: n, Columns: n, Lower: true, Scratch: p.Scratch}
		back := forward
		back.A, back.Lower = transposed, false
		for _, c := range []struct {
			name  string
			flops float64
			run   func()
		}{
			{"product", 2, func() { k.Multiply(mem, p) }},
			{"product-left-transposed", 2, func() { k.Multiply(mem, left) }},
			{"product-right-transposed", 2, func() { k.Multiply(mem, right) }},
			{"cholesky", 1.0 / 3, func() { k.Cholesky(mem[2*n*n:], a, n) }},
			{"solve", 1, func() { k.Substitute(mem, forward) }},
			{"transposed-solve", 1, func() { k.Substitute(mem, back) }},
		} {
			b.Run(fmt.Sprint(c.name, "/", n), func(b *testing.B) {
				for b.Loop() {
					c.run()
				}
				b.ReportMetric(c.flops*float64(n*n*n)*float64(b.N)/float64(b.Elapsed().Nanoseconds()), "GFLOP/s")
			})
		}
	}
}
