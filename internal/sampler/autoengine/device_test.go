package autoengine

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
)

// The static facts of models in bench/gpu.
var (
	schools    = facts(10, 8, workload.Estimate{Seconds: 2e-6, Kernels: 4, Bytes: 288})
	sparse     = facts(51, 1000, workload.Estimate{Seconds: 3.2e-4, Products: 1e-4, Kernels: 7, Bytes: 2.5e4, SharedBytes: 4e5})
	volatility = facts(3003, 3000, workload.Estimate{Seconds: 1.3e-3, Kernels: 11, Bytes: 3.1e5})
	tennis     = facts(4801, 160_000, workload.Estimate{Seconds: 0.042, Kernels: 5, Bytes: 5.3e6})
	crossed    = facts(20_004, 1e6, workload.Estimate{Seconds: 0.27, Kernels: 10, Bytes: 4.9e7})
	logistic   = facts(54, 581_012, workload.Estimate{Seconds: 0.25, Products: 0.125, Kernels: 4, Bytes: 1.4e7, SharedBytes: 5e8})
	gp         = facts(3, 2000, workload.Estimate{Seconds: 54, Products: 52, Kernels: 4000, Bytes: 4.8e8})
	tenMillion = facts(20_020, 1e7, workload.Estimate{Seconds: 3, Kernels: 14, Bytes: 5e8})
)

func facts(dimension, rows int, gradient workload.Estimate) plan.Facts {
	return plan.Facts{Dimension: dimension, Rows: rows, Gradient: gradient, GradientSeconds: gradient.Seconds, F64: true}
}

// Cards. The last has the f64 of a laptop's.
var (
	h200 = engines.DeviceCosts
	t4   = engines.CardCosts(xla.Peaks{F32: 4.1e12, F64: 0.13e12, Bytes: 0.32e12})
	weak = engines.CardCosts(xla.Peaks{F32: 2e12, F64: 0.03e12, Bytes: 0.19e12})
)

type change func(*plan.Config, *plan.Facts)

func kernel(name string) change { return func(c *plan.Config, _ *plan.Facts) { c.Kernel = name } }
func draws(n int) change        { return func(c *plan.Config, _ *plan.Facts) { c.Draws = n } }
func cores(n int) change        { return func(c *plan.Config, _ *plan.Facts) { c.Workers = n } }

func streamed(_ *plan.Config, f *plan.Facts) { f.OutOfCore = true }
func inF32(_ *plan.Config, f *plan.Facts)    { f.F64, f.Mixed = false, true }

func endless(_ *plan.Config, f *plan.Facts) {
	f.Loops.Iterations, f.Gradient.Iteration = 100, 0.02
}

// fitted adds the measurements of a multilevel model, with a map's fit.
func fitted(fit plan.MapFit) change {
	return func(_ *plan.Config, f *plan.Facts) {
		f.Structure = &plan.Structure{Local: f.Dimension - 1, Global: 1, Scales: 1}
		f.Audit = &plan.Audit{Modes: plan.OneOptimum}
		f.Placement = &plan.Placement{}
		f.Separation = &plan.Separation{Rows: f.Rows, Inputs: f.Dimension}
		for i := range f.Maps {
			f.Maps[i] = &fit
		}
	}
}

// TestWeigh has the choices on 16 cores. For tennis, crossed and logistic beside an H200, they are the measured winners.
func TestWeigh(t *testing.T) {
	good := fitted(plan.MapFit{Steps: 4.6, StepSize: 0.5})
	refused := fitted(plan.MapFit{Outcome: plan.Refused, Reason: errors.New("it diverged")})
	sequential := fitted(plan.MapFit{Steps: 4.6, StepSize: 0.5, LoopSteps: 6000})
	const short, unasked, asked, wins = "too short", "at least", "anyway", "wins"
	for _, c := range []struct {
		name    string
		facts   plan.Facts
		changes []change
		card    engines.Costs
		at      stage
		want    string
	}{
		{"schools", schools, nil, h200, traced, short},
		{"sparse", sparse, nil, h200, traced, short},
		{"sparse, long", sparse, []change{draws(1e6)}, h200, traced, unasked},
		{"tennis", tennis, nil, h200, traced, short},
		{"tennis, planned", tennis, []change{good}, h200, plannedOnHost, short},
		{"tennis without its map", tennis, []change{refused}, h200, plannedOnHost, wins},
		{"tennis under nuts", tennis, []change{kernel("nuts")}, h200, traced, wins},
		{"tennis on a laptop", tennis, []change{cores(2)}, h200, traced, wins},
		{"crossed", crossed, nil, h200, traced, wins},
		{"crossed, few draws", crossed, []change{draws(20), kernel("split")}, h200, traced, short},
		{"crossed on a T4", crossed, nil, t4, traced, asked},
		{"crossed on a T4 beside four cores", crossed, []change{cores(4)}, t4, traced, wins},
		{"logistic", logistic, nil, h200, traced, wins},
		{"logistic by subsamples", logistic, []change{kernel("hmcecs")}, h200, traced, short},
		{"gp", gp, nil, h200, traced, wins},
		{"gp on a weak card", gp, nil, weak, traced, asked},
		{"gp on a weak card in f32", gp, []change{inF32}, weak, traced, wins},
		{"ten million streamed rows", tenMillion, []change{streamed}, h200, traced, wins},
		{"an endless loop", crossed, []change{endless}, h200, traced, "may be endless"},
		{"a long time series", volatility, []change{sequential, draws(1e5)}, h200, plannedOnHost, "sequential solves"},
		{"a time series with many rows", crossed, []change{sequential}, h200, plannedOnDevice, "sequential solves"},
	} {
		cfg := plan.DefaultConfig()
		cfg.Workers = 16
		for _, change := range c.changes {
			change(&cfg, &c.facts)
		}
		p, err := plan.Decide(cfg, c.facts)
		if err != nil {
			t.Fatal(c.name, err)
		}
		askedDriver := false
		d := device{name: "xla:cuda", costs: func() engines.Costs { askedDriver = true; return c.card }}
		onDevice, why := d.weigh(&p, c.at, c.facts.Rows >= dividedRows)
		t.Log(c.name+":", why)
		if onDevice != (c.want == wins) || askedDriver != (c.want == wins || c.want == asked) || (!onDevice && !strings.Contains(why, c.want)) {
			t.Errorf("%s: on the device: %t, driver asked: %t, because %s; want %q", c.name, onDevice, askedDriver, why, c.want)
		}
	}
}

