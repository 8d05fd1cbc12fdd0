package solve

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// at returns f of a number, and its first two derivatives.
func at(t *testing.T, x float64, f func(x tensor.Value) tensor.Value) []float64 {
	t.Helper()
	program, err := tensor.Trace("f", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		return []tensor.Value{f(in[0])}
	})
	if err == nil {
		program, err = grad.Hessian(program, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(program, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{x})})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Concat(out[0].Float64s(), out[1].Float64s(), out[2].Float64s())
}

func expect(t *testing.T, name string, got []float64, want ...float64) {
	t.Helper()
	if !slices.EqualFunc(got[:len(want)], want, func(a, b float64) bool { return math.Abs(a-b) <= 1e-11*(1+math.Abs(b)) || a != a && b != b }) {
		t.Errorf("%s: value and derivatives are %v, want %v", name, got, want)
	}
}

func TestRoot(t *testing.T) {
	cube := func(c tensor.Value) tensor.Value {
		return Root(func(x tensor.Value) tensor.Value { return x.Mul(x.Square()).Sub(c) }, tensor.In(c, []float64{30}), 1e-9, 200).Sum()
	}
	expect(t, "a cube root", at(t, 8, cube), 2, 1.0/12, -1.0/144)
	expect(t, "no root", at(t, 8, func(c tensor.Value) tensor.Value {
		return Root(func(x tensor.Value) tensor.Value { return x.Square().Add(c) }, tensor.In(c, []float64{3}), 1e-9, 200).Sum()
	}), math.NaN())
}

func TestIntegral(t *testing.T) {
	var none tensor.Value
	expect(t, "a pole at the end", at(t, 4, func(b tensor.Value) tensor.Value {
		return Integral(b, func(x, _ tensor.Value) tensor.Value { return x.Rsqrt() }, tensor.In(b, 0.0), b, 1e-8)
	}), 4, 0.5)
	expect(t, "up to 0", at(t, 2, func(r tensor.Value) tensor.Value {
		return Integral(r, func(x, _ tensor.Value) tensor.Value { return x.Mul(r).Exp() }, none, tensor.In(r, 0.0), 1e-8)
	}), 0.5, -0.25, 0.25)
	expect(t, "too many waves", at(t, 3000, func(r tensor.Value) tensor.Value {
		return Integral(r, func(x, _ tensor.Value) tensor.Value { return x.Mul(r).Cos() }, tensor.In(r, 0.0), tensor.In(r, 1.0), 1e-8)
	}), math.NaN())
}
