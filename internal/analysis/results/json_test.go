package results_test

import (
	"context"
	"encoding/json"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestSummaryJSON checks that the JSON has the documented fields, that non-finite numbers are null, and that an
// auxiliary site appears if --save names it.
func TestSummaryJSON(t *testing.T) {
	cfg := localtest.Short(1)
	cfg.Chains, cfg.Save = 1, []string{"mu", "theta_base"}
	r, err := local.Run(context.Background(), cfg, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	var got struct {
		Model                  string
		Chains, Warmup, Draws  int
		Seed                   uint64
		Engine, Precision      string
		Divergences, Leapfrogs *int64
		WarmupLeapfrogs        *int64 `json:"warmup_leapfrogs"`
		Seconds                map[string]*float64
		EBFMI                  []*float64
		Parameters             map[string]map[string]*float64
	}
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	if got.Model != "eight-schools" || got.Chains != 1 || got.Warmup != 150 || got.Draws != 120 || got.Seed != 1 || got.Engine != "wasm" || got.Precision != "f64" ||
		got.Divergences == nil || *got.Leapfrogs < 120 || *got.WarmupLeapfrogs < 150 || len(got.EBFMI) != 1 || len(got.Parameters) != 9 {
		t.Errorf("%s", text)
	}
	for _, name := range []string{"trace", "compile", "warmup", "sampling", "total"} {
		if got.Seconds[name] == nil || *got.Seconds[name] <= 0 {
			t.Errorf("seconds %v", got.Seconds)
		}
	}
	p := got.Parameters["theta_base[7]"]
	if len(p) != 11 || p["r_hat"] != nil || p["q5"] == nil || p["ess_bulk"] == nil {
		t.Errorf("theta_base[7]: %v", p)
	}
	least := s.MinESS()
	s.Parameters = append(s.Parameters, results.Parameter{Summary: diag.Summary{SD: 0, ESSBulk: 1}}, results.Parameter{Summary: diag.Summary{SD: 1, ESSBulk: math.NaN()}})
	if !(least > 1) || s.MinESS() != least {
		t.Errorf("smallest ESS %v, with a constant and a parameter without one %v", least, s.MinESS())
	}
}
