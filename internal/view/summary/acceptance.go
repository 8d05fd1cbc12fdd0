package summary

import (
	"cmp"
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/results"
)

// lowAcceptanceWarning warns of a tail in which most trajectories are rejected. It yields to divergences, which report
// the same problem.
func lowAcceptanceWarning(s *results.Summary) string {
	p := s.RejectedTail()
	if p == nil || s.Divergences > 0 {
		return ""
	}
	tail, side := p.Acceptance, "below"
	if tail.Upper {
		side = "above"
	}
	return fmt.Sprintf("The acceptance rate falls from %.0f %% to %.0f %% where %s is %s %.3g: the step size is too large there, "+
		"so the chains miss part of that tail and intervals may be too narrow; %s.",
		100*tail.Overall, 100*tail.Rate, p.Label, side, tail.Bound, cmp.Or(nonCentringRemedy(s), mapStepRemedy(s), s.Style.Sprintf("run again with --kernel nuts")))
}
