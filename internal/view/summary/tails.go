package summary

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
)

// tailWarning reports posterior mass beyond the range of the draws; "" where none was found, or a mode explains it.
func tailWarning(s *results.Summary) string {
	check := s.TailCheck()
	if check == nil || !(check.MissedMass > 0) || modeWeightWarning(s) != "" {
		return ""
	}
	where := "far out in several parameters at once"
	if check.Parameter != "" {
		where = "in the tails of " + check.Parameter
	}
	set := &s.Run.Settings
	traits, do := settings.TraitsOf(set.Kernel), s.Style.Sprintf("--kernel tempering")
	if traits.Tempering == settings.ParallelTempering {
		do = s.Style.Sprintf("--reach %g and more --replicas", 10*set.Reach)
	}
	draws, why := "all", "no chain went there"
	if traits.Tempers() { // see tails.Posterior.Strays
		draws, why = "nearly all", "the chains rarely went there"
	}
	return fmt.Sprintf("About %.0f %% of the posterior lies beyond %s draws, %s: %s, so intervals are too narrow; run again with %s.",
		100*float64(check.MissedMass), draws, where, why, do)
}
