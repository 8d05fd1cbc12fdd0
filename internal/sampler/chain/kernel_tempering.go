package chain

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
)

func init() {
	register(parallelTempering())
	register(temperedSMC())
}

// parallelTempering implements Tempering, configured with the model's sites and modes.
func parallelTempering() implementation {
	over := func(sites []int, modes []bundle.Mode, spread bool) implementation {
		with := func(s settings.Kernels) kernels.Tempering {
			return kernels.Tempering{NUTS: nutsOf(s), Replicas: s.Replicas, Reach: s.Reach, Sites: sites, Jumps: jumpsBetween(modes)}
		}
		if spread {
			return implement(Tempering, stepAndMetric(), func(s settings.Kernels) kernels.ConcurrentTempering {
				return kernels.ConcurrentTempering{Tempering: with(s)}
			})
		}
		return implement(Tempering, stepAndMetric(), with)
	}
	r := over(nil, nil, false)
	r.trace = func(t *tracer) (*traced, error) {
		return over(siteLengths(&t.bundle.Manifest), t.bundle.Manifest.Modes, t.cfg.SpreadReplicas).trace(t)
	}
	return r
}

// jumpsBetween returns the mode-jumping moves, or nil if no modes are known.
func jumpsBetween(modes []bundle.Mode) *kernels.ModeJumps {
	if len(modes) == 0 {
		return nil
	}
	return &kernels.ModeJumps{Modes: modes}
}

// temperedSMC implements SMC, configured with the model's reference distribution and modes.
func temperedSMC() implementation {
	from := func(m *bundle.Manifest) implementation {
		return implement(SMC, stepAndMetric(), func(s settings.Kernels) kernels.SMC {
			return kernels.SMC{NUTS: nutsOf(s), Particles: s.Population, Reference: m.Reference, Reach: s.Reach, Jumps: jumpsBetween(m.Modes)}
		})
	}
	r := from(&bundle.Manifest{})
	r.trace = func(t *tracer) (*traced, error) { return from(&t.bundle.Manifest).trace(t) }
	return r
}
