package sbc

// This file calibrates whole runs whose table lives on a virtual device.

import (
	"fmt"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestDeviceCalibration has the pass traced into the chains, with forces in 32 bits. Each simulation compiles them anew.
func TestDeviceCalibration(t *testing.T) {
	require.Devices(t)
	t.Setenv(xla.VirtualVariable, "1")
	t.Setenv(engines.ProgramsVariable, t.TempDir())
	for chains, draws := range map[int]int{settings.Default().Chains: 250, plan.MaxAutoChains: 10} {
		t.Run(fmt.Sprint(chains, " chains"), func(t *testing.T) {
			c := Case{
				Model:       bind(t, "crossed", crossedEffects, model.Data{"y": make([]float64, 12*crossedRows)}),
				Quantities:  quantities("mu", "tau", "omega", "sigma", "theta[0]"),
				Simulations: *simulations / 2,
				Seed:        testseed.Shift(simulateSeed),
			}
			inF32 := 0
			c.Sample = func(m *model.Model, simulation int) (out [][]float64, _ error) {
				cfg := plan.DefaultConfig()
				cfg.Seed, cfg.Engine, cfg.Chains, cfg.Draws = new(testseed.Shift(uint64(simulation))), "xla:cpu", chains, draws
				cfg.ShareRows, cfg.Reduce = plan.Yes, false // as for many rows
				r, err := local.Run(t.Context(), cfg, modeldata.Model{Model: m}, nil)
				if err != nil {
					return nil, err
				}
				if r.Draws.Run().Settings.StepPrecision == settings.StepsF32 {
					inF32++
				}
				for _, q := range c.Quantities {
					out = append(out, localtest.Elements(t, r.Draws, q.Site, q.Element))
				}
				return out, r.Draws.Close()
			}
			out, err := Calibrate(c)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("p = %.3g; %d of %d runs had steps in 32 bits", out.P, inF32, c.Simulations)
			if slices.Min(out.P) < uniformLevel || 2*inF32 < c.Simulations {
				t.Error("the ranks are not uniform, or too few runs had steps in 32 bits")
			}
		})
	}
}
