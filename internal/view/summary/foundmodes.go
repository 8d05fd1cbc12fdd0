package summary

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// This file reports the modes that the search before sampling found: see store.ModeSearch.

// foundModesWarning returns the warning that the draws misrepresent the modes that were found, or that a heavier one may exist.
// It is "" if neither holds.
func foundModesWarning(s *results.Summary) string {
	missed := slices.DeleteFunc(slices.Clone(s.Modes), func(m results.OtherMode) bool { return !m.Missed() })
	search := s.Run.ModeSearch
	var text string
	var named store.ModeParameter
	remedy := modesRemedy
	switch {
	case modeWeightWarning(s) != "": // bridge sampling gives better masses
		return ""
	case len(missed) > 0:
		// Draws that are all in a light mode are on its side of several others too: name the one that has most of them.
		m := missed[0]
		for _, other := range missed {
			if other.Share > m.Share {
				m = other
			}
		}
		text, named = fmt.Sprintf("The posterior has %s", m), m.Parameters[0]
		if s.Jumps != nil && !m.Mixed && !m.Plateau && visitsAllModes(s) {
			return rareJumpsWarning(s, modesRemedy(s, named.Site, named.Label))
		}
		if !m.Weighed() {
			text = fmt.Sprintf("The posterior seems to have %s", m)
		}
		if m.Plateau {
			remedy = plateauRemedy
		}
		if !m.Mixed && m.Plateau {
			text += ", which the chains rarely enter or leave"
		} else if !m.Mixed {
			text += ", between which the chains rarely move"
		}
		if others := otherParameters(missed, m); len(others) > 0 {
			text += "; further modes differ in " + list(others)
		}
		if search.Incomplete {
			text += "; a heavier one may exist"
		}
	case s.MayLackHeavierMode() && len(s.Modes) > 0:
		named = s.Modes[0].Parameters[0]
		text = fmt.Sprintf("The posterior has many modes, which differ in %s: %d searches ended in %d, and a heavier one may exist",
			named.Label, search.Searches, search.Optima)
	case s.MayLackHeavierMode():
		named.Label = "the parameters"
		text = "The posterior has many modes: " + s.ModesOutcome().Reason
	default:
		return lockstepModeWarning(s)
	}
	if visitsAllModes(s) {
		return fmt.Sprintf("%s. Means and intervals may be wrong; %s.", text, remedy(s, named.Site, named.Label))
	}
	return fmt.Sprintf("%s. Means and intervals may be wrong, and more draws will not help; %s.", text, remedy(s, named.Site, named.Label))
}

// plateauRemedy is modesRemedy for a plateau. The data say nothing there, so the prior decides its mass.
func plateauRemedy(s *results.Summary, _, label string) string {
	prior := fmt.Sprintf("the data can't tell such values of %s apart, so give it a more informative prior if they are implausible", label)
	return prior + "; otherwise " + cmp.Or(temperingRemedy(s), separateFitsRemedy(label))
}

// visitsAllModes reports whether there are draws in each mode that matters and in no other, so that only their shares are in doubt.
func visitsAllModes(s *results.Summary) bool {
	return !s.MayLackHeavierMode() && !s.LacksWarmupMode() && !slices.ContainsFunc(s.Modes, func(m results.OtherMode) bool {
		return m.Missed() && (m.Share == 0 || m.Share == 1 || m.Mass < store.NegligibleMass)
	})
}

// inLocalMode reports whether an element of a site has a missed mode of its own. If small sites differ between the modes
// too, the effects depend on those, and no Gibbs block can move between the modes.
func inLocalMode(s *results.Summary, site string, element int) bool {
	global := func(p store.ModeParameter) bool {
		of := s.Run.Schema.Site(p.Site)
		return of == nil || of.Size() <= maxTempered
	}
	return slices.ContainsFunc(s.Modes, func(m results.OtherMode) bool {
		return m.Missed() && !slices.ContainsFunc(m.Parameters, global) &&
			slices.ContainsFunc(m.Parameters, func(p store.ModeParameter) bool { return p.Site == site && p.Element == element })
	})
}

// modeNotes returns JumpNotes, or a note if the search has crashed or nothing could have revealed another mode, and otherwise
// mixedModeNotes.
func modeNotes(s *results.Summary) []string {
	if s.Jumps != nil {
		return JumpNotes(s)
	}
	if search := s.Run.ModeSearch; search != nil && search.Crashed && s.Draws > 0 {
		return []string{fmt.Sprintf("Note: the search for other modes ended with an error, so the draws may miss one: %s.", search.NotMade)}
	}
	if outcome := s.ModesOutcome(); outcome.Status == results.NotMade && s.SharedStart != "" && s.Draws > 0 {
		return []string{fmt.Sprintf("Note: %s, so R-hat may not reveal other modes, and the check for those was not made: %s.",
			s.SharedStart, outcome.Reason)}
	}
	return mixedModeNotes(s)
}

// mixedModeNotes returns a note on the heaviest other mode, if that matters and the draws represent it. Tempering lists
// its modes itself.
func mixedModeNotes(s *results.Summary) []string {
	i := slices.IndexFunc(s.Modes, results.OtherMode.Matters)
	if i < 0 || s.Tempering != nil || foundModesWarning(s) != "" {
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
