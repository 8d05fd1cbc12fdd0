package local

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
)

// A chain that starts far in the tails, where the density is rough, straggles: its trajectories have hundreds of steps
// while the others have a few. All trajectories are long early in warmup, so the first transitions are ignored.
const (
	stragglerAfter = 100  // transitions
	stragglerSteps = 50.0 // times the median chain's steps per transition
)

// straggler returns the chain with the most steps per transition, and their ratio to the median chain's. ok reports
// whether the ratio justifies a restart.
func straggler(chains []chainProgress) (chain int, times float64, ok bool) {
	var all []float64
	most, steps := -1, 0.0
	for i := range chains {
		c := &chains[i]
		if c.Transitions < stragglerAfter || c.Leapfrogs == 0 {
			continue
		}
		all = append(all, c.steps())
		if c.Transitions < c.target && c.steps() > steps {
			most, steps = i, c.steps()
		}
	}
	if most < 0 || len(all) < 2 {
		return 0, 0, false
	}
	slices.Sort(all)
	times = steps / all[(len(all)-1)/2]
	return most, times, times >= stragglerSteps
}

// stragglerNote gives advice on a straggler, given the run's initialisation strategy.
func stragglerNote(chain int, times float64, from string) string {
	start := model.InitPrior
	if from == string(start) {
		start = model.InitMedian
	}
	return fmt.Sprintf("Note: chain %d takes %.0f times as many steps per draw as the others: "+
		"it may be stuck far from the posterior, and the run waits for it. "+
		"To start elsewhere, interrupt (Ctrl-C) and run again with --init %s.",
		chain, times, start)
}
