package cmdstan

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
)

// modeWarnings returns a line for the console if a chain misrepresents a mode that was found before sampling, or "". All
// chains may be in the same mode, so that the client's R-hat passes.
func modeWarnings(d results.Draws) (string, error) {
	modes, err := results.ModesOf(d)
	if i := slices.IndexFunc(modes, results.OtherMode.Missed); i >= 0 {
		return fmt.Sprintf("Warning: the posterior has %s of this chain.\n", modes[i]), err
	}
	return "", err
}
