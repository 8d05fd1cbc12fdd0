package results

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// divergenceStarts lists, by chain, the draws from which a divergent transition started. A divergence in a chain's
// first draw started in warmup and is omitted. With thinning, the preceding stored draw stands in for the true start.
type divergenceStarts [][]int

func divergenceStartsOf(diverging [][]float64) divergenceStarts {
	out := make(divergenceStarts, len(diverging))
	for c, chain := range diverging {
		for d, x := range chain {
			if x != 0 && d > 0 {
				out[c] = append(out[c], d-1)
			}
		}
	}
	return out
}

// in returns a parameter's values at the starts.
func (v divergenceStarts) in(draws [][]float64) (some []float64) {
	for c, list := range v {
		for _, d := range list {
			some = append(some, draws[c][d])
		}
	}
	return some
}

// place locates the starts of divergent transitions in the distribution of the parameter that w has just summarised.
func (v divergenceStarts) place(w *diag.Workspace, draws [][]float64) diag.Place {
	some := v.in(draws)
	if len(some) == 0 {
		return diag.Place{}
	}
	return w.PlaceAmong(some)
}

// DivergenceClusters returns the non-auxiliary parameters in whose tails divergent transitions start more often than by
// chance, the clearest first.
func (s *Summary) DivergenceClusters() []*Parameter {
	var out []*Parameter
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Kind != store.Auxiliary && p.DivergenceStarts.Gathered() {
			out = append(out, p)
		}
	}
	slices.SortStableFunc(out, func(a, b *Parameter) int { return cmp.Compare(b.DivergenceStarts.Tail(), a.DivergenceStarts.Tail()) })
	return out
}

// divergencePlace is an entry of divergence_places in the JSON.
type divergencePlace struct {
	Parameter string      `json:"parameter"`
	Count     int         `json:"divergences"`
	Low       int         `json:"below_q10"`
	High      int         `json:"above_q90"`
	Median    store.Float `json:"median_share_below"`
}

func (s *Summary) places() []divergencePlace {
	out := []divergencePlace{}
	for _, p := range s.DivergenceClusters() {
		out = append(out, divergencePlace{p.Name, p.DivergenceStarts.Count, p.DivergenceStarts.Low, p.DivergenceStarts.High, store.Float(p.DivergenceStarts.Median)})
	}
	return out
}

// ESSRate returns the smallest bulk ESS per second of sampling; NaN where either is not known.
func (s *Summary) ESSRate() float64 {
	seconds := float64(s.Run.Seconds.Sampling)
	if settings.TraitsOf(s.Run.Settings.Kernel).Tempering == settings.SequentialTempering { // SMC makes its first particles during warmup
		seconds += float64(s.Run.Seconds.Warmup)
	}
	if !(seconds > 0) {
		return math.NaN()
	}
	return s.MinESS() / seconds
}

// Late returns the windows of pooled warmup that excluded late packs. There are none without a deadline.
func (s *Summary) Late() []store.LateDecision {
	if s.Run.Warmup == nil {
		return nil
	}
	return s.Run.Warmup.Late
}

// Transitions returns the warmup transitions per chain, which are fewer than Settings.Warmup if warmup ended early.
func (s *Summary) Transitions() int {
	if s.Run.Warmup == nil || s.plannedWarmup() == 0 {
		return s.plannedWarmup()
	}
	return s.Run.Warmup.Transitions
}
