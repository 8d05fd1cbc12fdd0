package ode

import (
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// This file differentiates a Radau step by the implicit function theorem, which needs only first derivatives of the
// equation. With Jᵢ the Jacobian at stage i, the multipliers Λ, [n, stages], solve the linear system
//
//	(Λ·Dᵀ)ᵢ − h·Jᵢᵀ·Λᵢ = the cotangent of stage i
//
// Then h·Λ is the cotangent of the slopes, and the sum of the columns of Λ·Dᵀ is that of y.

// loosestAdjoint bounds the relative tolerance of Λ, so that the gradient matches even a coarse solution.
const loosestAdjoint = 1e-6

// maxRefinements allows for gaining ten digits at the preconditioner's slowest rate.
const maxRefinements = 40

// pullback returns the derivative of a step, given the solver's relative tolerance.
func (r *collocation) pullback(relative float64) (pullback, error) {
	vjp, err := grad.VJP(r.all, floatsFrom(r.all.In, 1)...)
	return func(t, h, states tensor.Value, uses []tensor.Value, ct tensor.Value) []tensor.Value {
		args := r.arguments(t, h, states, uses)
		cotangents := func(multipliers tensor.Value) []tensor.Value { // of the stages, and of the floats of uses
			return vjp.ApplyWith(nil, append(args, multipliers.Mul(h).Reshape(args[1].Shape()...))...)[1:]
		}
		transposed := differentiation.in(t).SwapAxes(0, 1)
		right := ct.Reshape(-1, 1).Pad(0.0, []int{0, stages - 1}, []int{0, 0})
		residual := func(x tensor.Value) tensor.Value {
			return right.Sub(x.MatMul(transposed)).Add(cotangents(x)[0].Reshape(-1, stages))
		}
		p := newPreconditioner(r.scaledJacobian(t, h, states, uses)).transposed()
		refined, done := refine(p, states, right, residual, min(relative, loosestAdjoint))
		multipliers := tensor.Cond(done.Or(h.Gt(0).Not()),
			func() tensor.Value { return refined },
			func() tensor.Value { return r.solveAdjoint(args[0], h, states, uses, right) })
		out := cotangents(multipliers)
		out[0] = multipliers.Dot(transposed.Sum(1)).Reshape(ct.Shape()...)
		return out
	}, err
}

// refine solves a linear system by iterative refinement, and reports whether it is done. The tolerance is relative to each
// row, because states differ in scale, and the small multipliers of stiff ones meet large derivatives.
func refine(p preconditioner, states, right tensor.Value, residual func(x tensor.Value) tensor.Value, tolerance float64) (x, done tensor.Value) {
	type state struct{ X, Iterations, Done tensor.Value }
	floor := tiny(right.DType())
	magnitude := states.Abs().Sum(1).Add(floor)
	hopeless := right.IsFinite().All().Not() // the direct solution would be NaN too
	first := state{X: p.solve(right), Iterations: tensor.In(right, int32(0)), Done: hopeless}
	more := func(s state) tensor.Value { return s.Iterations.Lt(maxRefinements).And(s.Done.Not()) }
	last := tensor.While(first, more, func(s state) state {
		correction := p.solve(residual(s.X))
		scale := s.X.Abs().Sum(1)
		// A row may be rounding noise if it is negligible both as it is and in units of its state.
		noise := scale.Sum().Min(scale.Dot(magnitude).Div(magnitude)).Mul(roundingError(right))
		allowed := scale.Mul(tolerance).Add(noise).Add(floor)
		return state{
			X:          s.X.Add(correction),
			Iterations: s.Iterations.Add(1),
			Done:       correction.Abs().Sum(1).Sub(allowed).Le(0).All(),
		}
	})
	return last.X, last.Done
}

// solveAdjoint finds Λ by factorising the whole system. Refinement can diverge although Newton's iteration converged: a
// state at rest needs no correction, however much its Jacobian varies within the step.
func (r *collocation) solveAdjoint(times, h, states tensor.Value, uses []tensor.Value, right tensor.Value) tensor.Value {
	n := states.Dim(0)
	_, jacobians := tensor.ScanN(nil, []tensor.Value{times, states.SwapAxes(0, 1)}, stages, false, func(_, x []tensor.Value) (_, _ []tensor.Value) {
		return nil, []tensor.Value{r.f.jacobian(x[0], x[1].Reshape(r.f.In[1].Shape...), uses).SwapAxes(0, 1).Mul(h)}
	})
	coupling := differentiation.in(h).Reshape(stages, 1, stages, 1).Mul(identity(h, n).Reshape(1, n, 1, n))
	blocks := identity(h, stages).Reshape(stages, 1, stages, 1).Mul(jacobians[0].Reshape(stages, n, 1, n))
	matrix := coupling.Sub(blocks).Reshape(stages*n, stages*n)
	return linalg.Solve(matrix, right.SwapAxes(0, 1).Reshape(-1, 1)).Reshape(stages, n).SwapAxes(0, 1)
}
