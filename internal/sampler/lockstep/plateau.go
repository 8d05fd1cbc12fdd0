package lockstep

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/structure"
)

// This file looks for mass where a scale is near 0. A dip in the density can separate such a plateau from the
// mode, and short chains then don't reach it. The audit's profiles find plateaus too, but a costly gradient cuts them short,
// whereas these probes take a few rounds on the cores of all chains.

const (
	// Each of the first probedScales is moved both ways on the unconstrained scale, by nearProbe and then by farProbe. The
	// first ends most probes before they reach values that a solver would struggle with.
	probedScales, nearProbe, farProbe = 32, 5, 30
)

// plateaus returns those that the chains have not reached.
func (e *ensemble) plateaus() ([]mode, error) {
	visited := e.visited()
	found, steep, err := e.findPlateaus(visited)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(found, func(a, b probe) int { return cmp.Compare(b.logDensity(), a.logDensity()) })
	plateaus, err := e.necks(steep)
	for i := 0; i < min(len(found), guards) && err == nil; i++ {
		guard := e.newEnsemble([]point{found[i].point}, e.metric, e.step)
		// The derivative along a plateau hardly varies, so a refitted metric would be far too wide to move the chains.
		guard.nextRefit, guard.reach = math.MaxInt, maxSteps
		for guard.round < minGuardRounds && err == nil { // in more rounds, many would cross into the mode
			err = guard.advance()
		}
		if err == nil {
			plateaus = append(plateaus, e.plateauAt(found[i], guard.weighPlateau(found[i], visited)-e.logMass()))
		}
	}
	return plateaus, err
}

// plateauAt describes the plateau in a probe's direction, given its log mass relative to the chains'.
func (e *ensemble) plateauAt(p probe, logMass float64) mode {
	position := e.meanPosition()
	position[p.element] += float64(p.sign * nearProbe)
	return mode{position: position, logMass: logMass, atMost: logMass + weightError}
}

// weighPlateau is logMass for a guard that started at a probe. Its chains are slow to spread along the plateau, so that is
// integrated as an exponential tail, from the edge of the mode.
func (e *ensemble) weighPlateau(from probe, mode box) float64 {
	k, edge := from.element, mode[1+from.element].low
	if from.sign > 0 {
		edge = mode[1+k].high
	}
	apart := slices.DeleteFunc(slices.Clone(e.chains), func(p point) bool { return from.sign*(p.position()[k]-edge) < 0 })
	if 2*len(apart) < e.Chains { // most have moved into the mode
		return math.Inf(-1)
	}
	slope, atEdge := max(math.Abs(from.gradient()[k]), minVariance), meanLogDensity(apart)
	for _, p := range apart {
		atEdge += slope * math.Abs(p.position()[k]-edge) / float64(len(apart))
	}
	return atEdge + e.logVolumeWithout(k) - numeric.Log(slope*math.Sqrt(2*math.Pi*math.E))
}

// logVolumeWithout fits a metric to the latest points, and returns its log volume in all elements but k. That one is
// replaced by alternating values, with the derivatives of a normal distribution.
func (e *ensemble) logVolumeWithout(k int) float64 {
	points, sd := e.latestPoints(), math.Sqrt(e.variance(e.metric, k))
	for i, p := range points {
		sign := float64(1 - 2*(i%2))
		points[i] = slices.Clone(p)
		points[i].position()[k], points[i].gradient()[k] = sign*sd, -sign/sd
	}
	m, from := e.metric, e.newSample(points)
	for i := 0; i < 2 && e.Metric.Adapted(); i++ { // a refit is shrunk towards the metric before it
		m = e.refit(m, from, len(m.directions) > 0)
	}
	return e.logVolume(m) - float64(numeric.Log(e.variance(m, k))/2)
}

// A probe is a chain's point with one element moved in one direction.
type probe struct {
	point
	from    point // the chain's
	element int
	sign    float64
}

// shifted returns the position of any point, moved in the probe's direction.
func (p probe) shifted(from point, distance float64) []float64 {
	position := slices.Clone(from.position())
	position[p.element] += float64(p.sign * distance)
	return position
}

// findPlateaus returns a probe on each plateau whose density is not negligible. steep holds the probes whose density is
// already negligible at nearProbe: they may lie beside the neck of a funnel.
func (e *ensemble) findPlateaus(visited box) (probes, steep []probe, err error) {
	from := e.central()
	for _, k := range e.Scales[:min(len(e.Scales), probedScales)] {
		if in := visited[1+k]; in.high-in.low < farProbe/2 { // otherwise the chains are on it
			probes = append(probes, probe{from, from, k, -1}, probe{from, from, k, 1})
		}
	}
	if probes, steep, err = e.moveProbes(probes, nearProbe); err == nil {
		probes, _, err = e.moveProbes(probes, farProbe)
	}
	return slices.DeleteFunc(probes, func(p probe) bool { return !(math.Abs(p.gradient()[p.element]) < structure.PlateauSlope) }), steep, err
}

// central returns the point of the chain nearest to the mean of all. Without its effects a model has a narrower posterior
// of the other parameters, which a probe from an outer chain would miss.
func (e *ensemble) central() point {
	rows, variances := e.centre(e.chains, point.position)
	distances := make([]float64, len(rows))
	for i, row := range rows {
		for k, x := range row {
			distances[i] += x * x / (variances[k] + minVariance)
		}
	}
	return e.chains[max(0, slices.Index(distances, slices.Min(distances)))]
}

// moveProbes evaluates each probe at the given distance from its starting point. Probes with a negligible density there are
// returned in dropped, and the rest in kept.
func (e *ensemble) moveProbes(probes []probe, distance float64) (kept, dropped []probe, _ error) {
	least := meanLogDensity(e.chains) - e.largeGain() - structure.PlateauSlope*farProbe
	var positions [][]float64
	for _, p := range probes {
		positions = append(positions, p.shifted(p.from, distance))
	}
	ends, err := e.evaluate(positions)
	for i, end := range ends {
		p := probes[i]
		if p.point = end; end.logDensity() > least {
			kept = append(kept, p)
		} else {
			dropped = append(dropped, p)
		}
	}
	return kept, dropped, err
}
