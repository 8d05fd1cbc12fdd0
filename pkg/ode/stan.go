package ode

import (
	"math"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Stan solves an equation with the defaults and limits of one of Stan's functions. The stiff solvers use the Radau IIA
// method of order 9. The others begin with DormandPrince's, and switch to Rosenbrock's if the equation proves stiff.
// As in Stan, a failure leaves no output: all are NaN.
type Stan struct {
	Function       string  // such as "ode_rk45", "ode_bdf_tol" or "dae"
	RelTol, AbsTol float64 // 0 means Stan's default: 1e-6 for rk45 and ckrk, else 1e-10
	MaxSteps       int     // between two output times; 0 means Stan's default: 1e6 for rk45 and ckrk, else 1e8
}

// stanLibrary describes the library that solves an equation in Stan. The defaults are those of stan/math/*/functor.
type stanLibrary struct {
	tolerance float64
	steps     int
	maxNorm   bool
	// allowance multiplies a limit below the default, because the steps here are not the library's: rejected ones count,
	// and Adams methods reach a higher order. TestSolversAgainstStan has cases with the fewest steps that Stan needs.
	allowance int
}

var (
	odeint   = stanLibrary{tolerance: 1e-6, steps: 1e6, maxNorm: true, allowance: 4}
	sundials = stanLibrary{tolerance: 1e-10, steps: 1e8, allowance: 100}
)

func (m Stan) solve(p *problem) tensor.Value {
	a := &adaptive{name: nameStan + m.Function, by: dormandPrince{findsJumps: true}, small: true, switches: true, allOrNone: true, most: math.MaxInt32}
	library := sundials
	switch strings.TrimSuffix(strings.TrimPrefix(m.Function, "integrate_"), "_tol") {
	case "ode", "ode_rk45":
		library = odeint
		a.by = dormandPrince{} // as in Stan
	case "ode_ckrk":
		library = odeint
	case "ode_adams":
	case "ode_bdf", "ode_adjoint_tol_ctl", "dae":
		a.by = radau{}
		a.small = false
		a.switches = false
		a.growing = true
	default:
		tensor.Fail("ode.Stan", "Function is %q, want one of Stan's solvers, such as ode_rk45 or ode_bdf", m.Function)
	}
	a.relative = number(m.Function, "RelTol", m.RelTol, library.tolerance)
	a.absolute = number(m.Function, "AbsTol", m.AbsTol, library.tolerance)
	a.maxNorm = library.maxNorm
	a.perOutput = number(m.Function, "MaxSteps", m.MaxSteps, library.steps)
	if a.perOutput < library.steps {
		a.perOutput = min(library.allowance*a.perOutput, library.steps)
	}
	return a.solve(p)
}
