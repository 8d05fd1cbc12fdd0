package results

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
)

// Tempering holds the diagnostics of parallel tempering and SMC.
type Tempering struct {
	// Arrivals counts the draws that travelled all the way from the reference distribution. Each can land in any mode,
	// so their number sets the precision of the modes' weights.
	Arrivals int
	// Lagged reports that the particles fell far behind the density of a stage. That affects all chains alike, so R-hat
	// can't show it.
	Lagged bool
	// LogEvidence and its standard error come from Bridge if Bridged. Otherwise they are the mean and standard error of
	// the chains' own estimates; the error is NaN for one chain. LogEvidence is NaN within a Gibbs composition.
	LogEvidence, Error float64
	// Bridge is the result of bridge sampling for these draws; nil where it has not been tried.
	Bridge *store.Evidence
}

// Bridged reports whether the log evidence is from bridge sampling.
func (t *Tempering) Bridged() bool { return t.Bridge != nil && t.Bridge.Unavailable == "" }

// useBridge prefers the bridge sampling estimate, if it was computed from the given number of draws per chain.
func (t *Tempering) useBridge(e *store.Evidence, draws int) {
	if t == nil || e == nil || e.Draws != draws {
		return
	}
	if t.Bridge = e; t.Bridged() {
		t.LogEvidence, t.Error = float64(e.LogEvidence), float64(e.Error)
	}
}

// object returns the value of "tempering" in the JSON.
func (t *Tempering) object() map[string]any {
	out := map[string]any{"arrivals": t.Arrivals, "log_evidence": store.Float(t.LogEvidence), "log_evidence_se": store.Float(t.Error), "bridge_sampling": t.Bridged()}
	if t.Bridged() && len(t.Bridge.Modes) > 0 {
		out["modes"] = t.Bridge.Modes
	}
	return out
}

// temperingOf computes Tempering from the kernel's statistics, for chains of the given length.
func temperingOf(element func(name string) ([][]float64, error), stats []store.Site, draws int) (*Tempering, error) {
	arrived, err := element("arrived")
	if err != nil {
		return nil, err
	}
	estimates, err := element("log_evidence")
	if err != nil || draws == 0 || slices.ContainsFunc(estimates, func(x []float64) bool { return len(x) < draws }) {
		return nil, err
	}
	t, n, squares := &Tempering{Arrivals: int(total(arrived))}, float64(len(estimates)), 0.0
	for _, chain := range estimates {
		t.LogEvidence += chain[draws-1] / n
	}
	for _, chain := range estimates {
		squares += float64((chain[draws-1] - t.LogEvidence) * (chain[draws-1] - t.LogEvidence))
	}
	t.Error = math.Sqrt(squares / (n - 1) / n)
	if !slices.ContainsFunc(stats, func(s store.Site) bool { return s.Name == "lagging" }) {
		return t, nil
	}
	lagging, err := element("lagging")
	t.Lagged = total(lagging) > 0
	return t, err
}
