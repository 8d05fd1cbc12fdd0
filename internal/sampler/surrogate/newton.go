package surrogate

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/pass"
)

// optimizer maximises the likelihood of the rows by Newton's method.
type optimizer struct {
	rows    likelihood
	solver  *solver
	prior   *priorTerms
	n       int       // number of values
	count   int       // number of rows
	origin  []float64 // the values at the origin of unconstrained space
	penalty []float64 // precision of a zero-centred ridge penalty, per value

	onPosition bool // the values are the unconstrained position, so the prior terms are the whole prior
}

const (
	maxSteps = 60
	// maxSaddles bounds the saddle points to escape. A mixture has several if some components stay equal for longer
	// than others.
	maxSaddles = 10
	// tolerance is the squared distance from the maximum, in standard deviations, at which the expansion is as good as
	// at the maximum.
	tolerance = 1e-3
	// A weakly identified value, such as the effect of a group without any failures, has a distant maximum or none. A
	// ridge penalty of 1% of its curvature at the origin keeps it close. The cap makes the penalty negligible for
	// well-identified values.
	penaltyFraction, maxPenalty = 1e-2, 0.05
	// Bounds on the Levenberg-Marquardt damping, which is added to the diagonal if a Newton step fails to ascend.
	minDamping, maxDamping = 1e-6, 1e12
)

// iterate is the objective at the values x: for the rows alone, and including the prior terms and the penalty. The Hessians
// leave out the penalty.
type iterate struct {
	x         []float64
	rows, all quadratic
	concave   *matrix // all.Hessian with its positive eigenvalues negated, computed on demand
}

// errUnbounded means that an expansion has no maximum, so that chains would run away.
var errUnbounded = errors.New("the search for a maximum of the likelihood ended at a saddle point")

// errNotFinite means that a search cannot begin. The origin is the last start to be tried.
var errNotFinite = errors.New("the likelihood of the rows is not finite where all unconstrained parameters are 0")

// search returns the maximum that it reaches from the values start, and sets the penalty.
func (f *optimizer) search(start []float64) (at *iterate, err error) {
	f.penalty = nil
	if start, err = f.warmStart(start); err != nil {
		return nil, err
	}
	if at, err = f.evaluate(start, secondOrder); err != nil {
		return nil, err
	}
	if !numeric.IsFinite(at.all.Value) {
		return nil, errNotFinite
	}
	if at, err = f.maximize(at, tolerance); err != nil {
		return nil, err
	}
	return at, f.makeConcave(at)
}

// makeConcave removes from the Hessians the directions in which the objective's is positive.
func (f *optimizer) makeConcave(at *iterate) error {
	precision, err := f.solver.factor(at.all.Hessian, f.penalty)
	if err != nil || precision.definite {
		return err
	}
	if f.n > MaxValues {
		return errUnbounded
	}
	up := positivePart(at.all.Hessian, f.penalty)
	at.rows.Hessian = at.rows.Hessian.plus(-1, up)
	at.all.Hessian = at.all.Hessian.plus(-1, up)
	return nil
}

// maximize ascends, escaping saddle points, until it is within near of the maximum or cannot improve.
func (f *optimizer) maximize(at *iterate, near float64) (*iterate, error) {
	at, err := f.newton(at, near)
	if err != nil {
		return nil, err
	}
	for range maxSaddles {
		x := f.breakSymmetry(at)
		if x == nil {
			break
		}
		next, err := f.evaluate(x, secondOrder)
		if err != nil {
			return nil, err
		}
		if next, err = f.newton(next, near); err != nil {
			return nil, err
		}
		if !(next.all.Value > at.all.Value+0.5) || !numeric.IsFinite(next.all.Value) {
			break
		}
		at = next
	}
	return at, nil
}

