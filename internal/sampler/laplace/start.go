package laplace

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file leads from a dispersed start, or the user's, to the first state of a chain.

const (
	// startRadius bounds each element of a start, as in Stan, and of u in a chain's first state.
	startRadius = 2
	// startAttempts points are tried for a finite density, as in Stan.
	startAttempts = 100
	// The settings of rprop. In that many steps an element can move by hundreds, or find a scale of 10⁻⁶.
	rpropSteps, rpropFirstStep, rpropGrowth = 30, 0.2, 1.3
	// startBisections resolve u to 1/64 of a standard deviation.
	startBisections = 8
)

// setStarts records the user's distinct positions. There is no inverse of the structure's coordinates, so the elements
// that these change, such as the states of a series, start at 0. The search fits them given the others.
func (d *density) setStarts(run *bundle.Reduced, coordinates *tensor.Func, positions [][]float64) error {
	for _, position := range positions[:min(len(positions), MaxSearches)] {
		if !slices.ContainsFunc(d.given, func(known []float64) bool { return slices.Equal(known, position) }) {
			d.given = append(d.given, slices.Clone(position))
		}
	}
	if coordinates == nil || len(d.given) == 0 {
		return nil
	}
	program, err := openPosition(run, coordinates, run.Columns, nil)
	if err != nil {
		return err
	}
	probe := random{rng.NewStream(0, 0, 0, rng.PurposeInit, 0)}.normals(len(d.given[0]))
	out, err := program.Call(vector(probe))
	if err == nil {
		for i, changed := range out[0].Float64s() {
			for _, start := range d.given {
				if changed != probe[i] {
					start[i] = 0
				}
			}
		}
	}
	return errors.Join(err, program.Close())
}

// userStart returns a guess at the user's start number i. It is displaced a little, since 0 is often a saddle point.
func (p *problem) userStart(i int) *normal {
	if s := p.standard; s != nil {
		return s.guess(s.model.userStart(i))
	}
	g, at := p.start(1e-3), permuted(p.given[i], p.order)
	addScaled(g.theta, 1, at[:len(g.theta)])
	addScaled(g.mean, 1, at[len(g.theta):])
	return g
}

// guess changes a guess from the model's coordinates to the standardised ones.
func (s *standardisation) guess(g *normal) *normal {
	g.mean, g.sd = s.fromModel(g.theta, g.mean), slices.Repeat([]float64{1}, len(g.sd))
	return g
}

// dispersed returns a guess that rprop has moved from a start that is uniformly distributed in the model's coordinates. If
// avoid is not nil, the start has the opposite of its signs.
func (p *problem) dispersed(r random, avoid *normal) *normal {
	if s := p.standard; s != nil {
		if avoid != nil {
			avoid = &normal{theta: avoid.theta, mean: s.toModel(avoid.theta, avoid.mean)}
		}
		return s.guess(s.model.dispersed(r, avoid))
	}
	at := r.uniforms(len(p.order))
	if avoid != nil {
		for i, v := range slices.Concat(avoid.theta, avoid.mean) {
			at[i] = math.Copysign(max(math.Abs(at[i]), 1), -v)
		}
	}
	return p.rprop(at)
}

// uniforms returns a dispersed start with n elements.
func (r random) uniforms(n int) []float64 {
	at := make([]float64, n)
	for i := range at {
		at[i] = startRadius * (float64(2*r.Float64()) - 1)
	}
	return at
}

// rprop moves θ and x towards the typical set by Rprop (Riedmiller & Braun 1993), which follows the gradient's signs with
// a step for each element, and so needs no scales. An element rests while its step would gain less than 1. Otherwise the
// scales of centred effects would go down the neck of their funnel.
func (p *problem) rprop(at []float64) *normal {
	k := len(p.transformed)
	steps, moves := slices.Repeat([]float64{rpropFirstStep}, len(at)), make([]float64, len(at))
	for range rpropSteps {
		e := p.at(at[:k], at[k:])
		gradient := slices.Concat(e.global, e.local)
		if !finite(e.value + numeric.Sum(gradient)) { // go half of the way back
			addScaled(at, -1, scale(moves, 0.5))
			scale(steps, 0.5)
			continue
		}
		for i, g := range gradient {
			if turn := g * moves[i]; turn > 0 {
				steps[i] *= rpropGrowth
			} else if turn < 0 {
				steps[i] /= 2
			}
			if moves[i] = 0; math.Abs(g)*steps[i] >= 1 {
				moves[i] = math.Copysign(steps[i], g)
			}
			at[i] += moves[i]
		}
	}
	sd := each(steps[k:], func(step float64) float64 { return min(step, 0.1) })
	return &normal{theta: at[:k:k], mean: at[k:], lower: make([]float64, len(p.layout.Row)), sd: sd}
}

// starts returns the chains' first states in the coordinates of a pilot's map. Each is where one search ended, with x drawn
// given θ. Searches that ended in a lighter mode give the nearest point of the map's mode.
func (c *census) starts(of *pilot, chains int) (states [][]float64) {
	ends := slices.Concat(c.userEnds, c.ends)
	for i := range min(max(1, chains), MaxSearches) {
		position := make([]float64, len(c.order))
		for k, t := range ends[i%len(ends)] {
			position[c.order[k]] = t
		}
		u := of.invert(permuted(position, of.order[:len(of.transformed)]))
		states = append(states, append(u, c.stream(i, 1).normals(len(of.z))...))
	}
	return states
}

// invert returns the u that the global map takes to θ, with each element limited to ±startRadius. The map is triangular, so
// one bisection for each element does it.
func (c *pilot) invert(theta []float64) []float64 {
	u, wide := make([]float64, len(theta)), len(c.global.paths)
	solve := func(i, axis int) {
		for step := startRadius / 2.0; step > startRadius/float64(2<<startBisections); step /= 2 {
			at, _, _ := c.global.at(u)
			u[i] += math.Copysign(step, theta[axis]-at[axis])
		}
	}
	for i, path := range c.global.paths {
		solve(i, path.axis)
	}
	for i, axis := range slices.Backward(c.mode.narrow) {
		solve(wide+i, axis)
	}
	return u
}
