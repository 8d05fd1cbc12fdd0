package xla_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// caseOf traces fn on its arguments.
func caseOf(t *testing.T, fn func(v []tensor.Value) []tensor.Value, args ...*tensor.Array) enginetest.Case {
	t.Helper()
	var params []tensor.Param
	for _, a := range args {
		params = append(params, tensor.Param{DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace(t.Name(), tensor.F64, params, fn)
	if err != nil {
		t.Fatal(err)
	}
	return enginetest.Case{Func: f, Args: args}
}

// TestProducts multiplies matrices in several layouts, with sizes that leave parts of tiles and of vectors over.
func TestProducts(t *testing.T) {
	e, r := open(t), rand.New(rand.NewPCG(14, 0))
	for _, d := range []tensor.DType{tensor.F64, tensor.F32} {
		random := func(shape ...int) *tensor.Array {
			return tensor.ArrayOf(d, shape, numbers(tensor.NumElements(shape), r.NormFloat64))
		}
		c := caseOf(t, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{
				tensor.DotGeneral(v[0], v[1], nil, []int{0}, nil, []int{1}),
				tensor.DotGeneral(v[2], v[3], []int{2}, []int{0}, []int{0}, []int{2}),
				tensor.DotGeneral(v[2], v[3], nil, []int{2, 0}, nil, []int{0, 2}),
				tensor.DotGeneral(v[2], v[3], nil, []int{0}, nil, []int{2}),
			}
		}, random(131, 13), random(39, 131), random(5, 2, 3), random(3, 7, 5))
		if problem := enginetest.CloseTo(e, c, 1); problem != "" {
			t.Errorf("%s: %s", d, problem)
		}
	}
}

// TestManyLogarithms checks that XLA's simplifier leaves the polynomials for large arrays accurate, also at the edges.
func TestManyLogarithms(t *testing.T) {
	r := rand.New(rand.NewPCG(15, 0))
	x := numbers(5000, func() float64 { return r.NormFloat64() * math.Pow(10, 8*r.NormFloat64()) })
	copy(x, []float64{math.NaN(), math.Inf(1), math.Inf(-1), 0, 1, -1, 1 + 1e-15, -1 + 1e-15, 1e-200, 1e300, math.MaxFloat64, -700})
	c := caseOf(t, func(v []tensor.Value) (out []tensor.Value) {
		for _, op := range []tensor.Op{tensor.OpLog, tensor.OpLog1p, tensor.OpSoftplus, tensor.OpSigmoid} {
			out = append(out, tensor.Emit(op, nil, v[0]))
		}
		return append(out, tensor.Emit(tensor.OpLogAddExp, nil, v[0], v[0].Abs()))
	}, tensor.ArrayOf(tensor.F64, []int{len(x)}, x))
	want := enginetest.Evaluate(t, reference.New(), c.Func, c.Args)
	for i, result := range enginetest.Evaluate(t, open(t), c.Func, c.Args) {
		got := result.Float64s()
		for k, w := range want[i].Float64s() {
			bothNaN := math.IsNaN(got[k]) && math.IsNaN(w)
			// Each side is within 2 ulp, and XLA flushes subnormal numbers to zero.
			near := !math.IsInf(w, 0) && math.Abs(got[k]-w) <= 4*0x1p-52*math.Abs(w)+0x1p-1021
			if got[k] != w && !bothNaN && !near {
				t.Errorf("function %d at %g is %g, want %g", i, x[k], got[k], w)
				break
			}
		}
	}
}

// TestSplitLoop runs a loop that is long and heavy enough to be split into kernels, for no, one and two iterations.
func TestSplitLoop(t *testing.T) {
	e, r := open(t), rand.New(rand.NewPCG(16, 0))
	x := tensor.ArrayOf(tensor.I32, []int{4096}, numbers(4096, func() float64 { return float64(r.Int32()) }))
	loop := func(v []tensor.Value) []tensor.Value {
		return tensor.WhileN(v,
			func(c []tensor.Value) tensor.Value { return c[0].Gt(0) },
			func(c []tensor.Value) []tensor.Value {
				y := c[1]
				for range 800 {
					y = y.Add(v[1]).Xor(c[1])
				}
				return []tensor.Value{c[0].Sub(1), y}
			})
	}
	want := slices.Clone(x.Float64s())
	for iterations := range 3 {
		c := caseOf(t, loop, tensor.ArrayOf(tensor.I32, nil, []float64{float64(iterations)}), x)
		if got := enginetest.Evaluate(t, e, c.Func, c.Args)[1].Float64s(); !slices.Equal(got, want) {
			t.Errorf("%d iterations: the result begins with %v, want %v", iterations, got[:3], want[:3])
		}
		for i, step := range x.Float64s() {
			y := int32(want[i])
			for range 800 {
				y = (y + int32(step)) ^ int32(want[i])
			}
			want[i] = float64(y)
		}
	}
}
