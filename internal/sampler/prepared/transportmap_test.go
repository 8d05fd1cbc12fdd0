package prepared

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// localLevel returns a random walk observed with noise.
func localLevel(t *testing.T, length int) Model {
	t.Helper()
	type series struct {
		Y tensor.Value `drey:"y"`
	}
	y := make([]float64, length)
	for i := range y {
		y[i] = 3*math.Sin(float64(i)/3) + math.Sin(float64(i*i))
	}
	m, err := model.New("level", tensor.F64, func(c *model.Context, d series) {
		x := c.Sample("x", dist.GaussianRandomWalk(c.Sample("scale", dist.HalfNormal(1)), length))
		c.Plate("time", length).Observe("y", dist.Normal(x, 1), d.Y)
	}, model.Data{"y": y})
	if err != nil {
		t.Fatal(err)
	}
	return Model{Model: m}
}

func mustPlan(t *testing.T, cfg plan.Config, m Model) *Sampler {
	t.Helper()
	p, err := New(cfg, m)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestWhatTurnsTheMapOff checks that settings which were meant for NUTS still get NUTS, on the model's own density.
func TestWhatTurnsTheMapOff(t *testing.T) {
	m := localLevel(t, 2*minCoupledLocal)
	if p := mustPlan(t, plan.DefaultConfig(), m); !p.UsesMap || p.Config.Kernel != "split" {
		t.Fatalf("the default is %s: %s", p.Config.Kernel, p.Reasons["kernel"])
	}
	if mustPlan(t, plan.DefaultConfig(), localLevel(t, 10)).UsesMap {
		t.Error("a small model has a map")
	}
	for name, change := range map[string]func(*plan.Config){
		"kernel":         func(c *plan.Config) { _ = c.SetKernel("nuts") },
		"target-accept":  func(c *plan.Config) { c.TargetAccept = 0.9 },
		"step-size":      func(c *plan.Config) { c.StepSize = 0.1 },
		"max-tree-depth": func(c *plan.Config) { c.MaxTreeDepth = 8 },
		"metric":         func(c *plan.Config) { c.Metric = plan.MetricDefault },
		"init":           func(c *plan.Config) { c.Init.Text = []byte(`{"scale": 1}`) },
	} {
		cfg := plan.DefaultConfig()
		change(&cfg)
		if p := mustPlan(t, cfg, m); p.UsesMap || p.Config.Kernel != "nuts" || p.Run.LogDensity != p.Bundle.LogDensity {
			t.Errorf("%s: the kernel is %s, with a map: %v", name, p.Config.Kernel, p.UsesMap)
		}
	}
}

// TestAfterRunWithMap checks what a stored map means for later runs.
func TestAfterRunWithMap(t *testing.T) {
	m := localLevel(t, 2*minCoupledLocal)
	p := mustPlan(t, plan.DefaultConfig(), m)
	run, _, err := p.Describe()
	if err != nil || !plan.HasMap(&run) {
		t.Fatalf("no run with a map: %v", err)
	}
	stored := plan.ConfigOf(&run)
	stored.Map = p.Config.Map
	if mustPlan(t, stored, m).Run.LogDensity.Digest() != p.Run.LogDensity.Digest() {
		t.Error("the run resumes with another program")
	}
	if _, err := New(stored, localLevel(t, 10)); err == nil || !strings.Contains(err.Error(), "the model has changed") {
		t.Errorf("resuming another model gives %v", err)
	}
	earlier := warmstart.PreviousRun{Run: &run, Draws: warmstart.MinDraws, Read: func(_ string, _, draw int, dst []float64) error {
		for i := range dst {
			dst[i] = 2 + math.Sin(float64(draw*(i+1)))
		}
		return nil
	}}
	for _, nuts := range []bool{false, true} {
		cfg := plan.DefaultConfig()
		cfg.KernelGiven = nuts
		if cfg, err = cfg.WarmStart(m, earlier); err != nil || (len(cfg.Init.Text) > 0) != nuts {
			t.Errorf("with NUTS %v, the warm start has %d bytes of initial values: %v", nuts, len(cfg.Init.Text), err)
		}
	}
}

// TestMapFitIsAnnounced checks that the display hears of a fit, and only of one that takes place.
func TestMapFitIsAnnounced(t *testing.T) {
	for size, want := range map[int]int{10: 0, 2 * minCoupledLocal: 1} {
		cfg, calls := plan.DefaultConfig(), 0
		cfg.OnMapFit = func() { calls++ }
		if mustPlan(t, cfg, localLevel(t, size)); calls != want {
			t.Errorf("%d local parameters: %d calls, want %d", size, calls, want)
		}
	}
}

// TestRefusedMapStartsInHeaviestMode has a scale whose heavy mode is far from all starts, beside a wall that no map follows.
func TestRefusedMapStartsInHeaviestMode(t *testing.T) {
	m, err := model.New("far", tensor.F64, func(c *model.Context, _ struct{}) {
		u := c.Sample("scale", dist.LogNormal(0, 100)).Log()
		c.Factor("prior", dist.Normal(0, 1).LogProb(u).LogAddExp(dist.Normal(7, 0.5).LogProb(u).Add(20.0)))
		c.Factor("wall", u.Sub(7.3).Max(0.0).Square().Mul(-1e6))
		c.Plate("i", minLocal).Sample("x", dist.Normal(0, 1))
	}, model.Data{})
	if err != nil {
		t.Fatal(err)
	}
	cfg := plan.DefaultConfig()
	cfg.Seed = new(uint64(1))
	p := mustPlan(t, cfg, Model{Model: m})
	var starts []struct{ Scale float64 }
	if err := json.Unmarshal(p.Config.Init.Text, &starts); err != nil || p.UsesMap || len(starts) != cfg.Chains || p.modeSearch == nil {
		t.Fatalf("%d starts (%v): %s; %+v", len(starts), err, p.Reasons["kernel"], p.modeSearch)
	}
	for _, start := range starts {
		if !(math.Abs(math.Log(start.Scale)-7) < 2) {
			t.Errorf("the chains start at %v", starts)
		}
	}
}
