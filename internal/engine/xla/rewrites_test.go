package xla_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// expressions are those that algebra makes shorter and that then differ by more than rounding: where they are not numbers, outside
// of a function's domain, or where a term is lost beside a larger one.
var expressions = map[string]func(x tensor.Value) tensor.Value{
	"log x³":          func(x tensor.Value) tensor.Value { return x.Pow(3).Log() },
	"log x²·⁵":        func(x tensor.Value) tensor.Value { return x.Pow(2.5).Log() },
	"log exp x":       func(x tensor.Value) tensor.Value { return x.Exp().Log() },
	"log √x":          func(x tensor.Value) tensor.Value { return x.Sqrt().Log() },
	"log 1/√x":        func(x tensor.Value) tensor.Value { return x.Rsqrt().Log() },
	"exp log x":       func(x tensor.Value) tensor.Value { return x.Log().Exp() },
	"exp x ≥ 0":       func(x tensor.Value) tensor.Value { return x.Exp().Ge(0) },
	"|x| ≥ 0":         func(x tensor.Value) tensor.Value { return x.Abs().Ge(0) },
	"x² ≥ 0":          func(x tensor.Value) tensor.Value { return x.Mul(x).Ge(0) },
	"max(x, 0) ≥ 0":   func(x tensor.Value) tensor.Value { return x.Max(0).Ge(0) },
	"0 ≤ exp x":       func(x tensor.Value) tensor.Value { return tensor.Lift(0.0).Le(x.Exp()) },
	"exp x < 0":       func(x tensor.Value) tensor.Value { return x.Exp().Lt(0) },
	"x = x":           func(x tensor.Value) tensor.Value { return x.Eq(x) },
	"x ≥ x":           func(x tensor.Value) tensor.Value { return x.Ge(x) },
	"max(x, 1) > x":   func(x tensor.Value) tensor.Value { return x.Max(1).Gt(x) },
	"x + 1 - 1":       func(x tensor.Value) tensor.Value { return x.Add(1).Sub(1) },
	"1 - x - 1":       func(x tensor.Value) tensor.Value { return tensor.Lift(1.0).Sub(x).Sub(1) },
	"x + (1 - x)":     func(x tensor.Value) tensor.Value { return x.Add(tensor.Lift(1.0).Sub(x)) },
	"x - x":           func(x tensor.Value) tensor.Value { return x.Sub(x) },
	"0·x":             func(x tensor.Value) tensor.Value { return x.Mul(0) },
	"0/x":             func(x tensor.Value) tensor.Value { return tensor.Lift(0.0).Div(x) },
	"x/x":             func(x tensor.Value) tensor.Value { return x.Div(x) },
	"1/(1/x)":         func(x tensor.Value) tensor.Value { return tensor.Lift(1.0).Div(tensor.Lift(1.0).Div(x)) },
	"3x/3":            func(x tensor.Value) tensor.Value { return x.Mul(3).Div(3) },
	"[x > 0]·x":       func(x tensor.Value) tensor.Value { return x.Gt(0).Convert(x.DType()).Mul(x) },
	"√x²":             func(x tensor.Value) tensor.Value { return x.Mul(x).Sqrt() },
	"√x·√x":           func(x tensor.Value) tensor.Value { return x.Sqrt().Mul(x.Sqrt()) },
	"√x as a power":   func(x tensor.Value) tensor.Value { return x.Pow(0.5) },
	"√ of a square":   func(x tensor.Value) tensor.Value { return x.Pow(2).Pow(0.5) },
	"x⁰":              func(x tensor.Value) tensor.Value { return x.Pow(0) },
	"1/x as a power":  func(x tensor.Value) tensor.Value { return x.Pow(-1) },
	"x/exp x":         func(x tensor.Value) tensor.Value { return x.Div(x.Exp()) },
	"(exp x)²":        func(x tensor.Value) tensor.Value { return x.Exp().Pow(2) },
	"clamp":           func(x tensor.Value) tensor.Value { return x.Max(0).Min(1) },
	"max(x, -∞)":      func(x tensor.Value) tensor.Value { return x.Max(math.Inf(-1)) },
	"selected":        func(x tensor.Value) tensor.Value { return tensor.Select(x.Ge(0), x, x.Neg()) },
	"an integer's":    func(x tensor.Value) tensor.Value { return x.Convert(tensor.I32).Convert(x.DType()) },
	"sum of equals":   func(x tensor.Value) tensor.Value { return x.ExpandDims(1).BroadcastTo(x.Size(), 3).Sum(1) },
	"sum of negated":  func(x tensor.Value) tensor.Value { return x.ExpandDims(1).Neg().BroadcastTo(x.Size(), 3).Sum(1).Neg() },
	"2x + 2·max(x,0)": func(x tensor.Value) tensor.Value { return x.Mul(2).Add(x.Max(0).Mul(2)) },
}

