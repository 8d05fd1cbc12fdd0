package monitor

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file keeps a run of many chains from stopping too soon. Its warmup can be so short, and its draws so nearly
// independent, that R-hat and ESS pass before any chain has met a spike or a neck.

// The least work of all chains, for a stop rule at defaultESS or more. The warnings about necks and tails need draws. A spike
// shows in the energy error of any step that meets it, so that warning needs gradients. make traps tests both numbers.
const minTransitions, minGradients, defaultESS = 1600, 4000, 400

// recordedRule returns the stop rule in a run's description, or nil. Runs of earlier versions lack it, and stop where
// those versions would have: only lockstep has a least work, and R-hat gets no allowance for many columns.
func recordedRule(m *transport.Manifest) *store.StopRule {
	about, err := store.ParseDescription(m.About)
	if err != nil {
		return nil
	}
	return about.StopRule
}

// leastWork scales one of those numbers to a run's stop rule. It is 0 for few chains.
func leastWork(m *transport.Manifest, atDefault float64) float64 {
	applies := m.Chains >= settings.ManyChains && (settings.TraitsOf(m.Kernel.Name).Lockstep || recordedRule(m) != nil)
	if !applies {
		return 0
	}
	return atDefault * min(1, cmp.Or(m.Stop.ESS, defaultESS)/defaultESS)
}

// transitions returns those of all chains in their first draws.
func transitions(m *transport.Manifest, draws uint64) float64 {
	return float64(draws) * float64(m.Chains) * float64(max(1, m.Thin))
}

// countsSteps reports whether the least work counts all gradients of a transition, and not just one. Centred effects may
// form a funnel, whose neck chains reach only slowly, so with those it does not, unless a transport map has removed it.
func countsSteps(m *transport.Manifest, run *store.Run) bool {
	mapped := settings.TraitsOf(m.Kernel.Name).FitsMap &&
		slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == store.TransportFile })
	centred := !mapped && slices.ContainsFunc(run.Schema.Sites, func(s store.Site) bool { return s.Centred })
	return !centred && run.Schema.SampleStats
}

// explored reports whether the first draws of the chains took enough gradients.
func explored(r verdict.Draws, m *transport.Manifest, draws uint64) (bool, error) {
	least := leastWork(m, minGradients)
	if enough := transitions(m, draws) >= least; enough || !countsSteps(m, r.Run()) {
		return enough, nil
	}
	steps, err := r.Statistic("n_steps", store.Sampling)
	if err != nil {
		return false, err
	}
	total := 0.0
	for _, chain := range steps {
		for _, n := range chain[:draws] {
			total += n
		}
	}
	return total*float64(max(1, m.Thin)) >= least, nil
}
