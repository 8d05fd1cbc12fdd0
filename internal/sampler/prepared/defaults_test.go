package prepared

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
)

// TestDefaultTargetAccept checks each rule for the target acceptance rate, the reason that the run records, and that a
// given value wins.
func TestDefaultTargetAccept(t *testing.T) {
	for _, c := range []struct {
		kernel, metric string
		funnel         bool
		rows           int
		given, want    float64
		shortens       bool
		reason         string
	}{
		{"hmcecs", plan.MetricAuto, false, 1000, 0, 0.6, false, "nearly Gaussian"},
		{"hmcecs", plan.MetricAuto, false, 999, 0, 0.9, false, "kernel's own"},
		{"hmcecs", plan.MetricAuto, false, 1000, 0.8, 0.8, false, ""},
		{"surrogate", plan.MetricAuto, false, 1000, 0, 0.9, true, "kernel's own"},
		{"nuts", plan.MetricAuto, false, 10, 0, 0.8, true, "Stan's target"},
		{"nuts", "diag", false, 10, 0, 0.9, true, "kernel's own"},
		{"nuts", plan.MetricAuto, true, 10, 0, 0.95, false, "funnel"},
		{"nuts", plan.MetricAuto, true, 10, 0.7, 0.7, false, ""},
		{"hmc", plan.MetricAuto, true, 10, 0, 0.9, true, "kernel's own"},
		{plan.KernelAuto, plan.MetricAuto, true, 10, 0, 0.95, false, "funnel"},
	} {
		cfg := plan.DefaultConfig()
		cfg.Kernel, cfg.Metric, cfg.Funnel, cfg.TargetAccept = c.kernel, c.metric, c.funnel, c.given
		run, err := ofLevels(t, cfg, c.rows, 1).Outline()
		if err != nil {
			t.Fatal(err)
		}
		s, reason := run.Settings, run.Defaults["target_accept"]
		if s.TargetAccept != c.want || s.ShortenSteps != c.shortens || !strings.Contains(reason, c.reason) || (reason == "") != (c.reason == "") {
			t.Errorf("%+v: target %v, shortens %v, because %q", c, s.TargetAccept, s.ShortenSteps, reason)
		}
	}
}

// TestManyGroupsLeaveTheTargetToWarmup checks the number of groups from which a possible funnel is not assumed.
func TestManyGroupsLeaveTheTargetToWarmup(t *testing.T) {
	for levels, want := range map[int]float64{199: 0.95, 200: 0.8} {
		cfg := plan.DefaultConfig()
		cfg.Funnel, cfg.Kernel = true, "nuts"
		if c := ofLevels(t, cfg, 1000, levels).Config; c.TargetAccept != want || c.ShortenSteps != (want == 0.8) {
			t.Errorf("%d groups: target %v, want %v; shortens %v", levels, c.TargetAccept, want, c.ShortenSteps)
		}
	}
}

// TestStoredSettingsAreFinal checks that resuming a run resolves nothing again, even where its settings are zero.
func TestStoredSettingsAreFinal(t *testing.T) {
	cfg := plan.DefaultConfig()
	cfg.Kernel = "surrogate"
	run, err := ofLevels(t, cfg, 1000, 1).Outline()
	if err != nil {
		t.Fatal(err)
	}
	run.Settings.Transitions, run.Settings.ShortenSteps = 0, false
	if c := ofLevels(t, plan.ConfigOf(&run), 1000, 1).Chain; c.Transitions != 0 || c.ShortenSteps {
		t.Errorf("the run resumes with %d transitions, and ShortenSteps %v", c.Transitions, c.ShortenSteps)
	}
}

