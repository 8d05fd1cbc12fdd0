package summary

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
)

// This file reports the modes that the search before sampling found: see store.ModeSearch.

// ModeWarning returns the warning that the draws misrepresent the modes that were found, or that a heavier one may exist.
// It is "" if neither holds.
func ModeWarning(s *results.Summary) string {
	missed := slices.DeleteFunc(slices.Clone(s.Modes), func(m results.OtherMode) bool { return !m.Missed() })
	search := s.Run.ModeSearch
	var text string
	switch {
	case len(missed) > 0:
		// Draws that are all in a light mode are on its side of several others too: name the one that has most of them.
		m := missed[0]
		for _, other := range missed {
			if other.Share > m.Share {
				m = other
			}
		}
		text = fmt.Sprintf("The posterior has %s", m)
		if !m.Mixed {
			text += ", between which the chains rarely move"
		}
		if others := otherParameters(missed, m); len(others) > 0 {
			text += "; further modes differ in " + list(others)
		}
	case search != nil && search.Incomplete && len(s.Modes) > 0:
		text = fmt.Sprintf("The posterior has many modes, which differ in %s: %d searches ended in %d, and a heavier one may exist",
			s.Modes[0].Parameters[0].Label, search.Searches, search.Optima)
	default:
		return ""
	}
	return fmt.Sprintf("%s. Means and intervals may be wrong, and more draws will not help: if the modes differ only by label "+
		"switching or a sign, constrain the order or the sign; otherwise exclude implausible modes by priors or bounds, or %s.",
		text, foundModesRemedy(s))
}

// foundModesRemedy suggests a kernel that moves between the modes.
func foundModesRemedy(s *results.Summary) string { return temperingRemedy(s) }

// modeNotes returns a note on the heaviest other mode, if it matters and the draws represent it.
func modeNotes(s *results.Summary) []string {
	i := slices.IndexFunc(s.Modes, results.OtherMode.Matters)
	if i < 0 || ModeWarning(s) != "" {
		return nil
	}
	return []string{fmt.Sprintf("Note: the posterior has %s; the chains move between them.", s.Modes[i])}
}

// otherParameters returns the first parameter of each mode, without those of one that is already named.
func otherParameters(modes []results.OtherMode, named results.OtherMode) (labels []string) {
	for _, p := range named.Parameters {
		labels = append(labels, p.Label)
	}
	for _, m := range modes {
		if label := m.Parameters[0].Label; !slices.Contains(labels, label) {
			labels = append(labels, label)
		}
	}
	return labels[len(named.Parameters):]
}
