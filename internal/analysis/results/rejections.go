package results

import (
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/store"
)

// rejectsTrajectories reports whether a run's kernel accepts or rejects each trajectory as a whole, so that its
// acceptance rate by region shows where the step size is too large.
func rejectsTrajectories(run *store.Run) bool {
	kernels := []chain.Kernel{chain.HMC, chain.ChEES, chain.MAMS, chain.LAPS}
	return run.Settings.Gibbs == "" && slices.Contains(kernels, chain.Kernel(run.Settings.Kernel))
}

// RejectedTail returns the parameter in whose tail the acceptance rate collapses most, or nil if it does in none.
func (s *Summary) RejectedTail() (worst *Parameter) {
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if p.Acceptance.Collapsed() && (worst == nil || p.Acceptance.Rate < worst.Acceptance.Rate) {
			worst = p
		}
	}
	return worst
}
