package lockstep

import (
	"math"
	"slices"
)

// This file guards against the loss of a mode. A replaced chain may have been a straggler, or the only witness of a
// mode with a low density and a large volume. So the replaced chains go on until they join the others or settle elsewhere.

const (
	// Stragglers first move alone, for up to homingRounds trajectories of homingSteps steps.
	homingRounds, homingSteps = 8, 2
	// guards is the number of further ensembles. Each follows the chains that the one before has replaced.
	guards = 2
	// A guard makes between minGuardRounds and maxGuardRounds, unless it joins the others.
	minGuardRounds, maxGuardRounds = 9, 45
	// A guard that has lost each of its chains this many times lies in a tail of a known mode. A chain that is in a mode of
	// its own would have been copied into all places by then.
	turnovers = 5
	// negligible is the log mass, relative to the heaviest mode's, below which a mode does not matter. It allows for the
	// error of the estimate, which assumes normal modes.
	negligible = -10
)

// otherModes returns an ensemble in each mode that the chains which main has replaced lead to.
func (main *ensemble) otherModes() (found []*ensemble, err error) {
	known := []typicalSet{main.typicalSet(nil)}
	joins := func(p point) bool {
		return slices.ContainsFunc(known, func(t typicalSet) bool { return t.contains(p) })
	}
	left, step, err := main.home(main.rejected, joins)
	for k := 0; k < guards && len(left) > 0 && err == nil; k++ {
		guard := main.newEnsemble(left, main.metric, step)
		var settled bool
		if settled, err = guard.settle(joins); settled {
			found, known = append(found, guard), append(known, guard.typicalSet(nil))
		}
		left = slices.DeleteFunc(guard.rejected, joins)
	}
	return found, err
}

// home moves chains under the ensemble's metric, each with a step size of its own, and returns those that have not joined,
// with their median step size. Most stragglers only lacked a good metric.
func (e *ensemble) home(chains []point, joins func(point) bool) (left []point, step float64, err error) {
	left = slices.DeleteFunc(slices.Clone(chains), joins)
	steps := slices.Repeat([]float64{e.step}, len(left))
	for round := 0; round < homingRounds && len(left) > 0; round++ {
		results, err := e.run(left, func(i int) float64 { return steps[i] }, homingSteps, true, e.metric)
		if err != nil {
			return nil, 0, err
		}
		from, before := left, steps
		left, steps = nil, nil
		for i, r := range results {
			next := min(2*before[i], e.step)
			if slices.Equal(r.end.position(), from[i].position()) {
				next = before[i] / 4
			}
			if !joins(r.end) {
				left, steps = append(left, r.end), append(steps, next)
			}
		}
	}
	if len(left) == 0 {
		return nil, 0, nil
	}
	slices.Sort(steps)
	return left, steps[len(steps)/2], nil
}

// settle advances a guard until its log density has stopped rising. Chains that join a known mode are replaced. It reports
// whether the guard has stayed apart.
func (e *ensemble) settle(joins func(point) bool) (apart bool, err error) {
	joined, lastJoin := 0, 0
	for e.round < maxGuardRounds {
		n, err := e.advance(joins)
		if joined += n; err != nil || n == e.Chains || joined >= turnovers*e.Chains {
			return false, err
		}
		if n > 0 {
			lastJoin = e.round
		}
		if e.round >= minGuardRounds && e.round-lastJoin >= e.lag() && e.level() {
			break
		}
	}
	return e.round-lastJoin >= e.lag(), nil
}

// level reports whether the chains move, and their log mass has changed by no more than chance in the recent rounds.
func (e *ensemble) level() bool {
	rounds := e.recent(e.lag() + 1)
	change := meanLogDensity(rounds[len(rounds)-1:]) - meanLogDensity(rounds[:1])
	return e.accepts() && e.step*float64(e.steps()) >= e.duration/2 && math.Abs(change) < 1+float64(2*math.Sqrt(float64(e.Dim)/float64(e.Chains)))
}
