package xla_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// centredSchools has a funnel that NUTS can't enter without step halving.
func centredSchools(t *testing.T) modeldata.Model {
	t.Helper()
	m, err := model.New("schools", tensor.F64, func(c *model.Context, d struct{ Y tensor.Value }) {
		mu, tau, school := c.Sample("mu", dist.Normal(0, 5)), c.Sample("tau", dist.HalfCauchy(5)), c.Plate("school", 8)
		school.Observe("y", dist.Normal(school.Sample("theta", dist.Normal(mu, tau)), 12), d.Y)
	}, model.Data{"y": []float64{21, 5, -6, 9, 0, 2, 15, 10}})
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m}
}

// runMapped runs the default kernel, which must take a transport map and halve its steps.
func runMapped(t *testing.T, cfg plan.Config, m modeldata.Model) *local.Result {
	t.Helper()
	cfg.Kernel, cfg.HalveSteps = plan.KernelAuto, ""
	r, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	if run := r.Draws.Run(); run.Settings.Kernel != "split" || run.Settings.HalveSteps != plan.Yes {
		t.Fatalf("halve_steps is %q in the plan %s", run.Settings.HalveSteps, run.Plan.Summary)
	}
	return r
}

// TestStepsInF32 checks that XLA's chains move in step through shared passes, and make the draws of wasm up to the rounding
// of their forces.
func TestStepsInF32(t *testing.T) {
	y, group := make([]int, 200), make([]int32, 200)
	for i := range y {
		y[i], group[i] = i*i%7%2, int32(i%10)
	}
	events, err := model.New("events", tensor.F64, func(c *model.Context, d struct{ Y tensor.Value }) {
		mu, tau := c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.LogNormal(0, 0.3))
		theta := c.Plate("group", 10).Sample("theta", dist.Normal(mu, tau))
		c.Plate("row", len(y)).Observe("y", dist.BernoulliLogits(theta.At(group)), d.Y)
	}, model.Data{"y": y})
	if err != nil {
		t.Fatal(err)
	}
	cfg, m := onVirtual(t, ""), modeldata.Model{Model: events}
	cfg.Chains, cfg.Draws, cfg.ShareRows, cfg.Reduce = 4, 5, plan.Yes, false
	cfg.TargetAccept = 0.999 // so that a draw has several steps
	onXLA := runMapped(t, cfg, m)
	cfg.Engine = "wasm"
	onWasm := runMapped(t, cfg, m)
	if precision := onXLA.Draws.Run().Settings.StepPrecision; precision != "f32" {
		t.Errorf("the steps have the precision %q", precision)
	}
	got, want := localtest.Elements(t, onXLA.Draws, "mu", 0), localtest.Elements(t, onWasm.Draws, "mu", 0)
	if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) < 1e-2 }) {
		t.Errorf("the draws are %v, and %v on wasm", got, want)
	}
}

// TestDefaultMap checks that the default on XLA makes the draws of wasm up to rounding, with the same retries and log
// densities. The last pack has a spare lane.
func TestDefaultMap(t *testing.T) {
	cfg, m := onVirtual(t, ""), centredSchools(t)
	cfg.Chains, cfg.Draws, cfg.TargetAccept = 127, 10, 0.6
	onXLA := runMapped(t, cfg, m)
	cfg.Engine = "wasm"
	onWasm := runMapped(t, cfg, m)
	column := func(r *local.Result, name string) []float64 {
		if name == "tau" {
			return localtest.Elements(t, r.Draws, name, 0)
		}
		a, err := r.Draws.Stat(name, store.Sampling)
		if err != nil {
			t.Fatal(err)
		}
		chains, err := a.Element(0)
		if err != nil {
			t.Fatal(err)
		}
		return slices.Concat(chains...)
	}
	for _, name := range []string{"tau", "lp", "n_steps"} {
		want := column(onWasm, name)
		for i, x := range column(onXLA, name) {
			if !(math.Abs(x-want[i]) < 1e-6*(1+math.Abs(x))) {
				t.Fatalf("%s of draw %d is %v, and %v on wasm", name, i, x, want[i])
			}
		}
	}
	if steps := column(onXLA, "n_steps"); slices.Max(steps) <= slices.Min(steps)+1 {
		t.Error("no trajectory was retried")
	}
}

// TestMapInMixedPrecision compares a mean with that of f64.
func TestMapInMixedPrecision(t *testing.T) {
	cfg, m := onVirtual(t, ""), groupedModel(t, 5000)
	cfg.Chains, cfg.Draws = 8, 200
	slope := func(m *model.Model) diag.Summary {
		draws := localtest.Elements(t, runMapped(t, cfg, modeldata.Model{Model: m}).Draws, "b", 0)
		return diag.Summarise(slices.Collect(slices.Chunk(draws, cfg.Draws)), 0.9)
	}
	mixed, err := m.Mixed()
	if err != nil {
		t.Fatal(err)
	}
	got := slope(mixed)
	cfg.Engine = "wasm"
	want := slope(m.Model)
	if !(math.Abs(got.Mean-want.Mean) < 4*math.Hypot(got.MCSEMean, want.MCSEMean) && got.ESSBulk > want.ESSBulk/2) {
		t.Errorf("got %+v, and %+v in f64", got, want)
	}
}

// TestSequentialMapGoesToCPUs plans runs for a cluster of wasm and XLA workers.
func TestSequentialMapGoesToCPUs(t *testing.T) {
	y := make([]float64, 60)
	for i := range y {
		y[i] = 3*math.Sin(float64(i)/3) + math.Sin(float64(i*i))
	}
	series, err := model.New("level", tensor.F64, func(c *model.Context, d struct{ Y tensor.Value }) {
		x := c.Sample("x", dist.GaussianRandomWalk(c.Sample("scale", dist.HalfNormal(1)), len(y)))
		c.Plate("time", len(y)).Observe("y", dist.Normal(x, 1), d.Y)
	}, model.Data{"y": y})
	if err != nil {
		t.Fatal(err)
	}
	cfg := plan.DefaultConfig()
	cfg.Seed = new(uint64(1))
	cluster := dispatch.ClusterOptions{Lanes: true, Slots: 5, CPUWorkers: dispatch.WorkerGroup{Engine: "wasm", Slots: 4}}
	for _, c := range []struct {
		model  modeldata.Model
		engine string
		width  uint32
	}{{modeldata.Model{Model: series}, "wasm", 1}, {centredSchools(t), "", 4}} {
		j, m, err := dispatch.Manifest(cfg, c.model, cluster)
		if err != nil {
			t.Fatal(err)
		}
		explained := strings.Contains(string(m.About), "sequential solves")
		if j.Config.Kernel != "split" || m.Engine != c.engine || m.Width != c.width || explained != (c.engine != "") {
			t.Errorf("%s: %s on %q in packs of %d; the reason is recorded: %v", c.model.Name, j.Config.Kernel, m.Engine, m.Width, explained)
		}
	}
}
