package ode_test

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// methods with tolerances that give some nine digits.
var methods = map[string]ode.Method{
	"RungeKutta4":   ode.RungeKutta4{Steps: 200},
	"DormandPrince": ode.DormandPrince{RelTol: 1e-10, AbsTol: 1e-10},
	"Rosenbrock":    ode.Rosenbrock{RelTol: 1e-9, AbsTol: 1e-9, MaxSteps: 5000},
	"Radau":         ode.Stan{Function: "ode_bdf"},
}

// of runs a function of parameters p and returns what it gives and, of the sum of its squares, the gradient.
func of(t *testing.T, fn func(p tensor.Value) tensor.Value, p ...float64) (value, gradient []float64) {
	t.Helper()
	in := []tensor.Param{{Name: "p", DType: tensor.F64, Shape: []int{len(p)}}}
	f, err := tensor.Trace("test", tensor.F64, in, func(a []tensor.Value) []tensor.Value {
		y := fn(a[0])
		return []tensor.Value{y.Square().Sum(), y}
	})
	if err != nil {
		t.Fatal(err)
	}
	g, err := grad.ValueAndGrad(f, 0)
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(g, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(p)}, p)})
	if err != nil {
		t.Fatal(err)
	}
	return out[1].Float64s(), out[2].Float64s()
}

func close(t *testing.T, what string, got, want []float64, tolerance float64) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%s: %d numbers, want %d", what, len(got), len(want))
	}
	for i := range want {
		if !(math.Abs(got[i]-want[i]) <= tolerance*math.Max(1, math.Abs(want[i]))) {
			t.Errorf("%s: element %d is %v, want %v", what, i, got[i], want[i])
		}
	}
}

// TestClosedForms: equations whose solutions, and their derivatives, are known. p has the parameters, and the start or a time.
func TestClosedForms(t *testing.T) {
	times := []float64{0.5, 0.5, 1, 2.5}
	for name, c := range map[string]struct {
		fn   func(p tensor.Value, m ode.Method) tensor.Value
		p    []float64
		want func(p []float64) []float64
	}{
		"growth": { // y' = r·y(1 - y/k)
			func(p tensor.Value, m ode.Method) tensor.Value {
				return ode.Solve(func(_, y tensor.Value) tensor.Value { return p.At(0).Mul(y).Mul(y.Div(p.At(1)).Neg().Add(1)) }, p.At(2), 0, times, m)
			},
			[]float64{1.3, 5, 0.4},
			func(p []float64) []float64 {
				var out []float64
				for _, t := range times {
					out = append(out, p[1]/(1+(p[1]/p[2]-1)*math.Exp(-p[0]*t)))
				}
				return out
			},
		},
		"an oscillator that is driven": { // x'' = -w²x + sin(t), from (1, 0)
			func(p tensor.Value, m ode.Method) tensor.Value {
				return ode.Solve(func(t, y tensor.Value) tensor.Value {
					return tensor.Stack(0, y.At(1), p.At(0).Square().Mul(y.At(0)).Neg().Add(t.Sin()))
				}, []float64{1, 0}, 0, times, m)
			},
			[]float64{2},
			func(p []float64) []float64 {
				var out []float64
				w := p[0]
				a := 1 / (w*w - 1)
				for _, t := range times {
					out = append(out, math.Cos(w*t)+a*(math.Sin(t)-math.Sin(w*t)/w), -w*math.Sin(w*t)+a*(math.Cos(t)-math.Cos(w*t)))
				}
				return out
			},
		},
		"from a time to a time": { // y' = -y·t: the derivatives are with respect to both
			func(p tensor.Value, m ode.Method) tensor.Value {
				return ode.Solve(func(t, y tensor.Value) tensor.Value { return y.Mul(t).Neg() }, 2.0, p.At(0), p.Slice(0, 1, 3), m)
			},
			[]float64{0.3, 0.9, 1.7},
			func(p []float64) []float64 {
				return []float64{2 * math.Exp((p[0]*p[0]-p[1]*p[1])/2), 2 * math.Exp((p[0]*p[0]-p[2]*p[2])/2)}
			},
		},
	} {
		for method, m := range methods {
			value, gradient := of(t, func(p tensor.Value) tensor.Value { return c.fn(p, m) }, c.p...)
			want := c.want(c.p)
			close(t, name+" by "+method, value, want, 1e-7)
			slopes := make([]float64, len(c.p))
			for i := range c.p {
				const h = 1e-5
				up, down := append([]float64{}, c.p...), append([]float64{}, c.p...)
				up[i], down[i] = up[i]+h, down[i]-h
				for k, v := range c.want(up) {
					slopes[i] += 2 * want[k] * (v - c.want(down)[k]) / (2 * h)
				}
			}
			close(t, "the gradient of "+name+" by "+method, gradient, slopes, 1e-6)
		}
	}
}

