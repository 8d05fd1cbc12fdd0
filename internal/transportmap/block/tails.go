package block

import (
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
)

// This file checks the tails of a block map's scales. Chains can't be trusted to find an error there: they would avoid it.

const (
	// checkedScales bounds the elements of θ whose tails are checked, and thoroughScales those that always get all attempts.
	checkedScales, thoroughScales = 32, 2
	// At most maxFarMass may lie more than farDistance standard deviations out, on either side.
	farDistance, maxFarMass = 6.0, store.NegligibleMass
	// farPoints of a profile lead there, in equal steps.
	farPoints = 4
	// A profile ends once it has fallen by profileFall, or has moved profileRange on the unconstrained scale.
	profileFall, profileRange = 50, 60
)

var errFarMass = errors.New("a scale has mass far beyond its pilot chains")

// scales returns the transformed elements of θ that are checked: those of the smallest sites.
func (c *fitter) scales() (elements []int) {
	for _, i := range structure.Scales(&c.run.Manifest) {
		if k, isGlobal := slices.BinarySearch(c.globals, int32(i)); isGlobal {
			elements = append(elements, k)
		}
	}
	return elements[:min(len(elements), checkedScales)]
}

func (m *affineMap) axis(k int) (direction []float64, sd float64) { return pilot.Axis(m, len(m.sd), k) }

// A profile is the density of one element of t on a grid, given the other coordinates of a state. The map has integrated x
// out, so that is nearly its marginal density, and shows a neck or a second mode.
type profile struct {
	t, mass []float64 // mass: below each point
	middle  int
}

// profileOf returns a profile that is centred at mean, with points sd apart at first.
func (c *fitter) profileOf(k int, from pilot.State, mean, sd float64) (p profile) {
	direction, _ := c.metric.axis(k)
	at := func(distance float64) float64 { // the others follow only as far as the affine map is known to hold
		q := vec.Plus(from.Q, mean+float64(sd*vec.Clamp(distance, -pilot.TailDistance, pilot.TailDistance))-from.Q[k], direction)
		q[k] = mean + float64(sd*distance)
		if value := c.state(q).Value - from.Value; numeric.IsFinite(value) {
			return value
		}
		return math.Inf(-1)
	}
	distances, values := []float64{0}, []float64{at(0)}
	centre, _, _ := c.skews[k].at(mean)
	for _, sign := range []float64{-1, 1} {
		slices.Reverse(distances) // so that the left side ends up first, and rising
		slices.Reverse(values)
		for distance := farDistance / farPoints; ; distance = max(distance+farDistance/farPoints, 1.25*distance) {
			distances, values = append(distances, sign*distance), append(values, at(sign*distance))
			theta, _, _ := c.skews[k].at(mean + float64(sign*distance*sd))
			if distance >= farDistance && !(values[len(values)-1] > slices.Max(values)-profileFall && math.Abs(theta-centre) < profileRange) {
				break
			}
		}
	}
	top := slices.Max(values)
	p.middle = slices.Index(distances, 0)
	p.t, p.mass = vec.Plus(slices.Repeat([]float64{mean}, len(distances)), sd, distances), []float64{0}
	for i := 1; i < len(values); i++ { // the log density is linear between the points
		high, fall := max(values[i], values[i-1])-top, max(math.Abs(values[i]-values[i-1]), 1e-6)
		area := numeric.Exp(high) * (1 - numeric.Exp(-fall)) / fall * (distances[i] - distances[i-1])
		if !numeric.IsFinite(area) {
			area = 0
		}
		p.mass = append(p.mass, p.mass[i-1]+area)
	}
	vec.Scale(p.mass, 1/p.mass[len(p.mass)-1])
	return p
}

// profiled returns the chains from which element k is profiled: fewer if there are many scales.
func (c *fitter) profiled(k int) (from []pilot.State) {
	for i := range min(max(2, checkedScales/len(c.scales())), pilot.Superchains) {
		from = append(from, c.chains.States[(i+k)%pilot.Superchains])
	}
	return from
}

// profiles returns those of element k from some states, which are centred at the mean of others.
func (c *fitter) profiles(k int, from, states []pilot.State) []profile {
	var draws [][]float64
	for _, s := range states {
		draws = append(draws, s.Q[k:k+1])
	}
	means, variances := columnMoments(draws)
	return marginal.Collect(c, len(from), func(c *fitter, i int) profile {
		return c.profileOf(k, from[i], means[0], math.Sqrt(variances[0]))
	})
}

