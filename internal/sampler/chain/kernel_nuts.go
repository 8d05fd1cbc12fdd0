package chain

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func init() { register(nuts()) }

// nuts implements NUTS, with step halving if the setting HalveSteps asks for it.
func nuts() implementation {
	plain := implement(NUTS, stepAndMetric(), nutsOf)
	halving := func(record bool) implementation {
		return implement(NUTS, stepAndMetric(), func(s settings.Kernels) kernels.Halving {
			h := kernels.DefaultHalving()
			h.NUTS, h.Record = nutsOf(s), record
			return h
		})
	}
	r := plain
	r.statistics = func(s settings.Kernels) []tensor.Param {
		if s.HalveSteps == settings.Yes {
			return kernels.Halving{}.Statistics()
		}
		return nil
	}
	r.trace = func(t *tracer) (*traced, error) {
		if t.cfg.HalveSteps == settings.Yes {
			// The checkpoints of a run that began without these statistics have no counters for them.
			return halving(t.cfg.KeepStatistic == nil || t.cfg.KeepStatistic("halved_steps")).trace(t)
		}
		return plain.trace(t)
	}
	return r
}
