package plan

import "testing"

func TestSubsamplingPays(t *testing.T) {
	for name, c := range map[string]struct {
		edit
		want bool
	}{
		"many rows":    {all(regression, rows(1e7)), true},
		"streamed":     {all(regression, rows(1e8), outOfCore), true},
		"fewer rows":   {all(regression, rows(150_000)), false},
		"many levels":  {all(parameters(2e4, 3), rows(1e7), outOfCore), false},
		"two modes":    {all(regression, rows(1e7), twoModes), false},
		"inseparable":  {all(regression, rows(1e7), inseparable), false},
		"given kernel": {all(regression, rows(1e7), set("kernel", "nuts")), false},
	} {
		truth, cfg := world(c.edit)
		if p, _, err := decide(cfg, truth); err != nil || p.SubsamplingPays() != c.want {
			t.Errorf("%s: want %v (error: %v)", name, c.want, err)
		}
	}
}

func TestMetricFromExpansion(t *testing.T) {
	for metric, want := range map[string]bool{DefaultConfig().Metric: true, "dense": false, "unit": false} {
		truth, cfg := world(all(regression, rows(1e6), set("kernel", "hmcecs")))
		truth.Expansion.HasMetric, cfg.Metric = true, metric
		if p, _, err := decide(cfg, truth); err != nil || p.MetricFromExpansion() != want {
			t.Errorf("metric %q: want %v (error: %v)", metric, want, err)
		}
	}
}
