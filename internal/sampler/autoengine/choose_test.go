package autoengine

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestWinner checks which runs get a trial of XLA's sampler, on realistic times of gradients.
func TestWinner(t *testing.T) {
	leapfrogs := func(chains, transitions float64) float64 { return plan.TypicalSteps * chains * transitions }
	for name, w := range map[string]struct {
		engineChoice
		width int
		says  string
	}{
		"a short run":                  {engineChoice{leapfrogs: leapfrogs(4, 2000), xlaOverhead: 2e-6, wasm: 0.2e-6}, 0, "a gradient takes 200 ns per chain on wasm and the run about 11.2 ms"},
		"many chains of a small model": {engineChoice{leapfrogs: leapfrogs(10_000, 2000), xlaOverhead: 2e-6, wasm: 0.1e-6}, 0, "not finish sooner"},
		"64 chains of a large dense one": {
			engineChoice{leapfrogs: leapfrogs(64, 2000), xlaOverhead: 11e-6, wasm: 250e-6, pack: packSpeed{64, 95e-6}},
			64, "",
		},
		"four of it": {engineChoice{leapfrogs: leapfrogs(4, 2000), xlaOverhead: 11e-6, wasm: 250e-6, pack: packSpeed{2, 300e-6}}, 0, "xla:cpu in packs of 2"},
		"a small Gaussian process": {
			engineChoice{leapfrogs: leapfrogs(4, 2000), xlaOverhead: 1e-6, wasm: 200e-6, minRatio: 0.85}, 0, "and the run about 11.2 s: XLA would not finish sooner",
		},
		"a warmup in which chains wait for each other": {
			engineChoice{leapfrogs: leapfrogs(64, 2000), waits: leapfrogs(64, 2000), wasm: 250e-6, pack: packSpeed{64, 120e-6}}, 0, "xla:cpu in packs of 64",
		},
		"nearly a tie":         {engineChoice{leapfrogs: leapfrogs(64, 2000), wasm: 250e-6, pack: packSpeed{64, 224e-6}}, 0, "xla:cpu in packs of 64"},
		"what compiling costs": {engineChoice{leapfrogs: leapfrogs(4, 2000), wasm: 30e-6, pack: packSpeed{4, 10e-6}}, 0, "not finish sooner"},
	} {
		width, why := w.pack.width, ""
		if w.hopeless() || !w.xlaFaster(w.pack.seconds) {
			width, why = 0, w.whyWasm()
		}
		if width != w.width || !strings.Contains(why, w.says) {
			t.Errorf("%s: packs of %d, %q; want %d, %q", name, width, why, w.width, w.says)
		}
	}
}

func pair(c *model.Context, _ struct{}) {
	c.Plate("n", 2).Sample("x", dist.Normal(0, 1))
}

func pairModel(t *testing.T) modeldata.Model {
	t.Helper()
	m, err := model.New("pair", model.F64.Float(), pair, nil)
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m}
}

func prepare(t *testing.T, cfg plan.Config, m modeldata.Model) *prepared.Sampler {
	t.Helper()
	p, err := Prepare(cfg, m, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// auto plans a run of a small model with engines.Auto and returns the notices.
func auto(t *testing.T) (engine string, notices []string) {
	t.Helper()
	t.Setenv("CUDA_VISIBLE_DEVICES", "") // an unused GPU has a notice
	cfg := plan.DefaultConfig()
	cfg.Warmup, cfg.Draws = 50, 50
	cfg.Notice = func(line string) { notices = append(notices, line) }
	run, _, err := prepare(t, cfg, pairModel(t)).Describe()
	if err != nil {
		t.Fatal(err)
	}
	return run.Settings.Engine, notices
}

// TestAutoWithoutPlugin checks that nothing is measured or reported if there is no choice.
func TestAutoWithoutPlugin(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv(plugin.Variable, "")
	t.Setenv(plugin.DirVariable, "")
	if engine, notices := auto(t); engine != engines.Wasm || len(notices) > 0 {
		t.Errorf("%s, told %q", engine, notices)
	}
}

// TestAutoWithXLA checks that a run that would finish before XLA compiles uses wasm, without a notice, and that run.json
// names the chosen engine.
func TestAutoWithXLA(t *testing.T) {
	if _, ok := engines.BestPlatform(); !ok {
		require.Skip(t, "xla", "no XLA plugin is installed; make test-xla installs one")
	}
	if engine, notices := auto(t); engine != engines.Wasm || len(notices) != 0 {
		t.Errorf("%s, told %q", engine, notices)
	}
	cfg := plan.DefaultConfig()
	cfg.Chains = 7
	p, err := prepared.New(cfg, pairModel(t))
	if err != nil {
		t.Fatal(err)
	}
	c := engineChoice{wasm: 1}
	eng, err := engines.Open(xla.Prefix+"cpu", 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := measure(p, eng, &c); err != nil {
		t.Fatal(err)
	}
	if c.pack.width != 7 || !(c.pack.seconds > 0) {
		t.Errorf("measured %+v", c.pack)
	}
	p.Config.Batch = 3
	adopt(p, engineVerdict{onXLA: p.On(eng)})
	run, _, err := p.Describe()
	if err != nil {
		t.Fatal(err)
	}
	if s := run.Settings; s.Engine != xla.Prefix+"cpu" || s.Batch != 3 || p.Chain.Batch != 3 || run.Versions.CodeGenerator != version.Of(p.Engines.Main).CodeGenerator {
		t.Errorf("recorded: %+v", s)
	}
	if again := plan.ConfigOf(&run); again.Engine != xla.Prefix+"cpu" || again.Batch != 3 {
		t.Errorf("gone on with: %s in packs of %d", again.Engine, again.Batch)
	}
}
