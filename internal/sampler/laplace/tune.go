package laplace

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
)

// This file decides from the pilot chain whether to move, refit, accept or reject a map.

const (
	// The lengths of the pilot chain's phases. Wide elements of θ need a longer look.
	adaptDraws, pilotDraws, widePilotDraws = 30, 70, 160
	// A map whose pilot chain begins with at most promisingSteps per draw may exceed its budget by half.
	promisingSteps = 4
	// maxRefits bounds the fits that follow the pilot chain's first run.
	maxRefits = 2
	// By default the pilot chain aims at pilotAcceptance, whose longer steps are cheaper and show errors of the map sooner.
	pilotAcceptance, runRejection = 0.8, 0.08
	// A posterior is as good as normal if less than normalRejection of the trajectories are rejected. Otherwise up to
	// checkedLocals local parameters have their tails checked, at about eight gradients each.
	normalRejection, checkedLocals = 0.02, 16
	// cornerProbes trajectories start cornerDistance beyond the typical radius of the scales.
	cornerProbes, cornerDistance = 64, 1.8
)

var errPoorMap = fmt.Errorf("the map needs more than %d leapfrog steps per draw", transportmap.MaxSteps)

// tune runs the pilot chain, and refits the maps where it finds them wanting. It returns the chain's last report.
func (c *pilot) tune() (report, error) {
	draws := pilotDraws
	if len(c.mode.Wide) > 0 {
		if draws = widePilotDraws; len(c.Z) < cheapLocals {
			draws *= 3
		}
	}
	q := append(make([]float64, len(c.mode.Theta)), c.Normals(len(c.Z))...)
	for refits := 0; ; refits++ {
		prune(c.Problem, c.local, c.extremes())
		c.now = c.state(q)
		if c.run(adaptDraws, 2); transportmap.QuarterPeriod/c.step > transportmap.MaxSteps {
			return report{}, errPoorMap
		}
		if refits == 0 && transportmap.QuarterPeriod/c.step <= promisingSteps && c.Budget < math.MaxInt/2 {
			c.Budget += c.Budget / 2 // few such maps are refused, and each would be a large gain
		}
		r := c.run(draws, 0.7)
		c.probeCorners(&r)
		if refits == maxRefits {
			// A direction that is stretched a hundredfold magnifies small errors of the factor, which makes the density
			// stiff. Unlike other errors of a map, that one yields to a shorter step.
			if r.divergences > 0 && len(c.local.Stretches) > 0 && transportmap.QuarterPeriod/c.step <= transportmap.MaxSteps/2 {
				c.step /= 2
				if shorter := c.run(2*draws, 0); len(shorter.troubles) == 0 {
					r = shorter
				}
			}
			return c.finish(r)
		}
		if len(r.troubles) > 0 && c.NeedsLocalMap() {
			if err := c.refit(around(c.Problem, r.troubles)); err != nil {
				return r, err
			}
		}
		if q = c.now.Q; c.recentre(r, q) {
			if err := c.refit(design(c.Problem, c.mode)); err != nil {
				return r, err
			}
		} else if len(r.troubles) == 0 || !c.NeedsLocalMap() {
			return c.finish(r)
		}
	}
}

// finish sets the final step size and checks it. Unless a target was given, it shortens the step until about runRejection
// of the trajectories are rejected, a share that falls as the square of the step. Storing and summarising a draw costs as
// much as a few steps, and runs of rejections lower the tail ESS most, so that is faster than the usual 20 %.
func (c *pilot) finish(r report) (report, error) {
	if c.target == 0 && r.rejection > runRejection {
		step := max(c.step*math.Sqrt(runRejection/r.rejection), min(c.step, transportmap.QuarterPeriod/transportmap.MaxSteps))
		rejection := float64(r.rejection * vec.Square(step/c.step))
		c.step, r.correlation = step, max(0, 1-(1-r.correlation)*(1-rejection)/(1-r.rejection))
	}
	return r, c.check(r)
}

// extremes returns the centre of θ, and a point in each tail of each wide element.
func (c *pilot) extremes() [][]float64 {
	centre, _, _ := c.global.at(make([]float64, len(c.mode.Theta)))
	thetas := [][]float64{centre}
	for k := range c.global.paths {
		thetas = append(thetas, c.global.along(k, -transportmap.TailDistance), c.global.along(k, transportmap.TailDistance))
	}
	return thetas
}

// recentre moves the global map to the pilot's draws if they lie far from it, and reports whether it did. It updates q,
// which keeps its θ. The variational approximation of a model that is not linear in x can be several sd off.
func (c *pilot) recentre(r report, q []float64) bool {
	moved := false
	for k, mean := range r.mean {
		sd := math.Sqrt(r.variance[k])
		if wide := k < len(c.global.paths); math.Abs(mean) > 1 || sd < 0.55 || sd > 1.5 || wide && (math.Abs(mean) > 0.5 || sd > 1.3) {
			sd = vec.Clamp(sd, 0.3, 3)
			c.global.shift[k] += float64(mean * c.global.gain[k])
			c.global.gain[k] *= sd
			q[k], moved = (q[k]-mean)/sd, true
		}
	}
	return moved
}

// check returns an error if the pilot chain diverged. Otherwise it shortens the step until the chain reaches the tails of
// every scale. Unless the posterior is as good as normal, the same goes for the coefficients and small groups, since
// the coefficient of a rare event has a steep tail too.
func (c *pilot) check(r report) error {
	if r.divergences > 0 {
		return transportmap.ErrDivergent
	}
	tails := c.globals(r.rejection > normalRejection)
	if r.rejection > normalRejection {
		tails = append(tails, c.localsOfSmallGroups()...)
	}
	for ; transportmap.QuarterPeriod/c.step <= transportmap.MaxSteps && c.Err == nil; c.step *= 0.7 {
		if c.reachesTails(tails, r.states) {
			return nil
		}
	}
	return transportmap.ErrPoorTails
}

// localsOfSmallGroups returns the indices in q of up to checkedLocals elements of x, in whole groups.
func (c *pilot) localsOfSmallGroups() (elements []int) {
	locals := vec.Indices(len(c.Order))[len(c.Transformed):]
	for i, end := range c.Groups[1:] {
		if group := locals[c.Groups[i]:end]; len(elements)+len(group) <= checkedLocals {
			elements = append(elements, group...)
		}
	}
	return elements
}

// globals returns the indices in u of the wide and the transformed elements of θ, or of all.
func (c *pilot) globals(all bool) []int {
	elements := vec.Indices(len(c.mode.Wide))
	for i, k := range c.mode.Narrow {
		if all || c.Transformed[k] {
			elements = append(elements, len(c.mode.Wide)+i)
		}
	}
	return elements
}

// probeCorners adds to a report the large energy errors of trajectories that start where several scales are extreme at once,
// as with a small sd and a correlation near -1. A run gets there a few times, and the shorter pilot chain rarely.
func (c *pilot) probeCorners(r *report) {
	scales := c.globals(false)
	if len(c.mode.Wide) == 0 || len(scales) < 2 || !c.NeedsLocalMap() {
		return
	}
	for i := range cornerProbes {
		q, direction := slices.Clone(r.states[i%len(r.states)]), c.Normals(len(scales))
		for j, k := range scales {
			q[k] = direction[j] * (math.Sqrt(float64(len(scales))) + cornerDistance) / vec.Norm(direction)
		}
		if _, energyError := c.trajectory(c.state(q)); energyError > transportmap.LargeEnergyError {
			r.troubles = append(r.troubles, q[:len(c.Transformed)])
		}
	}
}
