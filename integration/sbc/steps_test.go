package sbc

import (
	"context"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file calibrates the split kernel with leapfrog steps in 32 bits.

// scaledPass multiplies the forces and the values of a pass.
type scaledPass struct {
	pass.Pass
	force, value float64
}

func (p scaledPass) Sums(ctx context.Context, order pass.Order, positions [][]float64) ([]pass.Sum, error) {
	sums, err := p.Pass.Sums(ctx, order, positions)
	for i, sum := range sums {
		sums[i].Value *= p.value
		for k := range sum.Gradient {
			sum.Gradient[k] *= p.force
		}
	}
	return sums, err
}

// stepsInF32 returns a logistic regression with such steps, and with the pass scaled as given. Its metric is about the
// posterior's. The steps are so long that many trajectories are retried, if halve is Yes.
func stepsInF32(t *testing.T, scaled scaledPass, halve string) Case {
	c := Case{Model: bind(t, "logistic", logistic, model.Data{"y": make([]float64, manyRows)}), Quantities: quantities("a", "b")}
	c.Chain, c.Thin, c.MostThin, c.Simulations = config(chain.Split), 3, 6, *simulations/2
	c.Chain.StepPrecision, c.Chain.HalveSteps = settings.StepsF32, halve
	c.Chain.Metric, c.Chain.InverseMass, c.Chain.StepSize, c.Chain.Warmup = adapt.MetricUnit, []float64{0.4, 0.3}, 0.9, 30
	c.Plan = func(m *model.Model) (*prepared.Sampler, error) {
		b, err := model.Compile(m, model.Options{})
		if err != nil {
			return nil, err
		}
		whole := m.Whole(b)
		cut, err := whole.Cut("")
		if err != nil {
			return nil, err
		}
		run, err := whole.Outside(cut, manyRows)
		if err != nil {
			return nil, err
		}
		rows, err := pass.NewPass(wasm.Engine{}, run.Surrogate, run.Columns, nil, 1)
		if err != nil {
			return nil, err
		}
		t.Cleanup(func() { rows.Close() })
		scaled.Pass = rows
		p := &prepared.Sampler{Run: run, Chain: c.Chain}
		p.Chain.Pass = scaled
		return p, nil
	}
	return c
}

// TestStepsInF32 shows that the Metropolis test alone makes the draws exact. They are calibrated even with a force that is far
// worse than one of 32 bits, and not if the test has the wrong density.
func TestStepsInF32(t *testing.T) {
	skipIfShort(t)
	t.Run("wrong force", func(t *testing.T) {
		t.Parallel()
		if p := run(t, stepsInF32(t, scaledPass{force: 0.7, value: 1}, settings.Yes)); p < uniformLevel {
			t.Errorf("ranks are not uniform: p = %.3g", p)
		}
	})
	t.Run("wrong test", func(t *testing.T) {
		t.Parallel()
		requireCaught(t, stepsInF32(t, scaledPass{force: 1, value: 0.2}, settings.No)) // the bug would have most trajectories retried
	})
}

// TestStepsInF32UnderMap calibrates what a plan chooses for shared rows.
func TestStepsInF32UnderMap(t *testing.T) {
	if !thorough() {
		t.Skip("skipped: make sbc has it")
	}
	t.Parallel()
	c := Case{
		Model:       bind(t, "crossed", crossedEffects, model.Data{"y": make([]float64, 4*crossedRows)}),
		Quantities:  quantities("mu", "tau", "omega", "sigma", "theta[0]"),
		Simulations: *simulations / 2,
	}
	c.Plan = func(m *model.Model) (*prepared.Sampler, error) {
		cfg := plan.DefaultConfig()
		cfg.Seed, cfg.Kernel, cfg.Engine, cfg.Chains = new(testseed.Shift(chainSeed)), string(chain.Split), engines.Wasm, 1
		cfg.ShareRows, cfg.Reduce = plan.Yes, false
		cfg.TargetAccept = 0.98 // so that a draw has several steps
		p, err := prepared.New(cfg, modeldata.Model{Model: m})
		if err != nil || p.Chain.StepPrecision != settings.StepsF32 {
			return nil, err
		}
		return p, nil
	}
	if p := calibrateMap(t, c); p < uniformLevel {
		t.Errorf("ranks are not uniform: p = %.3g", p)
	}
}
