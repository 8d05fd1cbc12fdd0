package lockstep

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/structure"
)

// This file looks for mass where a scale is near 0. A dip in the density can separate such a plateau from the
// mode, and short chains then don't reach it.

const (
	// Each of the first probedScales is moved both ways on the unconstrained scale, by nearProbe and then by farProbe. The
	// first ends most probes before they reach values that a solver would struggle with.
	probedScales, nearProbe, farProbe = 32, 5, 30
)

// plateauMass returns the log mass of the heaviest plateau that the chains have not reached, relative to theirs; -Inf
// without any.
func (e *ensemble) plateauMass() (heaviest float64, _ error) {
	visited := e.visited()
	found, err := e.findPlateaus(visited)
	slices.SortStableFunc(found, func(a, b probe) int { return cmp.Compare(b.logDensity(), a.logDensity()) })
	heaviest = math.Inf(-1)
	for i := 0; i < min(len(found), guards) && err == nil; i++ {
		guard := e.newEnsemble([]point{found[i].point}, e.metric, e.step)
		for guard.round < minGuardRounds && err == nil { // in more rounds, many would cross into the mode
			err = guard.advance()
		}
		if err == nil {
			heaviest = max(heaviest, guard.weighPlateau(found[i], visited)-e.logMass())
		}
	}
	return heaviest, err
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
	return atEdge + e.logVolume(e.metric) - numeric.Log(slope*math.Sqrt(2*math.Pi*math.E*e.variance(e.metric, k)))
}

// A probe is a chain's point with one element moved in one direction.
type probe struct {
	point
	element int
	sign    float64
}

// findPlateaus returns a probe on each plateau whose density is not negligible.
func (e *ensemble) findPlateaus(visited box) (probes []probe, err error) {
	for i, k := range e.Scales[:min(len(e.Scales), probedScales)] {
		if in, from := visited[1+k], e.chains[i%e.Chains]; in.high-in.low < farProbe/2 { // otherwise the chains are on it
			probes = append(probes, probe{from, k, -1}, probe{from, k, 1})
		}
	}
	for _, distance := range []float64{nearProbe, farProbe - nearProbe} {
		if probes, err = e.moveProbes(probes, distance); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(probes, func(p probe) bool { return !(math.Abs(p.gradient()[p.element]) < structure.PlateauSlope) }), nil
}

// moveProbes shifts each probe by distance in its direction, and drops those whose density is then negligible.
func (e *ensemble) moveProbes(probes []probe, distance float64) (kept []probe, _ error) {
	least := meanLogDensity(e.chains) - e.largeGain() - structure.PlateauSlope*farProbe
	for round := range slices.Chunk(probes, e.Chains) {
		var from []point
		for _, p := range round {
			position := slices.Clone(p.position())
			position[p.element] += float64(p.sign * distance)
			from = append(from, unevaluated(position))
		}
		ends, err := e.evaluate(from)
		if err != nil {
			return nil, err
		}
		for i, end := range ends {
			if end.logDensity() > least && !math.IsInf(end.logDensity(), 1) {
				kept = append(kept, probe{end, round[i].element, round[i].sign})
			}
		}
	}
	return kept, nil
}
