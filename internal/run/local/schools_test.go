package local_test

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// exact is the posterior of eight schools by quadrature, to 10 digits.
type exact struct{ Mean, SD, Q5, Q95 float64 }

// TestEightSchools compares a run of the default size with the exact posterior: the mean of each parameter within 4 Monte
// Carlo standard errors, the standard deviation likewise, and the share of draws below the exact 5 % and 95 % quantiles.
func TestEightSchools(t *testing.T) {
	cfg := localtest.Config(20260101)
	cfg.Dir, cfg.Save = t.TempDir(), everySite()
	r, err := local.Run(context.Background(), cfg, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	compareWithExact(t, cfg, r)
}

// everySite lists the sites with exact reference values. The summary includes the auxiliary theta_base if Save names
// it.
func everySite() []string { return []string{"mu", "tau", "theta", "theta_base"} }

// compareWithExact makes the comparison that TestEightSchools describes.
func compareWithExact(t *testing.T, cfg plan.Config, r *local.Result) {
	t.Helper()
	var want map[string]exact
	text, err := os.ReadFile("testdata/eight_schools.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &want); err != nil {
		t.Fatal(err)
	}
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	if s.Draws != cfg.Draws || r.State != store.Done || len(s.Parameters) != len(want) {
		t.Fatalf("%d draws of %d parameters, state %s", s.Draws, len(s.Parameters), r.State)
	}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		w, ok := want[p.Name]
		if !ok {
			t.Errorf("%s is no parameter of eight schools", p.Name)
			continue
		}
		if !(p.RHat < 1.01) || !(p.ESSBulk > 400) || !(p.ESSTail > 400) {
			t.Errorf("%s: R-hat %.4f, ESS %.0f and %.0f: too bad to compare", p.Name, p.RHat, p.ESSBulk, p.ESSTail)
		}
		if z := (p.Mean - w.Mean) / p.MCSEMean; !(math.Abs(z) < 4) {
			t.Errorf("%s: mean %.4f, want %.4f: z = %.1f (seed %d)", p.Name, p.Mean, w.Mean, z, *cfg.Seed)
		}
		if z := (p.SD - w.SD) / p.MCSESD; !(math.Abs(z) < 4) {
			t.Errorf("%s: sd %.4f, want %.4f: z = %.1f (seed %d)", p.Name, p.SD, w.SD, z, *cfg.Seed)
		}
		checkShares(t, r.Draws, p, w)
	}
	if s.Divergences > int64(cfg.Chains*cfg.Draws/100) { // a quarter of that is usual
		t.Errorf("%d divergences", s.Divergences)
	}
}

// checkShares compares the shares of draws below the exact quantiles with 5 % and 95 %.
func checkShares(t *testing.T, d results.Draws, p *results.Parameter, w exact) {
	t.Helper()
	a, err := d.Site(p.Site, store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	element := slices.Index(store.FlatNames(a.Site()), p.Name)
	chains, err := a.Element(element)
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range []struct{ at, share float64 }{{w.Q5, 0.05}, {w.Q95, 0.95}} {
		below, n := 0.0, 0.0
		for _, chain := range chains {
			for _, x := range chain {
				if n++; x < q.at {
					below++
				}
			}
		}
		se := math.Sqrt(q.share * (1 - q.share) / p.ESSTail)
		if z := (below/n - q.share) / se; !(math.Abs(z) < 4) {
			t.Errorf("%s: %.4f of the draws are below the exact %g quantile: z = %.1f", p.Name, below/n, q.share, z)
		}
	}
}
