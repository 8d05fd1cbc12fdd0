package results_test

import (
	"encoding/json"
	"slices"
	"sort"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestDivergencesGather checks that the summary of a centred funnel locates the divergences in its neck and counts them
// as the draws do, and that run.json records the pooled warmup.
func TestDivergencesGather(t *testing.T) {
	cfg := localtest.Short(11)
	cfg.Chains, cfg.Warmup = 18, 450
	cfg.Metric = plan.MetricDefault // puts the divergences in the neck for any seed; a dense metric also has some at the wide end
	cfg.Dir, cfg.Draws, cfg.HalveSteps, cfg.Kernel = t.TempDir(), 400, plan.No, "nuts"
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, _ struct{}) {
		scale := c.Sample("log_scale", dist.Normal(0, 3))
		c.Plate("i", 6).Sample("x", dist.Normal(0, scale.Mul(0.5).Exp()))
	}, nil)}
	r, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	gathered := s.DivergenceClusters()
	if len(gathered) == 0 || gathered[0].Name != "log_scale" || gathered[0].DivergenceStarts.Low <= gathered[0].DivergenceStarts.High {
		t.Fatalf("%d divergences gather at %v", s.Divergences, gathered)
	}
	low, count := 0, 0
	diverging, scale := stat(t, r.Draws, "diverging"), site(t, r.Draws, "log_scale")
	all := slices.Sorted(slices.Values(slices.Concat(scale...)))
	for c := range diverging {
		for d := 1; d < len(diverging[c]); d++ {
			if diverging[c][d] == 0 {
				continue
			}
			count++
			x := scale[c][d-1]
			from, _ := slices.BinarySearch(all, x)
			to := sort.Search(len(all), func(i int) bool { return all[i] > x })
			if 10*(from+to) < 2*len(all) { // a chain that is stuck has many equal draws
				low++
			}
		}
	}
	if got := gathered[0].DivergenceStarts; got.Count != count || got.Low != low {
		t.Errorf("%+v, and %d of %d by hand", got, low, count)
	}
	var text struct {
		Places []struct {
			Parameter   string
			Divergences int
			Low         int `json:"below_q10"`
		} `json:"divergence_places"`
		Transitions int     `json:"warmup_transitions"`
		Rate        float64 `json:"ess_per_second"`
	}
	raw, err := json.Marshal(s)
	if err == nil {
		err = json.Unmarshal(raw, &text)
	}
	if err != nil || len(text.Places) != len(gathered) || text.Places[0].Parameter != "log_scale" || text.Places[0].Low != gathered[0].DivergenceStarts.Low {
		t.Errorf("as JSON %+v, %v", text, err)
	}
	if w := s.Run.Warmup; w == nil || w.Transitions < 100 || w.Transitions > cfg.Warmup || text.Transitions != w.Transitions {
		t.Errorf("warmup went %+v, as JSON %d", w, text.Transitions)
	}
	if rate := s.MinESS() / float64(s.Run.Seconds.Sampling); text.Rate != rate || !(rate > 0) {
		t.Errorf("%v effective draws a second, want %v", text.Rate, rate)
	}
}

func stat(t *testing.T, d results.Draws, name string) [][]float64 {
	t.Helper()
	return element(t)(d.Stat(name, store.Sampling))
}

func site(t *testing.T, d results.Draws, name string) [][]float64 {
	t.Helper()
	return element(t)(d.Site(name, store.Sampling))
}

// element returns a callback that collects the draws of a scalar array.
func element(t *testing.T) func(results.Array, error) [][]float64 {
	return func(a results.Array, err error) [][]float64 {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		out, err := a.Element(0)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
}
