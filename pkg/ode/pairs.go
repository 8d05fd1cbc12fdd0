package ode

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DormandPrince is the adaptive Runge–Kutta method of order 5 with an error estimate of order 4 (SciPy's RK45), for
// non-stiff equations.
type DormandPrince struct {
	RelTol, AbsTol float64 // local error tolerances; 0 means 1e-6
	MaxSteps       int     // in total, including rejected steps; 0 means 1,000
}

func (m DormandPrince) solve(p *problem) tensor.Value {
	const name = nameDormandPrince
	a := &adaptive{name: name, by: dormandPrince{}, small: true, relative: number(name, "RelTol", m.RelTol, defaultRelative),
		absolute: number(name, "AbsTol", m.AbsTol, defaultAbsolute), most: number(name, "MaxSteps", m.MaxSteps, defaultMaxSteps)}
	return a.solve(p)
}

type dormandPrince struct {
	findsJumps bool // the error estimate is at least jumpError
}

func (m dormandPrince) phase(a *adaptive) (phase, error) { return directPhase(a.f, m.step, 5) }

// The coefficients of Dormand & Prince (1980), table 2: RK5(4)7M.
var (
	dpTimes  = []float64{0, 1. / 5, 3. / 10, 4. / 5, 8. / 9, 1, 1}
	dpStages = [][]float64{
		{},
		{1. / 5},
		{3. / 40, 9. / 40},
		{44. / 45, -56. / 15, 32. / 9},
		{19372. / 6561, -25360. / 2187, 64448. / 6561, -212. / 729},
		{9017. / 3168, -355. / 33, 46732. / 5247, 49. / 176, -5103. / 18656},
		{35. / 384, 0, 500. / 1113, 125. / 192, -2187. / 6784, 11. / 84},
	}
	dpError = []float64{71. / 57600, 0, -71. / 16695, 71. / 1920, -17253. / 339200, 22. / 525, -1. / 40}
)

func (m dormandPrince) step(f *system, t, h, y tensor.Value, uses []tensor.Value) attempt {
	var states, k []tensor.Value
	for i, a := range dpStages {
		next := y
		if i > 0 {
			next = y.Add(h.Mul(combination(a, k)))
		}
		states = append(states, next)
		k = append(k, f.at(t.Add(h.Mul(dpTimes[i])), next, uses))
	}
	err := h.Mul(combination(dpError, k))
	if m.findsJumps {
		err = err.Abs().Max(jumpError(t, h, k[:6]))
	}
	return attempt{y: states[6], err: err, stateGap: states[6].Sub(states[5]), slopeGap: h.Mul(k[6].Sub(k[5]))}
}

// jumpError bounds the error of a step across a jump of the derivative, as at the end of an infusion, which the embedded
// estimate can understate a hundredfold. It is 0 for smooth elements. k holds the stages, in order of time.
func jumpError(t, h tensor.Value, k []tensor.Value) tensor.Value {
	const (
		share    = 0.75  // of the derivative's variation; if that is smooth, the widest gap between stages has about half
		weight   = 0.4   // the largest difference between a time within the step and the weights of the stages before it
		shortest = 1e-12 // of t; shorter steps can hardly locate a jump better
	)
	jump := k[1].Sub(k[0]).Abs()
	variation := jump
	for i := 2; i < len(k); i++ {
		change := k[i].Sub(k[i-1]).Abs()
		jump = jump.Max(change)
		variation = variation.Add(change)
	}
	found := jump.Gt(variation.Mul(share)).And(h.Gt(t.Abs().Mul(shortest)))
	return tensor.Select(found, jump.Mul(h).Mul(weight), 0.0)
}

// combination returns Σ a_i·k_i.
func combination(a []float64, k []tensor.Value) tensor.Value {
	var sum tensor.Value
	for i, c := range a {
		switch {
		case c == 0:
		case !sum.IsValid():
			sum = k[i].Mul(c)
		default:
			sum = sum.Add(k[i].Mul(c))
		}
	}
	return sum
}
