package surrogate

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/dense"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// optimizer maximises the likelihood of the rows by Newton's method.
type optimizer struct {
	ctx     context.Context
	rows    mapreduce.Pass
	prior   *priorTerms
	n       int       // number of values
	count   int       // number of rows
	origin  []float64 // the values at the origin of unconstrained space
	penalty []float64 // precision of a zero-centred ridge penalty, per value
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

// iterate is the objective at the values x: for the rows alone, and including the prior terms and the penalty.
type iterate struct {
	x         []float64
	rows, all mapreduce.Sum
	curvature []float64 // absCurvature of the objective, computed on demand
}

// errNotFinite means that a search cannot begin. The origin is the last start to be tried.
var errNotFinite = errors.New("the likelihood of the rows is not finite where all unconstrained parameters are 0")

// search returns the expansion about the maximum that it reaches from the values start.
func (f *optimizer) search(rows *mapreduce.Holder, start []float64) (_ *bundle.Expansion, err error) {
	g := *f
	if start, g.penalty, err = f.warmStart(rows, f.count, start); err != nil {
		return nil, err
	}
	return g.find(start)
}

func (f *optimizer) find(x []float64) (*bundle.Expansion, error) {
	at, err := f.evaluate(x, mapreduce.Hessian)
	if err != nil {
		return nil, err
	}
	if !numeric.IsFinite(at.all.Value) {
		return nil, errNotFinite
	}
	if at, err = f.maximize(at, tolerance); err != nil {
		return nil, err
	}
	makeConcave(f.n, at.rows.Hessian, at.all.Hessian)
	return &bundle.Expansion{Centre: at.x, Value: at.rows.Value, Gradient: at.rows.Gradient, Hessian: at.rows.Hessian}, nil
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
		next, err := f.evaluate(x, mapreduce.Hessian)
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
		step, distance, used := f.step(at, 0)
		if distance <= near {
			break
		}
		if damping > used {
			step, distance, used = f.step(at, damping)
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
		if at, err = f.evaluate(next, mapreduce.Hessian); err != nil {
			return nil, err
		}
	}
	return at, nil
}

// evaluate evaluates the objective at x. The first evaluation, which must be of a Hessian, sets the penalty.
func (f *optimizer) evaluate(x []float64, order mapreduce.Order) (*iterate, error) {
	positions := [][]float64{x}
	if f.penalty == nil && !slices.Equal(x, f.origin) { // at a mode, a weakly identified value has no curvature left
		positions = append(positions, f.origin)
	}
	sums, err := f.rows.Sums(f.ctx, order, positions)
	if err != nil {
		return nil, err
	}
	if f.penalty == nil {
		for i := range x {
			curvature := -sums[len(sums)-1].Hessian[i*f.n+i]
			if math.IsNaN(curvature) {
				curvature = -sums[0].Hessian[i*f.n+i]
			}
			f.penalty = append(f.penalty, min(penaltyFraction*max(0, curvature), maxPenalty))
		}
	}
	return f.objective(x, sums[0])
}

// objective adds the prior terms and the penalty to the sum over the rows at x.
func (f *optimizer) objective(x []float64, rows mapreduce.Sum) (p *iterate, err error) {
	p = &iterate{x: x, rows: rows}
	if p.all, err = f.prior.at(x); err != nil {
		return nil, err
	}
	p.all.Add(&p.rows)
	for i, v := range x {
		p.all.Value -= float64(float64(f.penalty[i]*v) * v / 2)
		p.all.Gradient[i] -= float64(f.penalty[i] * v)
		p.all.Hessian[i*f.n+i] -= f.penalty[i]
	}
	return p, nil
}

// step returns a Newton step with at least the given damping, its squared length in standard deviations, and the
// damping used. Negative curvature is replaced by its absolute value: Dauphin et al. (2014), "Identifying and attacking
// the saddle point problem in high-dimensional non-convex optimization".
func (f *optimizer) step(at *iterate, damping float64) (step []float64, distance, used float64) {
	if at.curvature == nil {
		at.curvature = absCurvature(f.n, at.all.Hessian)
	}
	for ; ; damping = max(minDamping, damping*10) {
		a := slices.Clone(at.curvature)
		for i := range f.n {
			d := math.Abs(a[i*f.n+i])
			a[i*f.n+i] += float64(damping * max(d, 1e-8))
		}
		if lanes.Factor(a, f.n) || damping > maxDamping {
			step = dense.CholeskySolve(f.n, a, at.all.Gradient)
			return step, lanes.Dot(step, at.all.Gradient), damping
		}
	}
}

// lineSearch backtracks along a step until the objective increases. It returns nil if it never does.
func (f *optimizer) lineSearch(at *iterate, step []float64, slope float64) ([]float64, error) {
	for size := 1.0; size > 1e-4; size /= 4 {
		x := make([]float64, f.n)
		for i := range x {
			x[i] = at.x[i] + float64(size*step[i])
		}
		p, err := f.evaluate(x, mapreduce.Value)
		if err != nil {
			return nil, err
		}
		if p.all.Value >= at.all.Value+float64(1e-4*size*slope) { // Armijo's rule
			return x, nil
		}
	}
	return nil, nil
}
