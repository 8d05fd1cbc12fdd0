package reduce_test

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// has reports whether a program contains an operation, including in loops and branches.
func has(r *tensor.Region, op tensor.Op) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		return n.Op == op || slices.ContainsFunc(n.Regions, func(r *tensor.Region) bool { return has(r, op) })
	})
}

// TestHoistData checks that fixed values are hoisted, including those captured by loops, without changing any bits, and
// that cheap ones are left alone.
func TestHoistData(t *testing.T) {
	for _, n := range []int{3, 2000} {
		params := []tensor.Param{{Name: "position", DType: tensor.F64}, {Name: "y", DType: tensor.F64, Shape: []int{n}}}
		f, err := tensor.Trace("f", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
			x, y := v[0], v[1]
			logs := y.Add(1.0).Log()
			turns, _ := tensor.ScanN([]tensor.Value{x}, nil, 3, false, func(c, _ []tensor.Value) (carry, out []tensor.Value) {
				return []tensor.Value{logs.Mul(c[0]).Sum()}, nil
			})
			return []tensor.Value{y.Add(2.0).Add(tensor.Iota(tensor.F64, 0, n)).Lgamma().Sum().Add(turns[0]), x.Exp()}
		})
		if err != nil {
			t.Fatal(err)
		}
		y := make([]float64, n)
		for i := range y {
			y[i] = float64(i % 7)
		}
		data := tensor.ArrayOf(tensor.F64, []int{n}, y)
		g, more, err := reduce.HoistData(f, func(int) *tensor.Array { return data })
		if err != nil {
			t.Fatal(err)
		}
		if g = simplify.Run(g); has(g.Body, tensor.OpLog) != (n == 3) || has(g.Body, tensor.OpLgamma) != (n == 3) || !has(g.Body, tensor.OpExp) {
			t.Errorf("%d rows:\n%s", n, g)
		}
		in := []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{0.3}), data}
		want, got := run(t, f, in...), run(t, g, slices.Concat(in, more)...)
		if !slices.Equal(want[0].Bits, got[0].Bits) || !slices.Equal(want[1].Bits, got[1].Bits) {
			t.Errorf("%d rows: %v, want %v", n, got[0].Float64s(), want[0].Float64s())
		}
	}
}
