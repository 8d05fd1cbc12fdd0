package chain

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/kernels"
)

func init() { register(delayedAcceptance()) }

// delayedAcceptance implements Surrogate. Its proposals are overrelaxed, except in runs without the setting Transitions.
func delayedAcceptance() implementation {
	overrelaxed := implement(Surrogate, stepAndMetric(), func(s settings.Kernels) kernels.Overrelaxed {
		return kernels.Overrelaxed{NUTS: nutsOf(s), Transitions: s.Transitions}
	})
	plain := implement(Surrogate, stepAndMetric(), func(s settings.Kernels) kernels.Surrogate {
		return kernels.Surrogate{NUTS: nutsOf(s)}
	})
	r := overrelaxed
	r.check = plain.check
	r.trace = func(t *tracer) (*traced, error) {
		if t.cfg.Transitions == 0 {
			return plain.trace(t)
		}
		return overrelaxed.trace(t)
	}
	r.summary = func(mean map[string]float64) string {
		return fmt.Sprintf("%.0f %% of proposals accepted by all rows", 100*mean["accepted"])
	}
	return r
}
