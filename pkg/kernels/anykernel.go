package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// AnyKernel is a kernel whose state type is erased, so that Gibbs can hold different kernels in one slice.
type AnyKernel = Kernel[Params, AnyState, Info]

// AnyState is the state of an AnyKernel: the flattened Values of the underlying state.
type AnyState struct {
	Values []tensor.Value
	typed  func([]tensor.Value) Located
}

// Current returns the chain's current point.
func (s AnyState) Current() Point { return s.typed(s.Values).Current() }

// Kept returns the position to store as the draw.
func (s AnyState) Kept() tensor.Value { return drawOf(s.typed(s.Values)) }

// AsGibbsBlock returns a kernel in the form in which it runs within Gibbs. For spans, see PopulationKernel.
func AsGibbsBlock[S Located](k Kernel[Params, S, Info], spans []Span) AnyKernel {
	if population, ok := k.(PopulationKernel); ok {
		return population.AsGibbsBlock(spans)
	}
	return Erase(k)
}

// Erase returns a kernel as an AnyKernel.
func Erase[S Located](k Kernel[Params, S, Info]) AnyKernel { return erased[S]{k} }

type erased[S Located] struct{ kernel Kernel[Params, S, Info] }

func (erased[S]) pack(s S) AnyState {
	return AnyState{tensor.Flatten(s), func(v []tensor.Value) Located { return tensor.Unflatten(s, v) }}
}

func (erased[S]) unpack(s AnyState) S { return s.typed(s.Values).(S) }

func (c erased[S]) Init(t Target, e bundle.Env, position tensor.Value) AnyState {
	return c.pack(c.kernel.Init(t, e, position))
}

func (c erased[S]) Refresh(t Target, e bundle.Env, s AnyState) AnyState {
	return c.pack(c.kernel.Refresh(t, e, c.unpack(s)))
}

func (c erased[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s AnyState) AnyState {
	return c.pack(c.kernel.Begin(k, t, e, p, c.unpack(s)))
}

func (c erased[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s AnyState) (AnyState, tensor.Value) {
	next, done := c.kernel.Tick(k, t, e, p, c.unpack(s))
	return c.pack(next), done
}

func (c erased[S]) End(s AnyState) (AnyState, Info) {
	next, info := c.kernel.End(c.unpack(s))
	return c.pack(next), info
}

// drawOf returns the position to store as the draw: the result of the state's Kept method if it has one, and its
// current position otherwise.
func drawOf(s Located) tensor.Value {
	if x, ok := s.(interface{ Kept() tensor.Value }); ok {
		return x.Kept()
	}
	return s.Current().Position
}
