package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ExactConditional is a Gibbs block that draws from a full conditional supplied by the model. Nothing verifies that
// conditional, except that a draw with a non-finite density is rejected and reported as a divergence. Source: NumPyro,
// HMCGibbs.
type ExactConditional struct {
	// Draw is bundle.Bundle.Conditionals.
	Draw *tensor.Func
}

// ExactConditionalState is the state of ExactConditional.
type ExactConditionalState struct {
	Chain     Point        // has no gradient
	Diverging tensor.Value // bool[]
}

// Current returns the chain's current point.
func (s ExactConditionalState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (ExactConditional) Init(t Target, e bundle.Env, position tensor.Value) ExactConditionalState {
	return ExactConditionalState{evalPoint(noGradient{t}, e, position), tensor.In(position, false)}
}

// Refresh does nothing, since drawing needs no density.
func (ExactConditional) Refresh(t Target, e bundle.Env, s ExactConditionalState) ExactConditionalState {
	return s
}

// Begin does nothing.
func (ExactConditional) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ExactConditionalState) ExactConditionalState {
	return s
}

// Tick draws from the conditional. It panics unless the kernel runs as a Gibbs block.
func (c ExactConditional) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ExactConditionalState) (ExactConditionalState, tensor.Value) {
	given := t.(conditional)
	leaf := evalPoint(noGradient{t}, e, given.block.of(e.Apply(c.Draw, given.position, k.Seed, k.Chain, k.Draw)[0]))
	ok := leaf.LogDensity.IsFinite().And(leaf.Position.IsFinite().All())
	return ExactConditionalState{either(ok, leaf, s.Chain), ok.Not()}, tensor.In(ok, true)
}

// End finishes the transition and returns its diagnostics.
func (ExactConditional) End(s ExactConditionalState) (ExactConditionalState, Info) {
	one := tensor.In(s.Diverging, 1.0)
	return s, Info{LogDensity: s.Chain.LogDensity, AcceptanceRate: one, StepSize: one, Diverging: s.Diverging, Steps: tensor.In(one, int32(0))}
}
