package workload

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestWork checks that the bound on a gradient counts the dominant costs, including scan iterations, and that loops of
// unknown length have none. Only small matrices count as linear algebra.
func TestWork(t *testing.T) {
	matrix, vector := tensor.Param{Name: "x", DType: tensor.F64, Shape: []int{200, 50}}, tensor.Param{Name: "b", DType: tensor.F64, Shape: []int{50}}
	var algebra float64 // of the last bound
	bound := func(f func(v []tensor.Value) tensor.Value) (float64, bool) {
		g, err := tensor.Trace("f", tensor.F64, []tensor.Param{matrix, vector}, func(v []tensor.Value) []tensor.Value { return []tensor.Value{f(v)} })
		if err != nil {
			t.Fatal(err)
		}
		w := Of(g.Body, 0)
		algebra = w.Algebra
		return w.Seconds, w.Iteration == 0
	}
	product, _ := bound(func(v []tensor.Value) tensor.Value {
		return tensor.DotGeneral(v[0], v[1], nil, []int{1}, nil, []int{0})
	})
	if least := 200 * 50 * PlainSeconds; product < least || product > 2*least {
		t.Errorf("a product: %g s, want %g or a little more", product, least)
	}
	for _, n := range []int{smallMatrix, smallMatrix + 1} {
		all, _ := bound(func(v []tensor.Value) tensor.Value {
			return v[1].Sum().BroadcastTo(n, n).Cholesky().Sum()
		})
		want := 0.0
		if n == smallMatrix {
			want = PlainSeconds * float64(n*n*n)
		}
		if algebra != want || all <= PlainSeconds*float64(n*n*n) {
			t.Errorf("a factor of %d rows: %g s, of it linear algebra %g, want %g", n, all, algebra, want)
		}
	}
	if exp, _ := bound(func(v []tensor.Value) tensor.Value { return v[1].Exp() }); exp != 50*TranscendentalSeconds {
		t.Errorf("50 exponentials: %g s", exp)
	}
	turns := func(n int) float64 {
		s, ok := bound(func(v []tensor.Value) tensor.Value {
			c, _ := tensor.ScanN([]tensor.Value{v[1]}, nil, n, false, func(c, _ []tensor.Value) (carry, y []tensor.Value) {
				return []tensor.Value{c[0].Exp()}, nil
			})
			return c[0]
		})
		if !ok {
			t.Error("a scan has no bound")
		}
		return s
	}
	if s := turns(7) - turns(1); math.Abs(s-6*50*TranscendentalSeconds) > 1e-12 {
		t.Errorf("six turns more take %g s", s)
	}
	if _, ok := bound(func(v []tensor.Value) tensor.Value {
		return tensor.WhileN([]tensor.Value{v[1]}, func(c []tensor.Value) tensor.Value { return c[0].Sum().Lt(1) }, func(c []tensor.Value) []tensor.Value {
			return []tensor.Value{c[0].Exp()}
		})[0]
	}); ok {
		t.Error("a loop of unknown length has a bound")
	}
}

// TestIsFineGrained checks which loops rule out a trial of XLA on a CPU.
func TestIsFineGrained(t *testing.T) {
	for size, want := range map[[2]int]bool{{100, 3}: true, {2, 3}: false, {100, smallMatrix + 1}: false} {
		steps, matrix := size[0], tensor.Param{Name: "x", DType: tensor.F64, Shape: []int{size[1], size[1]}}
		f, err := tensor.Trace("f", tensor.F64, []tensor.Param{matrix}, func(v []tensor.Value) []tensor.Value {
			last, _ := tensor.ScanN(v, nil, steps, false, func(c, _ []tensor.Value) (carry, y []tensor.Value) {
				return []tensor.Value{c[0].Cholesky()}, nil
			})
			return last
		})
		if err != nil || IsFineGrained(f.Body) != want {
			t.Errorf("%d steps with matrices of order %d: want %v (%v)", steps, size[1], want, err)
		}
	}
}

// TestKernelsAndBytes has a regression, whose design matrix all positions share, and loops around a sum.
func TestKernelsAndBytes(t *testing.T) {
	in := []tensor.Param{{Name: "b", DType: tensor.F64, Shape: []int{5}}, {Name: "x", DType: tensor.F64, Shape: []int{200, 5}}}
	shrink := func(v tensor.Value) tensor.Value { return v.Div(v.Sum()) }
	for name, c := range map[string]struct {
		f                      func(b, x tensor.Value) tensor.Value
		kernels, bytes, shared float64
	}{
		"elementwise": {func(b, _ tensor.Value) tensor.Value { return b.Exp().Mul(b) }, 0, 0, 0},
		"regression": {func(b, x tensor.Value) tensor.Value {
			return tensor.DotGeneral(x, b, nil, []int{1}, nil, []int{0}).Exp().Sum()
		}, 2, 8 * (5 + 200 + 200 + 1), 8 * 200 * 5},
		"scan": {func(b, _ tensor.Value) tensor.Value {
			last, _ := tensor.ScanN([]tensor.Value{b}, nil, 7, false, func(c, _ []tensor.Value) (carry, y []tensor.Value) {
				return []tensor.Value{shrink(c[0])}, nil
			})
			return last[0]
		}, 7 * 2, 7 * 8 * 6, 0},
		"while": {func(b, _ tensor.Value) tensor.Value {
			return tensor.While(b, func(v tensor.Value) tensor.Value { return v.Sum().Lt(1) }, shrink)
		}, 3 * 3, 3 * 2 * 8 * 6, 0},
		"factor":           {func(b, _ tensor.Value) tensor.Value { return b.BroadcastTo(5, 5).Cholesky() }, 1, 8 * (5 + 25), 0},
		"factor by panels": {func(b, _ tensor.Value) tensor.Value { return b.BroadcastTo(8, 5, 8, 5).Reshape(40, 40).Cholesky() }, 5 * 4, 8 * (5 + 1600), 0},
	} {
		f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{c.f(v[0], v[1])} })
		if err != nil {
			t.Fatal(err)
		}
		if e := Of(f.Body, 3); e.Kernels != c.kernels || e.Bytes != c.bytes || e.SharedBytes != c.shared {
			t.Errorf("%s: %+v, want %v kernels, %v bytes and %v shared ones", name, e, c.kernels, c.bytes, c.shared)
		}
	}
}
