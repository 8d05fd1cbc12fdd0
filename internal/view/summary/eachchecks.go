package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// This file reports, for many data sets, the check for prior-data conflict and the coding of outcomes and factors.

// checkCells returns the cells prior_data_conflict, event, reference_levels and dropped_rows of a file's rows.
func checkCells(s *results.Summary) []any {
	check, conflict := s.PriorCheck(), "none"
	var parameters []string
	for _, c := range check.Conflicts {
		parameters = append(parameters, c.Parameter)
	}
	if !check.Checked {
		conflict = "not checked: " + check.Reason
	} else if len(parameters) > 0 {
		conflict = strings.Join(parameters, "; ")
	} else if sites := suspectSites(check); len(sites) > 0 {
		conflict = "not checked: " + strings.Join(sites, "; ")
	}
	dropped := 0.0
	if d := s.Run.DroppedRows; d != nil {
		dropped = float64(d.Count)
	}
	return []any{conflict, levelsCell(s.Run.Events), levelsCell(s.Run.ReferenceLevels), dropped}
}

// suspectSites returns the sites that UncheckedPriors names.
func suspectSites(check *store.PriorCheck) (sites []string) {
	for _, u := range results.MayHideConflict(check) {
		sites = append(sites, u.Site)
	}
	return sites
}

func levelsCell(levels map[string]string) string {
	var pairs []string
	for _, column := range slices.Sorted(maps.Keys(levels)) {
		pairs = append(pairs, column+"="+levels[column])
	}
	return strings.Join(pairs, "; ")
}

// groupBy groups the fitted files by a key of their summaries. It returns the keys, the most common first.
func (e *Each) groupBy(key func(*results.Summary) string) (keys []string, files map[string][]string) {
	files = map[string][]string{}
	for _, f := range e.Fits {
		if f.Summary == nil {
			continue
		}
		k := key(f.Summary)
		if files[k] == nil {
			keys = append(keys, k)
		}
		files[k] = append(files[k], f.Name)
	}
	slices.SortStableFunc(keys, func(a, b string) int { return len(files[b]) - len(files[a]) })
	return keys, files
}

// priorNotes name the files with a prior-data conflict, and those that could not be checked.
func (e *Each) priorNotes() (notes []string) {
	keys, files := e.groupBy(func(s *results.Summary) string {
		switch check := s.PriorCheck(); {
		case len(check.Conflicts) > 0:
			return "Prior-data conflict"
		case !check.Checked || len(suspectSites(check)) > 0:
			return "Prior-data conflict was not checked"
		}
		return ""
	})
	for _, key := range keys {
		if key != "" {
			notes = append(notes, fmt.Sprintf("%s in %s: %s.", key, Count(len(files[key]), "file"), phrase.Some(files[key], eachProblems)))
		}
	}
	return notes
}

// codingNotes name the events and reference levels. Where files differ in them, their coefficients are not comparable.
func (e *Each) codingNotes() []string {
	keys, files := e.groupBy(func(s *results.Summary) string { return Coding(s.Run) })
	if len(keys) <= 1 {
		return slices.DeleteFunc(keys, func(key string) bool { return key == "" })
	}
	notes := []string{"The files differ in their events or reference levels, so their coefficients are not comparable:"}
	for _, key := range keys[:min(len(keys), eachProblems)] {
		notes = append(notes, phrase.Some(files[key], eachProblems)+": "+cmp.Or(key, "none."))
	}
	if more := len(keys) - eachProblems; more > 0 {
		notes = append(notes, "The table has "+Count(more, "more coding")+".")
	}
	return notes
}
