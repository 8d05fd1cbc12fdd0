package ode

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file solves the equations of a Radau step by a simplified Newton iteration (Hairer & Wanner 1996, section IV.8).

const (
	// newtonTolerance is the share of the step's tolerance that the iteration may leave.
	newtonTolerance = 0.03
	// negligible is the share below which a correction may be rounding noise, which doesn't contract.
	negligible = 1e-3
	// maxIterations allows for gaining ten digits in any decaying mode.
	maxIterations = 20
	// leastProgress is the relative change below which a residual has stagnated. Convergence changes it by about half or more.
	leastProgress = 0.1
)

// stageEquations are the equations for the increments Z, [n, stages], of one step.
type stageEquations struct {
	y              tensor.Value // before the step, [n, 1]
	residual       func(z tensor.Value) tensor.Value
	tolerance      func(end tensor.Value) tensor.Value // of a step to end; both are [n, 1]
	noise          tensor.Value                        // the residual that rounding y explains, [n, 1]
	preconditioner preconditioner
}

// newton is the state of the iteration.
type newton struct {
	Z, Residual     tensor.Value // after and before the last correction
	Size            tensor.Value // of that correction, relative to the tolerance
	Iterations      tensor.Value // i32
	Converged, Done tensor.Value
}

// solve iterates from a guess. If the residual is NaN, it ends at once without having converged.
func (e stageEquations) solve(c control, guess tensor.Value) newton {
	no := tensor.In(e.y, false)
	first := newton{
		Z: guess, Residual: tensor.ZerosLike(guess), Size: tensor.In(e.y, 0.0),
		Iterations: tensor.In(e.y, int32(0)), Converged: no, Done: no,
	}
	more := func(n newton) tensor.Value { return n.Iterations.Lt(maxIterations).And(n.Done.Not()) }
	return tensor.While(first, more, func(n newton) newton { return e.iterate(c, n) })
}

func (e stageEquations) iterate(c control, n newton) newton {
	residual := e.residual(n.Z)
	correction := e.preconditioner.solve(residual)
	z := n.Z.Add(correction)
	end := e.y.Add(column(z, stages-1))
	tolerance := e.tolerance(end)
	size := c.norm(correction, tolerance)

	// At the rate θ = size/n.Size, the remaining error is size·θ/(1 − θ).
	accurate := size.Square().Lt(n.Size.Sub(size).Mul(newtonTolerance))
	atNoise := size.Le(roundingError(z).Div(c.relative).Max(negligible))
	// If the stiffness ends within the step, the Jacobian is far too large for some stages. Their corrections are then tiny
	// whatever their errors, and only the residual shows that, once the other stages have stopped changing it.
	quiet := n.Iterations.Gt(0).And(n.Size.Le(1 / leastProgress))
	progress := residual.Sub(n.Residual).Abs().Mul(quiet.Convert(z.DType()))
	stagnant := residual.Abs().Gt(progress.Mul(1 / leastProgress).Add(tolerance.Add(e.noise))).Any()
	converged := accurate.Or(atNoise).And(stagnant.Not()).Or(n.Converged.And(size.Le(1)))

	// A state that has decayed below the absolute tolerance gets further iterations, or its sign would be arbitrary and its
	// logarithm NaN. It may also be rounding noise, which never settles.
	settled := column(correction, stages-1).Abs().Le(end.Abs().Mul(smallest).Add(tiny(z.DType()))).All()
	settled = settled.Or(n.Iterations.Ge(maxIterations / 2))
	// The iteration's matrix is not normal, so the second correction may exceed the first.
	contracts := size.Lt(tensor.Select(n.Iterations.Lt(2), math.Inf(1), n.Size))
	return newton{
		Z:          z,
		Residual:   residual,
		Size:       size,
		Iterations: n.Iterations.Add(1),
		Converged:  converged,
		Done:       tensor.Select(converged, settled, contracts.Not()),
	}
}
