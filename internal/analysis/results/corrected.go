package results

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/diag"
)

// Corrected says how well the expansion that proposed a run's draws stands in for the rows of the data.
type Corrected struct {
	Accepted float64 // part of the proposals
	// ParetoK is the shape of the tail of their importance weights: where it is large the expansion misses a part of the posterior, which R-hat can't
	// see. Source: Vehtari, Simpson, Gelman, Yao & Gabry (2024), "Pareto smoothed importance sampling". NaN with few draws.
	ParetoK float64
}

// correctedOf reads it from the kernel's own statistics.
func correctedOf(element func(name string) ([][]float64, error)) (*Corrected, error) {
	accepted, err := element("accepted")
	if err != nil {
		return nil, err
	}
	weights, err := element("log_weight")
	if err != nil {
		return nil, err
	}
	all := slices.Concat(weights...)
	if len(all) == 0 {
		return nil, nil
	}
	_, k := diag.PSIS(all, 1)
	return &Corrected{Accepted: float64(total(accepted)) / float64(len(all)), ParetoK: k}, nil
}
