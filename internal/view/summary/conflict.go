package summary

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
)

// priorConflict warns of priors that the data contradict; "" where none was found.
func priorConflict(s *results.Summary) string {
	check := s.PriorCheck()
	if check == nil || len(check.Conflicts) == 0 {
		return ""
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
	return fmt.Sprintf("Prior-data conflict: %s%s. Unless the prior reflects real knowledge, widen it or move it to the scale of the data%s.",
		describeConflict(check.Conflicts[0]), others, how)
}

func describeConflict(c store.PriorConflict) string {
	switch c.Method {
	case store.ConflictAtOptimum:
		return fmt.Sprintf("the prior of %s keeps %s far from %.4g, where the likelihood is highest", c.Site, c.Parameter, c.Value)
	case store.ConflictAtBound:
		return fmt.Sprintf("the draws of %s pile up at %g, a bound of the prior of %s", c.Parameter, c.Value, c.Site)
	}
	byPrior, byData := "up", "down"
	if c.Shift < 0 {
		byPrior, byData = byData, byPrior
	}
	return fmt.Sprintf("the prior of %s pulls %s %s and the data pull it %s (power-scaling sensitivities %.2f and %.2f)",
		c.Site, c.Parameter, byPrior, byData, c.Prior, c.Likelihood)
}

// PriorCheck says in which priors the check for prior-data conflict found none, unless Advice warns of a conflict, and
// which priors it could not test, or why it was not made.
func PriorCheck(s *results.Summary) string {
	check := s.PriorCheck()
	switch {
	case check == nil:
		return ""
	case !check.Checked && len(check.Unchecked) == 0:
		return "Prior-data conflict was not checked: " + strings.TrimSuffix(check.Reason, ".") + "."
	case !check.Checked || len(check.Conflicts) > 0:
		return notChecked(check.Unchecked)
	}
	of := ""
	if s.Fit != nil { // one that is too narrow can hide a conflict
		of = " of the approximation"
	}
	return strings.TrimSpace(fmt.Sprintf("The check%s finds no conflict between the data and the %s. %s", of,
		priorsOf(check.Priors), notChecked(check.Unchecked)))
}

// UncheckedPriors names the priors that could not be tested and may hide a conflict; "" for none.
func UncheckedPriors(s *results.Summary) string {
	if check := s.PriorCheck(); check != nil {
		return notChecked(results.MayHideConflict(check))
	}
	return ""
}

// notChecked lists priors by the reason why they were not checked; "" for none.
func notChecked(unchecked []store.UncheckedPrior) string {
	var reasons []string
	sites := map[string][]string{}
	for _, u := range unchecked {
		if sites[u.Reason] == nil {
			reasons = append(reasons, u.Reason)
		}
		sites[u.Reason] = append(sites[u.Reason], u.Site)
	}
	if reasons == nil {
		return ""
	}
	for i, reason := range reasons {
		reasons[i] = fmt.Sprintf("the %s (%s)", priorsOf(sites[reason]), reason)
	}
	return "Prior-data conflict was not checked for " + strings.Join(reasons, "; ") + "."
}

func priorsOf(sites []string) string {
	if len(sites) == 1 {
		return "prior of " + sites[0]
	}
	return "priors of " + phrase.Some(sites, priorsShown)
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
