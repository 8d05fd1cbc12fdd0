package chain

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/kernels"
)

func init() { register(split()) }

// split implements Split, with step halving if the setting HalveSteps asks for it.
func split() implementation {
	plain := implement(Split, stepAndMetric(), func(settings.Kernels) kernels.Split { return kernels.Split{} })
	halving := implement(Split, stepAndMetric(), func(settings.Kernels) kernels.SplitHalving { return kernels.DefaultSplitHalving() })
	r := plain
	r.trace = func(t *tracer) (*traced, error) {
		if t.cfg.HalveSteps == settings.Yes {
			return halving.trace(t)
		}
		return plain.trace(t)
	}
	return r
}
