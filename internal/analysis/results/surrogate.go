package results

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/diag"
)

// Surrogate measures how well the surrogate likelihood, a Taylor expansion that proposes the draws, matches the true
// one.
type Surrogate struct {
	Accepted float64 // share of the proposals
	// ParetoK is the tail shape of the importance weights (Vehtari, Simpson, Gelman, Yao & Gabry 2024, "Pareto smoothed
	// importance sampling"). A large value means that the surrogate misses part of the posterior, which R-hat can't
	// detect. It is NaN for few draws.
	ParetoK float64
}

// surrogateOf computes Surrogate from the kernel's statistics.
func surrogateOf(element func(name string) ([][]float64, error)) (*Surrogate, error) {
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
	return &Surrogate{Accepted: float64(total(accepted)) / float64(len(all)), ParetoK: k}, nil
}
