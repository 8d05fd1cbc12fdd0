package ode

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// This file derives the coefficients of the Radau IIA method from its nodes, and approximates the inverse of its Newton
// matrix. A polynomial that is 0 at the start of a step is a row of its values at the nodes.

const (
	// stages gives order 9. With four, tight tolerances take up to twice as long, and with more, frequent output times take
	// longer. With an odd number, an exact step keeps an exponential decay positive.
	stages = 5
	// shift, σ, is the largest modulus of an eigenvalue of D, which minimises the blended iteration's worst rate.
	shift = 7.5
)

var (
	// radauNodes are the roots of P₅(2c − 1) − P₄(2c − 1), for the Legendre polynomials P.
	radauNodes = []float64{0.05710419611451768, 0.2768430136381238, 0.5835904323689168, 0.8602401356562195, 1}
	// knots are the start of a step and the nodes.
	knots = append([]float64{0}, radauNodes...)
	// differentiation, D, maps a polynomial to its derivative at the nodes. D⁻¹ is the transposed Butcher matrix.
	differentiation = tabulate(stages, func(i, j int) float64 { return lagrange(knots, i+1, radauNodes[j])[1] })
	// initialSlope maps a polynomial to its derivative at the start of the step.
	initialSlope = tabulate(1, func(i, _ int) float64 { return lagrange(knots, i+1, 0)[1] })
	// taylor maps a polynomial to its Taylor coefficients at the end of the step, from the first power on.
	taylor = tabulate(stages, func(i, k int) float64 { return lagrange(knots, i+1, 1)[k+1] })
	// blend is D⁻¹ − I/σ.
	blend = tabulate(stages, func(i, j int) float64 {
		weight := integral(lagrange(radauNodes, i, 0), radauNodes[j])
		if i == j {
			return weight - 1/shift
		}
		return weight
	})
)

// preconditioner approximately solves X·D − h·J·X = R, the linear system of a Newton iteration. X and R are [n, stages].
//
// An exact solution takes a real and two complex factorisations. The blended iteration (Brugnano & Magherini 2002) takes
// only W = (I − h·J/σ)⁻¹. It is exact as an eigenvalue of h·J tends to 0 or to infinity. In between, its rate of convergence is
// at most 0.26 for decaying modes, and 0.52 for oscillating ones. Errors in W change that rate, but not the limit.
type preconditioner struct{ w, blend tensor.Value }

// newPreconditioner takes h·J, [n, n].
func newPreconditioner(scaledJacobian tensor.Value) preconditioner {
	w := linalg.Inverse(identity(scaledJacobian, scaledJacobian.Dim(0)).Sub(scaledJacobian.Mul(1 / shift)))
	return preconditioner{w: w, blend: blend.in(w)}
}

// transposed returns the preconditioner for X·Dᵀ − h·Jᵀ·X = R.
func (p preconditioner) transposed() preconditioner {
	return preconditioner{w: p.w.SwapAxes(0, 1), blend: p.blend.SwapAxes(0, 1)}
}

// solve returns X = W·(R/σ + W·R·(D⁻¹ − I/σ)).
func (p preconditioner) solve(r tensor.Value) tensor.Value {
	return p.w.MatMul(r.Mul(1 / shift).Add(p.w.MatMul(r.MatMul(p.blend))))
}

// lagrange returns the Taylor coefficients at x of the polynomial that is 1 at nodes[i] and 0 at the other nodes.
func lagrange(nodes []float64, i int, x float64) []float64 {
	c := make([]float64, len(nodes))
	c[0] = 1
	for j, root := range nodes {
		if j == i {
			continue
		}
		lower := 0.0
		for k, old := range c {
			c[k] = (float64(old*(x-root)) + lower) / (nodes[i] - root)
			lower = old
		}
	}
	return c
}

// integral integrates the polynomial with the given coefficients from 0 to x.
func integral(coefficients []float64, x float64) (sum float64) {
	for k, c := range slices.Backward(coefficients) {
		sum = float64((sum + c/float64(k+1)) * x)
	}
	return sum
}

// table is a constant matrix with a row for each stage, in row-major order.
type table []float64

func tabulate(columns int, entry func(i, j int) float64) (t table) {
	for i := range stages {
		for j := range columns {
			t = append(t, entry(i, j))
		}
	}
	return t
}

// in returns the table as a constant of a trace.
func (t table) in(trace tensor.Value) tensor.Value {
	return tensor.In(trace, []float64(t)).Reshape(stages, -1)
}
