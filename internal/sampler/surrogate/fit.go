package surrogate

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// fit looks for the largest likelihood of the rows by Newton's method. It is made of + - × ÷ √ in a fixed order: the same on every machine.
type fit struct {
	ctx     context.Context
	rows    mapreduce.Pass
	own     *own
	n       int       // of values
	count   int       // of rows
	penalty []float64 // a precision for each value, about 0
}

const (
	mostSteps = 60
	// mostPasses is how many mountain passes may lie on the way: a mixture has some, where some components stay alike longer than others.
	mostPasses = 10
	// near is the square of the distance from the largest likelihood at which an expansion is as good as there, in standard deviations.
	near = 1e-3
	// A value of which few rows tell something has a largest likelihood far away, or none: of a group without a single failure, say. A penalty
	// of a hundredth of what the rows tell at the start keeps it near; where they tell much it is too small to matter.
	weakest, strongest = 1e-2, 0.05
	// Levenberg's and Marquardt's: what is added to the diagonal where a Newton step doesn't climb.
	leastDamping, mostDamping = 1e-6, 1e12
)

// place is the target at values x: rows, and rows with own terms and penalty.
type place struct {
	x         []float64
	rows, all mapreduce.Sum
	bend      []float64 // that of the target, once step has asked for it
}

func (f *fit) find(x []float64) (*bundle.Expansion, error) {
	at, err := f.look(x, mapreduce.Hessian)
	if err != nil {
		return nil, err
	}
	if !finite(at.all.Value) {
		return nil, errors.New("the likelihood of the rows is not finite where all unconstrained parameters are 0")
	}
	if at, err = f.rise(at, near); err != nil {
		return nil, err
	}
	concave(f.n, at.rows.Hessian, at.all.Hessian)
	return &bundle.Expansion{Centre: at.x, Value: at.rows.Value, Gradient: at.rows.Gradient, Hessian: at.rows.Hessian}, nil
}

// rise climbs until the largest likelihood is so near, or nothing leads up.
func (f *fit) rise(at *place, near float64) (*place, error) {
	at, err := f.newton(at, near)
	if err != nil {
		return nil, err
	}
	for range mostPasses {
		x := f.apart(at)
		if x == nil {
			break
		}
		next, err := f.look(x, mapreduce.Hessian)
		if err != nil {
			return nil, err
		}
		if next, err = f.newton(next, near); err != nil {
			return nil, err
		}
		if !(next.all.Value > at.all.Value+0.5) || !finite(next.all.Value) {
			break
		}
		at = next
	}
	return at, nil
}

// newton makes Newton's steps until the target is level, or none leads up.
func (f *fit) newton(at *place, near float64) (*place, error) {
	damping := 0.0
	for range mostSteps {
		step, distance, used := f.step(at, 0)
		if distance <= near {
			break
		}
		if damping > used {
			step, distance, used = f.step(at, damping)
		}
		damping = used
		next, err := f.climb(at, step, distance)
		if err != nil {
			return nil, err
		}
		if next == nil { // the step leads nowhere: a shorter one, more along the gradient
			if damping = max(leastDamping, damping*10); damping > mostDamping {
				break
			}
			continue
		}
		if damping /= 10; damping < leastDamping {
			damping = 0
		}
		if at, err = f.look(next, mapreduce.Hessian); err != nil {
			return nil, err
		}
	}
	return at, nil
}

// look returns the target at x.
func (f *fit) look(x []float64, order mapreduce.Order) (*place, error) {
	sums, err := f.rows.Sums(f.ctx, order, [][]float64{x})
	if err != nil {
		return nil, err
	}
	p := &place{x: x, rows: sums[0]}
	if p.all, err = f.own.at(x); err != nil {
		return nil, err
	}
	p.all.Add(&p.rows)
	if f.penalty == nil && order == mapreduce.Hessian {
		for i := range x {
			f.penalty = append(f.penalty, min(weakest*max(0, -p.rows.Hessian[i*f.n+i]), strongest))
		}
	}
	for i, v := range x {
		p.all.Value -= float64(float64(f.penalty[i]*v) * v / 2)
		p.all.Gradient[i] -= float64(f.penalty[i] * v)
		p.all.Hessian[i*f.n+i] -= f.penalty[i]
	}
	return p, nil
}

// step returns a Newton step with at least so much damping, the square of its length in standard deviations, and the damping that it took. Where the target
// curves upward the step goes up as far as it would go down if the target curved as much downward: Dauphin et al. (2014), "Identifying and attacking the
// saddle point problem in high-dimensional non-convex optimization".
func (f *fit) step(at *place, damping float64) (step []float64, distance, used float64) {
	if at.bend == nil {
		at.bend = bend(f.n, at.all.Hessian)
	}
	for ; ; damping = max(leastDamping, damping*10) {
		a := slices.Clone(at.bend)
		for i := range f.n {
			d := math.Abs(a[i*f.n+i])
			a[i*f.n+i] += float64(damping * max(d, 1e-8))
		}
		if lanes.Factor(a, f.n) || damping > mostDamping {
			step = solve(f.n, a, at.all.Gradient)
			return step, lanes.Dot(step, at.all.Gradient), damping
		}
	}
}

// climb returns the end of a step, or of a shorter one, where the target is larger; nil where there is none.
func (f *fit) climb(at *place, step []float64, slope float64) ([]float64, error) {
	for size := 1.0; size > 1e-4; size /= 4 {
		x := make([]float64, f.n)
		for i := range x {
			x[i] = at.x[i] + float64(size*step[i])
		}
		p, err := f.look(x, mapreduce.Value)
		if err != nil {
			return nil, err
		}
		if p.all.Value >= at.all.Value+float64(1e-4*size*slope) { // Armijo's rule
			return x, nil
		}
	}
	return nil, nil
}

func finite(x float64) bool { return x-x == 0 }
