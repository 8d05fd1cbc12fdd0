package network

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/gomlx/gomlx/core/graph"
	"github.com/gomlx/gomlx/ml/layers"
	"github.com/gomlx/gomlx/ml/layers/attention"
	"github.com/gomlx/gomlx/ml/layers/norm"
	ml "github.com/gomlx/gomlx/ml/model"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// weights are numbers of a shape, all different.
func weights(shape ...int) tensor.Value {
	x := make([]float64, tensor.NumElements(shape))
	for i := range x {
		x[i] = float64(i*i%7)/4 - 0.6
	}
	return tensor.Lift(tensor.ArrayOf(tensor.F64, shape, x))
}

// outputs evaluates a network whose variables are given, and what it should be.
func outputs(t *testing.T, given map[string]any, build func(*ml.Scope, *graph.Node) *graph.Node, want func(x tensor.Value) tensor.Value) (got, wanted []float64, err error) {
	t.Helper()
	f, err := tensor.Trace("test", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{3, 2}}}, func(a []tensor.Value) []tensor.Value {
		var out tensor.Value
		program := model.Program(func(c *model.Context) { out = Module(c, "net", Normal(1.0), a[0], build) })
		number := func(d tensor.DType) tensor.Value {
			return tensor.In(a[0], tensor.Lift(tensor.ArrayOf(d, nil, []float64{1})))
		}
		k := rng.Key{Seed: number(tensor.U64), Chain: number(tensor.U32), Draw: number(tensor.U32), Purpose: rng.PurposeSite}
		model.Record(program.With(model.Substitute(given), model.Seed(k)))
		return []tensor.Value{out, tensor.In(a[0], want(a[0]))}
	})
	if err != nil {
		return nil, nil, err
	}
	out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{3, 2}, []float64{0.5, -1, 2, 0.25, -0.75, 1.5})})
	if err != nil {
		t.Fatal(err)
	}
	return out[0].Float64s(), out[1].Float64s(), nil
}

// TestNetworks compares what GoMLX builds with the same written in drey's operations.
func TestNetworks(t *testing.T) {
	dense := map[string]any{"net/a/dense/weights": weights(2, 4), "net/a/dense/biases": weights(4)}
	first := func(x tensor.Value) tensor.Value { return x.MatMul(weights(2, 4)).Add(weights(4)) }
	layer := func(f func(*graph.Node) *graph.Node) func(*ml.Scope, *graph.Node) *graph.Node {
		return func(s *ml.Scope, x *graph.Node) *graph.Node {
			return f(layers.NewDense(s.In("a"), x, 4).WithBias(true).Done())
		}
	}
	for name, c := range map[string]struct {
		given map[string]any
		build func(*ml.Scope, *graph.Node) *graph.Node
		want  func(x tensor.Value) tensor.Value
	}{
		"dense":       {dense, layer(func(x *graph.Node) *graph.Node { return x }), first},
		"tanh":        {dense, layer(graph.Tanh), func(x tensor.Value) tensor.Value { return first(x).Tanh() }},
		"logistic":    {dense, layer(graph.Sigmoid), func(x tensor.Value) tensor.Value { return first(x).Sigmoid() }},
		"softplus":    {dense, layer(graph.Softplus), func(x tensor.Value) tensor.Value { return first(x).Exp().Log1p() }},
		"no softplus": {dense, layer(func(x *graph.Node) *graph.Node { return graph.LogAddExp(x, graph.OnesLike(x)) }), func(x tensor.Value) tensor.Value { return first(x).LogAddExp(1.0) }},
		"softmax": {dense, layer(func(x *graph.Node) *graph.Node { return graph.Softmax(x) }), func(x tensor.Value) tensor.Value {
			e := first(x).Exp()
			return e.Div(e.Sum(1).ExpandDims(1))
		}},
		"constants": {dense, layer(func(x *graph.Node) *graph.Node { return graph.MaxScalar(graph.MulScalar(x, 2.0), 0.1) }), func(x tensor.Value) tensor.Value {
			return first(x).Mul(2).Max(0.1)
		}},
		"normalised": {map[string]any{"net/layer_normalization/gain": weights(2), "net/layer_normalization/offset": weights(2)}, func(s *ml.Scope, x *graph.Node) *graph.Node {
			return norm.LayerNorm(s, x, -1).Done()
		}, func(x tensor.Value) tensor.Value {
			x = x.Sub(x.Mean(1).ExpandDims(1))
			return x.Div(x.Square().Mean(1).Add(1e-3).Sqrt().ExpandDims(1)).Mul(weights(2)).Add(weights(2))
		}},
		"no weights": {nil, func(_ *ml.Scope, x *graph.Node) *graph.Node { return graph.ReduceSum(graph.Square(x), 1) }, func(x tensor.Value) tensor.Value {
			return x.Square().Sum(1)
		}},
		"parts": {nil, func(_ *ml.Scope, x *graph.Node) *graph.Node {
			return graph.Concatenate([]*graph.Node{graph.Transpose(x, 0, 1), graph.Transpose(graph.Exp(x), 0, 1)}, 0)
		}, func(x tensor.Value) tensor.Value {
			return tensor.Concat(0, x.Transpose(), x.Exp().Transpose())
		}},
	} {
		got, want, err := outputs(t, c.given, c.build, c.want)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) < 1e-14 }) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}

