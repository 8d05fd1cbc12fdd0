package special_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// TestSecondDerivatives compares those of every function with differences of its gradient, of relative step 1e-5: their errors are some 1e-9
// of the largest derivative, by the rounding of the gradient and by the third power of the step.
func TestSecondDerivatives(t *testing.T) {
	const step = 1e-5
	p := func(v values) (logp, logq tensor.Value) { return v[len(v)-1].Log(), v[len(v)-1].Neg().Log1p() }
	one := func(f func(x tensor.Value) tensor.Value) func(values) tensor.Value {
		return func(v values) tensor.Value { return f(v[0]) }
	}
	first := func(x, _ tensor.Value) tensor.Value { return x }
	second := func(_, x tensor.Value) tensor.Value { return x }
	two := func(f func(a, b tensor.Value) tensor.Value) func(values) tensor.Value {
		return func(v values) tensor.Value { return f(v[0], v[1]) }
	}
	for name, c := range map[string]struct {
		fn func(v values) tensor.Value
		at [][]float64
	}{
		"GammaQuantile": {func(v values) tensor.Value { q, r := p(v); return special.GammaQuantile(v[0], q, r) },
			[][]float64{{2, 0.3}, {2, 0.8}, {0.3, 0.02}, {0.3, 0.9}, {200, 0.4}, {1e6, 0.9}}},
		"BetaQuantile": {func(v values) tensor.Value { q, r := p(v); x, _ := special.BetaQuantile(v[0], v[1], q, r); return x },
			[][]float64{{2, 3, 0.3}, {2, 3, 0.8}, {0.4, 0.7, 0.1}, {0.4, 0.7, 0.9}, {300, 20, 0.6}}},
		"BetaQuantile, rest": {func(v values) tensor.Value { q, r := p(v); _, x := special.BetaQuantile(v[0], v[1], q, r); return x },
			[][]float64{{2, 3, 0.3}, {0.4, 0.7, 0.9}}},
		"LogGammaPQ, lower": {func(v values) tensor.Value { return first(special.LogGammaPQ(v[0], v[1])) }, [][]float64{{2, 1}, {2, 5}, {0.3, 0.02}, {0.4, 0.9}, {200, 190}}},
		"LogGammaPQ, upper": {func(v values) tensor.Value { return second(special.LogGammaPQ(v[0], v[1])) }, [][]float64{{2, 1}, {2, 5}, {0.3, 0.02}, {0.4, 0.9}, {200, 210}}},
		"LogBetaPQ, lower":  {func(v values) tensor.Value { return first(special.LogBetaPQ(v[0], v[1], v[2], v[2].Neg().Add(1.0))) }, [][]float64{{2, 3, 0.3}, {0.7, 0.4, 0.02}, {0.7, 0.4, 0.05}, {0.7, 0.4, 0.1}, {0.7, 0.4, 0.2}, {2, 3, 0.9}, {0.4, 0.7, 0.01}, {200, 100, 0.6}}},
		"LogBetaPQ, upper":  {func(v values) tensor.Value { return second(special.LogBetaPQ(v[0], v[1], v[2], v[2].Neg().Add(1.0))) }, [][]float64{{2, 3, 0.3}, {2, 3, 0.9}, {0.4, 0.7, 0.01}, {200, 100, 0.6}}},
		"LogBetaMass":       {func(v values) tensor.Value { return special.LogBetaMass(v[0], v[1], v[2], v[2].Neg().Add(1.0)) }, [][]float64{{2, 3, 0.3}, {200, 100, 0.6}}},
		"OwensT":            {two(special.OwensT), [][]float64{{0.7, 0.4}, {2, 3}, {0.1, -0.3}, {0.3, 40}, {0, 0.4}, {0, 3}}},
		"LogOwenSlope":      {two(special.LogOwenSlope), [][]float64{{0.7, 0.4}, {20, 0.9}}},
		"LogOwenRest":       {two(special.LogOwenRest), [][]float64{{0.7, 1}, {5, 2}}},
		"LogBesselIe":       {func(v values) tensor.Value { return special.LogBesselIe(tensor.Lift(1.5), v[0]) }, [][]float64{{0.01}, {3}, {400}}},
		"LogBesselIe of 0":  {func(v values) tensor.Value { return special.LogBesselIe(tensor.Lift(0.0), v[0]) }, [][]float64{{0.3}, {50}}},
		"BesselI0e":         {one(special.BesselI0e), [][]float64{{0.3}, {-2}, {50}, {8}}},
		"BesselI1e":         {one(special.BesselI1e), [][]float64{{0.3}, {-2}, {50}, {8}}},
		"LogZeta":           {two(special.LogZeta), [][]float64{{1.5, 1}, {4, 7.5}}},
		"StirlingError":     {one(special.StirlingError), [][]float64{{12}, {1e3}}},
		"Log1mExp":          {one(special.Log1mExp), [][]float64{{0.01}, {0.6}, {0.8}, {9}}},
		"LogE1":             {one(special.LogE1), [][]float64{{1e-6}, {0.5}, {1.5}, {300}}},
		"LogMillsFall":      {two(special.LogMillsFall), [][]float64{{-0.5, 0.01}, {1, 0.3}, {3, 20}, {300, 0.2}}},
		"LogSkellamPQ, lower": {func(v values) tensor.Value { return first(special.LogSkellamPQ(tensor.Lift(3.0), v[0], v[1])) },
			[][]float64{{2, 1}, {20, 10}, {0.1, 30}}},
		"LogSkellamPQ, upper": {func(v values) tensor.Value { return second(special.LogSkellamPQ(tensor.Lift(0.0), v[0], v[1])) },
			[][]float64{{2, 1}, {20, 10}, {0.1, 30}}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, at := range c.at {
				n := len(at)
				f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{DType: tensor.F64, Shape: []int{n}}}, func(in values) values {
					v := make(values, n)
					for i := range v {
						v[i] = in[0].At(i)
					}
					return values{c.fn(v)}
				})
				if err != nil {
					t.Fatal(err)
				}
				run := func(f *tensor.Func, x []float64) []*tensor.Array {
					out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{n}, x)})
					if err != nil {
						t.Fatal(err)
					}
					return out
				}
				g, err := grad.ValueAndGrad(f, 0)
				if err != nil {
					t.Fatal(err)
				}
				h, err := grad.Hessian(f, 0)
				if err != nil {
					t.Fatal(err)
				}
				out := run(h, at)
				got := out[len(out)-1].Float64s()
				unit := func(x float64) float64 { // what a change is relative to
					if x == 0 {
						return 1
					}
					return math.Abs(x)
				}
				size := func(i, j int) float64 { return unit(at[i]) * unit(at[j]) } // both derivatives by relative changes
				largest, want := 0.0, make([]float64, n*n)
				for j, x := range at {
					moved := func(d float64) []float64 {
						y := append([]float64(nil), at...)
						y[j] = x + d*unit(x)
						return run(g, y)[1].Float64s()
					}
					up, down := moved(step), moved(-step)
					for i := range up {
						want[i*n+j] = (up[i] - down[i]) / (2 * step * unit(x))
						largest = max(largest, math.Abs(want[i*n+j])*size(i, j), math.Abs(up[i])*unit(at[i]))
					}
				}
				for i := range n {
					for j := range n {
						if e := math.Abs(got[i*n+j]-want[i*n+j]) * size(i, j); !(e <= 1e-7*largest) {
							t.Errorf("at %v: second derivative by %d and %d is %v, differences say %v", at, i, j, got[i*n+j], want[i*n+j])
						}
					}
				}
			}
		})
	}
}

// TestSlopeOfBesselI1e at 0, where the second derivative has a step.
func TestSlopeOfBesselI1e(t *testing.T) {
	f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(x []tensor.Value) []tensor.Value {
		_, slope := grad.Of(special.BesselI1e, x[0])
		return []tensor.Value{slope}
	})
	if err != nil {
		t.Fatal(err)
	}
	if out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{0})}); err != nil || math.Abs(out[0].Float64s()[0]-0.5) > 1e-15 {
		t.Errorf("the derivative is %v, want 0.5 (%v)", out[0].Float64s(), err)
	}
}
