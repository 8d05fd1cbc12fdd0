package ode

import (
	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Residual defines a differential-algebraic equation (DAE): it returns the zero vector if slope is dy/dt at time t.
type Residual func(t, y, slope tensor.Value) tensor.Value

// Implicit converts a differential-algebraic system of index 1 to an ODE. start, slope and t0 must be consistent
// initial conditions. Algebraic constraints are enforced through their time derivatives, so they hold to the solver's
// tolerance. The derivative is NaN where it is not determined, as in systems of higher index.
func Implicit(f Residual, start, slope, t0 tensor.Value) Derivative {
	const tolerance, steps = 1e-8, 50
	n := start.Dim(0)
	// Detect the algebraic equations away from the start, where a coefficient of a slope might be 0 by coincidence.
	algebraic := solver.Jacobian(func(v tensor.Value) tensor.Value { return f(t0, start.Add(1/3.0), v) }, slope.Add(1/3.0)).StopGradient().Eq(0.0).All(-1)
	return func(t, y tensor.Value) tensor.Value {
		both := tensor.Concat(0, tensor.In(y, t).Reshape(1), y)
		moves := solver.Jacobian(func(x tensor.Value) tensor.Value { return f(x.At(0), x.Slice(0, 1, n+1), tensor.In(x, slope)) }, both)
		size := moves.Abs().Dot(both.Abs()).MaxOver().Max(1.0).StopGradient() // of the residual's terms, whose rounding remains
		return solver.Root(func(v tensor.Value) tensor.Value {
			return tensor.Select(algebraic, moves.Slice(1, 1, n+1).Dot(v).Add(moves.Take(0, 1)), f(t, y, v))
		}, tensor.In(y, slope), size.Mul(tolerance), steps)
	}
}