// TestArithmetic: what a program computes is not replaced by what would be equal for real numbers.
func TestArithmetic(t *testing.T) {
	e, inf := open(t), math.Inf(1)
	for d, small := range map[tensor.DType]float64{tensor.F64: 1e-17, tensor.F32: 1e-9} { // beside 1
		x := []float64{math.NaN(), inf, -inf, 0, math.Copysign(0, -1), -2, 2, small, -small, 1e200, -1e200, 0.3, -0.3, 800, -800}
		// A parameter for each, so that no expression keeps a part of another one alive.
		var names []string
		var params []tensor.Param
		var args []*tensor.Array
		for name := range expressions {
			names = append(names, name)
		}
		slices.Sort(names)
		for range names {
			args = append(args, tensor.ArrayOf(d, []int{len(x)}, x))
			params = append(params, tensor.Param{DType: d, Shape: []int{len(x)}})
		}
		f, err := tensor.Trace("expressions", d, params, func(v []tensor.Value) []tensor.Value {
			var out []tensor.Value
			for i, name := range names {
				out = append(out, expressions[name](v[i]))
			}
			return out
		})
		if err != nil {
			t.Fatal(err)
		}
		want := enginetest.Evaluate(t, reference.New(), f, args)
		for i, got := range enginetest.Evaluate(t, e, f, args) {
			for k, w := range want[i].Float64s() {
				if g := got.Float64s()[k]; !(g == w || g != g && w != w || math.Abs(g-w) <= 1e-5*math.Abs(w)) {
					t.Errorf("%s: %s at %g is %g, want %g", d, names[i], args[i].Float64s()[k], g, w)
				}
			}
		}
	}
}

// TestPartOfPart: the start of each part is clamped to the array that it is a part of.
func TestPartOfPart(t *testing.T) {
	x := make([]float64, 8*7)
	for i := range x {
		x[i] = float64(i)
	}
	for _, starts := range [][]float64{{0, 7}, {7, 0}, {-3, 2}, {6, -2}, {2, 1}} {
		at := tensor.ArrayOf(tensor.I32, []int{2}, starts)
		params := []tensor.Param{{DType: tensor.F64, Shape: []int{8, 7}}, {DType: tensor.I32, Shape: at.Shape}}
		f, err := tensor.Trace("parts", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
			i, j := v[1].At(0), v[1].At(1)
			part := v[0].DynamicSlice([]any{i, j}, 5, 3)
			written := v[0].DynamicUpdate(part.DynamicUpdate(tensor.In(i, tensor.Zeros(tensor.F64, 2, 1)), j, i), i, j)
			return []tensor.Value{part.Row(j), part.Transpose(1, 0).Row(i), part.Reshape(5, 3, 1).DynamicSlice([]any{j, i, 0}, 2, 2, 1), written}
		})
		if err != nil {
			t.Fatal(err)
		}
		c := enginetest.Case{Func: f, Args: []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{8, 7}, x), at}}
		if problem := enginetest.CloseTo(open(t), c, 1); problem != "" {
			t.Errorf("%v: %s", starts, problem)
		}
	}
}
