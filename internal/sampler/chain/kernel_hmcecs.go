package chain

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
)

func init() { register(hmcECS()) }

// auditEvery is the initial interval between draws of HMCECS that are compared with the full likelihood. By default
// that makes 32 of a chain's 1,000 draws.
const auditEvery = 16

// ecsByInner returns an implementation of HMCECS for each kernel that it can run on its estimate of the likelihood. Their
// states have different types, so each needs its own instance of kernels.ECS.
func ecsByInner() map[Kernel]implementation {
	return map[Kernel]implementation{
		NUTS: implement(HMCECS, stepAndMetric(), func(s settings.Kernels) kernels.ECS[kernels.NUTSState] {
			return kernels.ECS[kernels.NUTSState]{Inner: nutsOf(s), Blocks: s.Blocks, Weigh: auditEvery}
		}),
		HMC: implement(HMCECS, stepAndMetric(), func(s settings.Kernels) kernels.ECS[kernels.HMCState] {
			return kernels.ECS[kernels.HMCState]{Inner: hmcOf(s), Blocks: s.Blocks, Weigh: auditEvery}
		}),
	}
}

// InnerKernels returns the valid values of the setting Inner.
func InnerKernels() []string {
	variants := ecsByInner()
	return settings.KernelsWhere(func(k settings.KernelTraits) bool {
		_, ok := variants[Kernel(k.Name)]
		return ok
	})
}

// hmcECS implements HMCECS, with the kernel that the setting Inner names inside.
func hmcECS() implementation {
	variants := ecsByInner()
	standard := variants[Kernel(settings.Default().Inner)]
	variant := func(s settings.Kernels) implementation {
		if r, ok := variants[Kernel(s.Inner)]; ok {
			return r
		}
		return standard
	}
	r := standard
	r.check = func(s settings.Kernels) error { return variant(s).check(s) }
	r.trace = func(t *tracer) (*traced, error) {
		if Kernel(t.cfg.Inner) != HMC && hasExactRows(t.bundle.Surrogate) {
			return halvingECS().trace(t)
		}
		return variant(t.cfg.Kernels).trace(t)
	}
	return r
}

// halvingECS implements HMCECS for a posterior that is far from normal in some directions. That of a level without events
// is as wide as its prior, and ends at a steep wall where steps of a fixed size diverge.
func halvingECS() implementation {
	return implement(HMCECS, stepAndMetric(), func(s settings.Kernels) kernels.ECS[kernels.HalvingState] {
		inner := kernels.DefaultHalving()
		inner.NUTS = nutsOf(s)
		return kernels.ECS[kernels.HalvingState]{Inner: inner, Blocks: s.Blocks, Weigh: auditEvery}
	})
}

// hasExactRows reports whether a subsample leaves out some rows, because their Taylor expansion is poor.
func hasExactRows(s *bundle.Surrogate) bool {
	if s == nil || s.Estimate == nil {
		return false
	}
	subsampled, _ := bundle.Target{Surrogate: s}.Subsample()
	return subsampled < s.Rows
}
