package summary

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/verdict"
)

// tailWarning reports posterior mass beyond the range of the draws; "" where none was found, or a mode explains it.
func tailWarning(s *results.Summary) string {
	if s.TailsOutcome().Status != results.Failed || modeExplainsTails(s) {
		return ""
	}
	set := &s.Run.Settings
	traits, do := settings.TraitsOf(set.Kernel), s.Style.Sprintf("--kernel tempering")
	if traits.Tempering == settings.ParallelTempering {
		do = s.Style.Sprintf("--reach %g and more --replicas", 10*set.Reach)
	}
	if s.TailCheck().Peak {
		return fmt.Sprintf("About %s, so intervals are too wide; run again with %s.", verdict.MissedTail(s.Run), do)
	}
	why := "no chain went there"
	if traits.Tempers() {
		why = "the chains rarely went there"
	}
	return fmt.Sprintf("About %s: %s, so intervals are too narrow; run again with %s.", verdict.MissedTail(s.Run), why, do)
}

// modeExplainsTails reports whether the search for modes has failed on more than plateaus. The two checks see a plateau from
// different sides: a profile says where it is, and the draws how much of the tails they lack.
func modeExplainsTails(s *results.Summary) bool {
	isMissedOptimum := func(m results.OtherMode) bool { return m.Missed() && !m.Plateau }
	onlyPlateaus := slices.ContainsFunc(s.Modes, results.OtherMode.Missed) && !slices.ContainsFunc(s.Modes, isMissedOptimum)
	return s.ModesOutcome().Status == results.Failed && !onlyPlateaus
}

// explainsTails reports whether missed tails may be a symptom of another warning. They are none of a run's length, if its
// chains mix and should have had several effective draws there.
func explainsTails(s *results.Summary, w message.Warning) bool {
	const expectedDraws = 3 // which chance withholds from one run in 20
	check := s.TailCheck()
	switch {
	case w.Text == "":
		return false
	case check == nil || (w.Kind != message.RHat && w.Kind != message.ESS):
		return true
	}
	ess := s.MinESS()
	return !(ess >= essPerChain && ess*float64(check.MissedMass) >= expectedDraws)
}
