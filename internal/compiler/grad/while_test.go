package grad

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// drift is the body of the loops below. Each iteration has a derivative of its own, and one square root.
func drift(c values, x tensor.Value) values {
	return values{c[0].Add(1), c[1].Add(c[1].Mul(x).Add(c[0].Float()).Sqrt().Div(1000))}
}

var driftParams = []tensor.Param{{Name: "x", DType: tensor.F64}, {Name: "n", DType: tensor.I32}}

func driftArgs(n int) []*tensor.Array {
	return []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{0.3}), tensor.ArrayOf(tensor.I32, nil, []float64{float64(n)})}
}

// driftWhile returns n iterations as a While, whose derivatives have c checkpoints until the test ends.
func driftWhile(t *testing.T, c int) *tensor.Func {
	before := maxCheckpoints
	t.Cleanup(func() { maxCheckpoints = before })
	maxCheckpoints = c
	return mustTrace(t, driftParams, func(x values) values {
		return tensor.WhileN(values{tensor.In(x[0], 0), x[0]},
			func(c values) tensor.Value { return c[0].Lt(x[1]) },
			func(c values) values { return drift(c, x[0]) })[1:]
	})
}

// driftScan returns n iterations as a Scan, whose derivatives tape every state.
func driftScan(t *testing.T, n int) *tensor.Func {
	return mustTrace(t, driftParams, func(x values) values {
		end, _ := tensor.ScanN(values{tensor.In(x[0], 0), x[0]}, nil, n, false, func(c, _ values) (values, values) { return drift(c, x[0]), nil })
		return end[1:]
	})
}

func withGradient(t *testing.T, f *tensor.Func) *tensor.Func {
	g, err := ValueAndGrad(f, 0)
	return must(t, g, err)
}

// countBodies returns the gradient that g computes, and how often it evaluates drift.
func countBodies(t *testing.T, g *tensor.Func, args []*tensor.Array) (gradient []float64, bodies int) {
	p, err := eval.CompileObserved(g, func(n *tensor.Node, _ *tensor.Array, _ []*tensor.Array) {
		if n.Op == tensor.OpSqrt {
			bodies++
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	out, err := p.Run(args)
	if err != nil {
		t.Fatal(err)
	}
	return out[1].Float64s(), bodies
}

// mostBodies bounds the evaluations of the body: forward, for the tape, in the reverse step, and r times for the stack.
func mostBodies(c, n int) int {
	r := 0
	for reach := c; reach < n; r++ {
		reach = reach * (c + r) / (r + 1)
	}
	return (3 + r) * n
}

// TestWhileCheckpoints requires the bits of a full tape, within the binomial bound on the work. It tries every length
// for few checkpoints, and otherwise those around each c·C(c-1+r, r).
func TestWhileCheckpoints(t *testing.T) {
	lengths := map[int][]int{
		16:  {0, 1, 2, 15, 16, 17, 32, 33, 255, 256, 257, 2175, 2176, 2177, 13055, 13056, 13057},
		128: {0, 1, 2, 127, 128, 129, 16383, 16384, 16385},
	}
	for n := range 170 { // up to r = 10
		lengths[3] = append(lengths[3], n)
	}
	for c, all := range lengths {
		g := withGradient(t, driftWhile(t, c))
		for _, n := range all {
			got, bodies := countBodies(t, g, driftArgs(n))
			if want := mustRun(t, withGradient(t, driftScan(t, n)), driftArgs(n))[1]; got[0] != want[0] {
				t.Errorf("%d checkpoints, %d iterations: derivative %v, want %v", c, n, got, want)
			}
			if most := mostBodies(c, n); bodies > most {
				t.Errorf("%d checkpoints, %d iterations: %d evaluations of the body, want at most %d", c, n, bodies, most)
			}
		}
	}
}

// RoundTrip prints and parses a program. The external tests set it, since package stablehlo depends on this one.
var RoundTrip func(*tensor.Func) (*tensor.Func, error)

// TestWhileGradientInLanes runs loops of different lengths at once, after a round trip through StableHLO.
func TestWhileGradientInLanes(t *testing.T) {
	g := withGradient(t, driftWhile(t, minCheckpoints))
	lengths := []float64{0, 1, 16, 17, 257, 700, 1111, 1500, 2176, 2177, 2500, 3000}
	read, err := RoundTrip(g)
	batched, err := vmap.Of(must(t, read, err), len(lengths), []bool{false, true})
	args := []*tensor.Array{driftArgs(0)[0], tensor.ArrayOf(tensor.I32, []int{len(lengths)}, lengths)}
	got, bodies := countBodies(t, must(t, batched, err), args)
	for i, n := range lengths {
		if want := mustRun(t, g, driftArgs(int(n)))[1][0]; got[i] != want {
			t.Errorf("%v iterations: derivative %v, want %v", n, got[i], want)
		}
	}
	t.Log(bodies)
	if most := 2 * mostBodies(minCheckpoints, 3000); bodies > most { // lanes that differ in r wait for each other
		t.Errorf("%d evaluations of the body, want at most %d", bodies, most)
	}
}

// TestWhileSecondDerivative differentiates the gradient in both modes.
func TestWhileSecondDerivative(t *testing.T) {
	f := driftWhile(t, 3)
	forward, err := Hessian(f, 0)
	must(t, forward, err)
	g, err := valueAndGrad(f, true, 0)
	reverse := withGradient(t, mustTrace(t, driftParams, func(x values) values { return must(t, g, err).ApplyWith(nil, x...)[1:] }))
	for _, n := range []int{0, 1, 2, 4, 10, 19, 50} {
		second := func(h *tensor.Func) float64 { return mustRun(t, h, driftArgs(n))[len(h.Out)-1][0] }
		taped, err := Hessian(driftScan(t, n), 0)
		want := second(must(t, taped, err))
		for _, got := range []float64{second(forward), second(reverse)} {
			if !(math.Abs(got-want) <= 1e-15) { // the terms are below 0.01
				t.Errorf("%d iterations: second derivative %v, want %v", n, got, want)
			}
		}
	}
}
