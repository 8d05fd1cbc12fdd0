package local

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
)

// A chain that started where next to nothing of the posterior is, and where the density is rough, creeps: its trajectories have hundreds of steps where
// those of the others have some. Warmup begins with long ones, so that the first transitions say nothing.
const (
	stragglerAfter = 100  // transitions
	stragglerSteps = 50.0 // times as many steps a transition as half of the chains have at the most
)

// straggler returns the chain that takes the most steps a transition, and how many times those of the others, where that is so many that the run
// had better begin anew; ok is false where there is none.
func straggler(chains []course) (chain int, times float64, ok bool) {
	var all []float64
	most, steps := -1, 0.0
	for i := range chains {
		c := &chains[i]
		if c.Transitions < stragglerAfter || c.Leapfrogs == 0 {
			continue
		}
		all = append(all, c.steps())
		if c.Transitions < c.all && c.steps() > steps {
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

// stragglerNote says what to do about such a chain, given where the run's chains start.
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
