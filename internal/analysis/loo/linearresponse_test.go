package loo_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A precise observation of a + b gives a and b a correlation of -0.985, so a mean-field fit is six times too narrow.
// The posterior precision is [[102, 100], [100, 101]], hence var(a) = 101/302 and mean(a) = var(a)·y. The prior of a
// shifts a by -mean(a)·sd(a).
func TestConflictInMeanFieldFit(t *testing.T) {
	type data struct{ Y, Sum tensor.Value }
	tied := func(c *model.Context, d data) {
		a, b := c.Sample("a", dist.Normal(0, 1)), c.Sample("b", dist.Normal(0, 1))
		c.Observe("sum", dist.Normal(a.Add(b), 0.1), d.Sum)
		c.Observe("y", dist.Normal(a, 1), d.Y)
	}
	for y, want := range map[float64]float64{12: -12 * math.Pow(101.0/302, 1.5), 1: 0} {
		m, err := model.New("m", tensor.F64, tied, model.Data{"y": y, "sum": 0.0})
		if err != nil {
			t.Fatal(err)
		}
		cfg := plan.DefaultConfig()
		cfg.Settings = cfg.Fitting()
		cfg.Seed, cfg.Engine = new(testseed.Shift(1)), engines.Wasm
		check, got := priorCheck(t, cfg, modeldata.Model{Model: m}), 0.0
		for _, c := range check.Conflicts {
			if c.Site == "a" {
				got = float64(c.Shift)
			}
		}
		// The scale comes from 200 draws, with a relative error of 5 %.
		if !check.Checked || math.Abs(got-want) > 0.15*math.Abs(want) {
			t.Errorf("y = %v: %+v, want a shift of %.2f for a", y, check, want)
		}
	}
}
