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
	// Lagged says that particles were far behind the density of a stage. All chains' are then, so that comparing them doesn't show it.
	Lagged bool
	// LogEvidence and its standard error are those of Bridge if Bridged. Else they are the mean of the sampler's own estimates,
	// and what the chains differ by: NaN of one chain. LogEvidence is NaN where kernels take turns.
	LogEvidence, Error float64
	// Bridge is the result of bridge sampling for these draws; nil where it has not been tried.
	Bridge *store.Evidence
}

// Bridged reports whether the log evidence is from bridge sampling.
func (t *Tempered) Bridged() bool { return t.Bridge != nil && t.Bridge.Unavailable == "" }

// useBridge prefers the bridge sampling estimate, if it was computed from the given number of draws per chain.
func (t *Tempered) useBridge(e *store.Evidence, draws int) {
	if t == nil || e == nil || e.Draws != draws {
		return
	}
	if t.Bridge = e; t.Bridged() {
		t.LogEvidence, t.Error = float64(e.LogEvidence), float64(e.Error)
	}
}

// object returns what the summary's JSON has of it.
func (t *Tempered) object() map[string]any {
	out := map[string]any{"arrivals": t.Arrivals, "log_evidence": store.Float(t.LogEvidence), "log_evidence_se": store.Float(t.Error), "bridge_sampling": t.Bridged()}
	if t.Bridged() && len(t.Bridge.Modes) > 0 {
		out["modes"] = t.Bridge.Modes
	}
	return out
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