// TestStiff: y' = -1e5·(y - cos t), which DormandPrince can't follow in a thousand steps. It is at cos t but for 1e-5.
func TestStiff(t *testing.T) {
	fn := func(m ode.Method) func(tensor.Value) tensor.Value {
		return func(p tensor.Value) tensor.Value {
			return ode.Solve(func(t, y tensor.Value) tensor.Value { return y.Sub(t.Cos()).Mul(p.At(0)).Neg() }, 0.0, 0, []float64{0.5, 2}, m)
		}
	}
	value, gradient := of(t, fn(ode.Rosenbrock{}), 1e5)
	close(t, "stiff", value, []float64{math.Cos(0.5), math.Cos(2)}, 2e-5)
	if math.IsNaN(gradient[0]) || math.Abs(gradient[0]) > 1e-8 {
		t.Errorf("gradient %v", gradient)
	}
	if value, _ = of(t, fn(ode.DormandPrince{}), 1e5); !math.IsNaN(value[0]) || !math.IsNaN(value[1]) {
		t.Errorf("DormandPrince gives %v after 1,000 steps, want NaN", value)
	}
}

// TestPole: y' = y² from 1 has one at 1. What lies before it is known.
func TestPole(t *testing.T) {
	value, _ := of(t, func(p tensor.Value) tensor.Value {
		return ode.Solve(func(_, y tensor.Value) tensor.Value { return y.Square().Mul(p.At(0)) }, 1.0, 0, []float64{0.5, 1.5})
	}, 1)
	if math.Abs(value[0]-2) > 1e-5 || !math.IsNaN(value[1]) {
		t.Errorf("%v, want 2 and NaN", value)
	}
}

// TestOrder: half the step length makes the error 16 times smaller at order 4.
func TestOrder(t *testing.T) {
	err := func(steps int) float64 {
		value, _ := of(t, func(p tensor.Value) tensor.Value {
			return ode.Solve(func(t, y tensor.Value) tensor.Value { return y.Mul(t.Cos()).Mul(p.At(0)) }, 1.0, 0, []float64{2}, ode.RungeKutta4{Steps: steps})
		}, 1)
		return math.Abs(value[0] - math.Exp(math.Sin(2)))
	}
	if ratio := err(20) / err(40); ratio < 14 || ratio > 18 {
		t.Errorf("errors of 20 and 40 steps have the ratio %v, want 16", ratio)
	}
}

