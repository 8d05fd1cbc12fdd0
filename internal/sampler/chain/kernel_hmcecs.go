package chain

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/kernels"
)

func init() { register(hmcECS()) }

// auditEvery is the initial interval between draws of HMCECS that are compared with the full likelihood. By default
// that makes 32 of a chain's 1,000 draws.
const auditEvery = 16

// InnerKernels returns the kernels that HMCECS can run on its estimate of the likelihood.
func InnerKernels() []string { return []string{string(NUTS), string(HMC)} }

// hmcECS implements HMCECS, with one of InnerKernels inside.
func hmcECS() implementation {
	withNUTS := implement(HMCECS, stepAndMetric(), func(s settings.Kernels) kernels.ECS[kernels.NUTSState] {
		return kernels.ECS[kernels.NUTSState]{Inner: nutsOf(s), Blocks: s.Blocks, Weigh: auditEvery}
	})
	withHMC := implement(HMCECS, stepAndMetric(), func(s settings.Kernels) kernels.ECS[kernels.HMCState] {
		return kernels.ECS[kernels.HMCState]{Inner: hmcOf(s), Blocks: s.Blocks, Weigh: auditEvery}
	})
	variant := func(s settings.Kernels) implementation {
		if s.Inner == string(HMC) {
			return withHMC
		}
		return withNUTS
	}
	r := withNUTS
	r.check = func(s settings.Kernels) error { return variant(s).check(s) }
	r.trace = func(t *tracer) (*traced, error) { return variant(t.cfg.Kernels).trace(t) }
	return r
}
