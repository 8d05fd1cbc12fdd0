package prepared

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// underSMC returns the plan of a model without data.
func underSMC(t *testing.T, fn func(*model.Context, struct{}), change func(*plan.Config)) (*Sampler, error) {
	t.Helper()
	m, err := model.NewIn(model.F64, "m", fn, nil)
	if err != nil {
		t.Fatal(err)
	}
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel = "wasm", "smc"
	change(&cfg)
	return New(cfg, modeldata.Model{Model: m})
}

// TestReference checks that the reference follows narrow priors, covers a minor mode, and falls back to the wide one
// for a vague prior, even one whose draws underflow.
func TestReference(t *testing.T) {
	p, err := underSMC(t, func(c *model.Context, _ struct{}) {
		c.Sample("child", dist.Normal(c.Sample("far", dist.Normal(500, 3)), 4))
		c.Sample("rate", dist.LogNormal(-2, 0.1))
		c.Sample("light", dist.MixtureSameFamily(dist.Categorical([]float64{0.99, 0.01}), dist.Normal([]float64{0, 24}, 0.1)))
		c.Sample("vague", dist.Normal(3, 1000))
		c.Sample("precision", dist.Gamma(0.001, 0.001))
	}, func(*plan.Config) {})
	if err != nil || p.Config.Reference != plan.FromPrior {
		t.Fatal(p, err)
	}
	r := p.Run.Manifest.Reference
	for i, want := range [][2]float64{{500, 3}, {500, 5}, {-2, 0.1}, {0, 8}, {0, 10}, {0, 10}} {
		// The mean of 1,000 draws is accurate to 0.03 standard deviations, and one draw beyond four of them widens the
		// reference by a third to a half.
		if math.Abs(r.Mean[i]-want[0]) > 0.15*want[1] || r.SD[i] < 0.9*want[1] || r.SD[i] > 1.6*want[1] {
			t.Errorf("element %d: %.4g ± %.3g, want %v", i, r.Mean[i], r.SD[i], want)
		}
	}
}

// TestWideReference checks that particles start from the wide reference if they must, if the user asks, and in runs
// stored before the setting existed.
func TestWideReference(t *testing.T) {
	proper := func(c *model.Context, _ struct{}) { c.Sample("y", dist.Normal(c.Sample("x", dist.Normal(0, 1)), 1)) }
	flat := func(c *model.Context, _ struct{}) {
		c.Factor("f", c.Sample("x", dist.ImproperUniform(dist.Real, nil, nil)).Square().Neg())
	}
	for name, c := range map[string]struct {
		fn     func(*model.Context, struct{})
		change func(*plan.Config)
		why    string // the reason for rejecting the prior
	}{
		"flat":  {flat, func(*plan.Config) {}, "improper"},
		"turns": {proper, func(c *plan.Config) { c.Gibbs = "slice: x" }, "Gibbs composition"},
		"asked": {proper, func(c *plan.Config) { c.Reference = plan.FromWide }, ""},
		"stored": {proper, func(c *plan.Config) { // by a release without the setting
			c.Kernel, c.Stored = "smc", true
			settings.Migrate(&c.Settings)
		}, ""},
	} {
		if p, err := underSMC(t, c.fn, c.change); err != nil || p.Run.Manifest.Reference != nil || p.Config.Reference == plan.FromPrior {
			t.Errorf("%s: the reference is not the wide one: %v", name, err)
		}
		if c.why == "" {
			continue
		}
		_, err := underSMC(t, c.fn, func(cfg *plan.Config) {
			c.change(cfg)
			cfg.Reference = plan.FromPrior
		})
		if err == nil || !strings.Contains(err.Error(), c.why) {
			t.Errorf("%s: with the prior asked for: %v", name, err)
		}
	}
}
