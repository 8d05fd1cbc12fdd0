package chain

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// erasedKernel is a kernel whose state is held in an interface. Go compiles generic code once per struct type, so
// without erasure kernels.Spec and the kernels that wrap others would be compiled for each of some sixty states. The
// state keeps its dynamic type, and with it its optional methods, its field names and its layout in checkpoints.
type erasedKernel interface {
	kernels.Kernel[kernels.Params, kernels.Located, kernels.Info]
	kernels.RowCache[kernels.Located]
	// Given returns the environment in which the step size is tuned: see kernels.Gibbs.Given.
	Given(e bundle.Env, s kernels.Located) bundle.Env
}

// erase erases the type of a kernel's state.
func erase[S kernels.Located](k kernels.Kernel[kernels.Params, S, kernels.Info]) erasedKernel {
	if p, ok := k.(kernels.PopulationKernel); ok {
		return erasedPopulation{&boxed[S]{k}, p}
	}
	return &boxed[S]{k}
}

// erasedPopulation keeps the form that a population kernel takes within Gibbs.
type erasedPopulation struct {
	erasedKernel
	kernels.PopulationKernel
}

// boxed implements erasedKernel. Optional methods that the kernel lacks have no effect.
type boxed[S kernels.Located] struct {
	kernel kernels.Kernel[kernels.Params, S, kernels.Info]
}

func (b *boxed[S]) Init(t kernels.Target, e bundle.Env, position tensor.Value) kernels.Located {
	return b.kernel.Init(t, e, position)
}

func (b *boxed[S]) Refresh(t kernels.Target, e bundle.Env, s kernels.Located) kernels.Located {
	return b.kernel.Refresh(t, e, s.(S))
}

func (b *boxed[S]) Begin(k rng.Key, t kernels.Target, e bundle.Env, p kernels.Params, s kernels.Located) kernels.Located {
	return b.kernel.Begin(k, t, e, p, s.(S))
}

func (b *boxed[S]) Tick(k rng.Key, t kernels.Target, e bundle.Env, p kernels.Params, s kernels.Located) (kernels.Located, tensor.Value) {
	return b.kernel.Tick(k, t, e, p, s.(S))
}

func (b *boxed[S]) End(s kernels.Located) (kernels.Located, kernels.Info) { return b.kernel.End(s.(S)) }

func (b *boxed[S]) Recall(t kernels.Target, e bundle.Env, s kernels.Located, held kernels.ResidentRows) kernels.Located {
	if c, ok := b.kernel.(kernels.RowCache[S]); ok {
		return c.Recall(t, e, s.(S), held)
	}
	return s
}

func (b *boxed[S]) Forget(s kernels.Located) (kernels.Located, kernels.ResidentRows) {
	if c, ok := b.kernel.(kernels.RowCache[S]); ok {
		return c.Forget(s.(S))
	}
	return s, kernels.ResidentRows{}
}

func (b *boxed[S]) Given(e bundle.Env, s kernels.Located) bundle.Env {
	if g, ok := b.kernel.(conditioner[S]); ok {
		return g.Given(e, s.(S))
	}
	return e
}

// conditioner is a kernel whose target depends on its state.
type conditioner[S any] interface {
	Given(bundle.Env, S) bundle.Env
}
