package prepared

import (
	"encoding/json"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestFailedAuditIsNotMade gives the audit a density that the engine can't run. The run goes on, with dispersed chains.
func TestFailedAuditIsNotMade(t *testing.T) {
	for name, spoil := range map[string]func(*model.Reduced){
		"engine error": func(run *model.Reduced) { run.Columns[0].Bytes = run.Columns[0].Bytes[:8] },
		"panic":        func(run *model.Reduced) { run.Bundle = nil },
	} {
		cfg := plan.DefaultConfig()
		cfg.Seed = new(testseed.Shift(1))
		cfg.Draws, cfg.Warmup = 100, 100 // too short for a map
		b := &builder{Sampler: mustCompile(t, cfg, localLevel(t, 10))}
		if err := b.deriveFacts(); err != nil {
			t.Fatal(err)
		}
		run := *b.Model.Whole(b.Bundle)
		run.Columns = slices.Clone(run.Columns)
		spoil(&run)
		b.setPosterior(func() (*density.Density, error) {
			return &density.Density{Model: b.Model.Whole(b.Bundle), Run: &run}, nil
		})
		if err := b.decide(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		record := b.explorer.ModeSearch
		if record == nil || record.NotMade == "" || !record.Crashed || record.Others == nil || b.Facts.Audit.Modes != plan.UnknownModes || b.StartsAtMode {
			t.Errorf("%s: the record is %+v, and the plan has %+v", name, record, b.Facts.Audit)
		}
	}
}

// TestNamedKernelKeepsItsStarts has a dominant mode at 1.5 beside a light one. Only the default starts its chains there.
func TestNamedKernelKeepsItsStarts(t *testing.T) {
	m := testmodels.Must(model.New("light", tensor.F64, func(c *model.Context, _ struct{}) {
		c.Factor("mixture", testmodels.TwoNormals(c.Sample("x", dist.Normal(0, 2)), 1-1e-9))
	}, nil))
	for kernel, placed := range map[string]bool{plan.KernelAuto: true, "nuts": false} {
		cfg := plan.DefaultConfig()
		cfg.Kernel = kernel
		cfg.Seed = new(testseed.Shift(1))
		p := mustPlan(t, cfg, modeldata.Model{Model: m})
		if p.Config.Kernel != "nuts" || p.modeSearch == nil || p.modeSearch.Optima != 2 {
			t.Fatalf("%s: %s runs after %+v", kernel, p.Config.Kernel, p.modeSearch)
		}
		if !placed {
			dispersed := mustCompile(t, cfg, modeldata.Model{Model: m}).Starts[0]
			if p.Starts[0].Init.Digest() != dispersed.Init.Digest() || p.Config.Init.Text != nil || p.Chain.InverseMass != nil {
				t.Errorf("%s starts at %s, with the metric %v", kernel, p.Config.Init.Text, p.Chain.InverseMass)
			}
			continue
		}
		type start struct{ X float64 }
		var starts []start
		err := json.Unmarshal(p.Config.Init.Text, &starts)
		if err != nil || len(starts) != cfg.Chains || slices.ContainsFunc(starts, func(s start) bool { return math.Abs(s.X-1.5) > 5*0.05 }) {
			t.Errorf("%s starts at %v: %v", kernel, starts, err)
		}
	}
}

// TestFewLeadersStartAllChains has fewer initial values than chains.
func TestFewLeadersStartAllChains(t *testing.T) {
	b := &builder{Sampler: mustCompile(t, plan.DefaultConfig(), modelOf(lightMode))}
	b.startFrom(&explore.ModeSummary{Draws: []map[string][]float64{{"x": {1}}, {"x": {2}}, {"x": {3}}}, Leaders: true})
	if text := string(b.fromMode.init.Text); text != `[{"x":1},{"x":2},{"x":3},{"x":1}]` || !b.facts.Placement.Starts || !b.facts.Placement.Leaders {
		t.Errorf("the chains start at %s: %+v", text, b.facts.Placement)
	}
}
