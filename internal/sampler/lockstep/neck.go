package lockstep

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
)

// This file weighs the plateau of a centred model, which lies in the neck of a funnel. Moving the scale alone leaves the
// funnel, so its effects are integrated out by Laplace's method. That takes three gradients if they are conditionally
// independent; other effects get no estimate.

const (
	// The marginal density of a scale is evaluated at a chain's value, at nearProbe from it, and neckSpan further.
	neckSpan = 2
	// A prior that is finite at 0 gives a slope of 1 in the log of an sd. Chains enter such a neck, and step halving
	// usually reports it. Slopes below leastNeckSlope are not extrapolated.
	maxNeckSlope, leastNeckSlope = 0.4, 0.01
	// A neck is weighed from several chains, since its mass depends on the other parameters.
	minNeckChains, maxNeckChains = 2, 8
)

// necks returns the plateau in the neck beside each probe, which has no mass if there is none. The probes
// have been moved by nearProbe, and have a negligible density.
func (e *ensemble) necks(probes []probe) (plateaus []mode, _ error) {
	probes = slices.DeleteFunc(probes, func(p probe) bool { return len(e.effectsOf(p)) == 0 })
	distances := []float64{0, nearProbe, nearProbe + neckSpan}
	chains := min(max(e.Chains/max(1, len(probes)*len(distances)), minNeckChains), maxNeckChains)
	var sections []section
	for _, p := range probes {
		effects := e.effectsOf(p)
		for _, from := range e.chains[:chains] {
			for _, distance := range distances {
				sections = append(sections, section{p.shifted(from, distance), effects})
			}
		}
	}
	marginals, err := e.integrate(sections)
	if err != nil {
		return nil, err
	}
	for _, p := range probes {
		mass := 0.0
		for _, from := range e.chains[:chains] {
			mass += e.tailMass(p.element, from, marginals[0], marginals[1], marginals[2]) / float64(chains)
			marginals = marginals[len(distances):]
		}
		plateaus = append(plateaus, e.plateauAt(p, numeric.Log(mass)))
	}
	return plateaus, nil
}

// tailMass returns one chain's estimate of a plateau's mass, or 0 if there is no plateau. The log marginal densities of the
// scale, element k, are normalised by the chains' own density. The tail is integrated as an exponential one.
func (e *ensemble) tailMass(k int, from point, at, near, far float64) float64 {
	slope := (near - far) / neckSpan
	if !(slope < maxNeckSlope) || math.IsNaN(at) {
		return 0
	}
	values := column(e.recent(1)[0].chains, 1+k)
	d, variance := from.position()[k]-numeric.Mean(values), numeric.SumOfSquares(values)/float64(len(values))+minVariance
	density := numeric.Exp(min(near-at-d*d/(2*variance), -modemass.RoughlyNegligible)) / math.Sqrt(2*math.Pi*variance)
	return float64(density * (nearProbe + 1/max(slope, leastNeckSlope)))
}

// effectsOf returns the elements whose derivatives a probe has changed. They are those of one site: the largest whose
// derivatives have grown as they do beside a neck.
func (e *ensemble) effectsOf(p probe) (effects []int) {
	const rounding, steep = 1e-3, 10 // changes of a derivative, in units of the inverse sd
	for _, site := range e.Sites {
		var changed []int
		total := 0.0
		for _, k := range site {
			change := float64(math.Abs(p.gradient()[k]-p.from.gradient()[k]) * math.Sqrt(e.variance(e.metric, k)))
			if k != p.element && change > rounding {
				changed, total = append(changed, k), total+change
			}
		}
		if len(changed) > len(effects) && total > steep*float64(len(changed)) && numeric.IsFinite(p.logDensity()) {
			effects = changed
		}
	}
	return effects
}

// integrate returns the log integral of the density over the effects of each section, up to a constant. It is NaN unless
// one Newton step with a diagonal Hessian comes near their conditional mode.
func (e *ensemble) integrate(sections []section) ([]float64, error) {
	normals, err := e.conditionals(sections)
	if err != nil {
		return nil, err
	}
	var modes [][]float64
	for _, n := range normals {
		if n.mode != nil {
			modes = append(modes, n.mode)
		}
	}
	tops, err := e.evaluate(modes)
	if err != nil {
		return nil, err
	}
	out := slices.Repeat([]float64{math.NaN()}, len(sections))
	for i, s := range sections {
		if normals[i].mode != nil {
			out[i], tops = laplaceIntegral(tops[0], s.effects, normals[i].curvatures), tops[1:]
		}
	}
	return out, nil
}

// laplaceIntegral returns the log integral over some effects from a point near their mode, or NaN if it is not near.
func laplaceIntegral(top point, effects []int, curvatures []float64) float64 {
	var gain, volume float64
	for j, k := range effects {
		g := top.gradient()[k]
		gain, volume = gain+g*g/(2*curvatures[j]), volume-float64(numeric.Log(curvatures[j])/2)
	}
	if !(gain < float64(len(effects))/8) { // a draw lies 1/2 per effect below the mode
		return math.NaN()
	}
	return top.logDensity() + gain + volume
}
