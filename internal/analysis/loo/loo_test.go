package loo_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// reference holds the values that testdata/reference.py computes for a run.
type reference struct {
	ELPD      float64 `json:"elpd_loo"`
	SE        float64
	P         float64   `json:"p_loo"`
	GoodK     float64   `json:"good_k"`
	Pointwise []float64 `json:"loo_i"`
	ParetoK   []float64 `json:"pareto_k"`
	WAIC      float64   `json:"elpd_waic"`
	WAICSE    float64   `json:"waic_se"`
	WAICP     float64   `json:"p_waic"`
	WAICI     []float64 `json:"waic_i"`
	Rank      int
	Diff      float64 `json:"elpd_diff"`
	DSE       float64
	PseudoBMA float64 `json:"pseudo_bma"`
}

func references(t *testing.T) map[string]reference {
	t.Helper()
	text, err := os.ReadFile("testdata/arviz.json")
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]reference{}
	if err := json.Unmarshal(text, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// estimate returns the estimate for a run in testdata.
func estimate(t *testing.T, run string) *loo.Estimate {
	t.Helper()
	dir := filepath.Join("testdata", run)
	d, err := results.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	s, err := loo.FromRun(dir, d.Run())
	if err != nil {
		t.Fatal(err)
	}
	e, err := s.Estimate(context.Background(), d, "")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func near(t *testing.T, what string, got, want float64) {
	t.Helper()
	if !(math.Abs(got-want) <= 1e-10*max(1, math.Abs(want))) {
		t.Errorf("%s: %v, ArviZ has %v", what, got, want)
	}
}

// TestArviZ checks that a run directory alone reproduces ArviZ's values for every unmasked observation.
func TestArviZ(t *testing.T) {
	names := []string{"counts", "dispersed", "effects"}
	all, estimates := references(t), []*loo.Estimate{}
	for _, name := range names {
		e, want := estimate(t, name), all[name]
		estimates = append(estimates, e)
		for _, c := range []struct {
			what      string
			got, want float64
		}{
			{"elpd_loo", e.LOO.ELPD, want.ELPD}, {"se", e.LOO.SE, want.SE}, {"p_loo", e.LOO.EffectiveParameters, want.P}, {"good_k", e.LOO.GoodK, want.GoodK},
			{"elpd_waic", e.WAIC.ELPD, want.WAIC}, {"se of waic", e.WAIC.SE, want.WAICSE}, {"p_waic", e.WAIC.EffectiveParameters, want.WAICP},
		} {
			near(t, name+" "+c.what, c.got, c.want)
		}
		if len(e.Elements) != 30 || len(want.Pointwise) != 30 {
			t.Fatalf("%s: %d observations, ArviZ has %d, want 30: two of 32 are masked", name, len(e.Elements), len(want.Pointwise))
		}
		for i, observation := range e.Names() {
			near(t, observation, e.LOO.Pointwise[i], want.Pointwise[i])
			near(t, "pareto_k of "+observation, e.LOO.ParetoK[i], want.ParetoK[i])
			near(t, "waic of "+observation, e.WAIC.Pointwise[i], want.WAICI[i])
		}
	}
	compared, err := loo.Compare(names, estimates)
	if err != nil {
		t.Fatal(err)
	}
	for i, name := range names {
		c, want := compared[i], all[name]
		if c.Rank != want.Rank {
			t.Errorf("%s has rank %d, want %d", name, c.Rank, want.Rank)
		}
		near(t, name+" elpd_diff", c.ELPDDiff, want.Diff)
		near(t, name+" dse", c.SEDiff, want.DSE)
		near(t, name+" pseudo-BMA", c.PseudoBMA, want.PseudoBMA)
	}
}

// TestWorstFirst checks that the observation with the largest pareto_k comes first, and keeps its index although masked
// observations precede it.
func TestWorstFirst(t *testing.T) {
	e := estimate(t, "counts")
	bad := e.HighParetoK()
	if len(bad) < 2 || e.Names()[bad[0]] != "hires[13]" || e.Observed[e.Elements[bad[0]]] != 57 {
		t.Errorf("%v", bad)
	}
	for i := range bad[1:] {
		if e.LOO.ParetoK[bad[i]] < e.LOO.ParetoK[bad[i+1]] {
			t.Errorf("%v before %v", e.LOO.ParetoK[bad[i]], e.LOO.ParetoK[bad[i+1]])
		}
	}
}

type twoSites struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

// sampled samples a model and returns its estimate.
func sampled(t *testing.T, y []float64, site string) (*loo.Estimate, error) {
	t.Helper()
	m, err := model.New("m", tensor.F32, func(c *model.Context, d twoSites) {
		mu := c.Sample("mu", dist.Normal(0, 1))
		c.Observe("x", dist.Normal(mu, 1), d.X)
		c.Plate("city", len(y), model.Coords([]string{"Graz", "Linz"}[:len(y)]...)).Observe("y", dist.Normal(mu, 1), d.Y)
	}, model.Data{"x": []float64{0.1, 0.2}, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	cfg, seed := plan.DefaultConfig(), uint64(1)
	cfg.Seed, cfg.Engine, cfg.Chains, cfg.Warmup, cfg.Draws = &seed, engines.Wasm, 1, 100, 100
	r, err := local.Run(context.Background(), cfg, modeldata.Model{Model: m}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := loo.FromModel(modeldata.Model{Model: m}, r.Draws.Run())
	if err != nil {
		t.Fatal(err)
	}
	return s.Estimate(context.Background(), r.Draws, site)
}

// TestUnlike checks that errors name what cannot be compared, and list the sites to choose from.
func TestUnlike(t *testing.T) {
	if _, err := sampled(t, []float64{1}, ""); err == nil || !strings.Contains(err.Error(), "observes x, y") {
		t.Errorf("%v", err)
	}
	if _, err := sampled(t, []float64{1}, "z"); err == nil || !strings.Contains(err.Error(), `"z"`) {
		t.Errorf("%v", err)
	}
	of := func(y ...float64) *loo.Estimate {
		e, err := sampled(t, y, "y")
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	first := of(0.1, 0.7)
	for _, c := range []struct {
		other *loo.Estimate
		want  string
	}{
		{of(0.1, 0.7), ""}, {of(0.1), "differ: 2 (y) and 1 (y); gp.Marginal and MultivariateNormal count a whole vector as one"}, {of(0.1, 0.8), "y[Linz] = 0.7"}, {estimate(t, "counts"), "30 (hires)"},
	} {
		_, err := loo.Compare([]string{"a", "b"}, []*loo.Estimate{first, c.other})
		if (err == nil) != (c.want == "") || err != nil && !(strings.Contains(err.Error(), c.want) && strings.Contains(err.Error(), "a and b")) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}

// TestChanged checks that modified run files are rejected with an error that names them.
func TestChanged(t *testing.T) {
	for _, name := range []string{"log-likelihood.json", "data.arrow"} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS("testdata/counts")); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if name == "data.arrow" { // change a value in its only float64 column
			at := bytes.Index(text, binary.LittleEndian.AppendUint64(nil, math.Float64bits(57)))
			text[at+7]++
		} else {
			text = bytes.Replace(text, []byte("stablehlo.add"), []byte("stablehlo.subtract"), 1)
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		run, err := store.ReadRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := loo.FromRun(dir, run); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("%s was changed: %v", name, err)
		}
	}
}
