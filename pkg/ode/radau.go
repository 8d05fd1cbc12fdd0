package ode

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file takes a step of the implicit Runge–Kutta method Radau IIA (Hairer & Wanner 1996, sections IV.5 and IV.8). With
// the increments of y at the nodes as the columns of Z, [n, stages], a step solves Z·D = h·f(t + h·nodes, y + Z).

// maxExtrapolation bounds the ratio of two steps for which the first predicts the second. Errors grow with its fifth power.
const maxExtrapolation = 5

// radau is the Radau IIA method of order 9. It is L-stable, and keeps order 5 on the stiffest components.
type radau struct{}

func (radau) phase(a *adaptive) (phase, error) {
	batched := make([]bool, len(a.f.In))
	batched[0], batched[1] = true, true
	all, err := vmap.Of(a.f.Func, stages, batched)
	if err != nil {
		return phase{}, err
	}
	r := &collocation{f: a.f, all: all}
	back, err := r.pullback(a.relative)
	return phase{order: stages + 1, try: r.try, back: back}, err
}

// collocation is the Radau method for one equation.
type collocation struct {
	f   *system
	all *tensor.Func // f at all stages at once, which are the last axis of t, y and the result
}

// arguments returns those of r.all. states is y + Z.
func (r *collocation) arguments(t, h, states tensor.Value, uses []tensor.Value) []tensor.Value {
	return slices.Concat([]tensor.Value{t.Add(h.Mul(radauNodes)), states.Reshape(r.all.In[1].Shape...)}, uses)
}

// scaledJacobian returns h·J at the middle stage, which is closest to the others.
func (r *collocation) scaledJacobian(t, h, states tensor.Value, uses []tensor.Value) tensor.Value {
	const middle = stages / 2
	y := column(states, middle).Reshape(r.f.In[1].Shape...)
	jacobian := r.f.jacobian(t.Add(h.Mul(radauNodes[middle])), y, uses)
	return tensor.Select(jacobian.IsFinite(), jacobian, 0.0).Mul(h) // the slope of √y at 0 must not end the solve
}

// try attempts a step of length h. If the iteration fails, the error exceeds the tolerance.
func (r *collocation) try(c control, s stepper, h tensor.Value, uses []tensor.Value) attempt {
	y, shape := s.Y.Reshape(-1, 1), s.Y.Shape()
	guess := extrapolate(y, s.Increments, h.Div(s.Accepted))
	jacobian := r.scaledJacobian(s.Time, h, y.Add(guess), uses)
	p := newPreconditioner(jacobian)
	last := stageEquations{
		y: y,
		residual: func(z tensor.Value) tensor.Value {
			slopes := r.all.ApplyWith(nil, r.arguments(s.Time, h, y.Add(z), uses)...)[0].Reshape(-1, stages)
			return slopes.Mul(h).Sub(z.MatMul(differentiation.in(y)))
		},
		tolerance:      func(end tensor.Value) tensor.Value { return c.stepTolerance(s, end.Reshape(shape...)).Reshape(-1, 1) },
		noise:          jacobian.Abs().Dot(y.Abs().Reshape(-1)).Mul(roundingError(y)).Reshape(-1, 1),
		preconditioner: p,
	}.solve(c, guess)
	next := y.Add(column(last.Z, stages-1)).Reshape(shape...)

	// The estimate is the polynomial's defect at the start, damped in the stiff components.
	// Unlike RADAU5, this doesn't loosen the tolerance for the estimate's low order, which stiff components share.
	defect := r.f.at(s.Time, s.Y, uses).Reshape(-1).Mul(h).Sub(last.Z.Dot(initialSlope.in(y).Reshape(-1)))
	estimate := p.w.Dot(defect).Mul(1 / shift).Reshape(shape...)
	halving := c.stepTolerance(s, next).Mul(1 << (stages + 1)) // an error that halves the step
	return attempt{y: next, err: tensor.Select(last.Converged, estimate, estimate.Abs().Max(halving)), increments: last.Z}
}

// extrapolate continues the polynomial z of a step to y over the next step, which is ratio times as long. It returns the
// increments, which are 0 where the polynomial would predict badly.
func extrapolate(y, z, ratio tensor.Value) tensor.Value {
	x := tensor.Select(ratio.Le(maxExtrapolation), ratio, 0.0).Mul(radauNodes)
	var powers []any
	for power := x; len(powers) < stages; power = power.Mul(x) {
		powers = append(powers, power)
	}
	predicted := z.MatMul(taylor.in(z)).MatMul(tensor.Stack(0, powers...))
	decaysFast := column(z, stages-1).Abs().Gt(y.Abs().Mul(2))
	return tensor.Select(decaysFast.BroadcastTo(z.Shape()...), 0.0, predicted)
}

// column returns a column of a matrix, as [n, 1].
func column(m tensor.Value, j int) tensor.Value { return m.Slice(1, j, j+1) }

// roundingError returns the smallest relative tolerance that a program's float type can attain.
func roundingError(trace tensor.Value) tensor.Value {
	return solver.Relative(tensor.In(trace, false), 0)
}
