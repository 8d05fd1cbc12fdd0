package posteriors

import (
	"context"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// TestFewPriorDataConflicts: at most 5 % of these published models get a warning of prior-data conflict. It takes one
// of each family, or with -every all but the long ones.
func TestFewPriorDataConflicts(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: sampling posteriors takes a minute")
	}
	all, runs, warned := All(), 0, 0
	for i, p := range all {
		if slices.Contains(long, p.Name) || !*every && i > 0 && family(p.Name) == family(all[i-1].Name) {
			continue
		}
		m, err := p.Model()
		if err != nil {
			t.Fatal(err)
		}
		cfg, runSeed := plan.DefaultConfig(), testseed.Shift(seed)
		cfg.Seed, cfg.Engine, cfg.Chains, cfg.Warmup, cfg.Draws = &runSeed, engines.Wasm, 2, 300, 400
		r, err := local.Run(context.Background(), cfg, modeldata.Model{Model: m}, nil)
		if err != nil {
			t.Fatalf("%s: %v", p.Name, err)
		}
		check := r.Draws.Run().PriorCheck
		t.Logf("%s: %+v", p.Name, *check)
		if runs++; len(check.Conflicts) > 0 {
			warned++
		}
	}
	if 20*warned > runs {
		t.Errorf("%d of %d runs warn of prior-data conflict", warned, runs)
	}
}