// TestReasons checks that a run records a reason for each default that it uses, and none for a setting that it was given
// or does not have.
func TestReasons(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*plan.Config)
		want   map[string]string // a part of the reason, by key; "" if there must be none
	}{
		"nuts":  {func(*plan.Config) {}, map[string]string{"batch": "caches", "engine": "", "walkers": "", "guide": "", "subsample": ""}},
		"given": {func(c *plan.Config) { c.Kernel, c.Batch, c.Walkers = "aies", 2, 20 }, map[string]string{"batch": "", "walkers": ""}},
		"auto":  {func(c *plan.Config) { c.Kernel = plan.KernelAuto }, map[string]string{"kernel": "transport map"}},
		"aies":  {func(c *plan.Config) { c.Kernel = "aies" }, map[string]string{"walkers": "4 per parameter", "replicas": ""}},
		"ecs":   {func(c *plan.Config) { c.Kernel = "hmcecs" }, map[string]string{"subsample": "largest plate"}},
		"gibbs": {func(c *plan.Config) { c.Gibbs, c.TargetAccept = "hmc: b", 0.97 }, map[string]string{"gibbs": "hmc has the target acceptance rate 0.97"}},
		"fit": {func(c *plan.Config) { c.Settings = c.Fitting() },
			map[string]string{"guide": "mean-field", "optimiser": "Adam", "paths": "", "params": ""}},
	} {
		cfg := plan.DefaultConfig()
		c.change(&cfg)
		reasons := ofLevels(t, cfg, 100, 1).Reasons
		for key, want := range c.want {
			if got := reasons[key]; !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("%s: the reason for %s is %q, want %q", name, key, got, want)
			}
		}
	}
}

// TestSizeHelp checks the descriptions of sizes against the packages that compute them.
func TestSizeHelp(t *testing.T) {
	help := func(name string) string {
		return strings.ReplaceAll(plan.DescribeDefault(settings.Lookup(name), ""), ",", "")
	}
	if want := fmt.Sprintf(" %d rows", surrogate.DefaultRows); !strings.Contains(help("subsample"), want) {
		t.Errorf("the help says %q, want %q in it", help("subsample"), want)
	}
	perRoot := (chain.DefaultReplicas(100) - chain.DefaultReplicas(0)) / 10
	if want := fmt.Sprintf("+ %d√", perRoot); !strings.Contains(help("replicas"), want) {
		t.Errorf("the help says %q, want %q in it", help("replicas"), want)
	}
}

// TestFitHelp checks the descriptions of a fit's defaults against the values that package svi chooses.
func TestFitHelp(t *testing.T) {
	manifest := &ofLevels(t, plan.DefaultConfig(), 10, 2).Bundle.Manifest
	for guide, formats := range map[string]map[string]string{
		"normal": {
			"importance": "%s;", "guide-start": "%s;", "optimiser": "%s;", "learning-rate": "%s;", "schedule": "%s;",
			"loss": "%s for normal", "particles": "%s;",
		},
		"iaf":        {"flows": "%s for iaf", "hidden": "%s to 64 for iaf", "learning-rate": "%s for flows"},
		"bnaf":       {"flows": "%s for bnaf", "hidden": "%s for bnaf"},
		"coupling":   {"hidden": "%s for coupling", "optimiser": "%s for coupling"},
		"pathfinder": {"paths": "%s", "particles": "%s for pathfinder", "optimiser": "%s for delta, laplace and pathfinder"},
		"dais":       {"annealing": "%s"},
		"stein":      {"particles": "%s for stein"},
		"svgd":       {"particles": "%s for svgd"},
	} {
		c, err := svi.Config{Guide: guide}.Complete(manifest, false)
		if err != nil {
			t.Fatal(err)
		}
		values := settings.Settings{Kernels: settings.Kernels{Fit: settings.Fit(c)}}.Texts()
		for name, format := range formats {
			help, want := plan.DescribeDefault(settings.Lookup(name), settings.FitKernel), fmt.Sprintf(format, values[name])
			if !strings.Contains(help, want) {
				t.Errorf("%s of %s: the help says %q, want %q in it", name, guide, help, want)
			}
		}
	}
}
