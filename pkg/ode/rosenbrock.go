package ode

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// Rosenbrock is Hairer and Wanner's RODAS method, of order 4 with an error estimate of order 3. It is for stiff
// equations, in which some components decay much faster than the time scale of interest. Each step solves a linear
// system of the size of y. At tight tolerances, Stan{Function: "ode_bdf"} takes far fewer steps.
type Rosenbrock struct {
	RelTol, AbsTol float64 // local error tolerances; 0 means 1e-6
	MaxSteps       int     // in total, including rejected steps; 0 means 1,000
}

func (m Rosenbrock) solve(p *problem) tensor.Value {
	const name = nameRosenbrock
	a := &adaptive{name: name, by: rodas{}, relative: number(name, "RelTol", m.RelTol, defaultRelative),
		absolute: number(name, "AbsTol", m.AbsTol, defaultAbsolute), most: number(name, "MaxSteps", m.MaxSteps, defaultMaxSteps)}
	return a.solve(p)
}

type rodas struct{}

func (m rodas) phase(a *adaptive) (phase, error) { return directPhase(a.f, m.step, 4) }

// The coefficients of RODAS (Hairer & Wanner 1996, section IV.7), in the form that needs no product with the Jacobian.
const rodasGamma = 0.25

var (
	rodasTimes  = []float64{0, 0.386, 0.21, 0.63, 1, 1}
	rodasSlopes = []float64{0.25, -0.1043, 0.1035, -0.03620000000000023, 0, 0}
	rodasStages = [][]float64{
		{},
		{1.544},
		{0.9466785280815826, 0.2557011698983284},
		{3.314825187068521, 2.896124015972201, 0.9986419139977817},
		{1.221224509226641, 6.019134481288629, 12.53708332932087, -0.6878860361058950},
		{1.221224509226641, 6.019134481288629, 12.53708332932087, -0.6878860361058950, 1},
	}
	rodasMixed = [][]float64{
		{},
		{-5.6688},
		{-2.430093356833875, -0.2063599157091915},
		{-0.1073529058151375, -9.594562251023355, -20.47028614809616},
		{7.496443313967647, -10.24680431464352, -33.99990352819905, 11.70890893206160},
		{8.083246795921522, -7.981132988064893, -31.52159432874371, 16.31930543123136, -6.058818238834054},
	}
)

func (rodas) step(f *system, t, h, y tensor.Value, uses []tensor.Value) attempt {
	n := y.Size()
	jacobian := f.jacobian(t, y, uses)
	inTime := must(grad.JVP(f.Func, 0))
	slope := inTime.ApplyWith(nil, slices.Concat([]tensor.Value{t, y}, uses, []tensor.Value{tensor.In(t, 1.0)})...)[1]
	diagonal := identity(y, n).Div(h.Mul(rodasGamma))
	system := diagonal.Sub(jacobian)
	inverse := linalg.Inverse(system.StopGradient()) // six products with it cost less than twelve triangular solves
	var u []tensor.Value
	var next, right tensor.Value
	for i := range rodasStages {
		next = y
		if i > 0 {
			next = y.Add(combination(rodasStages[i], u))
		}
		right = f.at(t.Add(h.Mul(rodasTimes[i])), next, uses)
		if i > 0 {
			right = right.Add(combination(rodasMixed[i], u).Div(h))
		}
		if d := rodasSlopes[i]; d != 0 {
			right = right.Add(slope.Mul(h).Mul(d))
		}
		u = append(u, solveByInverse(system, inverse, right.Reshape(n)).Reshape(y.Shape()...))
	}
	// The estimate u[5] is damped by the Jacobian at the start. That would hide any error if the stiffness ends within the step.
	last := f.jacobian(t.Add(h), next, uses)
	last = tensor.Select(last.IsFinite(), last, jacobian)
	atEnd := linalg.Solve(diagonal.Sub(last), right.Reshape(n)).Reshape(y.Shape()...)
	return attempt{y: next.Add(u[5]), err: u[5].Abs().Max(atEnd.Abs())}
}

// solveByInverse returns a⁻¹·b for a vector b. It attributes the derivative to a, which takes n² operations, where that of the
// inverse would take n³.
func solveByInverse(a, inverse, b tensor.Value) tensor.Value {
	product := func(in []tensor.Value) []tensor.Value { return []tensor.Value{in[1].Dot(in[2])} }
	return tensor.CustomVJP("solve_by_inverse", []tensor.Value{a, inverse, b}, product, func(in, x, ct []tensor.Value) []tensor.Value {
		ctB := ct[0].MatMul(in[1])
		return []tensor.Value{ctB.Neg().Outer(x[0]), tensor.ZerosLike(in[1]), ctB}
	})[0]
}
