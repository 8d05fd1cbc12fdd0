package ode

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestRadauOrder takes single steps of y' = y from 1. Their errors scale with h¹⁰, and the estimates with h⁶.
func TestRadauOrder(t *testing.T) {
	scalars := []tensor.Param{{DType: tensor.F64}, {DType: tensor.F64}}
	f := must(tensor.Trace("f", tensor.F64, scalars, func(in []tensor.Value) []tensor.Value {
		return []tensor.Value{in[1]}
	}))
	a := &adaptive{f: &system{Func: f}, by: radau{}, relative: 1e-15}
	by, err := a.by.phase(a)
	if err != nil {
		t.Fatal(err)
	}
	a.phases = []phase{by}
	step := must(tensor.Trace("step", tensor.F64, scalars[:1], func(h []tensor.Value) []tensor.Value {
		c := a.control(h[0])
		start := a.start(c, []tensor.Value{tensor.In(h[0], 1.0), tensor.In(h[0], 0.0), h[0]})
		got := by.try(c, start, h[0], nil)
		return []tensor.Value{got.y, got.err}
	}))
	errors := func(h float64) (actual, estimated float64) {
		out, err := eval.Run(step, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{h})})
		if err != nil {
			t.Fatal(err)
		}
		exact := math.Exp(h)
		return out[0].Float64s()[0]/exact - 1, out[1].Float64s()[0] / exact
	}
	long, longEstimate := errors(0.8)
	short, shortEstimate := errors(0.4)
	if power := math.Log2(long / short); math.Round(power) != 10 {
		t.Errorf("the errors %v and %v scale with the power %v", long, short, power)
	}
	if power := math.Log2(longEstimate / shortEstimate); math.Round(power) != by.order {
		t.Errorf("the estimates scale with the power %v, want %v", power, by.order)
	}
}
