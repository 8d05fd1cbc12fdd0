package marginal

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// This file leads from a dispersed start, or the user's, to a guess from which a search can begin.

const (
	// StartRadius bounds each element of a start, as in Stan, and of u in a chain's first state.
	StartRadius = 2
	// Beyond farLocation, an element is not likely to be a logarithm or a logit, for which twice its value would be absurd.
	farLocation = 10
	// startAttempts points are tried for a finite density, as in Stan.
	startAttempts = 100
	// The settings of Rprop. In that many steps an element can move by hundreds, or find a scale of 10⁻⁶.
	rpropSteps, rpropFirstStep, rpropGrowth = 30, 0.2, 1.3
)

// IsFinite reports whether a search can go on from a point. A finite density may have no gradient, as where the argument of
// a square root has underflowed.
func (e evaluation) IsFinite() bool {
	return numeric.IsFinite(e.Value + numeric.Sum(e.Global) + numeric.Sum(e.Local))
}

// Uniforms returns a dispersed start with n elements.
func Uniforms(r vec.Random, n int) []float64 {
	at := make([]float64, n)
	for i := range at {
		at[i] = StartRadius * (float64(2*r.Float64()) - 1)
	}
	return at
}

// Rprop moves θ and x towards the typical set by Rprop (Riedmiller & Braun 1993), which follows the gradient's signs with
// a step for each element, and so needs no scales. An element rests while its step would gain less than 1. Otherwise the
// scales of centred effects would go down the neck of their funnel.
func (p *Problem) Rprop(at []float64) *Normal {
	return p.rprop(at, slices.Repeat([]float64{rpropFirstStep}, len(at)))
}

// rprop is Rprop with the first step of each element, which it changes.
func (p *Problem) rprop(at, steps []float64) *Normal {
	k := len(p.Transformed)
	moves := make([]float64, len(at))
	valid := slices.Clone(at) // the last point that is known to be finite
	for range rpropSteps {
		e := p.At(at[:k], at[k:])
		gradient := slices.Concat(e.Global, e.Local)
		if !e.IsFinite() { // go half of the way back
			vec.AddScaled(at, -1, vec.Scale(moves, 0.5))
			vec.Scale(steps, 0.5)
			continue
		}
		copy(valid, at)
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
		if vec.Norm(moves) == 0 { // all rest, and would go on resting
			break
		}
	}
	if !slices.Equal(at, valid) && !p.At(at[:k], at[k:]).IsFinite() {
		copy(at, valid)
	}
	sd := vec.Each(steps[k:], func(step float64) float64 { return min(step, 0.1) })
	return &Normal{Theta: at[:k:k], Mean: at[k:], Lower: make([]float64, len(p.Layout.Row)), SD: sd}
}

// GuessAt returns a guess at a point in the coordinates of the structure. It is displaced a little, since 0 is often a
// saddle point.
func (p *Problem) GuessAt(point []float64) *Normal {
	g, at := p.Start(1e-3), vec.Permuted(point, p.Order)
	vec.AddScaled(g.Theta, 1, at[:len(g.Theta)])
	vec.AddScaled(g.Mean, 1, at[len(g.Theta):])
	return g
}

// A Dispersal says how a start differs from Stan's, by a known mode. The zero value changes nothing.
type Dispersal struct {
	Known *Normal
	// AvoidSigns gives the first start that is tried the opposite of the mode's signs.
	AvoidSigns bool
	// HoldScales keeps the transformed elements of θ at the mode's.
	HoldScales bool
	// Reflect is the probability that a location which lies far from 0 is reflected about the mode. All starts would
	// otherwise approach it from the same side.
	Reflect float64
}

// Dispersed returns a guess that Rprop has moved from a uniformly distributed start, or nil if no such start has a finite
// density and gradient.
func (p *Problem) Dispersed(r vec.Random, d Dispersal) *Normal {
	k := len(p.Transformed)
	var known []float64
	if d.Known != nil {
		known = slices.Concat(d.Known.Theta, d.Known.Mean)
	}
	for attempt := range startAttempts {
		at := Uniforms(r, len(p.Order))
		steps := slices.Repeat([]float64{rpropFirstStep}, len(at))
		for i, v := range known {
			isScale := i < k && p.Transformed[i]
			switch {
			case isScale && d.HoldScales:
				at[i], steps[i] = v, 0
			case d.AvoidSigns && attempt == 0:
				at[i] = math.Copysign(max(math.Abs(at[i]), 1), -v)
			case d.Reflect > 0 && !isScale && math.Abs(v) > farLocation && r.Float64() < d.Reflect:
				at[i] = float64(2*v) - at[i]
			}
		}
		if p.At(at[:k], at[k:]).IsFinite() {
			return p.rprop(at, steps)
		}
	}
	return nil
}
