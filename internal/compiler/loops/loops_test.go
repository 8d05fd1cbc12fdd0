package loops

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

type values = []tensor.Value

// bodies are steps over a state of x[4] rows, a number a and a vector b[2]; x and p are around them. They return the next state and what they make.
var bodies = map[string]struct {
	state func(x, p tensor.Value) values
	body  func(x, p, t tensor.Value, s values) (next, made values)
	scans int // loops that are left
}{
	"nothing carried": {
		func(x, p tensor.Value) values { return nil },
		func(x, p, t tensor.Value, _ values) (values, values) {
			return nil, values{x.At(t).Mul(p).Exp(), p.Log(), t, x.At(t.Mul(2)), tensor.In(p, 3.0)}
		}, 0},
	"known without the steps before": {
		func(x, p tensor.Value) values { return values{p, p.Neg(), p.Add(2), tensor.Stack(0, p, p)} }, // the last one stays
		func(x, p, t tensor.Value, s values) (values, values) {
			return values{x.At(t), s[0], s[2]}, values{s[0].Sub(x.At(t)).Square().Sub(s[1]), s[3].Sum().Add(s[2])}
		}, 0},
	"a recursion among other things": {
		func(x, p tensor.Value) values { return values{p, p.Sin(), tensor.Stack(0, p, p.Neg())} },
		func(x, p, t tensor.Value, s values) (values, values) {
			e := x.At(t).Sub(s[0].Mul(p))
			v := s[2].Mul(0.5).Add(e.Exp())
			return values{e.Tanh(), x.At(t), v}, values{v.Exp(), e.Square().Add(s[1]), tensor.Stack(0, s[2].At(1), x.At(t).Log1p()), s[0]}
		}, 1},
	"choices and loops in a step": {
		func(x, p tensor.Value) values { return values{p} },
		func(x, p, t tensor.Value, s values) (values, values) {
			y := tensor.CondN(x.At(t).Gt(0.2), func() values { return values{x.At(t).Mul(s[0])} }, func() values { return values{p.Add(t.Float())} })[0]
			z := tensor.WhileN(values{x.At(t).Abs(), t}, func(c values) tensor.Value { return c[0].Lt(3) }, func(c values) values { return values{c[0].Mul(2).Add(p.Abs()).Add(1), c[1].Add(1)} })
			return values{y}, values{y.Exp(), z[0], z[1]}
		}, 1},
}

// inOrder is Run as a Scan of the whole body.
func inOrder(body *tensor.Region, state values, steps int) (last, made values) {
	env := tensor.Env{}
	for _, v := range body.Captures() {
		env[v] = v
	}
	nc := len(state)
	index := tensor.In(body.Params[nc], tensor.Iota(tensor.I32, 0, steps))
	return tensor.ScanN(state, values{index}, steps, false, func(c, x []tensor.Value) ([]tensor.Value, []tensor.Value) {
		out := tensor.CopyRegion(body, env, append(c[:nc:nc], x...), nil)
		return out[:nc:nc], out[nc:]
	})
}

// TestRun compares Run with a Scan of the whole body, to the bit, also over one step and two.
func TestRun(t *testing.T) {
	for name, c := range bodies {
		for _, steps := range []int{1, 2, 4} {
			in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{4}}, {Name: "p", DType: tensor.F64}}
			program := func(run func(body *tensor.Region, state values, steps int) (last, made values)) *tensor.Func {
				f, err := tensor.Trace(name, tensor.F64, in, func(a []tensor.Value) []tensor.Value {
					x, p := a[0].Slice(0, 0, steps), a[1]
					state := c.state(x, p)
					params := make([]tensor.Param, len(state), len(state)+1)
					for i, v := range state {
						params[i] = tensor.Param{DType: v.DType(), Shape: v.Shape()}
					}
					body := tensor.RegionOf(p, append(params, tensor.Param{DType: tensor.I32}), func(v []tensor.Value) []tensor.Value {
						next, made := c.body(x, p, v[len(state)], v[:len(state)])
						if len(next) < len(state) {
							next = append(next, v[len(next):len(state)]...)
						}
						return slices.Concat(next, made)
					})
					last, made := run(body, state, steps)
					return slices.Concat(last, made)
				})
				if err != nil {
					t.Fatalf("%s: %v", name, err)
				}
				return f
			}
			split, whole := program(Run), program(inOrder)
			largest = 1
			large := program(Run)
			largest = 1 << 26
			args := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{4}, []float64{0.3, -0.4, 1.1, 0.05}), tensor.ArrayOf(tensor.F64, nil, []float64{0.7})}
			got, want := evaluate(t, split, args), evaluate(t, whole, args)
			for i := range want {
				if !slices.Equal(got[i].Shape, want[i].Shape) || !slices.Equal(got[i].Bits, want[i].Bits) {
					t.Errorf("%s, %d steps: result %d is %v, want %v", name, steps, i, got[i].Float64s(), want[i].Float64s())
				}
			}
			for i, x := range evaluate(t, large, args) {
				if !slices.Equal(x.Shape, want[i].Shape) || !slices.Equal(x.Bits, want[i].Bits) {
					t.Errorf("%s, %d steps, all in order: result %d is %v, want %v", name, steps, i, x.Float64s(), want[i].Float64s())
				}
			}
			scans := 0
			for _, n := range split.Body.Nodes {
				if n.Op == tensor.OpScan {
					scans++
				}
			}
			if scans != c.scans {
				t.Errorf("%s: %d loops are left, want %d", name, scans, c.scans)
			}
		}
	}
}

func evaluate(t *testing.T, f *tensor.Func, args []*tensor.Array) []*tensor.Array {
	t.Helper()
	out, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range out {
		for _, x := range a.Float64s() {
			if math.IsNaN(x) {
				t.Errorf("%s has NaN", f.Name)
			}
		}
	}
	return out
}
