package results_test

import (
	"context"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestOddSummary checks that a summary reports the NaN draws of a site, the modes that chains are in, and the number of
// truncated trajectories.
func TestOddSummary(t *testing.T) {
	bound, err := model.New("odd", tensor.F64, func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.MixtureSameFamily(dist.Categorical([]float64{0.5, 0.5}), dist.Normal([]float64{-50, 50}, 1)))
		c.Deterministic("root", x.Sqrt())
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	cfg := localtest.Short(4)
	cfg.Warmup, cfg.Draws = 100, 100
	cfg.Init = plan.Document{Text: []byte(`[{"x": 50}, {"x": -50}, {"x": -50}, {"x": -50}]`)}
	s := summaryOf(t, cfg, modeldata.Model{Model: bound})
	if n := s.Parameters[1].NaNs; n != 300 || s.Parameters[0].NaNs != 0 {
		t.Errorf("%d of 400 roots are NaN, want 300", n)
	}
	if m := s.Parameters[0].Modes; len(m) != 2 || len(m[0].Chains) != 3 || m[1].Chains[0] != 0 {
		t.Errorf("modes %v", m)
	}
	if s.Truncated != 0 {
		t.Errorf("nuts cut %d trajectories of hmc", s.Truncated)
	}

	cfg.Kernel, cfg.TrajectoryLength, cfg.Warmup, cfg.Draws, cfg.StepSize = string(chain.HMC), 1e9, 0, 2, 1
	if _, err := local.Run(context.Background(), cfg, modeldata.Model{Model: bound}, nil); err == nil {
		t.Error("a trajectory of too many steps is cut in silence")
	}
	cfg.StepSize = 0
	if s := summaryOf(t, cfg, modeldata.Model{Model: bound}); s.Truncated == 0 { // those with a large step size diverge first
		t.Error("no trajectory was cut")
	}
}

func summaryOf(t *testing.T, cfg plan.Config, m modeldata.Model) *results.Summary {
	t.Helper()
	r, err := local.Run(context.Background(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestLostChains checks that a chain stuck in a region of negligible mass is distinguished from one in a minor mode,
// and that draws differing only by rounding count as constant.
func TestLostChains(t *testing.T) {
	for _, c := range []struct {
		weight float64 // log weight of the second mode
		lost   bool
	}{{-2, false}, {-50, false}, {-500, true}} {
		bound, err := model.New("modes", tensor.F64, func(m *model.Context, _ struct{}) {
			x := m.Sample("x", dist.ImproperUniform(dist.Real, nil, nil))
			second := dist.LogProb(dist.Normal(50, 1), x).Add(c.weight)
			m.Factor("modes", dist.LogProb(dist.Normal(-50, 1), x).LogAddExp(second))
			m.Deterministic("one", x.Sin().Square().Add(x.Cos().Square()))
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		cfg := localtest.Short(4)
		cfg.Warmup, cfg.Draws = 100, 100
		cfg.Init = plan.Document{Text: []byte(`[{"x": -50}, {"x": -50}, {"x": 50}, {"x": -50}]`)}
		s := summaryOf(t, cfg, modeldata.Model{Model: bound})
		if lost := s.Stuck; (lost != nil) != c.lost || lost != nil && (!slices.Equal(lost.Chains, []int{2}) || lost.LogDensity > lost.BestLogDensity-450) {
			t.Errorf("weight e^%v: lost chains %+v", c.weight, lost)
		}
		if one := s.Parameters[1]; one.SD != 0 || math.Abs(one.Mean-1) > 1e-15 {
			t.Errorf("%s is %v ± %v", one.Name, one.Mean, one.SD)
		}
	}
}
