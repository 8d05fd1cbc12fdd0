package summary

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/text/phrase"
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
		text = fmt.Sprintf("The posterior has %s", describeMode(m))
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
	return []string{fmt.Sprintf("Note: the posterior has %s; the chains move between them.", describeMode(s.Modes[i]))}
}

// describeMode compares a mode with the heaviest one.
func describeMode(m results.OtherMode) string {
	var where []string
	for _, p := range m.Parameters {
		where = append(where, fmt.Sprintf("%s is near %.3g instead of %.3g", p.Label, p.Value, p.Main))
	}
	return fmt.Sprintf("a second mode, where %s, with %s of the two modes' mass and %s of the draws",
		phrase.List(where), roughPercent(float64(m.Mass)), roughPercent(float64(m.Share)))
}

// roughPercent formats an estimated share.
func roughPercent(share float64) string {
	switch {
	case share == 0:
		return "none"
	case share == 1:
		return "all"
	case share < 0.001:
		return "less than 0.1 %"
	case share < 0.01:
		return fmt.Sprintf("about %.1f %%", 100*share)
	}
	return fmt.Sprintf("about %.0f %%", math.Min(100*share, 99))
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
