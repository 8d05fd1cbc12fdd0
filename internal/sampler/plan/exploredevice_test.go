package plan

import (
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/execute/engines"
)

func TestExploresOnDevice(t *testing.T) {
	// The work of gp and conjoint of bench/gpu, and roughly that of two examples.
	process := workload.Estimate{Seconds: 57, Products: 56, Algebra: 0.4, Kernels: 1383, Bytes: 490e6}
	smallProcess := workload.Estimate{Seconds: 0.009, Algebra: 0.008, Kernels: 80, Bytes: 1e6}
	conjoint := workload.Estimate{Seconds: 0.035, Products: 0.0095, Kernels: 39, Bytes: 11e6, SharedBytes: 28e6}
	// On an H200, the stages of tennis took four times as long as on the host.
	tennis := workload.Estimate{Seconds: 0.045, Kernels: 12, Bytes: 5e6, SharedBytes: 3e6}
	radon := workload.Estimate{Seconds: 2e-5, Kernels: 10, Bytes: 20e3, SharedBytes: 20e3}
	solver := process
	solver.Iteration = 1e-6
	for name, c := range map[string]struct {
		gradient  workload.Estimate
		dimension int
		change    func(*Config)
		want      bool
	}{
		"a large process":        {process, 3, nil, true},
		"conjoint":               {conjoint, 36_090, nil, true},
		"tennis":                 {tennis, 4801, nil, false},
		"a small process":        {smallProcess, 3, nil, false},
		"radon":                  {radon, 90, nil, false},
		"a loop without a bound": {solver, 3, nil, false},
		"no map":                 {process, 3, func(c *Config) { c.Kernel = "nuts" }, false},
		"a cluster":              {process, 3, func(c *Config) { c.Cluster = &Cluster{} }, false},
	} {
		cfg := DefaultConfig().Provisional()
		if c.change != nil {
			c.change(&cfg)
		}
		batch, pays := ExploresOnDevice(cfg, Facts{Dimension: c.dimension, F64: true}, c.gradient, engines.DeviceCosts)
		if pays != c.want || float64(batch.Lanes)*c.gradient.Bytes > mostLaneBytes {
			t.Errorf("%s: %v with %+v, want %v", name, pays, batch, c.want)
		}
	}
}

// TestBudgetBesideDevice checks that only a fit of very many parameters gives way to a device's chains.
func TestBudgetBesideDevice(t *testing.T) {
	const budget = 50_000
	for name, c := range map[string]struct {
		facts Facts
		want  int
	}{
		"conjoint":        {Facts{Dimension: 36_090, GradientSeconds: 0.035, Device: true}, smallFit},
		"conjoint on CPU": {Facts{Dimension: 36_090, GradientSeconds: 0.035}, budget},
		"radon":           {Facts{Dimension: 90, GradientSeconds: 2e-5, Device: true}, budget},
		"a large process": {Facts{Dimension: 3, GradientSeconds: 57, Device: true}, budget},
	} {
		p := &Plan{given: DefaultConfig().Provisional(), Facts: c.facts}
		if got := p.besideDevice(budget); got != c.want {
			t.Errorf("%s: %d gradients, want %d", name, got, c.want)
		}
	}
}