// TestParams: the variables of a network without priors are parameters, which begin where it learns, and its softplus is drey's.
func TestParams(t *testing.T) {
	f, err := tensor.Trace("test", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{3, 2}}}, func(a []tensor.Value) (first []tensor.Value) {
		trace := model.Record(func(c *model.Context) {
			out := Params(c, "net", a[0], func(s *ml.Scope, x *graph.Node) *graph.Node {
				return graph.Softplus(layers.NewDense(s, norm.LayerNorm(s, x, -1).Done(), 400).WithBias(true).Done())
			})
			if op := out.Node().Op; op != a[0].Softplus().Node().Op {
				t.Errorf("the softplus ends in %s", op)
			}
		})
		for _, name := range []string{"layer_normalization/gain", "layer_normalization/offset", "dense/biases", "dense/weights"} {
			first = append(first, trace.Value("net/"+name).Square().Mean())
		}
		return first
	})
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, []*tensor.Array{tensor.NewArray(tensor.F64, []int{3, 2})})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{1, 0, 0, 2.0 / 402} { // the squares of 800 uniform numbers have a mean with a relative error of √(0.8/800)
		if got := out[i].Float64s()[0]; math.Abs(got-want) > 4*math.Sqrt(0.8/800)*want {
			t.Errorf("variable %d begins with a mean square of %v, want %v", i, got, want)
		}
	}
}

// TestAttention: the words of a sentence that is one word again and again are alike afterwards, whatever the weights are.
func TestAttention(t *testing.T) {
	got, _, err := outputs(t, nil, func(s *ml.Scope, x *graph.Node) *graph.Node {
		same := graph.Add(graph.MulScalar(x, 0.0), graph.Slice(x, graph.AxisElem(0)))
		return attention.SelfAttention(s, graph.Reshape(same, 1, 3, 2), 2, 4).Done()
	}, func(x tensor.Value) tensor.Value { return x })
	if err != nil {
		t.Fatal(err)
	}
	for i := 2; i < len(got); i++ {
		if !(math.Abs(got[i]-got[i-2]) < 1e-12) || got[i] == 0 {
			t.Errorf("words %v", got)
		}
	}
}

// TestMissing: what drey lacks, and what GoMLX refuses, are errors that name the network.
func TestMissing(t *testing.T) {
	for want, build := range map[string]func(*ml.Scope, *graph.Node) *graph.Node{
		"FFT": func(_ *ml.Scope, x *graph.Node) *graph.Node { return graph.RealFFT(x) },
		"rank": func(s *ml.Scope, x *graph.Node) *graph.Node {
			return layers.NewDense(s, graph.ReduceAllSum(x), 2).WithBias(true).Done()
		},
	} {
		_, _, err := outputs(t, nil, build, func(x tensor.Value) tensor.Value { return x })
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), `network "net"`) || !strings.Contains(err.Error(), "network_test.go:") {
			t.Errorf("%s: %v", want, err)
		}
	}
}
