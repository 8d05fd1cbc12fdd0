package xla_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// open returns XLA's engine with an empty cache, or skips the test for want of it.
func open(t testing.TB) engine.Engine {
	t.Helper()
	if err := xla.Built(); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	if _, err := plugin.Find(require.Platform()); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	e, err := xla.Open(require.Platform(), xla.Config{Programs: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestContract(t *testing.T) { enginetest.Run(t, open(t), enginetest.NoAllocation) }

func TestClose(t *testing.T) {
	require.SlowXLA(t)
	n := 2
	if testing.Short() {
		n = 1
	}
	enginetest.Close(t, open(t), 1, n)
}

// TestFunctions compares functions where XLA's have limits: its polygamma is wrong for what is small, large or infinite, its log1p
// loses digits between 1 - √2 and √½ - 1, and its atan2 the sign of subnormal numbers.
func TestFunctions(t *testing.T) {
	inf := math.Inf(1)
	edges := []float64{0, 1e-310, -1e-310, 5e-324, 1e-300, 1, -1, -1e300, inf, -inf}
	var y, x, small []float64
	for _, a := range edges {
		for _, b := range edges {
			y, x = append(y, a), append(x, b)
		}
	}
	for at := -0.45; at < -0.25; at += 1.0 / 1024 {
		small = append(small, at)
	}
	for _, d := range []tensor.DType{tensor.F64, tensor.F32} {
		for _, w := range []struct {
			name string
			f    func(v []tensor.Value) tensor.Value
			in   [][]float64
		}{
			{"trigamma", func(v []tensor.Value) tensor.Value { return v[0].Trigamma() }, [][]float64{{
				inf, -inf, math.NaN(), 0, -3, -1e200, -1e9 - 0.25, -2.75, 1e-300, 1e-9, 0.25, 0.5, 1, 10, 1e5, 1 << 27, 1<<27 + 1, 1e12, 1e30}}},
			{"log1p", func(v []tensor.Value) tensor.Value { return v[0].Log1p() }, [][]float64{small}},
			{"atan2", func(v []tensor.Value) tensor.Value { return v[0].Atan2(v[1]) }, [][]float64{y, x}},
		} {
			var c enginetest.Case
			var params []tensor.Param
			for _, in := range w.in {
				c.Args = append(c.Args, tensor.ArrayOf(d, []int{len(in)}, in))
				params = append(params, tensor.Param{DType: d, Shape: []int{len(in)}})
			}
			var err error
			c.Func, err = tensor.Trace(w.name, d, params, func(v []tensor.Value) []tensor.Value { return []tensor.Value{w.f(v)} })
			if err != nil {
				t.Fatal(err)
			}
			if problem := enginetest.CloseTo(open(t), c, 1); problem != "" {
				t.Error(problem)
			}
		}
	}
}
