package ode_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// growth returns the program that solves y' = p·y from start, and returns log(y(1)/start), which is p.
func growth(t *testing.T, start float64, m ode.Method) *tensor.Func {
	f, err := tensor.Trace("growth", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(p []tensor.Value) []tensor.Value {
		y := ode.Solve(func(_, y tensor.Value) tensor.Value { return y.Mul(p[0]) }, start, 0, []float64{1}, m)
		return []tensor.Value{y.Sum().Div(start).Log()}
	})
	if err == nil {
		f, err = grad.ValueAndGrad(f, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestMemoryIsIndependentOfTheLimit(t *testing.T) {
	few, _ := compiled.PeakBytes(growth(t, 1, ode.Stan{Function: "ode_bdf", MaxSteps: 100}).Body)
	many, _ := compiled.PeakBytes(growth(t, 1, ode.Stan{Function: "ode_bdf"}).Body)
	if many != few || few == 0 {
		t.Errorf("a limit of 10⁸ steps takes %v bytes, and one of 100 steps %v", many, few)
	}
}

// TestTighten checks that every method becomes accurate enough to measure its error, even far below AbsTol.
func TestTighten(t *testing.T) {
	for m, start := range map[ode.Method]float64{
		ode.RungeKutta4{}: 1,
		ode.DormandPrince{RelTol: 1e-3, MaxSteps: 20}: 1,
		ode.Rosenbrock{}: 1e-20,
		ode.Stan{Function: "ode_bdf", RelTol: 1e-3}: 1,
	} {
		errorOf := func(f *tensor.Func) float64 {
			out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{3})})
			if err != nil {
				t.Fatal(err)
			}
			return math.Abs(out[0].Float64s()[0] - 3)
		}
		f := growth(t, start, m)
		tightened, err := solver.Tighten(f)
		if err != nil {
			t.Fatal(err)
		}
		if before, after := errorOf(f), errorOf(tightened); !(after < before/10) {
			t.Errorf("%+v: the error %v becomes %v", m, before, after)
		}
	}
}

// TestGradientBeforeFailure uses only the output before a pole. The failed steps after it overwrite the whole tape.
func TestGradientBeforeFailure(t *testing.T) {
	value, gradient := of(t, func(p tensor.Value) tensor.Value {
		f := func(_, y tensor.Value) tensor.Value { return y.Square().Mul(p.At(0)) }
		return ode.Solve(f, 1.0, 0, []float64{0.5, 1.5}, ode.DormandPrince{RelTol: 1e-10, AbsTol: 1e-10, MaxSteps: 1e8}).Slice(0, 0, 1)
	}, 1)
	close(t, "1/(1 - p/2)", value, []float64{2}, 1e-8)
	close(t, "the gradient of its square", gradient, []float64{8}, 1e-8)
}

// TestSwitching solves an equation that would take an explicit method 10⁸ steps, but only from about t = 0.3 on. The gradient
// passes through both methods, and through more steps than the tape holds.
func TestSwitching(t *testing.T) {
	value, gradient := of(t, func(p tensor.Value) tensor.Value {
		return ode.Solve(func(t, y tensor.Value) tensor.Value {
			slow := y.At(0).Mul(p.At(0)).Neg()
			return tensor.Stack(0, slow, slow.Add(t.Mul(23).Exp().Mul(y.At(0).Sub(y.At(1)))))
		}, []float64{1, 2}, 0, []float64{1}, ode.Stan{Function: "ode_rk45", MaxSteps: 5000})
	}, 0.5)
	close(t, "exp(-p)", value, []float64{math.Exp(-0.5), math.Exp(-0.5)}, 1e-5)
	close(t, "the gradient of the squares", gradient, []float64{-4 * math.Exp(-1)}, 1e-5)
}
