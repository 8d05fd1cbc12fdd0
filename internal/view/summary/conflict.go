package summary

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
)

// priorConflict warns of priors that the data contradict; "" where none was found.
func priorConflict(s *results.Summary) string {
	check := s.PriorCheck()
	if check == nil || len(check.Conflicts) == 0 {
		return ""
	}
	worst := check.Conflicts[0]
	byPrior, byData := "up", "down"
	if worst.Shift < 0 {
		byPrior, byData = byData, byPrior
	}
	others := ""
	if len(check.Conflicts) > 1 {
		var sites []string
		for _, c := range check.Conflicts[1:] {
			sites = append(sites, c.Site)
		}
		others = "; likewise for " + list(sites)
	}
	how := ""
	if languageOf(s) == model.Formula {
		how = s.Style.Sprintf(" (--prior)")
	}
	return fmt.Sprintf("Prior-data conflict: the prior of %s pulls %s %s and the data pull it %s "+
		"(power-scaling sensitivities %.2f and %.2f)%s. "+
		"Unless the prior reflects real knowledge, widen it or move it to the scale of the data%s.",
		worst.Site, worst.Parameter, byPrior, byData, worst.Prior, worst.Likelihood, others, how)
}

// PriorCheck says in a sentence that the check for prior-data conflict found none, or why it was not made. It is "" where
// Advice warns of a conflict.
func PriorCheck(s *results.Summary) string {
	switch check := s.PriorCheck(); {
	case check == nil || len(check.Conflicts) > 0:
		return ""
	case !check.Checked:
		return "Prior-data conflict was not checked: " + strings.TrimSuffix(check.Reason, ".") + "."
	default:
		of := ""
		if s.Fit != nil { // one that is too narrow can hide a conflict
			of = " of the approximation"
		}
		return fmt.Sprintf("Power-scaling%s finds no conflict between the data and the %s of %s.", of,
			map[bool]string{true: "prior", false: "priors"}[len(check.Priors) == 1], phrase.Some(check.Priors, priorsShown))
	}
}

// priorsShown is how many of the priors that were checked are named.
const priorsShown = 12

// DroppedRows says how many rows of the data the run left out; "" for none.
func DroppedRows(s *results.Summary) string {
	d := s.Run.DroppedRows
	if d == nil || !s.Run.Schema.SampleStats {
		return ""
	}
	were := "were"
	if d.Count == 1 {
		were = "was"
	}
	return fmt.Sprintf("%d of %d rows %s dropped because of missing values in %s.", d.Count, d.Of, were, strings.Join(d.Columns, " or "))
}
