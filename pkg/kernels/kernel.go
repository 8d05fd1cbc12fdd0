package kernels

import (
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Target is an unnormalised log density on unconstrained space. bundle.Target implements it.
type Target interface {
	// At computes, in the current trace, the log density f[] and its gradient f[D] at a position f[D].
	At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value)
	// Dim returns D, the length of the position.
	Dim() int
}

// Kernel is a Markov transition kernel written as traced code. One transition is Begin, then Tick until it reports
// done, then End.
//
// P holds the parameters that warmup adapts, S is everything that the next transition needs, and I holds a transition's
// diagnostics. All three are structs of Values. The methods are pure functions: all randomness comes from the key,
// whose Purpose and Leaf the kernel sets.
type Kernel[P, S, I any] interface {
	// Init returns the state of a chain at a position f[D]. The density there should be finite: a kernel never leaves a
	// point where it is NaN.
	Init(t Target, e bundle.Env, position tensor.Value) S
	// Refresh recomputes the target values cached in the state, after the environment has changed between transitions.
	Refresh(t Target, e bundle.Env, s S) S
	// Begin starts a transition.
	Begin(k rng.Key, t Target, e bundle.Env, p P, s S) S
	// Tick advances the transition by one evaluation of the target, or by a few dozen cheap ones (ADR 0050). The bool[]
	// result reports whether the transition is done.
	Tick(k rng.Key, t Target, e bundle.Env, p P, s S) (S, tensor.Value)
	// End finishes the transition and returns its diagnostics.
	End(s S) (S, I)
}

// Point is a position f[D] in unconstrained space with its log density f[] and gradient f[D]. Energy f[] is the
// Hamiltonian (kinetic energy minus log density) with which the trajectory passed through it.
type Point struct {
	Position, Gradient, LogDensity, Energy tensor.Value
}

// Located is a kernel state that can report the chain's current point between transitions.
type Located interface{ Current() Point }

// PooledState is a kernel state with statistics, f[K], that pooled warmup averages over chains at each barrier. Each
// chain contributes told, and the average overwrites mean. The two may be the same value.
type PooledState interface {
	Shared() (told, mean tensor.Value)
}

// Params are the adapted parameters of a Hamiltonian kernel: the step size f[] > 0, in whitened time units, and the
// metric.
type Params struct {
	StepSize tensor.Value
	Metric   Metric
}

// Info holds the diagnostics of one transition, as listed in scalar.Statistics. LogDensity is always present, and so
// are AcceptanceRate, Diverging and Steps. A kernel leaves fields that do not apply to it invalid.
type Info struct {
	LogDensity     tensor.Value // f[], at the draw
	Energy         tensor.Value // f[], the Hamiltonian at the draw
	AcceptanceRate tensor.Value // f[] in [0, 1]: the statistic that step size adaptation controls
	StepSize       tensor.Value // f[], as used
	Diverging      tensor.Value // bool[]: the energy error exceeded the limit, or the density was not finite
	TreeDepth      tensor.Value // i32[]: doublings of the trajectory, NUTS only
	Steps          tensor.Value // i32[]: leapfrog steps, or other evaluations of the density
	// Own holds kernel-specific statistics, as described by the kernel's Statistics method.
	Own []tensor.Value
}

// Values returns the fields in the order of scalar.Statistics, followed by Own.
func (i Info) Values() []tensor.Value {
	common := [scalar.Common]tensor.Value{
		scalar.LogDensity: i.LogDensity, scalar.Energy: i.Energy, scalar.Diverging: i.Diverging, scalar.AcceptanceRate: i.AcceptanceRate,
		scalar.StepSize: i.StepSize, scalar.TreeDepth: i.TreeDepth, scalar.Steps: i.Steps,
	}
	return append(common[:], i.Own...)
}

// statistics describes kernel-specific statistics by their names in scalar.Statistics. It panics on an unknown name.
func statistics(names ...string) []tensor.Param {
	out := make([]tensor.Param, len(names))
	for i, name := range names {
		if out[i] = (tensor.Param{Name: name, DType: scalar.Named(name).Type}); out[i].DType == tensor.Invalid {
			panic("kernels: scalar.Statistics has no " + name)
		}
	}
	return out
}
