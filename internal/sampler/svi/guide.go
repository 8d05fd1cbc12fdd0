package svi

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Map is a reparameterised distribution: it transforms standard normal noise f[D] into a draw, given parameters
// f[Size].
type Map interface {
	Size() int
	// Draw returns the draw f[D] for the noise, and its log density f[].
	Draw(params, noise tensor.Value) (position, logDensity tensor.Value)
}

// Guide is a Map with unconstrained parameters, which gradient ascent can optimise.
type Guide interface {
	Map
	// Init returns parameters that approximate Normal(0, scale).
	Init(k rng.Key, scale float64) tensor.Value
}

// Scored is a Guide that can compute its score: the gradient f[D] of its log density at the draw for some noise.
type Scored interface {
	Score(params, noise tensor.Value) tensor.Value
}

// drawContext is what some guides need for a draw besides parameters and noise.
type drawContext struct {
	env        bundle.Env
	key        rng.Key
	particle   tensor.Value // i32[], index of the draw within a step; absent outside a step
	at         func(position tensor.Value) (logDensity, gradient tensor.Value)
	mean, root tensor.Value // f[D], the frame's mean and diagonal factor
}

// toPosition maps a draw from a diagonal frame's coordinates to unconstrained space.
func (o drawContext) toPosition(x tensor.Value) tensor.Value { return o.mean.Add(o.root.Mul(x)) }

// density returns the posterior log density at a draw, and its gradient in the frame's coordinates.
func (o drawContext) density(x tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, gradient = o.at(o.toPosition(x))
	return logDensity, gradient.Mul(o.root)
}

func (o drawContext) gradient(x tensor.Value) tensor.Value {
	_, gradient := o.density(x)
	return gradient
}

// withContext binds a guide to a draw context if it needs one.
func withContext(g Guide, at drawContext) Guide {
	if x, ok := g.(interface{ bind(drawContext) Guide }); ok {
		return x.bind(at)
	}
	return g
}

// estimator is a Guide that may evaluate the density itself, any number of times. If it does, Fit evaluates none for
// it.
type estimator interface {
	alone() bool
	// estimate returns a draw's log weight, and an estimate of the gradient of its expectation with respect to the
	// parameters.
	estimate(params tensor.Value) (logWeight, gradient tensor.Value)
}

// arraysOf returns the shapes of the arrays that make up a guide's parameters.
func arraysOf(g Guide) [][]int {
	if x, ok := g.(interface{ arrays() [][]int }); ok {
		return x.arrays()
	}
	return [][]int{{g.Size()}}
}

// halfLogTwoPi is log √(2π).
const halfLogTwoPi = 0.9189385332046727

// stdNormalLogDensity returns the log density of standard normal noise.
func stdNormalLogDensity(noise tensor.Value) tensor.Value {
	return noise.Square().Sum().Mul(-0.5).Sub(halfLogTwoPi * float64(noise.Size()))
}

// reader unpacks consecutive arrays from a vector.
type reader struct {
	from tensor.Value
	at   int
}

func (r *reader) next(shape ...int) tensor.Value {
	first := r.at
	r.at += tensor.NumElements(shape)
	return r.from.Slice(0, first, r.at).Reshape(shape...)
}

// ravel packs arrays into one vector, skipping absent ones. A reader unpacks it.
func ravel(parts ...tensor.Value) tensor.Value {
	var flat []any
	for _, p := range parts {
		if p.IsValid() {
			flat = append(flat, p.Reshape(p.Size()))
		}
	}
	return tensor.Concat(0, flat...)
}

// filled returns an array filled with x, in the trace and float type of v.
func filled(v tensor.Value, x float64, shape ...int) tensor.Value {
	return tensor.In(v, tensor.ArrayOf(tensor.FloatType(v), nil, []float64{x})).BroadcastTo(shape...)
}

// fixedKey returns a key, in the trace of v, that is the same for all fits and steps.
func fixedKey(v tensor.Value) rng.Key {
	zero := tensor.In(v, uint32(0))
	return rng.Key{Seed: zero.Convert(tensor.U64), Chain: zero, Draw: zero}.With(rng.PurposeGuide)
}

// maskOut returns a vector of ones, in the trace of v, with zeros at the given coordinates.
func maskOut(v tensor.Value, dim int, at []int) tensor.Value {
	ones := filled(v, 1, dim)
	if len(at) == 0 {
		return ones
	}
	return ones.Scatter(0, at, filled(v, 0, len(at)))
}

// matVec returns a matrix-vector product.
func matVec(matrix, v tensor.Value) tensor.Value { return matrix.MatMul(v) }

// solveLower solves L x = v, or Lᵀ x = v, for a lower triangular matrix L.
func solveLower(lower, v tensor.Value, transposed bool) tensor.Value {
	return lower.TriangularSolve(v.Reshape(-1, 1), true, transposed).Reshape(-1)
}
