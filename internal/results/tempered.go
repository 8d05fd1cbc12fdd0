package results

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/store"
)

// Tempered is what the replicas or particles of a run tell.
type Tempered struct {
	// Arrivals counts the draws that came down the whole ladder from its reference. Each may be in any mode, so they say how well the modes' weights are known.
	Arrivals int
	// Lagged says that particles were far behind the density of a stage. All chains' are then, so that Error doesn't show it.
	Lagged bool
	// LogEvidence is the mean of the chains' estimates, and Error its standard error: NaN of one chain.
	LogEvidence, Error float64
}

// temperedOf reads it from the kernel's own statistics, of the first so many draws of each chain.
func temperedOf(element func(name string) ([][]float64, error), stats []store.Site, draws int) (*Tempered, error) {
	arrived, err := element("arrived")
	if err != nil {
		return nil, err
	}
	estimates, err := element("log_evidence")
	if err != nil || draws == 0 || slices.ContainsFunc(estimates, func(x []float64) bool { return len(x) < draws }) {
		return nil, err
	}
	t, n, squares := &Tempered{Arrivals: int(total(arrived))}, float64(len(estimates)), 0.0
	for _, chain := range estimates {
		t.LogEvidence += chain[draws-1] / n
	}
	for _, chain := range estimates {
		squares += (chain[draws-1] - t.LogEvidence) * (chain[draws-1] - t.LogEvidence)
	}
	t.Error = math.Sqrt(squares / (n - 1) / n)
	if !slices.ContainsFunc(stats, func(s store.Site) bool { return s.Name == "lagging" }) {
		return t, nil
	}
	lagging, err := element("lagging")
	t.Lagged = total(lagging) > 0
	return t, err
}
