package cmdstan

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

func TestTailWarningReachesClients(t *testing.T) {
	f := newFolder(t, DreyDefaults, `
parameters { real x; }
model { target += log_mix(0.05, normal_lpdf(x | 0, 1e5), normal_lpdf(x | 0, 1)); }`)
	console := f.must("m", strings.Fields("random seed=1 output file=@o.csv sample num_samples=250")...)
	if !strings.Contains(console, "of the posterior lies beyond all draws, in the tails of x:") {
		t.Errorf("no warning:\n%s", console)
	}
}

func TestPeakReachesClients(t *testing.T) {
	run := store.Run{TailCheck: &store.TailCheck{MissedMass: 0.4, Peak: true}}
	run.Settings.Chains, run.Schema.SampleStats = 1, true
	got, err := checkWarnings(results.NewMemory(run))
	if !strings.Contains(got, "in a narrow peak") || !strings.HasSuffix(got, "intervals may be too wide.\n") || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestIncompleteSearchReachesClients(t *testing.T) {
	run := store.Run{ModeSearch: &store.ModeSearch{Searches: 32, Optima: 30, Incomplete: true}}
	run.Settings.Chains, run.Schema.SampleStats = 1, true
	const want = "Warning: 32 searches ended in 30 modes, and a heavier one may exist.\n"
	if got, err := checkWarnings(results.NewMemory(run)); got != want || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestCoarseSearchReachesClients(t *testing.T) {
	for _, modes := range []int{0, 2} {
		run := store.Run{ModeSearch: &store.ModeSearch{Searches: 8, Optima: 2, Coarse: true}, SampledModes: make([]store.SampledMode, modes)}
		run.Settings.Chains, run.Schema.SampleStats = 1, true
		if got, err := checkWarnings(results.NewMemory(run)); strings.Contains(got, "was coarse") != (modes > 0) || err != nil {
			t.Errorf("with jumps between %d modes: got %q, %v", modes, got, err)
		}
	}
}
