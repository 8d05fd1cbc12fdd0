package summary

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestWarningsWithoutSeededRun triggers the warnings that no small seeded run gives, from constructed summaries.
func TestWarningsWithoutSeededRun(t *testing.T) {
	trapped := func(kernel string) *results.Summary {
		run := &store.Run{Schema: store.Schema{SampleStats: true}}
		run.Settings.Kernel, run.Settings.Reach, run.Settings.Chains = kernel, 3, 2
		modes := []diag.Mode{{Chains: []int{0}, Median: -1}, {Chains: []int{1}, Median: 1}}
		return &results.Summary{
			Run: run, Draws: 1000, Tempering: &results.Tempering{Arrivals: minArrivals},
			Parameters: []results.Parameter{{Label: "m", Site: "m", Kind: store.Latent, Modes: modes}},
		}
	}
	late := &results.Summary{Run: &store.Run{TimingDependent: true, Warmup: &store.Warmed{
		Late: []store.LateDecision{{Window: 1, Excluded: []int{2}}, {Window: 2, Excluded: []int{2}}},
	}}}
	late.Run.Schema.SampleStats = true
	for want, s := range map[string]*results.Summary{
		"widen the search (--reference wide --reach 30, and a larger --population)":    trapped("smc"),
		"widen the search and use more temperatures (--reach 30, and more --replicas)": trapped("tempering"),
		"--warmup-deadline expired: 2 adaptation windows excluded 1 late pack,":        late,
	} {
		if got := strings.Join(Advice(s), "\n"); !strings.Contains(got, want) {
			t.Errorf("%q does not say %q", got, want)
		}
	}
}
