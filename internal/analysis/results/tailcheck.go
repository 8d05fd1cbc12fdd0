package results

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/store"
)

// TailCheck returns the result of the check for mass beyond the draws, or nil if none was made for these draws.
func (s *Summary) TailCheck() *store.TailCheck {
	if check := s.Run.TailCheck; s.Run.Schema.SampleStats && check != nil && check.Draws == s.Draws {
		return check
	}
	return nil
}

// MissedTail says how much mass a failed TailCheck found and where, as a clause that can follow "about".
func (s *Summary) MissedTail() string {
	check := s.TailCheck()
	where := "far out in several parameters at once"
	if check.Parameter != "" {
		where = "in the tails of " + check.Parameter
	}
	draws := "all"
	if settings.TraitsOf(s.Run.Settings.Kernel).Tempers() { // see tails.Posterior.Strays
		draws = "nearly all"
	}
	return fmt.Sprintf("%.0f %% of the posterior lies beyond %s draws, %s", 100*float64(check.MissedMass), draws, where)
}
