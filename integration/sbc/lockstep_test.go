package sbc

import (
	"fmt"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
)

// inLockstep returns a case with a lockstep warmup. It ranks among few draws of each chain, the first two with 128 chains, so
// that a warmup which ends before the chains are stationary is caught.
func inLockstep(chains int, c Case) Case {
	c.Chain = config(chain.Lockstep)
	c.Chain.Pooled, c.Chain.Warmup, c.Chain.Metric, c.Chain.HalveSteps = true, 1, adapt.MetricDenseGradients, settings.Yes
	c.Chains, c.Thin = chains, max(2, 128/chains)
	return c
}

// TestLockstepCalibration: ranks are uniform with 16 and with 128 chains, also in a funnel, where NUTS often takes over.
func TestLockstepCalibration(t *testing.T) {
	skipIfShort(t)
	for _, chains := range []int{16, 128} {
		for name, c := range map[string]Case{
			"hierarchy":   {Model: hierarchyModel(t), Quantities: ofHierarchy},
			"constrained": {Model: constrainedModel(t, constrained), Quantities: ofConstrained},
			"neck":        {Model: bind(t, "neck", neck, model.Data{"y": make([]float64, 5)}), Quantities: quantities("log_tau")},
		} {
			if name != "hierarchy" && !thorough() {
				continue
			}
			t.Run(fmt.Sprint(name, " ", chains), func(t *testing.T) {
				t.Parallel()
				if p := run(t, inLockstep(chains, c)); p < uniformLevel {
					t.Errorf("ranks are not uniform: p = %.3g", p)
				}
			})
		}
	}
}
