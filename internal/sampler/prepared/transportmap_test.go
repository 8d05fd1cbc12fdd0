package prepared

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// localLevel returns a random walk observed with noise.
func localLevel(t *testing.T, length int) modeldata.Model {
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
	return modeldata.Model{Model: m}
}

func mustPlan(t *testing.T, cfg plan.Config, m modeldata.Model) *Sampler {
	t.Helper()
	p, err := New(cfg, m)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestInitialValuesStartTheSearch checks that a run with initial values gets a map, and resumes with the same programs.
func TestInitialValuesStartTheSearch(t *testing.T) {
	m, cfg := localLevel(t, 60), plan.DefaultConfig()
	cfg.Chains, cfg.Init.Text = 2, []byte(`[{"scale": 0.5}, {"scale": 2, "x": `+strings.Replace(fmt.Sprint(make([]int, 60)), " ", ",", 59)+`}]`)
	p := mustPlan(t, cfg, m)
	positions, err := mustCompile(t, cfg, m).givenPositions(0)
	if err != nil || !p.UsesMap || math.Abs(positions[0][0]-math.Log(0.5)) > 1e-12 || positions[1][60] != 0 {
		t.Fatalf("%s; the searches start at %.2f: %v", p.Record().Summary, positions, err)
	}
	run, _, _ := p.Describe()
	stored := plan.ConfigOf(&run)
	stored.Map, stored.Init = p.Config.Map, p.Config.Init
	if again := mustPlan(t, stored, m); again.Starts[1].Init.Digest() != p.Starts[1].Init.Digest() {
		t.Error("the run resumes with other starts")
	}
}

func mustCompile(t *testing.T, cfg plan.Config, m modeldata.Model) *Sampler {
	t.Helper()
	p, err := compile(cfg, m)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestSmallMultilevelGetsMap checks both parameterisations of a hierarchical model with weak data, which NUTS samples quickly.
func TestSmallMultilevelGetsMap(t *testing.T) {
	for _, centred := range []bool{false, true} {
		m, err := model.New("schools", tensor.F64, func(c *model.Context, d struct{ Y tensor.Value }) {
			mu, tau, school := c.Sample("mu", dist.Normal(0, 5)), c.Sample("tau", dist.HalfCauchy(5)), c.Plate("school", 8)
			if centred {
				school.Observe("y", dist.Normal(school.Sample("theta", dist.Normal(mu, tau)), 12), d.Y)
			} else {
				school.Observe("y", dist.Normal(school.Sample("z", dist.Normal(0, 1)).Mul(tau).Add(mu), 12), d.Y)
			}
		}, model.Data{"y": []float64{28, 8, -3, 7, -1, 1, 18, 12}})
		if err != nil {
			t.Fatal(err)
		}
		cfg := plan.DefaultConfig()
		cfg.Seed = new(testseed.Shift(1))
		if p := mustPlan(t, cfg, modeldata.Model{Model: m}); !p.UsesMap || p.Facts.Structure.Scales != 1 {
			t.Errorf("centred %v: %+v: %s", centred, p.Facts.Structure, p.Record().Summary)
		}
	}
}

// TestAfterRunWithMap checks what a stored map means for later runs.
func TestAfterRunWithMap(t *testing.T) {
	m := localLevel(t, 60)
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
	for kernel, nuts := range map[string]bool{plan.KernelAuto: false, "nuts": true} {
		cfg := plan.DefaultConfig()
		cfg.Kernel = kernel
		if cfg, err = initial.WarmStart(cfg, m, earlier); err != nil || (len(cfg.Init.Text) > 0) != nuts {
			t.Errorf("with NUTS %v, the warm start has %d bytes of initial values: %v", nuts, len(cfg.Init.Text), err)
		}
	}
}

// TestMapFitIsAnnounced checks that the display hears of a fit, and only of one that takes place.
func TestMapFitIsAnnounced(t *testing.T) {
	for size, want := range map[int]int{1: 0, 60: 1} {
		cfg, calls := plan.DefaultConfig(), 0
		cfg.OnMapFit = func() { calls++ }
		if mustPlan(t, cfg, localLevel(t, size)); calls != want {
			t.Errorf("%d local parameters: %d calls, want %d", size, calls, want)
		}
	}
}

// TestRefusedMapStartsInHeaviestMode has a scale whose heavy mode is far from all starts, beside a wall too steep for halved steps.
func TestRefusedMapStartsInHeaviestMode(t *testing.T) {
	m, err := model.New("far", tensor.F64, func(c *model.Context, _ struct{}) {
		u := c.Sample("scale", dist.LogNormal(0, 100)).Log()
		c.Factor("prior", dist.Normal(0, 1).LogProb(u).LogAddExp(dist.Normal(7, 0.5).LogProb(u).Add(20.0)))
		c.Factor("wall", u.Sub(7.3).Max(0.0).Square().Mul(-1e12))
		c.Plate("i", 200).Sample("x", dist.Normal(0, 1))
	}, model.Data{})
	if err != nil {
		t.Fatal(err)
	}
	cfg := plan.DefaultConfig()
	cfg.Seed = new(testseed.Shift(1))
	p := mustPlan(t, cfg, modeldata.Model{Model: m})
	var starts []struct{ Scale float64 }
	if err := json.Unmarshal(p.Config.Init.Text, &starts); err != nil || p.UsesMap || len(starts) != cfg.Chains || p.modeSearch == nil {
		t.Fatalf("%d starts (%v): %s; %+v", len(starts), err, p.Reasons["kernel"], p.modeSearch)
	}
	if len(p.Chain.InverseMass) != 201 || math.Abs(p.Chain.InverseMass[1]-1) > 0.5 {
		t.Errorf("the initial inverse mass matrix is %v, want about 1 for x", p.Chain.InverseMass)
	}
	for _, start := range starts {
		if !(math.Abs(math.Log(start.Scale)-7) < 2) {
			t.Errorf("the chains start at %v", starts)
		}
	}
}