// longRun is the configuration of a run of logisticModel that an H200 would end sooner.
func longRun() plan.Config {
	cfg := plan.DefaultConfig()
	cfg.Chains, cfg.Draws, cfg.Workers, cfg.Seed = 2, 100_000, 1, new(uint64(1))
	return cfg
}

const longRunRows = 20_000

// expectAsNamed checks that a sampler is the one of a run that names the engine.
func expectAsNamed(t *testing.T, p *prepared.Sampler, cfg plan.Config, m modeldata.Model, name string) {
	t.Helper()
	cfg.Engine, cfg.Notice = name, nil
	want, err := prepared.New(cfg, m)
	if err != nil {
		t.Fatal(err)
	}
	got := *p
	got.Config.Engine, got.UnusedGPU = name, ""
	sameMap := slices.Equal(got.Config.Map.Text, want.Config.Map.Text)
	if !sameMap || got.Engines.Main.Name() != name || !reflect.DeepEqual(got.Record(), want.Record()) || !reflect.DeepEqual(got.Config.Settings, want.Config.Settings) {
		t.Errorf("on %s: %+v\n%+v\nwant on %s: %+v\n%+v", got.Engines.Main.Name(), got.Record(), got.Config.Settings, name, want.Record(), want.Config.Settings)
	}
}

// TestDeviceThatFails checks that the run is then the one on wasm, and that it announces one plan.
func TestDeviceThatFails(t *testing.T) {
	for reason, open := range map[string]func() (engine.Engine, error){
		"the driver is too old": func() (engine.Engine, error) { return nil, errors.New("the driver is too old") },
		"ptxas refuses sm_70":   func() (engine.Engine, error) { return standIn{refusal: errors.New("ptxas refuses sm_70")}, nil },
	} {
		cfg, m, said := longRun(), logisticModel(t, longRunRows), ""
		cfg.Notice = func(line string) { said += line + "\n" }
		m.Notice = cfg.Notice
		d := device{name: "xla:cuda", costs: func() engines.Costs { return h200 }, open: open}
		p, err := prepareBeside(d, cfg, m, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(said, "xla:cuda cannot run this model here") || !strings.Contains(said, reason) || strings.Count(said, prepared.PlanLabel) != 1 {
			t.Errorf("%s: the notices are %q", reason, said)
		}
		expectAsNamed(t, p, cfg, m, engines.Wasm)
	}
}

// TestLateChoice has a run that is expected to be short until its map is known. It must then be planned again for the device.
func TestLateChoice(t *testing.T) {
	cfg, m, asked := longRun(), logisticModel(t, longRunRows), 0
	costs := func() engines.Costs { // at first, too slow
		if asked++; asked == 1 {
			return engines.Costs{Kernel: 1}
		}
		return h200
	}
	d := device{name: "xla:cuda", costs: costs, open: func() (engine.Engine, error) { return standIn{}, nil }}
	p, err := prepareBeside(d, cfg, m, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	if asked != 2 || !p.Facts.XLA || engines.Devices(p.Engines.Main) != 3 || !strings.Contains(p.Reasons["engine"], "on the device") {
		t.Errorf("after %d estimates the run is on %s, because %q", asked, p.Engines.Main.Name(), p.Reasons["engine"])
	}
}

// TestVirtualDevice checks that a long run gets the plan of one that names the device's engine, and a short one that of wasm.
func TestVirtualDevice(t *testing.T) {
	t.Setenv("CUDA_VISIBLE_DEVICES", "")
	t.Setenv(xla.VirtualVariable, "1")
	if platform, _ := engines.BestPlatform(); platform != "cpu" {
		require.Skip(t, "xla", "XLA's plugin for CPUs is not installed; make test-xla installs it")
	}
	m := logisticModel(t, longRunRows)
	for name, n := range map[string]int{engines.Wasm: 1000, engines.XLACPU: longRun().Draws} {
		cfg, said := longRun(), ""
		cfg.Draws, cfg.Notice = n, func(line string) { said += line }
		expectAsNamed(t, prepare(t, cfg, m), cfg, m, name)
		if strings.HasPrefix(said, Label+"xla:cpu: the run should take about") != (name == engines.XLACPU) {
			t.Errorf("on %s the notices are %q", name, said)
		}
	}
}
