package xla_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestConstantPrograms: XLA finds out that results depend on no parameter, and computes them all the same.
func TestConstantPrograms(t *testing.T) {
	e := open(t)
	x, n := tensor.ArrayOf(tensor.F32, []int{3}, []float64{1, 2, 3}), tensor.ArrayOf(tensor.I32, nil, []float64{7})
	for name, f := range map[string]func(v []tensor.Value) tensor.Value{
		"constant":   func(v []tensor.Value) tensor.Value { return tensor.In(v[0], tensor.Full(2.5, 3)) },
		"nothing":    func(v []tensor.Value) tensor.Value { return v[1].Mul(0) },
		"difference": func(v []tensor.Value) tensor.Value { return v[1].Sub(v[1]).Add(5) },
		"loop": func(v []tensor.Value) tensor.Value {
			return tensor.WhileN([]tensor.Value{v[1].Mul(0)},
				func(c []tensor.Value) tensor.Value { return c[0].Lt(4) },
				func(c []tensor.Value) []tensor.Value { return []tensor.Value{c[0].Add(1)} })[0]
		},
	} {
		p, err := tensor.Trace(name, tensor.F32, []tensor.Param{{Name: "x", DType: tensor.F32, Shape: []int{3}}, {Name: "n", DType: tensor.I32}},
			func(v []tensor.Value) []tensor.Value { return []tensor.Value{f(v)} })
		if err != nil {
			t.Fatal(err)
		}
		if problem := enginetest.CloseTo(e, enginetest.Case{Func: p, Args: []*tensor.Array{x, n}}, 1); problem != "" {
			t.Errorf("%s: %s", name, problem)
		}
	}
}
