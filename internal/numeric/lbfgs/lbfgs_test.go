package lbfgs

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// climbed returns what show makes of the state after a climb of at most so many iterations.
func climbed(t *testing.T, density func(tensor.Value) tensor.Value, start []float64, most int, show func(State) []tensor.Value) (out [][]float64) {
	t.Helper()
	f, err := tensor.Trace("climb", tensor.F64, []tensor.Param{{Name: "start", DType: tensor.F64, Shape: []int{len(start)}}}, func(v []tensor.Value) []tensor.Value {
		return show(tensor.While(Init(v[0], 6), func(s State) tensor.Value { return s.Done.Not().And(s.Iterations.Lt(most)) }, func(s State) State {
			s, _ = s.Tell(grad.Of(density, s.Trial))
			return s
		}))
	})
	if err != nil {
		t.Fatal(err)
	}
	arrays, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(start)}, start)})
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range arrays {
		out = append(out, a.Float64s())
	}
	return out
}

func rosenbrock(x tensor.Value) tensor.Value {
	a, b := x.Slice(0, 0, x.Dim(0)-1), x.Slice(0, 1, x.Dim(0))
	return b.Sub(a.Square()).Square().Mul(100).Add(a.Sub(1).Square()).Sum().Neg()
}

func TestModes(t *testing.T) {
	scales := []float64{1e-4, 1, 1e4}
	for name, c := range map[string]struct {
		density     func(tensor.Value) tensor.Value
		start, mode []float64 // nil: there is none
		sd          []float64
	}{
		"valley": {rosenbrock, []float64{-1.2, 1}, []float64{1, 1}, []float64{1, 1}},
		"scales": {func(x tensor.Value) tensor.Value { return x.Div(scales).Sub(3).Square().Sum().Mul(-0.5) }, []float64{1, 1, 1}, []float64{3e-4, 3, 3e4}, scales},
		"wall":   {func(x tensor.Value) tensor.Value { return x.Log().Sub(x.Mul(100)).Sum() }, []float64{0.9}, []float64{0.01}, []float64{0.01}},
		"there":  {func(x tensor.Value) tensor.Value { return x.Square().Sum().Neg() }, []float64{0}, []float64{0}, []float64{1}},
		"slope":  {func(x tensor.Value) tensor.Value { return x.Sum() }, []float64{0}, nil, nil},
		"nan":    {func(x tensor.Value) tensor.Value { return x.Log().Sum() }, []float64{-1}, nil, nil},
	} {
		out := climbed(t, c.density, c.start, 100, func(s State) []tensor.Value { return []tensor.Value{s.Position, s.Converged.Float()} })
		if converged := out[1][0] == 1; converged != (c.mode != nil) {
			t.Errorf("%s: converged is %v at %v", name, converged, out[0])
		}
		for i, want := range c.mode {
			if off := math.Abs(out[0][i]-want) / c.sd[i]; !(off < 100*math.Sqrt(reached)) { // the climb's own estimate of the distance may be too small
				t.Errorf("%s: %v, want %v", name, out[0], c.mode)
			}
		}
	}
}

// TestFactor compares the product form with the two loops, and with the secant equation, for histories that are empty, partly full, and longer than a position.
func TestFactor(t *testing.T) {
	for _, iterations := range []int{1, 3, 12} {
		out := climbed(t, rosenbrock, []float64{-1.2, 1, 0.5}, iterations, func(s State) []tensor.Value {
			c := s.Factor()
			unit := func(i int) tensor.Value { return c.Times(tensor.In(s.Trial, tensor.Eye(3)).Row(i)) }
			matrix := tensor.Stack(0, unit(0), unit(1), unit(2))
			return []tensor.Value{
				c.Times(c.TransposedTimes(s.Gradient)), s.Direction, c.Times(c.TransposedTimes(s.Changes.Row(5))), s.Steps.Row(5), c.Solve(c.Times(s.Position)), s.Position,
				c.LogDet(), matrix.MatMul(matrix.Transpose()).Cholesky().Diagonal().Log().Sum(),
			}
		})
		for k := 0; k < len(out); k += 2 {
			for i, want := range out[k+1] {
				if !(math.Abs(out[k][i]-want) < 1e-9*(1+math.Abs(want))) {
					t.Errorf("after %d iterations, pair %d: %v, want %v", iterations, k/2, out[k], out[k+1])
				}
			}
		}
	}
}
