package summary

import (
	"github.com/drey-sampler/drey/internal/analysis/results"
)

// tailWarning reports posterior mass beyond the range of the draws; "" where none was found.
func tailWarning(s *results.Summary) string {
	check := s.TailCheck()
	if check == nil || !(check.MissedMass > 0) {
		return ""
	}
	where := "far out in several parameters at once"
	if check.Parameter != "" {
		where = "in the tails of " + check.Parameter
	}
	return s.Style.Sprintf("About %.0f %% of the posterior lies beyond all draws, %s: no chain went there, so intervals are "+
		"too narrow; run again with --kernel tempering.", 100*float64(check.MissedMass), where)
}
