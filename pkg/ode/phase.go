package ode

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file defines what the adaptive loop needs of a method: a step, and its derivative.

// pair is an embedded pair: a method whose steps have an error estimate.
type pair interface {
	// phase prepares the method for the equation a.f. It fails if that lacks a derivative that the method needs.
	phase(a *adaptive) (phase, error)
}

// phase is a pair, applied to an equation.
type phase struct {
	order float64 // of the estimate
	try   func(c control, s stepper, h tensor.Value, uses []tensor.Value) attempt
	back  pullback
}

// pullback maps the cotangent of y after a step to those of y before it and of the floats of uses. recorded is the step's row
// of tape.Ys.
type pullback func(t, h, recorded tensor.Value, uses []tensor.Value, ct tensor.Value) []tensor.Value

// attempt is the result of a step.
type attempt struct {
	y, err tensor.Value
	// An explicit method adds the difference between two stages at the same time: of y, and of h·dy/dt.
	stateGap, slopeGap tensor.Value
	// The Radau method adds the increments of y at its stages, [n, stages].
	increments tensor.Value
}

// directStep attempts a step of length h from y at t, without iterating.
type directStep func(f *system, t, h, y tensor.Value, uses []tensor.Value) attempt

// directPhase differentiates a step automatically. The reverse pass repeats it from y.
func directPhase(f *system, step directStep, order float64) (phase, error) {
	params := slices.Insert(slices.Clone(f.In), 1, tensor.Param{DType: f.Float})
	once, err := tensor.Trace("step", f.Float, params, func(in []tensor.Value) []tensor.Value {
		return []tensor.Value{step(f, in[0], in[1], in[2], in[3:]).y}
	})
	if err != nil {
		return phase{}, err
	}
	vjp, err := grad.VJP(once, floatsFrom(params, 2)...)
	return phase{
		order: order,
		try: func(_ control, s stepper, h tensor.Value, uses []tensor.Value) attempt {
			return step(f, s.Time, h, s.Y, uses)
		},
		back: func(t, h, y tensor.Value, uses []tensor.Value, ct tensor.Value) []tensor.Value {
			return vjp.ApplyWith(nil, slices.Concat([]tensor.Value{t, h, y}, uses, []tensor.Value{ct})...)[1:]
		},
	}, err
}

// floatsFrom returns the indices of the float parameters, from first on.
func floatsFrom(params []tensor.Param, first int) (indices []int) {
	for i := first; i < len(params); i++ {
		if params[i].DType.IsFloat() {
			indices = append(indices, i)
		}
	}
	return indices
}

// system is a Derivative as a program: (t, y, captured values…) → dy/dt.
type system struct {
	*tensor.Func
	tangents *tensor.Func // its derivatives along n directions of y; traced on first use
}

func (f *system) at(t, y tensor.Value, uses []tensor.Value) tensor.Value {
	return f.ApplyWith(nil, slices.Concat([]tensor.Value{t, y}, uses)...)[0]
}

// jacobian returns the derivative of dy/dt with respect to y, [n, n].
func (f *system) jacobian(t, y tensor.Value, uses []tensor.Value) tensor.Value {
	n := y.Size()
	if f.tangents == nil {
		along := must(grad.JVP(f.Func, 1))
		batched := make([]bool, len(along.In))
		batched[len(batched)-1] = true
		f.tangents = must(vmap.Of(along, n, batched))
	}
	directions := identity(y, n).Reshape(append(slices.Clone(y.Shape()), n)...)
	return f.tangents.ApplyWith(nil, slices.Concat([]tensor.Value{t, y}, uses, []tensor.Value{directions})...)[1].Reshape(n, n)
}

// identity returns the n×n identity matrix.
func identity(in tensor.Value, n int) tensor.Value {
	return tensor.In(in, tensor.Iota(tensor.I32, 0, n, n).Eq(tensor.Iota(tensor.I32, 1, n, n)).Convert(in.DType()))
}
