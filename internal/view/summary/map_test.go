package summary_test

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// TestAdviceWithMap: a step size or a parameterisation is no remedy under a transport map, and --step-size alone would
// turn the map off.
func TestAdviceWithMap(t *testing.T) {
	cfg := localtest.Config(testseed.Shift(1))
	cfg.Kernel = "split"
	m := localtest.Bind(t, localtest.EightSchools, localtest.SchoolsData())
	r, err := local.Run(t.Context(), cfg, modeldata.Model{Model: m, Notice: func(line string) { t.Log(line) }}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil || !plan.HasMap(s.Run) {
		t.Fatalf("no run with a map: %v", err)
	}
	for _, c := range []struct {
		divergences int64
		rHat, ebfmi float64
		want        string
	}{
		{3, 1, 1, "biased; run again with --kernel split --target-accept 0.99."},
		{0, 1.1, 1, "run longer (--draws 2000)."},
		{0, 1, 0.1, "poorly; run again with --kernel nuts"},
	} {
		s.Divergences, s.Parameters[0].RHat, s.EBFMI[0] = c.divergences, c.rHat, c.ebfmi
		if advice := strings.Join(summary.Advice(s), " "); !strings.Contains(advice, c.want) {
			t.Errorf("%+v: %s", c, advice)
		}
	}
	s.Divergences, s.Run.Settings.TargetAccept = 3, 0.99
	if advice := strings.Join(summary.Advice(s), " "); !strings.Contains(advice, "biased; run again with --kernel nuts") {
		t.Errorf("at the highest target: %s", advice)
	}
}
