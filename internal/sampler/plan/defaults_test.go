package plan

import (
	"strings"
	"testing"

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
		{"hmcecs", MetricAuto, false, 1000, 0, 0.6, false, "nearly Gaussian"},
		{"hmcecs", MetricAuto, false, 999, 0, 0.9, false, "kernel's own"},
		{"hmcecs", MetricAuto, false, 1000, 0.8, 0.8, false, ""},
		{"surrogate", MetricAuto, false, 1000, 0, 0.9, true, "kernel's own"},
		{"nuts", MetricAuto, false, 10, 0, 0.8, true, "Stan's target"},
		{"nuts", "diag", false, 10, 0, 0.9, true, "kernel's own"},
		{"nuts", MetricAuto, true, 10, 0, 0.95, false, "funnel"},
		{"nuts", MetricAuto, true, 10, 0.7, 0.7, false, ""},
		{"hmc", MetricAuto, true, 10, 0, 0.9, true, "kernel's own"},
		{KernelAuto, MetricAuto, true, 10, 0, 0.8, true, "Stan's target"},
	} {
		cfg := DefaultConfig()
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

// TestStoredSettingsAreFinal checks that resuming a run resolves nothing again, even where its settings are zero.
func TestStoredSettingsAreFinal(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Kernel = "surrogate"
	run, err := ofLevels(t, cfg, 1000, 1).Outline()
	if err != nil {
		t.Fatal(err)
	}
	run.Settings.Transitions, run.Settings.ShortenSteps = 0, false
	if c := ofLevels(t, ConfigOf(&run), 1000, 1).Chain; c.Transitions != 0 || c.ShortenSteps {
		t.Errorf("the run resumes with %d transitions, and ShortenSteps %v", c.Transitions, c.ShortenSteps)
	}
}

// TestRulesAreDocumented checks that every rule of a setting with a flag has a reason, and describes its condition.
func TestRulesAreDocumented(t *testing.T) {
	for _, d := range defaults {
		for i, r := range d.rules {
			if settings.Lookup(d.setting).Help != "" && (r.why == "" || (r.when == "") != (r.applies == nil)) {
				t.Errorf("rule %d of %s lacks a reason or a description", i, d.setting)
			}
		}
	}
	target := settings.Lookup("target-accept")
	for kernel, want := range map[string]string{"mala": "0.574", "hmcecs": "0.6 with 1000 or more rows per parameter; otherwise 0.9"} {
		if got := DescribeDefault(target, kernel); got != want {
			t.Errorf("%s: %q, want %q", kernel, got, want)
		}
	}
}
