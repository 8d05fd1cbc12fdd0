package modes

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

func compile(program string) modeldata.Model {
	return modeldata.Model{Model: must(must(stan.Read(program, nil)).Function().New(model.F64, "target", nil))}
}

// mixture returns a model in which a share of x comes from a component, a log density, and the rest is standard normal.
func mixture(share float64, component string) modeldata.Model {
	return compile(fmt.Sprintf(`parameters { vector[2] x; }
		model { target += log_mix(%g, %s, normal_lpdf(x | 0, 1)); }`, share, component))
}

func configFor(kernel string, chains int) plan.Config {
	cfg := plan.DefaultConfig()
	cfg.Engine = "wasm"
	cfg.Kernel = kernel
	cfg.Chains = chains
	cfg.Draws = 50
	cfg.Seed = new(uint64(1))
	return cfg
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// TestWarmupModesReachAudit: the run records the modes of its warmup, and the audit weighs them. With 1,200 parameters the
// decision is too large for the coordinator's log.
func TestWarmupModesReachAudit(t *testing.T) {
	for _, c := range []struct {
		unrelated int
		logMass   float64
		verdict   string
		status    results.Status
	}{
		{1, -1, store.WarmupModesConsidered, results.Failed},
		{1, -12, store.WarmupModesNegligible, results.Passed},
		{1200, -1, store.WarmupModesConsidered, results.Failed},
	} {
		m := compile(fmt.Sprintf(`parameters { real m; vector[30] z; vector[%d] u; }
			model {
				real s = m > 0 ? 0.0002 : 0.1;
				target += normal_lpdf(abs(m) | 1, 0.05) + normal_lpdf(z | 0, s) + (m > 0 ? 0 : %g);
				u ~ std_normal();
			}`, c.unrelated, c.logMass))
		check := func(d results.Draws) error {
			s := must(results.Summarise(d, 0.9))
			if s.Run.ModeSearch.Warmup != c.verdict || s.ModesOutcome().Status != c.status {
				t.Errorf("%+v: search %+v, warmup %+v, outcome %+v", c, s.Run.ModeSearch, s.Lockstep, s.ModesOutcome())
			}
			return nil
		}
		cfg := configFor("lockstep", 16)
		// Otherwise no chain would start in a mode that the audit knows to be negligible.
		starts := slices.Repeat([]string{`{"m": 1}`, `{"m": -1}`}, cfg.Chains/2)
		cfg.Init.Text = []byte("[" + strings.Join(starts, ",") + "]")
		if c.unrelated == 1 {
			if err := local.RunSeeds(t.Context(), cfg, m, []uint64{2}, check); err != nil {
				t.Fatal(err)
			}
		}
		cfg.Dir = t.TempDir()
		r := must(local.Run(t.Context(), cfg, m, nil))
		check(r.Draws)
		r.Draws.Close()
	}
}

// TestAuditOfWarmupModes gives the audit a mode that none of its starts reaches, as for a run fetched from a cluster.
func TestAuditOfWarmupModes(t *testing.T) {
	const far = "normal_lpdf(x | 300, 0.1)"
	origin, there := []float64{0, 0}, []float64{300, 300}
	for name, c := range map[string]struct {
		share     float64
		component string
		positions [][]float64
		verdict   string
		logRatio  float64 // of the mode that is named; NaN for none
	}{
		"lighter":         {0.2, far, [][]float64{origin, there}, store.WarmupModesConsidered, math.Log(0.25)},
		"negligible":      {1e-4, far, [][]float64{origin, there}, store.WarmupModesNegligible, math.Log(1e-4)},
		"moved there":     {0.9999, far, [][]float64{there}, store.WarmupModesNegligible, math.Log(1e-4)},
		"moved in error":  {1e-4, far, [][]float64{there}, store.WarmupModesConsidered, math.Log(1e-4)},
		"without optimum": {0.2, "normal_lpdf(x | 0, 100)", [][]float64{origin, {1, -1}}, store.WarmupModesConsidered, math.NaN()},
	} {
		p := must(prepared.Unplanned(configFor("lockstep", 16), mixture(c.share, c.component)))
		fromPilot := store.OtherMode{LogMassRatio: -20, Parameters: []store.ModeParameter{{Site: "x", Value: -50}}}
		run := &store.Run{Warmup: &store.Warmed{}, ModeSearch: &store.ModeSearch{Others: []store.OtherMode{fromPilot}}}
		for _, position := range c.positions {
			run.Warmup.Modes = append(run.Warmup.Modes, store.WarmupMode{Position: position, LogMassRatio: -8})
		}
		got := must(p.AuditWarmup(t.Context(), run))
		named := len(got.Others) == 2 && math.Abs(float64(got.Others[0].LogMassRatio)-c.logRatio) < 0.05
		if math.IsNaN(c.logRatio) {
			named = len(got.Others) == 1
		}
		if !named || got.Warmup != c.verdict || !reflect.DeepEqual(got.Others[len(got.Others)-1], fromPilot) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestPlateauIsNotDismissed: the plateau at small scales has 1 % of the mass, and an optimum of negligible mass.
func TestPlateauIsNotDismissed(t *testing.T) {
	m := compile(`parameters { real<lower=0> tau; vector[8] z; }
		model {
			tau ~ gamma(0.05, 0.05);
			z ~ std_normal();
			2.3 * [-1.534, -0.887, -0.489, -0.157, 0.157, 0.489, 0.887, 1.534] ~ normal(tau * z, 1);
		}`)
	r := must(local.Run(t.Context(), configFor("lockstep", 16), m, nil))
	defer r.Draws.Close()
	if search := r.Draws.Run().ModeSearch; search.Warmup != store.WarmupModesConsidered {
		t.Errorf("%+v", search)
	}
}

// TestJumpsShareModesWithAudit: whichever search finds a mode, the record names it and the chains jump to it, also when the
// run is resumed.
func TestJumpsShareModesWithAudit(t *testing.T) {
	for name, c := range map[string]struct {
		component  string
		jumpStarts int
	}{
		"far along an axis":    {"normal_lpdf(x | [150, 0]', 1)", 1},
		"within the reference": {"normal_lpdf(x | 15, 0.5)", 0},
	} {
		m := mixture(0.3, c.component)
		p := must(prepared.New(configFor("tempering", 1), m))
		run := must(p.Outline())
		if len(p.Run.Manifest.Modes) != 2 || len(run.ModeSearch.Others) != 1 || len(run.JumpStarts) != c.jumpStarts {
			t.Errorf("%s: %d proposals, starts %v, search %+v", name, len(p.Run.Manifest.Modes), run.JumpStarts, run.ModeSearch)
		}
		if resumed := must(prepared.New(plan.ConfigOf(&run), m)); !reflect.DeepEqual(resumed.Run.Manifest.Modes, p.Run.Manifest.Modes) {
			t.Errorf("%s: a resumed run has other proposals", name)
		}
	}
}

// TestJumpsKeepWhatAuditMerges: the audit reports each element's modes one at a time, and merges optima within three standard
// deviations. The chains need a proposal for every one, which is why package jumps has a search of its own (ADR 0114).
func TestJumpsKeepWhatAuditMerges(t *testing.T) {
	corners := compile(`parameters { vector[4] x; }
		model { for (i in 1:4) target += log_mix(0.3, normal_lpdf(x[i] | -3, 0.2), normal_lpdf(x[i] | 3, 0.2)); }`)
	for name, c := range map[string]struct {
		model modeldata.Model
		want  int
	}{
		"combinations of elements": {corners, 16},
		"a spike on a flank":       {mixture(0.3, "normal_lpdf(x | 1, 0.05)"), 2},
	} {
		p := must(prepared.New(configFor("tempering", 1), c.model))
		if got := len(p.Run.Manifest.Modes); got != c.want {
			t.Errorf("%s: %d proposals, want %d", name, got, c.want)
		}
	}
}
