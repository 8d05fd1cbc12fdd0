package chain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// implementation is the code of a row of the kernel table, with the Go types of its kernel and warmup erased.
type implementation struct {
	name   Kernel
	warmup warmup
	// statistics describes what the kernel records of each draw besides the statistics that all kernels record.
	statistics func(settings.Kernels) []tensor.Param
	// summary, which is optional, returns the kernel's phrase in the last line of a run's summary. mean has the means of
	// its own statistics over all draws, by name.
	summary func(mean map[string]float64) string
	check   func(settings.Kernels) error
	trace   func(*tracer) (*traced, error)
	part    func(settings.Kernels) kernels.AnyKernel // builds the kernel for a Gibbs block
}

// warmup is what the host needs to know about a kernel's adaptation.
type warmup struct {
	pools bool               // the chains of a run can adapt together, by adapt.Pooling
	check func(Config) error // validates the configuration; optional
}

// warmupOf is a warmup with its traced part. A is the adaptation state of a chain, a struct of Values.
type warmupOf[A any] struct {
	warmup
	trace func(*tracer, bundle.Target) (*tracedWarmup[A], error)
}

// tracedWarmup is the traced part of a warmup for one configuration. Only Adapter and windows are required.
type tracedWarmup[A any] struct {
	kernels.Adapter[kernels.Params, A]
	windows []adapt.Window
	first   []*tensor.Array                       // the values of Adapter.Inputs
	early   func(phase tensor.Value) tensor.Value // kernels.Spec.Early
	// hostView exposes the parts of the state that the host reads or changes, such as the step size. Others stay invalid.
	hostView func(A) adapt.State
	// tune runs between windows. It returns the new state, and any further results of its program.
	tune       func(k rng.Key, e bundle.Env, at kernels.Point, s A, in []tensor.Value) (A, []tensor.Value)
	tuneInputs []tensor.Param // describes tune's in: the event i32[], then any further inputs
}

// registry has the implementation of each row of the kernel table. It is written only by init functions.
var registry = map[Kernel]implementation{}

// register adds an implementation. It panics unless the kernel table has a row for it that has none yet.
func register(r implementation) {
	if _, taken := registry[r.name]; taken || r.name.Traits().Name == "" {
		panic(fmt.Sprintf("chain: kernel %q is registered twice, or has no row in the kernel table", r.name))
	}
	registry[r.name] = r
}

// implement combines a kernel's constructor with its warmup. The kernel may have two methods beyond the interface:
// Statistics describes Info.Own, and Batched returns the form for chains that run in lanes.
func implement[A any, S kernels.Located, K interface {
	kernels.Kernel[kernels.Params, S, kernels.Info]
	Validate() error
}](name Kernel, w warmupOf[A], build func(settings.Kernels) K) implementation {
	r := implementation{name: name, warmup: w.warmup}
	r.statistics = func(s settings.Kernels) []tensor.Param {
		if k, ok := any(build(s)).(interface{ Statistics() []tensor.Param }); ok {
			return k.Statistics()
		}
		return nil
	}
	r.check = func(s settings.Kernels) error { return build(s).Validate() }
	r.part = func(s settings.Kernels) kernels.AnyKernel { return kernels.AsGibbsBlock(erase(build(s)), nil) }
	r.trace = func(t *tracer) (*traced, error) {
		k := build(t.cfg.Kernels)
		if many, ok := any(k).(interface{ Batched() K }); ok && t.cfg.Batch > 0 {
			k = many.Batched()
		}
		if aies, ok := any(k).(kernels.AIES); ok && t.externalRows() {
			return traceKernel(t, erase(kernels.StepwiseAIES{AIES: aies}), w)
		}
		return traceKernel(t, erase(k), w)
	}
	return r
}

// Kernels returns the names of all kernels that sample the posterior.
func Kernels() []string {
	return settings.KernelsWhere(func(k settings.KernelTraits) bool { return !k.Variational })
}

func (k Kernel) find() (*implementation, error) {
	if r, ok := registry[k]; ok {
		return &r, nil
	}
	return nil, fmt.Errorf("unknown kernel %q (want one of %s)", k, strings.Join(Kernels(), ", "))
}

// Traits returns the kernel's row of the kernel table.
func (k Kernel) Traits() settings.KernelTraits { return settings.TraitsOf(string(k)) }

// DefaultTargetAccept returns the kernel's default target acceptance rate.
func (k Kernel) DefaultTargetAccept() float64 { return k.Traits().TargetAccept }

// Lacks reports whether one of the flags that kernels have in common does not apply to this one.
func (k Kernel) Lacks(flag string) bool { return k.Traits().Lacks(flag) }

// Pools reports whether the chains of a run can adapt together.
func (k Kernel) Pools() bool { return registry[k].warmup.pools }

// Summary returns the function that phrases the kernel's part of a run's summary, given the means of its own
// statistics; nil if the kernel has nothing to add.
func (k Kernel) Summary() func(mean map[string]float64) string { return registry[k].summary }

// Statistics describes what a new run records of each draw: the statistics of all kernels, then the kernel's own.
func (c Config) Statistics() []scalar.Statistic {
	out := slices.Clone(scalar.Statistics[:scalar.Common])
	if r, ok := registry[c.Kernel]; ok {
		for _, own := range r.statistics(c.Kernels) {
			out = append(out, scalar.Statistic{Name: own.Name, Type: own.DType, Live: scalar.Named(own.Name).Live})
		}
	}
	return out
}
