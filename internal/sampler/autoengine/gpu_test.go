package autoengine

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/pythonenv"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// withGPU pretends that the machine has a GPU. Its plugin, if it has one, does not load.
func withGPU(t *testing.T, hasPlugin bool) {
	t.Helper()
	if err := xla.Built(); err != nil {
		t.Skipf("skipped: this build has no XLA: %v", err)
	}
	was := hasGPU
	hasGPU = func() bool { return true }
	t.Cleanup(func() { hasGPU = was })
	for _, name := range append([]string{plugin.Variable, plugin.DirVariable, pythonenv.PathVariable}, pythonenv.PrefixVariables...) {
		t.Setenv(name, "")
	}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	if hasPlugin {
		path := filepath.Join(t.TempDir(), "xla_cuda_plugin.so")
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv(plugin.Variable, path)
	}
}

// TestUnusedGPU checks the reason in the plan, and that it is a notice too unless the user has chosen the engine.
func TestUnusedGPU(t *testing.T) {
	for _, c := range []struct {
		hasPlugin bool
		engine    string
		says      string
		change    func(*prepared.Sampler)
	}{
		{false, "auto", "run drey xla install cuda, or use a Python environment that has jax[cuda]", nil},
		{true, "auto", "the run is too short to repay compilation; --engine xla:cuda", nil},
		{true, "auto", "launching the kernels", func(p *prepared.Sampler) { p.Config.Draws = 1e9 }},
		{true, "auto", "the rows are summed in passes", func(p *prepared.Sampler) { p.Config.ShareRows = plan.Yes }},
		{true, "auto", "sequential solves", func(p *prepared.Sampler) {
			p.UsesMap, p.Facts.Maps[p.Attempt] = true, &plan.MapFit{LoopSteps: 1e6}
		}},
		{true, "wasm", "the engine wasm was given", nil},
	} {
		t.Run(c.says, func(t *testing.T) {
			withGPU(t, c.hasPlugin)
			cfg, said := plan.DefaultConfig(), ""
			cfg.Engine, cfg.Kernel, cfg.Chains, cfg.Notice = c.engine, "nuts", 4, func(line string) { said += line }
			p, err := prepared.New(cfg, pairModel(t))
			if err != nil {
				t.Fatal(err)
			}
			if c.change != nil {
				c.change(p)
			}
			if err := Choose(p); err != nil {
				t.Fatal(err)
			}
			recorded := slices.ContainsFunc(p.Record().Choices, func(x store.PlanChoice) bool { return x.Topic == "gpu" && strings.Contains(x.Reason, c.says) })
			if noticed := strings.Contains(said, "the GPU is unused: "+p.UnusedGPU); !recorded || noticed != (c.engine == "auto") {
				t.Errorf("the reason is %q, and the notices are %q", p.UnusedGPU, said)
			}
		})
	}
}

// logisticModel is a regression with an intercept and a slope.
func logisticModel(t *testing.T, rows int) modeldata.Model {
	t.Helper()
	x, y := make([]float64, rows), make([]float64, rows)
	for i := range x {
		x[i], y[i] = math.Sin(float64(i)), float64(i%3/2)
	}
	m, err := model.NewIn(model.F64, "m", func(k *model.Context, d struct{ X, Y tensor.Value }) {
		a, b := k.Sample("a", dist.Normal(0, 1)), k.Sample("b", dist.Normal(0, 1))
		k.Plate("row", rows).Observe("y", dist.BernoulliLogits(a.Add(d.X.Mul(b))), d.Y)
	}, model.Data{"x": x, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m}
}

// TestSlowGradientIsShared checks that a plugin does not keep wasm from sharing a slow gradient among its cores.
func TestSlowGradientIsShared(t *testing.T) {
	withGPU(t, true)
	cfg := plan.DefaultConfig()
	cfg.Kernel, cfg.Reduce, cfg.DryRun = "nuts", false, true
	p, err := prepared.New(cfg, logisticModel(t, 3_000_000))
	if err != nil {
		t.Fatal(err)
	}
	if q, err := forXLA(p); err != nil || p.Form != plan.SharedRows || q.Form != plan.InChains {
		t.Errorf("the plan for wasm has %s; XLA has another: %t (%v)", p.Form, q != p, err)
	}
}

// TestSecondPlan checks that a run whose chains share passes on wasm has its rows in the chains on XLA, under the same
// transport map, and that the trial can time both.
func TestSecondPlan(t *testing.T) {
	withGPU(t, true)
	cfg, said := plan.DefaultConfig(), ""
	cfg.Kernel, cfg.Chains, cfg.Draws, cfg.Seed = "split", 2, 100_000, new(uint64(1))
	cfg.Notice = func(line string) { said += line + "\n" }
	p, err := prepared.New(cfg, logisticModel(t, 100_000))
	if err != nil {
		t.Fatal(err)
	}
	q, err := forXLA(p)
	if err != nil {
		t.Fatal(err)
	}
	sameMap := q.UsesMap && slices.Equal(q.Config.Map.Text, p.Config.Map.Text)
	if p.Form != plan.SharedRows || q.Form != plan.InChains || q.Run.Surrogate != nil || !sameMap {
		t.Fatalf("the plans are %q and %q", p.Record().Summary, q.Record().Summary)
	}
	if err := Choose(p); err != nil || p.Form != plan.SharedRows || !strings.Contains(p.UnusedGPU, "xla:cuda cannot run this model here") {
		t.Errorf("with a plugin that does not load: %s, %q, %v", p.Form, p.UnusedGPU, err)
	}
	choice := &engineChoice{platform: "cuda", leapfrogs: 1, waits: -1} // XLA wins, whatever the times
	adopt(p, trySampler(p, movedTo(t, q, device{}), choice))
	timed := choice.wasmStep > 0 && choice.step.seconds > 0 && !math.IsInf(choice.wasmStep, 0)
	if !timed || !engines.Of(p.Engines.Main).Vectorises() || p.Form != plan.InChains || !strings.HasSuffix(said, prepared.PlanLabel+p.Record().Summary+"\n") {
		t.Errorf("after the trial: %s on %s, %+v, %q", p.Form, p.Engines.Main.Name(), choice, said)
	}
}

// TestSequentialModelGetsNoTrial has a long run of a recurrence, in which a device would launch a kernel for each time point.
func TestSequentialModelGetsNoTrial(t *testing.T) {
	withGPU(t, true)
	m, err := model.New("series", tensor.F64, func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 1))
		last, _ := tensor.ScanN([]tensor.Value{x}, nil, 5000, false, func(carry, _ []tensor.Value) (next, y []tensor.Value) {
			return []tensor.Value{carry[0].Tanh()}, nil
		})
		c.Factor("end", last[0])
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	cfg := plan.DefaultConfig()
	cfg.Kernel, cfg.Chains, cfg.Workers, cfg.Draws, cfg.DryRun = "nuts", 4, 1, 100_000, true
	p, err := prepared.New(cfg, modeldata.Model{Model: m})
	if err != nil {
		t.Fatal(err)
	}
	if err := Choose(p); err != nil || !strings.Contains(p.UnusedGPU, "launching the kernels") {
		t.Errorf("the reason is %q: %v", p.UnusedGPU, err)
	}
}
