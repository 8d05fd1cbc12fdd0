package network

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/gomlx/gomlx/core/graph"
	ml "github.com/gomlx/gomlx/ml/model"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Prior returns the prior of a network variable. weight is its path, such as hidden/dense/biases. The distribution
// either has the variable's shape or is broadcast to it.
type Prior func(weight string, shape []int) dist.Distribution

// Normal is the prior that gives every weight the distribution Normal(0, scale).
func Normal(scale any) Prior {
	return func(string, []int) dist.Distribution { return dist.Normal(0.0, scale) }
}

// Module applies a Bayesian neural network to x. build takes a variable scope and the input and returns the output,
// like a GoMLX model function. Each variable that it uses becomes a latent site NAME/PATH, with its distribution from
// prior.
func Module(c *model.Context, name string, prior Prior, x any, build func(scope *ml.Scope, x *graph.Node) *graph.Node) tensor.Value {
	return apply(name, x, build, func(path string, shape []int) tensor.Value {
		return c.Sample(name+"/"+path, dist.Expand(prior(path, shape), shape...))
	})
}

// Params is like Module for a network without priors: each variable is a Param named NAME/PATH, which variational
// inference optimises. It can be used in a model or in a guide.
func Params(c *model.Context, name string, x any, build func(scope *ml.Scope, x *graph.Node) *graph.Node) tensor.Value {
	input := tensor.Lift(x)
	return apply(name, input, build, func(path string, shape []int) tensor.Value {
		return c.Param(name+"/"+path, first(input, name+"/"+path, shape), dist.Real)
	})
}

// first returns the initial value of a variable, in the trace of v: 1 for normalisation gains, 0 for biases, and for
// weights a uniform draw seeded by the name (Glorot & Bengio (2010), equation 16).
func first(v tensor.Value, name string, shape []int) tensor.Value {
	zero := tensor.In(v, tensor.Zeros(tensor.U32))
	last := name[strings.LastIndex(name, "/")+1:]
	switch {
	case slices.Contains([]string{"gain", "scale", "gamma", "alpha"}, last):
		return zero.Float().Add(1).BroadcastTo(shape...)
	case len(shape) < 2 || strings.HasPrefix(last, "bias") || last == "offset" || last == "beta":
		return zero.Float().BroadcastTo(shape...)
	}
	k := rng.Key{Seed: zero.Convert(tensor.U64), Chain: zero, Draw: zero, Purpose: rng.PurposeInit}.Site(name)
	return k.Uniform(shape...).Sub(0.5).Mul(2 * math.Sqrt(6/float64(shape[0]+tensor.NumElements(shape[1:]))))
}

// apply applies a network to x, given its variables.
func apply(name string, x any, build func(*ml.Scope, *graph.Node) *graph.Node, variable func(path string, shape []int) tensor.Value) tensor.Value {
	input := tensor.Lift(x).Float()
	defer named(name)
	b := &backend{parameter: func(path string, shape []int) tensor.Value {
		path = strings.Trim(path, "/")
		if path == inputName {
			return input
		}
		return variable(path, shape)
	}, anchor: input}
	g := graph.NewGraph(b, name)
	g.Compile(build(ml.NewStore().RootScope(), graph.Parameter(g, inputName, shapeOf(input))))
	return b.results[0]
}

// inputName names the input parameter. It cannot clash with a variable, since their paths begin with a slash.
const inputName = "input x"

// named, when deferred, converts a GoMLX panic to a *tensor.Error.
func named(name string) {
	r := recover()
	if r == nil {
		return
	}
	if _, ok := r.(*tensor.Error); ok {
		panic(r)
	}
	text, _, _ := strings.Cut(fmt.Sprint(r), "\n")
	tensor.Fail(fmt.Sprintf("network %q", name), "%s", text)
}
