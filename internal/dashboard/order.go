package dashboard

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// leadingScalars is the largest number of scalar parameters that are moved to the top of the table.
const leadingScalars = 10

// scalarsFirst orders the table of parameters, given with the worst first. Among many healthy group effects the worst
// is arbitrary, so the table opens on the scalars. Only a parameter whose final R-hat fails stays above them.
func scalarsFirst(worstFirst []transport.ParameterStatus, final bool) []transport.ParameterStatus {
	var first, rest []transport.ParameterStatus
	for i, p := range worstFirst {
		if !strings.Contains(p.Name, "[") && len(first) < leadingScalars || i == 0 && final && p.RHat > diag.MaxRHat {
			first = append(first, p)
		} else {
			rest = append(rest, p)
		}
	}
	return slices.Concat(first, rest)
}
