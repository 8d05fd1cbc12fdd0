package cmdstan

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// checkWarnings returns the console's lines for a mode, a peak or a tail that a chain missed. All chains may miss the same one, so
// that the client's R-hat passes.
func checkWarnings(d results.Draws) (lines string, _ error) {
	modes, err := results.ModesOf(d)
	if err != nil {
		return "", err
	}
	s := &results.Summary{Run: d.Run(), Draws: d.Len(store.Sampling), Modes: modes} // the checks need no statistics
	search, beyond := s.ModesOutcome(), s.TailsOutcome()
	switch {
	case slices.ContainsFunc(modes, results.OtherMode.Missed):
		lines = fmt.Sprintf("Warning: %s of this chain.\n", search.Reason)
	case search.Status == results.Failed:
		lines = fmt.Sprintf("Warning: %s.\n", search.Reason)
	case beyond.Status == results.Failed && s.TailCheck().Peak:
		lines = fmt.Sprintf("Warning: %s, so intervals may be too wide.\n", beyond.Reason)
	case beyond.Status == results.Failed: // a missed mode would explain it
		lines = fmt.Sprintf("Warning: %s: this chain never went there, so intervals may be too narrow.\n", beyond.Reason)
	case len(s.Run.SampledModes) > 0 && search.Coarse:
		lines = fmt.Sprintf("Warning: the search for modes was coarse, and this chain jumps only between the %d that it found, so it may lack others.\n",
			len(s.Run.SampledModes))
	}
	return lines, nil
}
