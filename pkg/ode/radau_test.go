package ode_test

import (
	"encoding/json"
	"math"
	"os"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var bdf = ode.Stan{Function: "ode_bdf"}

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// compile is like of, for a function of n parameters that an engine runs.
func compile(t *testing.T, e engine.Engine, float tensor.DType, n int, fn func(p tensor.Value) tensor.Value) func(p ...float64) (value, gradient []float64) {
	f := must(tensor.Trace("test", float, []tensor.Param{{DType: float, Shape: []int{n}}}, func(p []tensor.Value) []tensor.Value {
		y := fn(p[0])
		return []tensor.Value{y.Square().Sum(), y}
	}))
	program := must(compiled.Open(e, must(grad.ValueAndGrad(f, 0)), nil))
	t.Cleanup(func() { program.Close() })
	return func(p ...float64) (_, _ []float64) {
		out := must(program.Call(tensor.ArrayOf(float, []int{n}, p)))
		return out[1].Float64s(), out[2].Float64s()
	}
}

// stiffEquations are those of testdata/stiff.py.
var stiffEquations = map[string]func(y, p tensor.Value) tensor.Value{
	"Robertson": func(y, p tensor.Value) tensor.Value {
		slow := p.At(0).Mul(y.At(0)).Sub(p.At(1).Mul(y.At(1)).Mul(y.At(2)))
		fast := p.At(2).Mul(y.At(1).Square())
		return tensor.Stack(0, slow.Neg(), slow.Sub(fast), fast)
	},
	"Van der Pol": func(y, p tensor.Value) tensor.Value { // takes more steps than the tape holds
		return tensor.Stack(0, y.At(1), p.At(0).Mul(y.At(0).Square().Sub(1)).Mul(y.At(1)).Add(y.At(0)).Neg())
	},
	"target-mediated": func(y, p tensor.Value) tensor.Value {
		binding := p.At(0).Mul(y.At(0)).Mul(y.At(1)).Sub(p.At(1).Mul(y.At(2)))
		return tensor.Stack(0, p.At(2).Mul(y.At(0)).Add(binding).Neg(), y.At(1).Add(binding).Neg().Add(1), binding.Sub(p.At(3).Mul(y.At(2))))
	},
}

// checkStiff compares a solution and its gradient with SciPy's. The gradient has no error control, and may lose two more digits.
func checkStiff(t *testing.T, e engine.Engine, float tensor.DType, name string, m ode.Method, tolerance float64) {
	t.Helper()
	var problems map[string]struct {
		Rates, Start, Y, Gradient []float64
		End                       float64
	}
	if err := json.Unmarshal(must(os.ReadFile("testdata/stiff.json")), &problems); err != nil {
		t.Fatal(err)
	}
	want := problems[name]
	value, gradient := compile(t, e, float, len(want.Rates), func(logFactors tensor.Value) tensor.Value {
		p := logFactors.Exp().Mul(want.Rates)
		return ode.Solve(func(_, y tensor.Value) tensor.Value { return stiffEquations[name](y, p) }, want.Start, 0, []float64{want.End}, m)
	})(make([]float64, len(want.Rates))...)
	close(t, name, value, want.Y, tolerance)
	close(t, "the gradient of "+name, gradient, want.Gradient, 100*tolerance)
}

func TestStiffAgainstSciPy(t *testing.T) {
	limited := ode.Stan{Function: "ode_bdf", MaxSteps: 10} // 1,000 attempts, too few for a method of low order
	for name := range stiffEquations {
		checkStiff(t, wasm.Engine{}, tensor.F64, name, limited, 1e-8)
	}
	checkStiff(t, wasm.Engine{}, tensor.F32, "target-mediated", bdf, 1e-4)
	checkStiff(t, wasm.Engine{}, tensor.F64, "Robertson", methods["Rosenbrock"], 1e-8)
}

func TestStiffOnXLA(t *testing.T) {
	require.SlowXLA(t)
	e, err := xla.Open(require.Platform(), xla.Config{Programs: t.TempDir()})
	if err != nil {
		require.Skip(t, "xla", err.Error())
	}
	checkStiff(t, e, tensor.F64, "Van der Pol", bdf, 1e-8)
}

// TestStiffnessEnds has y follow cos t at the rate k until a time within a long step, and then stay where it is.
func TestStiffnessEnds(t *testing.T) {
	for name, method := range map[string]ode.Method{
		"Radau":      ode.Stan{Function: "ode_bdf", RelTol: 1e-6, AbsTol: 1e-6},
		"Rosenbrock": ode.Rosenbrock{},
		"switched":   ode.Stan{Function: "ode_rk45"},
	} {
		solve := compile(t, wasm.Engine{}, tensor.F64, 2, func(p tensor.Value) tensor.Value {
			f := func(t, y tensor.Value) tensor.Value {
				return tensor.Select(t.Lt(p.At(1)), p.At(0), 0.0).Mul(t.Cos().Sub(y))
			}
			return ode.Solve(f, 1.0, 0, []float64{1, 2, 3}, method).At(2)
		})
		for _, k := range []float64{1e3, 1e6, 1e9} {
			if name == "switched" && k == 1e3 { // it stays explicit, and errs by 2e-4 at the jump, as SciPy's RK45 does
				continue
			}
			for end := 1.05; end < 2.8; end += 0.1 {
				value, _ := solve(k, end)
				close(t, name, value, []float64{k * (k*math.Cos(end) + math.Sin(end)) / (k*k + 1)}, 1e-4)
			}
		}
	}
}

// TestDecayStaysPositive follows an oral dose far below the absolute tolerance, where a likelihood still takes its logarithm.
func TestDecayStaysPositive(t *testing.T) {
	solve := compile(t, wasm.Engine{}, tensor.F64, 2, func(p tensor.Value) tensor.Value {
		return ode.Solve(func(_, y tensor.Value) tensor.Value {
			out := y.Mul(p)
			return tensor.Stack(0, out.At(0).Neg(), out.At(0).Sub(out.At(1)))
		}, []float64{10, 0}, 0, []float64{1, 2, 4, 8, 12, 24}, bdf).Take(1, 1).Log()
	})
	for rate := 1.0; rate < 100; rate *= 1.3 {
		if value, gradient := solve(3*rate, rate); math.IsNaN(gradient[0]) {
			t.Errorf("rate %v: the logarithms are %v", rate, value)
		}
	}
}

// TestGradientAtRest starts at an equilibrium, so the steps are long, and within one the Jacobian grows 10⁸-fold. Refinement
// of the adjoint then diverges. The solution tends to p·(1, 2).
func TestGradientAtRest(t *testing.T) {
	_, gradient := of(t, func(p tensor.Value) tensor.Value {
		return ode.Solve(func(t, y tensor.Value) tensor.Value {
			return tensor.Stack(0, p.At(0), y.At(0).Mul(2)).Sub(y).Mul(t.Mul(23).Exp())
		}, []float64{1, 2}, 0, []float64{1}, bdf)
	}, 1)
	close(t, "the gradient of 5p²", gradient, []float64{10}, 1e-6)
}

// TestStiffSubjects checks that vectorised solves equal separate ones, although they take different steps or fail.
func TestStiffSubjects(t *testing.T) {
	subject := func(p tensor.Value) tensor.Value {
		f := func(t, y tensor.Value) tensor.Value { return y.Square().Mul(p.At(0)).Add(p.At(1).Sub(t).Sqrt()) }
		return ode.Solve(f, tensor.Eye(2), 0, []float64{0.5, 2, 2}, bdf).Sum()
	}
	rates, ends := []float64{-1, -1e6, 1, -1, math.NaN()}, []float64{3, 3, 3, 1, 3} // the last three: a pole, NaN later, and at once
	n := len(rates)
	one := must(tensor.Trace("subject", tensor.F64, []tensor.Param{{DType: tensor.F64, Shape: []int{2}}}, func(p []tensor.Value) []tensor.Value {
		return []tensor.Value{subject(p[0])}
	}))
	values, gradients := compile(t, wasm.Engine{}, tensor.F64, 2*n, func(p tensor.Value) tensor.Value {
		return must(vmap.Of(one, n, []bool{true})).ApplyWith(nil, p.Reshape(2, n))[0]
	})(append(rates, ends...)...)
	alone := compile(t, wasm.Engine{}, tensor.F64, 2, subject)
	for i := range n {
		value, gradient := alone(rates[i], ends[i])
		if i < 2 {
			close(t, "a subject", []float64{values[i], gradients[i], gradients[n+i]}, append(value, gradient...), 0)
		} else if !math.IsNaN(value[0]) || !math.IsNaN(values[i]) {
			t.Errorf("subject %d gives %v alone and %v among others, want NaN", i, value, values[i])
		}
	}
}

func TestStiffStepLimit(t *testing.T) {
	solve := compile(t, wasm.Engine{}, tensor.F64, 1, func(p tensor.Value) tensor.Value {
		f := func(t, _ tensor.Value) tensor.Value { return t.Mul(p.At(0)).Cos() }
		return ode.Solve(f, 0.0, 0, []float64{1}, ode.Stan{Function: "ode_bdf", MaxSteps: 1})
	})
	value, _ := solve(1)
	close(t, "a slow wave", value, []float64{math.Sin(1)}, 1e-10)
	if value, _ = solve(1000); !math.IsNaN(value[0]) {
		t.Errorf("160 periods in 100 steps give %v, want NaN", value)
	}
}

// TestAlgebraicGradient solves y' = −z with z = p·y.
func TestAlgebraicGradient(t *testing.T) {
	value, gradient := compile(t, wasm.Engine{}, tensor.F64, 1, func(p tensor.Value) tensor.Value {
		residual := func(_, y, slope tensor.Value) tensor.Value {
			return tensor.Stack(0, slope.At(0).Add(y.At(1)), y.At(1).Sub(y.At(0).Mul(p.At(0))))
		}
		start := tensor.Stack(0, 1.0, p.At(0))
		f := ode.Implicit(residual, start, start.Mul(p.At(0)).Neg(), tensor.In(p, 0.0))
		return ode.Solve(f, start, 0, []float64{1}, ode.Stan{Function: "dae"}).Take(0, 1)
	})(0.5)
	close(t, "exp(-p)", value, []float64{math.Exp(-0.5)}, 1e-9)
	close(t, "the gradient of its square", gradient, []float64{-2 * math.Exp(-1)}, 1e-8)
}
