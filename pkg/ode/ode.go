// Package ode solves ordinary differential equations inside models, with gradients.
//
//	hares := func(t, y tensor.Value) tensor.Value { … }            // dy/dt
//	y := ode.Solve(hares, start, 0, d.Year)                        // y at each year, from y = start at t = 0
//	y = ode.Solve(hares, start, 0, d.Year, ode.Rosenbrock{})       // the same for a stiff equation
//
// The right-hand side may close over model parameters. The solution is differentiable with respect to them, the initial
// state and the times. Adaptive methods differentiate exactly through the accepted steps, treating the step sizes as
// constants.
package ode

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Derivative is the right-hand side of an ODE. It returns dy/dt, with the shape of y, at the scalar time t.
type Derivative func(t, y tensor.Value) tensor.Value

// Method is an ODE solver: RungeKutta4, DormandPrince, Rosenbrock or Stan.
type Method interface {
	solve(p *problem) tensor.Value
}

// problem is an initial value problem with its output times.
type problem struct {
	f     Derivative
	start tensor.Value // at t0
	t0    tensor.Value
	times tensor.Value // [n]
}

// Solve integrates dy/dt = f(t, y) from y = start at t0 and returns y at each of times, stacked along the first axis.
// The times must be non-decreasing and not before t0. start may have any shape, such as a vector, or a matrix with one
// system per column. The default method is DormandPrince.
//
// If the solver fails, for example at a pole, the remaining values are NaN. The log density is then NaN, which counts
// as a divergence.
func Solve(f Derivative, start, t0, times any, method ...Method) tensor.Value {
	p := &problem{f: f, start: tensor.Lift(start), t0: tensor.Lift(t0), times: tensor.Lift(times)}
	if p.times.Rank() != 1 || p.times.Dim(0) < 1 || p.t0.Rank() != 0 {
		tensor.Fail("ode.Solve", "times are %s and t0 is %s, want one time or more and a number", p.times, p.t0)
	}
	if t, known := tensor.Static(p.times); known {
		if t0, ok := tensor.Static(p.t0); ok {
			t = append(t0, t...)
		}
		if !slices.IsSorted(t) {
			tensor.Fail("ode.Solve", "times %v decrease: want them in order, the start first", t)
		}
	}
	p.join()
	var m Method = DormandPrince{}
	switch len(method) {
	case 0:
	case 1:
		m = method[0]
	default:
		tensor.Fail("ode.Solve", "%d methods, want one", len(method))
	}
	return m.solve(p)
}

// join converts all Values to floats of the current trace. If all are constants, the parameters that f uses identify
// the trace.
func (p *problem) join() {
	all := []*tensor.Value{&p.start, &p.t0, &p.times}
	var in tensor.Value
	for _, v := range all {
		if tensor.FloatType(*v) != tensor.Invalid {
			in = *v
		}
	}
	if !in.IsValid() {
		in = p.f(p.t0.Float(), p.start.Float())
	}
	if tensor.FloatType(in) == tensor.Invalid {
		tensor.Fail("ode.Solve", "nothing in the equation, its start or its times is traced: let one of them depend on an input")
	}
	for _, v := range all {
		*v = tensor.In(in, v.Float())
	}
}

// derivative returns f(t, y), with the shape of y.
func (p *problem) derivative(t, y tensor.Value) tensor.Value {
	dy := tensor.In(y, p.f(t, y))
	shape, ok := tensor.BroadcastShapes(dy.Shape(), y.Shape())
	if !ok || tensor.NumElements(shape) != y.Size() || len(shape) != y.Rank() {
		tensor.Fail("ode.Solve", "the derivative of %s is %s: want the same shape", y, dy)
	}
	return dy.Float().BroadcastTo(shape...)
}

// RungeKutta4 is the classical fourth-order Runge–Kutta method, with equal steps between output times. It has no error
// estimate; the check of solvers after a run compares it with a solution that has more steps.
type RungeKutta4 struct {
	Steps int // between consecutive output times; 0 means 10
}

func (m RungeKutta4) solve(p *problem) tensor.Value {
	steps := m.Steps
	if steps == 0 {
		steps = 10
	}
	if steps < 1 {
		tensor.Fail("ode.RungeKutta4", "%d steps between two times, want at least 1", steps)
	}
	const finer = 6 // 6⁴ exceeds solver.Tightening
	return tensor.Cond(solver.Tightened(p.start),
		func() tensor.Value { return p.equalSteps(finer * steps) },
		func() tensor.Value { return p.equalSteps(steps) })
}

// equalSteps returns the solution with the given number of classical steps between output times.
func (p *problem) equalSteps(steps int) tensor.Value {
	type point struct{ T, Y tensor.Value }
	_, path := tensor.Scan(point{p.t0, p.start}, p.times, func(at point, end tensor.Value) (point, tensor.Value) {
		h := end.Sub(at.T).Div(float64(steps))
		y, _ := tensor.ScanN([]tensor.Value{at.Y}, []tensor.Value{tensor.In(at.T, tensor.Iota(tensor.I32, 0, steps))}, steps, false,
			func(c, x []tensor.Value) ([]tensor.Value, []tensor.Value) {
				return []tensor.Value{p.classical(at.T.Add(h.Mul(x[0].Float())), h, c[0])}, nil
			})
		return point{end, y[0]}, y[0]
	})
	return path
}

// classical returns y after a step of length h (Kutta 1901).
func (p *problem) classical(t, h, y tensor.Value) tensor.Value {
	half := h.Div(2)
	k1 := p.derivative(t, y)
	k2 := p.derivative(t.Add(half), y.Add(half.Mul(k1)))
	k3 := p.derivative(t.Add(half), y.Add(half.Mul(k2)))
	k4 := p.derivative(t.Add(h), y.Add(h.Mul(k3)))
	return y.Add(h.Div(6).Mul(k1.Add(k2.Mul(2)).Add(k3.Mul(2)).Add(k4)))
}
