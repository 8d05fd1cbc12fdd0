package sink

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file keeps a lockstep run from stopping too soon. Its warmup is so short, and its draws so nearly independent, that
// R-hat and ESS can pass before any chain has met a spike or a neck.

// The least work of all chains, for a stop rule at defaultESS or more. The warnings about necks and tails need draws. A spike
// shows in the energy error of any step that meets it, so that warning needs gradients. make traps tests both numbers.
const minTransitions, minGradients, defaultESS = 1600, 4000, 400

// leastWork scales one of those numbers to a run's stop rule. It is 0 for other kernels.
func leastWork(m *transport.Manifest, atDefault float64) float64 {
	if !settings.TraitsOf(m.Kernel.Name).Lockstep {
		return 0
	}
	return atDefault * min(1, cmp.Or(m.Stop.ESS, defaultESS)/defaultESS)
}

// transitions returns those of all chains in their first draws.
func transitions(m *transport.Manifest, draws uint64) float64 {
	return float64(draws) * float64(m.Chains) * float64(max(1, m.Thin))
}

// explored reports whether the first draws of the chains took enough gradients. Centred effects may form a funnel,
// whose neck chains reach only slowly, so with those each transition counts as one.
func explored(r Draws, m *transport.Manifest, draws uint64) (bool, error) {
	least, schema := leastWork(m, minGradients), &r.Run().Schema
	centred := slices.ContainsFunc(schema.Sites, func(s store.Site) bool { return s.Centred })
	if enough := transitions(m, draws) >= least; enough || centred || !schema.SampleStats {
		return enough, nil
	}
	steps, err := r.Statistic("n_steps")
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