// newton takes Newton steps until it converges or no step ascends.
func (f *optimizer) newton(at *iterate, near float64) (*iterate, error) {
	damping := 0.0
	for range maxSteps {
		step, distance, used, err := f.step(at, 0)
		if err != nil || distance <= near {
			return at, err
		}
		if damping > used {
			if step, distance, used, err = f.step(at, damping); err != nil {
				return nil, err
			}
		}
		damping = used
		next, err := f.lineSearch(at, step, distance)
		if err != nil {
			return nil, err
		}
		if next == nil { // no ascent: try a shorter step, closer to the gradient
			if damping = max(minDamping, damping*10); damping > maxDamping {
				break
			}
			continue
		}
		if damping /= 10; damping < minDamping {
			damping = 0
		}
		at = next
	}
	return at, nil
}

// evaluate evaluates the objective at x. The first evaluation, which must be of a Hessian, sets the penalty.
func (f *optimizer) evaluate(x []float64, order pass.Order) (*iterate, error) {
	rows, err := f.rows.at(x, order)
	if err != nil {
		return nil, err
	}
	if f.penalty == nil {
		if err := f.setPenalty(x, rows); err != nil {
			return nil, err
		}
	}
	return f.objective(x, rows)
}

// setPenalty sets the penalty, given the sum over the rows at x.
func (f *optimizer) setPenalty(x []float64, rows quadratic) (err error) {
	here := rows.Hessian.diagonal()
	if !slices.Equal(x, f.origin) { // at a mode, a weakly identified value has no curvature left
		if rows, err = f.rows.at(f.origin, secondOrder); err != nil {
			return err
		}
	}
	for i, second := range rows.Hessian.diagonal() {
		if math.IsNaN(second) {
			second = here[i]
		}
		f.penalty = append(f.penalty, min(penaltyFraction*max(0, -second), maxPenalty))
	}
	return nil
}

// objective adds the prior terms and the penalty to the sum over the rows at x.
func (f *optimizer) objective(x []float64, rows quadratic) (p *iterate, err error) {
	p = &iterate{x: x, rows: rows}
	if p.all, err = f.prior.at(x); err != nil {
		return nil, err
	}
	p.all = p.all.plus(1, rows)
	for i, v := range x {
		p.all.Value -= float64(float64(f.penalty[i]*v) * v / 2)
		p.all.Gradient[i] -= float64(f.penalty[i] * v)
	}
	return p, nil
}

// step returns a Newton step with at least the given damping, its squared length in standard deviations, and the
// damping used. Negative curvature is replaced by its absolute value: Dauphin et al. (2014), "Identifying and attacking
// the saddle point problem in high-dimensional non-convex optimization".
func (f *optimizer) step(at *iterate, damping float64) (step []float64, distance, used float64, err error) {
	if at.concave == nil {
		at.concave = &at.all.Hessian
		if f.n <= maxEigenDim {
			at.concave = new(at.all.Hessian.plus(-2, positivePart(at.all.Hessian, f.penalty)))
		}
	}
	scales := vec.Each(vec.Plus(f.penalty, -1, at.concave.diagonal()), func(d float64) float64 { return max(math.Abs(d), 1e-8) })
	for ; ; damping = max(minDamping, damping*10) {
		precision, err := f.solver.factor(*at.concave, vec.Plus(f.penalty, damping, scales))
		if err != nil {
			return nil, 0, 0, err
		}
		if precision.definite || damping > maxDamping {
			step = precision.solve(at.all.Gradient)
			return step, lanes.Dot(step, at.all.Gradient), damping, nil
		}
	}
}

// lineSearch backtracks along a step until the objective increases, and returns that point with its Hessian. It returns
// nil if there is none.
func (f *optimizer) lineSearch(at *iterate, step []float64, slope float64) (*iterate, error) {
	order := secondOrder // the whole step usually succeeds, and then takes one pass
	for size := 1.0; size > 1e-4; size /= 4 {
		p, err := f.evaluate(vec.Plus(at.x, size, step), order)
		switch {
		case err != nil:
			return nil, err
		case !(p.all.Value >= at.all.Value+float64(1e-4*size*slope)): // Armijo's rule
			order = pass.Value
		case order == secondOrder:
			return p, nil
		default:
			return f.evaluate(p.x, secondOrder)
		}
	}
	return nil, nil
}
