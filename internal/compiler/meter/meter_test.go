package meter_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// countUp adds to a sum the least whole number that reaches each of xs below 100. It nests all kinds of control flow.
func countUp(in []tensor.Value) []tensor.Value {
	return tensor.CallN("count", nil, in, func(in []tensor.Value) []tensor.Value {
		sum, _ := tensor.Scan(tensor.In(in[0], 0.0), in[0], func(sum, x tensor.Value) (tensor.Value, tensor.Value) {
			up := func() tensor.Value {
				return tensor.While(tensor.In(x, 0.0),
					func(i tensor.Value) tensor.Value { return i.Lt(x) },
					func(i tensor.Value) tensor.Value { return i.Add(1) })
			}
			return sum.Add(tensor.Cond(x.Lt(100), up, func() tensor.Value { return x.Mul(0) })), x
		})
		return []tensor.Value{sum}
	})
}

func TestCountsIterations(t *testing.T) {
	for _, c := range []struct {
		xs          []float64
		limit, want float64
	}{
		{[]float64{0}, 1000, 0},
		{[]float64{1}, 1000, 1},
		{[]float64{2, 500, -1, 6.5}, 1000, 9},
		{[]float64{2, 50, 50}, 5, 5},
	} {
		shape := []int{len(c.xs)}
		f, err := tensor.Trace("f", tensor.F32, []tensor.Param{{DType: tensor.F32, Shape: shape}}, countUp)
		if err != nil {
			t.Fatal(err)
		}
		var body *tensor.Region
		meter.Walk(f.Body.Nodes[0], func(n *tensor.Node) bool {
			if n.Op == tensor.OpWhile {
				body = n.Regions[1]
			}
			return true
		})
		m := meter.Meter{
			Count: func(r *tensor.Region, _, counters []tensor.Value) {
				if r == body {
					counters[1] = counters[1].Add(1)
				}
			},
			Allows: func(counters []tensor.Value) tensor.Value { return counters[1].Lt(c.limit) },
		}
		metered, err := tensor.TraceLike(f, func(in []tensor.Value) []tensor.Value {
			results, counters := m.Apply(f, in, 2)
			return append(results, counters...)
		})
		if err != nil {
			t.Fatal(err)
		}
		out, err := eval.Run(metered, []*tensor.Array{tensor.ArrayOf(tensor.F32, shape, c.xs)})
		if err != nil {
			t.Fatal(err)
		}
		for i, want := range []float64{c.want, 0, c.want} {
			if got := out[i].Float64s()[0]; got != want {
				t.Errorf("%v up to %v: result %d is %v, want %v", c.xs, c.limit, i, got, want)
			}
		}
	}
}

// TestIsAdaptive checks that a comparison of floats counts only if it decides when the loop ends.
func TestIsAdaptive(t *testing.T) {
	type state struct{ Count, X tensor.Value }
	for _, decides := range []bool{false, true} {
		step := func(s state) state {
			small := s.X.Lt(1e-6)
			next := state{Count: s.Count.Add(1), X: tensor.Select(small, s.X, s.X.Mul(0.5))}
			if decides {
				next.Count = tensor.Select(small, next.Count, s.Count)
			}
			return next
		}
		f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
			start := state{Count: in[0].Lt(0).Convert(tensor.I32), X: in[0]}
			return []tensor.Value{tensor.While(start, func(s state) tensor.Value { return s.Count.Lt(9) }, step).X}
		})
		if err != nil || meter.IsAdaptive(f.Body) != decides {
			t.Errorf("want adaptive: %v; error: %v", decides, err)
		}
	}
}
