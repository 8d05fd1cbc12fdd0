package results

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// rejectsTrajectories reports whether a run's kernel accepts or rejects each trajectory as a whole, so that its
// acceptance rate by region shows where the step size is too large.
func rejectsTrajectories(run *store.Run) bool {
	t := settings.TraitsOf(run.Settings.Kernel).Trajectory
	return run.Settings.Gibbs == "" && (t == settings.FixedTrajectory || t == settings.AdaptedTrajectory)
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