// TestWrongProblems: each message says what is wrong.
func TestWrongProblems(t *testing.T) {
	decay := func(_, y tensor.Value) tensor.Value { return y.Neg() }
	for want, fn := range map[string]func(p tensor.Value) tensor.Value{
		"the derivative of f64[2] is f64[3]": func(p tensor.Value) tensor.Value {
			return ode.Solve(func(_, y tensor.Value) tensor.Value { return tensor.Concat(0, y, y.At(0).Reshape(1)) }, p, 0, []float64{1})
		},
		"times are": func(p tensor.Value) tensor.Value { return ode.Solve(decay, p, 0, 1) },
		"2 methods, want one": func(p tensor.Value) tensor.Value {
			return ode.Solve(decay, p, 0, []float64{1}, ode.RungeKutta4{}, ode.Rosenbrock{})
		},
		"RelTol is -1, want a positive number": func(p tensor.Value) tensor.Value {
			return ode.Solve(decay, p, 0, []float64{1}, ode.DormandPrince{RelTol: -1})
		},
		"-3 steps between two times": func(p tensor.Value) tensor.Value {
			return ode.Solve(decay, p, 0, []float64{1}, ode.RungeKutta4{Steps: -3})
		},
		"times [0 2 1] decrease":  func(p tensor.Value) tensor.Value { return ode.Solve(decay, p, 0, []float64{2, 1}) },
		"nothing in the equation": func(p tensor.Value) tensor.Value { return ode.Solve(decay, 1, 0, []float64{1}) },
	} {
		_, err := tensor.Trace("test", tensor.F64, []tensor.Param{{DType: tensor.F64, Shape: []int{2}}}, func(a []tensor.Value) []tensor.Value {
			return []tensor.Value{fn(a[0])}
		})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "ode_test.go") {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// TestSmallValues: a value that has decayed far below AbsTol has its logarithm, and the derivative of that; both decide whether a chain that
// starts where an epidemic dies out finds its way.
func TestSmallValues(t *testing.T) {
	for _, c := range []struct{ absolute, tolerance float64 }{{0, 5e-3}, {1e-100, 1e-5}} {
		value, gradient := of(t, func(p tensor.Value) tensor.Value {
			decays := func(_, y tensor.Value) tensor.Value { return y.Mul(p.At(0)).Neg() }
			return ode.Solve(decays, []float64{1}, 0, []float64{14}, ode.DormandPrince{AbsTol: c.absolute}).Log()
		}, 5.4)
		close(t, "log y", value, []float64{-14 * 5.4}, c.tolerance)
		close(t, "the gradient of its square", gradient, []float64{2 * 14 * 14 * 5.4}, 10*c.tolerance)
	}
}

// TestFastDecay: two values that decay fast, one after the other, leave enough steps for a long time.
func TestFastDecay(t *testing.T) {
	value, _ := of(t, func(p tensor.Value) tensor.Value {
		return ode.Solve(func(_, y tensor.Value) tensor.Value { return y.Mul(p).Neg() }, []float64{1, 1, 1}, 0, []float64{250})
	}, 10, 1, 0.01)
	close(t, "what decays slowly", value[2:], []float64{math.Exp(-2.5)}, 1e-5)
}

// TestRest: a pendulum that has come to rest, whose speed is what rounding leaves of it, takes no more steps for that. With errors below its size it would
// need 500.
func TestRest(t *testing.T) {
	value, _ := of(t, func(p tensor.Value) tensor.Value {
		return ode.Solve(func(_, y tensor.Value) tensor.Value {
			return tensor.Stack(0, y.At(1), y.At(0).Sub(p.At(0)).Mul(2).Add(y.At(1)).Neg())
		}, []float64{1, 0}, 0, []float64{400}, ode.DormandPrince{MaxSteps: 400})
	}, 0.3)
	close(t, "a pendulum at rest", value, []float64{0.3, 0}, 1e-5)
}

// TestLongSolve checks the gradient of a solve that takes several times as many steps as its tape holds.
func TestLongSolve(t *testing.T) {
	const end, frequency = 100, 1.3
	value, gradient := of(t, func(p tensor.Value) tensor.Value {
		spring := func(_, y tensor.Value) tensor.Value {
			return tensor.Stack(0, y.At(1), y.At(0).Mul(p.At(0).Square()).Neg())
		}
		return ode.Solve(spring, []float64{1, 0}, 0, []float64{end}, ode.DormandPrince{RelTol: 1e-10, AbsTol: 1e-10, MaxSteps: 100_000}).At(0).Slice(0, 0, 1)
	}, frequency)
	close(t, "value", value, []float64{math.Cos(frequency * end)}, 1e-7)
	close(t, "gradient", gradient, []float64{-end * math.Sin(2*frequency*end)}, 1e-6)
}
