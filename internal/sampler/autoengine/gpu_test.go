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
		draws     int
	}{
		{false, "auto", "run drey xla install cuda, or use a Python environment that has jax[cuda]", 1000},
		{true, "auto", "the run is too short to repay compilation; --engine xla:cuda", 1000},
		{true, "auto", "the run should take at least", 1e9},
		{true, "wasm", "the engine wasm was given", 1000},
	} {
		t.Run(c.says, func(t *testing.T) {
			withGPU(t, c.hasPlugin)
			cfg, said := plan.DefaultConfig(), ""
			cfg.Engine, cfg.Kernel, cfg.Draws, cfg.Notice = c.engine, "nuts", c.draws, func(line string) { said += line }
			p := prepare(t, cfg, pairModel(t))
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

// TestBrokenPlugin has a long run, which opens the plugin, and so finds that it does not load.
func TestBrokenPlugin(t *testing.T) {
	withGPU(t, true)
	cfg := plan.DefaultConfig()
	cfg.Kernel, cfg.Reduce, cfg.Workers, cfg.DryRun = "nuts", false, 2, true
	p := prepare(t, cfg, logisticModel(t, 3_000_000))
	if p.Form != plan.SharedRows || !strings.Contains(p.UnusedGPU, "xla:cuda cannot run this model here") {
		t.Errorf("the plan has %s, because %q", p.Form, p.UnusedGPU)
	}
}

// TestSecondPlan checks that a run whose chains share a slow gradient on wasm has its rows in the chains on XLA for CPUs.
func TestSecondPlan(t *testing.T) {
	withGPU(t, false)
	path := filepath.Join(t.TempDir(), "xla_cpu_plugin.so")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv(plugin.Variable, path)
	cfg := plan.DefaultConfig()
	cfg.Kernel, cfg.Reduce, cfg.DryRun = "nuts", false, true
	p, err := prepared.New(cfg, logisticModel(t, 3_000_000))
	if err != nil {
		t.Fatal(err)
	}
	if q, err := p.XLAPlan(); err != nil || p.Form != plan.SharedRows || q.Form != plan.InChains {
		t.Errorf("the plan for wasm has %s; XLA has another: %t (%v)", p.Form, q != p, err)
	}
}

// TestSequentialModelStaysOnWasm has a long run of a recurrence, in which a device would launch a kernel for each time point.
func TestSequentialModelStaysOnWasm(t *testing.T) {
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
	cfg.Kernel, cfg.Chains, cfg.Workers, cfg.Draws, cfg.DryRun = "nuts", 4, 1, 1_000_000, true
	if p := prepare(t, cfg, modeldata.Model{Model: m}); !strings.Contains(p.UnusedGPU, "the run should take at least") {
		t.Errorf("the reason is %q", p.UnusedGPU)
	}
}
