package linalg

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// shortcut starts the name of a call with derivative rules that only save time. Its body has the same derivatives, so
// that a pass may inline it. solver.IsShortcut tests for this prefix.
const shortcut = "linalg."

// differentiable is a function with one result, and rules for both modes. As in tensor.Custom, only float arguments
// have tangents and cotangents. The rules are differentiable in turn.
type differentiable struct {
	name  string
	shape []int // of the result
	value func(in []tensor.Value) tensor.Value
	jvp   func(in []tensor.Value, out tensor.Value, tangents []tensor.Value) tensor.Value
	vjp   func(in []tensor.Value, out, ct tensor.Value) []tensor.Value
}

// call applies the function. The result has the dtype of the first argument.
func (d differentiable) call(args ...tensor.Value) tensor.Value {
	n := len(args)
	result := []tensor.Value{tensor.Zeros(args[0].DType(), d.shape...)}
	floats := slices.DeleteFunc(slices.Clone(args), func(x tensor.Value) bool { return !x.DType().IsFloat() })
	value := func(v []tensor.Value) []tensor.Value { return []tensor.Value{d.value(v)} }
	jvp := func(v []tensor.Value) []tensor.Value { return []tensor.Value{d.jvp(v[:n], v[n], v[n+1:])} }
	vjp := func(v []tensor.Value) []tensor.Value { return d.vjp(v[:n], v[n], v[n+1]) }
	rules := &tensor.Custom{
		JVP: traced(d.name+"_jvp", jvp, slices.Concat(args, result, floats)...),
		VJP: traced(d.name+"_vjp", vjp, slices.Concat(args, result, result)...),
	}
	return tensor.CallN(shortcut+d.name, rules, args, value)[0]
}

// unlessDiscarded returns the matrices x, which are linear in the cotangents ct, with 0 for 0·∞ and 0·NaN. A singular
// matrix in the untaken branch of a selection then leaves the gradient finite.
func unlessDiscarded(x, ct tensor.Value) tensor.Value {
	used := perMatrix(ct.Abs().Sum(-2, -1).Ne(0.0))
	return tensor.Select(used.Or(x.IsFinite()), x, 0.0)
}
