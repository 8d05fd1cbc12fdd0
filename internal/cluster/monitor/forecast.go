package monitor

import (
	"cmp"
	"math"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file predicts when a stop rule will hold, for displays of progress. No decision depends on it.

// guessedDrawsPerESS is a typical number of draws per effective draw. It serves until a run has an estimate of its own.
const guessedDrawsPerESS = 3

// forecast is what the latest failed check of a stop rule implies.
type forecast struct {
	needed atomic.Uint64 // draws per chain; 0 before the first
}

// record extrapolates from diagnostics that miss a bound after some draws per chain. In stationary chains the ESS grows in
// proportion to the draws, and R-hat − 1 falls with their inverse. A diagnostic that is NaN is ignored.
func (f *forecast) record(draws int, x diag.Figures, bound diag.Bound) {
	factor := 1.0
	for _, ratio := range []float64{bound.ESS / x.ESS, (x.RHat - 1) / (bound.RHat - 1)} {
		if ratio > factor {
			factor = ratio
		}
	}
	f.needed.Store(uint64(min(factor*float64(draws), math.MaxUint32)) + 1)
}

// ExpectedDraws returns transport.RunStatus.Expected for a status that Describe has filled in.
func (m *Monitor) ExpectedDraws(manifest *transport.Manifest, status *transport.RunStatus) uint64 {
	if manifest.Stop.Every == 0 || status.State.Ended() || status.State == transport.Stopping {
		return 0
	}
	chains := float64(manifest.Chains)
	drawn := float64(status.Committed) / chains
	bound := thresholds(&manifest.Stop, int(manifest.Chains))
	needed := float64(m.ruleState(status.Run).forecast.needed.Load())
	checked := needed > 0                  // so it has done its least work
	if _, ess := status.Worst(); ess > 0 { // a check ends at the first parameter that fails, which need not be the slowest
		v := verdict.OfStatus(status)
		seen := cmp.Or(float64(v.Chains)*float64(v.Draws)/chains, drawn)
		needed = max(needed, seen*bound.ESS/ess)
	}
	if needed == 0 {
		needed = guessedDrawsPerESS * cmp.Or(bound.ESS, diag.MinESS(int(manifest.Chains))) / chains
	}
	if !checked {
		needed = max(needed, leastDraws(manifest, status))
	}
	needed = min(max(needed, drawn), float64(status.Target)/chains)
	return min(nextCheck(manifest, uint64(math.Ceil(needed)))*uint64(manifest.Chains), status.Target)
}

// leastDraws estimates the draws per chain in which a run does its least work.
func leastDraws(m *transport.Manifest, status *transport.RunStatus) float64 {
	steps := 0.0 // per transition
	if run, err := store.ParseDescription(m.About); err == nil && countsSteps(m, &run) {
		// A chain's leapfrog steps are scaled to the draws of the furthest one, which has whole blocks.
		blocks := math.Ceil(float64(status.Committed) / float64(m.Chains) / float64(m.Block))
		draws := max(1, blocks) * float64(m.Block)
		for _, c := range status.Chains {
			steps += float64(c.Leapfrogs) / draws / float64(len(status.Chains))
		}
	}
	least := max(leastWork(m, minTransitions), leastWork(m, minGradients)/max(1, steps))
	return least / transitions(m, 1)
}

// nextCheck returns the draws per chain at the first check of a run's rule that has at least the given number.
func nextCheck(m *transport.Manifest, draws uint64) uint64 {
	interval := uint64(m.Block) * uint64(m.Stop.Every)
	return interval * nextDue((draws+interval-1)/interval)
}
