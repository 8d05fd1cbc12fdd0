package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ExternalTarget is a target with a term that the host computes outside the program, as a function of P values. At
// reads the term's value at the position from Env.Sum.
type ExternalTarget interface {
	Target
	// Values returns the arguments of that term at a position, f[P].
	Values(e bundle.Env, position tensor.Value) tensor.Value
}

// External runs a kernel on an ExternalTarget. Ticks alternate: one requests the external term at the point that the
// kernel is about to evaluate, and the next runs the kernel's own tick. The kernel's Tick must therefore evaluate its
// target exactly once, outside all branches.
type External[S Located] struct {
	Kernel Kernel[Params, S, Info]
}

// ExternalState is the state of External. Between transitions Question holds the values at the chain's position.
type ExternalState[S Located] struct {
	Moving   S `tensor:"dynamic"`
	Question HostRequest
	Asked    tensor.Value // bool[]: the response will be available in the next tick
}

// Current returns the chain's current point.
func (s ExternalState[S]) Current() Point { return s.Moving.Current() }

// Asks returns the state's host request.
func (s ExternalState[S]) Asks() HostRequest { return s.Question }

// idleState wraps a state that is between transitions.
func (c External[S]) idleState(t Target, e bundle.Env, s S) ExternalState[S] {
	position := s.Current().Position
	no := tensor.In(position, false)
	return ExternalState[S]{s, HostRequest{Open: no, Values: ExternalInputs(t, e, position)}, no}
}

// Init returns the state of a chain at a position.
func (c External[S]) Init(t Target, e bundle.Env, position tensor.Value) ExternalState[S] {
	return c.idleState(t, e, c.Kernel.Init(t, e, position))
}

// Refresh recomputes the log density and gradient.
func (c External[S]) Refresh(t Target, e bundle.Env, s ExternalState[S]) ExternalState[S] {
	return c.idleState(t, e, c.Kernel.Refresh(t, e, s.Moving))
}

// Begin starts the kernel's transition.
func (c External[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ExternalState[S]) ExternalState[S] {
	s.Moving = c.Kernel.Begin(k, t, e, p, s.Moving)
	return s
}

// Tick either issues a request or runs the kernel's tick.
func (c External[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ExternalState[S]) (ExternalState[S], tensor.Value) {
	type moved struct {
		Moving S `tensor:"dynamic"`
		Done   tensor.Value
	}
	m := tensor.Cond(s.Asked,
		func() moved {
			next, done := c.Kernel.Tick(k, t, e, p, s.Moving)
			return moved{next, done}
		},
		func() moved { return moved{s.Moving, tensor.In(s.Asked, false)} })
	asks := s.Asked.Not()
	s.Question = tensor.Cond(asks,
		func() HostRequest {
			at := EvaluationPoint(t, func(t Target) { c.Kernel.Tick(k, t, e, p, s.Moving) })
			return HostRequest{Open: tensor.In(asks, true), Values: ExternalInputs(t, e, at)}
		},
		func() HostRequest { return s.Question })
	s.Moving, s.Asked = m.Moving, asks
	return s, m.Done
}

// End finishes the transition and returns its diagnostics.
func (c External[S]) End(s ExternalState[S]) (ExternalState[S], Info) {
	next, info := c.Kernel.End(s.Moving)
	s.Moving = next
	return s, info
}

// ExternalInputs returns the arguments of an ExternalTarget's external term at a position.
func ExternalInputs(t Target, e bundle.Env, position tensor.Value) tensor.Value {
	x, ok := t.(ExternalTarget)
	if !ok {
		tensor.Fail("values", "the target has no external term")
	}
	return x.Values(e, position)
}

// EvaluationPoint returns the position at which fn evaluates the target, which it must do exactly once. Everything else
// that fn computes is discarded.
func EvaluationPoint(t Target, fn func(Target)) tensor.Value {
	w := &recordingTarget{Target: t}
	fn(w)
	if !w.at.IsValid() {
		tensor.Fail("tick", "the kernel has a tick that does not evaluate its target, so it cannot use external rows")
	}
	return w.at
}

// recordingTarget records the position at which it is evaluated.
type recordingTarget struct {
	Target
	at tensor.Value
}

func (w *recordingTarget) At(_ bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	if w.at.IsValid() {
		tensor.Fail("tick", "the kernel evaluates its target twice in one tick, so it cannot use external rows")
	}
	w.at = position
	return position.Sum(), position
}
