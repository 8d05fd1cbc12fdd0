package lockstep

import (
	"math"
	"slices"
)

// This file approximates the distribution of some effects, given all other parameters, by independent normal ones.

// Curvatures are differences over secantStep sds. Effects that would have to move by maxShrinkage sds form no neck
// with any mass, and a solver might struggle there.
const secantStep, maxShrinkage = 0.1, 20

// A section is a position with some effects that are free to vary.
type section struct {
	position []float64
	effects  []int
}

// A conditional approximates the distribution of a section's effects. Its fields are nil if there is no approximation.
type conditional struct {
	mode       []float64 // a whole position
	curvatures []float64 // of the effects
}

// conditionals approximates each section from two gradients.
func (e *ensemble) conditionals(sections []section) ([]conditional, error) {
	var positions [][]float64
	for _, s := range sections {
		beside := slices.Clone(s.position)
		for _, k := range s.effects {
			beside[k] += float64(secantStep * math.Sqrt(e.variance(e.metric, k)))
		}
		positions = append(positions, s.position, beside)
	}
	pairs, err := e.evaluate(positions)
	if err != nil {
		return nil, err
	}
	out := make([]conditional, len(sections))
	for i, s := range sections {
		out[i].mode, out[i].curvatures = newtonStep(pairs[2*i], pairs[2*i+1], s.effects)
	}
	return out, nil
}

// newtonStep returns the conditional mode of some effects and their curvatures, from two points that are secantStep apart
// in each. Both are nil if the density is not concave, or the mode is too far away.
func newtonStep(a, b point, effects []int) (mode, curvatures []float64) {
	mode = slices.Clone(a.position())
	for _, k := range effects {
		h := b.position()[k] - a.position()[k]
		curvature := (a.gradient()[k] - b.gradient()[k]) / h
		step := a.gradient()[k] / curvature
		if !(curvature > 0 && math.Abs(step) < maxShrinkage/secantStep*h) {
			return nil, nil
		}
		mode[k], curvatures = mode[k]+step, append(curvatures, curvature)
	}
	return mode, curvatures
}