// farMass returns the mass of element k beyond farDistance from the window's draws, on the side that has more, and a typical
// value of θ there.
func (c *fitter) farMass(k int, from []pilot.State) (mass, theta float64) {
	var sums, medians [2]float64
	for _, p := range c.profiles(k, from, c.chains.Window) {
		for side, far := range []float64{p.mass[p.middle-farPoints], 1 - p.mass[p.middle+farPoints]} {
			sums[side] += far
			if median := p.quantile(math.Abs(float64(side) - float64(far/2))); numeric.IsFinite(median) {
				medians[side] += float64(far * median)
			}
		}
	}
	side := 0
	if sums[1] > sums[0] {
		side = 1
	}
	theta, _, _ = c.skews[k].at(medians[side] / sums[side])
	return max(sums[0], sums[1]) / float64(len(from)), theta
}

// quantile interpolates the log odds of the mass linearly.
func (p profile) quantile(mass float64) float64 {
	logOdds := func(mass float64) float64 { return numeric.Log(max(mass, 1e-9) / max(1-mass, 1e-9)) }
	i := min(max(1, sort.SearchFloat64s(p.mass, mass)), len(p.mass)-1)
	low, high := logOdds(p.mass[i-1]), logOdds(p.mass[i])
	return p.t[i-1] + float64((p.t[i]-p.t[i-1])*(logOdds(mass)-low))/(high-low)
}

// fitScaleSkew fits the skew of a scale to its draws and as many quantiles of its profiles. Few draws lie on the plateau
// where a scale is near 0, so alone they often give it far too little mass, or too much.
func (c *fitter) fitScaleSkew(k int, states []pilot.State, draws []float64) skew {
	profiles := c.profiles(k, c.profiled(k), states)
	count := len(draws) / len(profiles)
	for j, p := range profiles {
		for i := range count {
			mass := (float64(i) + (float64(j)+0.5)/float64(len(profiles))) / float64(count)
			if theta, _, _ := c.skews[k].at(p.quantile(mass)); numeric.IsFinite(theta) {
				draws = append(draws, theta)
			}
		}
	}
	return fitSkew(draws).reach(c.farQuantiles(k, profiles))
}

// farQuantiles returns the values of element k of θ beyond which its profiles have the mass reachMass.
func (c *fitter) farQuantiles(k int, profiles []profile) (quantiles [2]float64) {
	for side, sign := range []int{-1, 1} {
		for step, inner := 0, 0.5; ; step++ { // the profiles share their points, as far as each goes
			beyond, t, before := 0.0, 0.0, 0.0
			for _, p := range profiles {
				if i := p.middle + sign*(step+1); i >= 0 && i < len(p.t) {
					beyond, t, before = beyond+math.Abs(float64(side)-p.mass[i])/float64(len(profiles)), p.t[i], p.t[i-sign]
				}
			}
			if !(beyond > reachMass) { // the mass beyond a point is log-linear between the points
				quantiles[side], _, _ = c.skews[k].at(before + float64((t-before)*numeric.Log(inner/reachMass)/numeric.Log(inner/max(beyond, 1e-12))))
				break
			}
			inner = beyond
		}
	}
	return quantiles
}

// farMasses returns where a scale has mass that the chains would rarely reach. A few profiles can overstate it: a correlation
// is undetermined wherever one of its standard deviations is near 0. So their verdict is confirmed from all chains.
func (c *fitter) farMasses() []audit.Candidate {
	scales := c.scales()
	return slices.Concat(marginal.Collect(c, len(scales), func(c *fitter, i int) []audit.Candidate {
		mass, theta := c.farMass(scales[i], c.profiled(scales[i]))
		if !(mass < maxFarMass) {
			mass, theta = c.farMass(scales[i], c.chains.States)
		}
		if mass < maxFarMass {
			return nil
		}
		main, element := c.state(c.metric.centre).Position, int(c.globals[scales[i]])
		return []audit.Candidate{{
			Position:     vec.Moved(main, element, theta-main[element]),
			ApartFrom:    main,
			LogMassRatio: numeric.Log(mass / (1 - mass)),
		}}
	})...)
}
