package summary

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
)

// levelSeparationWarning finds the levels of a formula's factors in which a binary outcome is constant. It needs no data,
// which may be too large to search: the contrast of such a level follows one half of its wide prior. If all contrasts of
// a factor do so on the same side, the cause is the reference level, and isReference is true.
func levelSeparationWarning(s *results.Summary) (text string, isReference bool) {
	if len(s.Run.Events) != 1 {
		return "", false
	}
	var places, factors []string
	var all []*results.Parameter
	for _, factor := range slices.Sorted(maps.Keys(s.Run.ReferenceLevels)) {
		unbounded, sides, contrasts := unboundedContrasts(s, factor)
		reference := fmt.Sprintf("%s = %q (the reference level)", factor, s.Run.ReferenceLevels[factor])
		switch {
		case len(unbounded) == 0:
			continue
		case contrasts == 1:
			places = append(places, "a level of "+factor)
		case len(unbounded) == contrasts && sides == 1:
			places, isReference = append(places, reference), true
		default:
			places = append(places, describeElements(unbounded))
		}
		factors, all = append(factors, factor), append(all, unbounded...)
	}
	if len(all) == 0 {
		return "", false
	}
	outcome := slices.Collect(maps.Keys(s.Run.Events))[0]
	return fmt.Sprintf("Separation: %s seems constant within %s, so only the prior bounds the effects (%s = %s): give %s a narrower prior, such as %s, or a hierarchical one.",
		outcome, strings.Join(places, " and within "), all[0].Label, spreadOf(all[0]), strings.Join(factors, " and "),
		priorOf(s, factors[0], "Normal", weakPrior)), isReference
}

// unboundedContrasts returns the contrasts of a factor that follow half of a wide prior, on how many sides of 0 they lie,
// and the number of all its contrasts.
func unboundedContrasts(s *results.Summary, factor string) (unbounded []*results.Parameter, sides, contrasts int) {
	positive := map[bool]bool{}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if p.Site != factor {
			continue
		}
		contrasts++
		if halfNormalShaped(*p) {
			unbounded = append(unbounded, p)
			positive[p.Mean > 0] = true
		}
	}
	return unbounded, len(positive), contrasts
}
