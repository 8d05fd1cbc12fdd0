package lockstep

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// ensemble is a set of chains that move in lockstep under one adaptive kernel.
type ensemble struct {
	*warmup
	chains   []point
	origins  []int     // which of the initial points each chain descends from
	masses   []float64 // local masses before this round; nil before the first
	failures []int     // consecutive trajectories that had next to no chance
	// rejected holds, for each origin, the last point of its last descendant, once that has been replaced as a straggler.
	rejected []point
	outliers []point // the latest that were replaced. They may have crossed into another mode, whatever their origin
	replaced []int   // the round after the latest replacement of the chain in each place, counted from 1; 0 if there was none

	tuning
	round   int           // number of rounds so far
	history []roundRecord // the recent rounds
}

// roundRecord is what a round has left.
type roundRecord struct {
	chains     []point // after replacement
	visited    []point // by the chains that were not replaced
	acceptance float64
	trouble    int // divergences, and stuck chains that were replaced
	rough      int // trajectories with an energy error beyond roughError
}

const (
	// After two trajectories with an acceptance probability below hopeless, each further one has steps that are shorter by
	// the factor retreat. The chain is stuck after stuckRounds.
	hopeless, retreat, stuckRounds = 0.01, 0.3, 5
	// roughError is an energy error that a nearly normal posterior does not have at the usual acceptance rates.
	roughError = 2.5
)

// newEnsemble returns an ensemble of all of the warmup's chains, which begins at some points. Any further chains are copies.
func (w *warmup) newEnsemble(from []point, m *metric, step float64) *ensemble {
	e := &ensemble{
		warmup: w, failures: make([]int, w.Chains), rejected: make([]point, len(from)), replaced: make([]int, w.Chains),
		tuning: tuning{metric: m, step: step, stretch: 1, reach: firstReach, target: w.TargetAccept, nextSearch: firstSearch},
	}
	for i := range w.Chains {
		e.chains, e.origins = append(e.chains, from[i%len(from)]), append(e.origins, i%len(from))
	}
	return e
}

// advance makes one round: trajectories, replacement and adaptation.
func (e *ensemble) advance() error {
	results, err := e.move()
	if err == nil {
		e.update(results, slices.Repeat([]bool{true}, e.Chains))
	}
	return err
}

// move makes the trajectories of a round.
func (e *ensemble) move() ([]result, error) {
	step := func(chain int) float64 {
		step := e.step
		for range min(e.failures[chain], stuckRounds) - 1 {
			step *= retreat
		}
		return step
	}
	return e.runTrajectories(e.chains, step, e.steps(), e.metric.fitted, e.metric)
}

// update ends a round. It replaces the chains that are not to stay, which must not be all, and the stragglers.
func (e *ensemble) update(results []result, stays []bool) {
	e.round++
	var record roundRecord
	for i, r := range results {
		rate := acceptance(r.energyError)
		if e.failures[i] < 2 { // the others' shorter steps say nothing about the common step size
			record.acceptance += rate / float64(len(results))
		}
		if e.chains[i], e.failures[i] = r.end, e.failures[i]+1; rate >= hopeless {
			e.failures[i] = 0
		}
		if !(math.Abs(r.energyError) <= roughError) {
			record.rough++
		}
		if !(r.energyError <= kernels.MaxEnergyError) {
			record.trouble++
		}
	}
	record.trouble += e.replace(stays)
	for i, r := range results {
		if stays[i] {
			record.visited = append(record.visited, r.end, r.middle)
		}
	}
	record.chains = slices.Clone(e.chains)
	e.history = append(e.history, record)
	e.history = slices.Delete(e.history, 0, max(0, len(e.history)-e.lag()-e.lag()/4-2))
	e.adapt(record.acceptance)
}

// acceptance returns the acceptance probability for an energy error.
func acceptance(energyError float64) float64 {
	if math.IsNaN(energyError) {
		return 0
	}
	return numeric.Exp(-max(energyError, 0))
}

// lag returns the number of recent rounds that adaptation rests on: the last third.
func (e *ensemble) lag() int { return max(1, e.round/3) }

// recent returns the last n rounds, or as many as are kept.
func (e *ensemble) recent(n int) []roundRecord { return e.history[max(0, len(e.history)-n):] }
