package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Barker is the Barker proposal: a normal step along each axis of the metric, whose sign favours the uphill direction
// more strongly the steeper the density is. The gradient affects only the signs, so the kernel is more robust than MALA
// to a step size that is too large for some axis. Sources: Livingstone & Zanella (2022), "The Barker proposal:
// combining robustness and efficiency in gradient-based MCMC"; NumPyro, BarkerMH.
type Barker struct{}

// Validate returns nil.
func (Barker) Validate() error { return nil }

// TargetAcceptanceRate is that of NumPyro's BarkerMH.
func (Barker) TargetAcceptanceRate() float64 { return 0.4 }

// BarkerState is the state of Barker. Only Chain persists between transitions.
type BarkerState struct {
	Chain  Point        // the current point
	Accept tensor.Value // f[], acceptance probability
	Step   tensor.Value // f[], step size
}

// Current returns the chain's current point.
func (s BarkerState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (Barker) Init(t Target, e bundle.Env, position tensor.Value) BarkerState {
	at := evalPoint(t, e, position)
	return BarkerState{Chain: at, Accept: at.Energy, Step: at.Energy}
}

// Refresh recomputes the log density and gradient.
func (Barker) Refresh(t Target, e bundle.Env, s BarkerState) BarkerState {
	s.Chain = evalPoint(t, e, s.Chain.Position)
	return s
}

// Begin records the step size.
func (Barker) Begin(k rng.Key, t Target, e bundle.Env, p Params, s BarkerState) BarkerState {
	s.Step = p.StepSize
	return s
}

// Tick makes a proposal and accepts or rejects it.
func (Barker) Tick(k rng.Key, t Target, e bundle.Env, p Params, s BarkerState) (BarkerState, tensor.Value) {
	r, dim, here := k.With(rng.PurposeProposal).Series(), t.Dim(), p.Metric.whiten(s.Chain.Gradient)
	z := r.Fold(0).Normals(dim).Mul(s.Step)
	slope := z.Mul(here)
	odds := slope.Abs().Neg().Exp() // odds of stepping downhill
	downhill := r.Fold(1).Uniforms(dim).Mul(odds.Add(1.0)).Lt(odds)
	z = tensor.Select(downhill.Eq(slope.Lt(0.0)), z, z.Neg())
	leaf := evalPoint(t, e, s.Chain.Position.Add(p.Metric.velocity(z)))
	// The proposal density ratio is the product of (1 + exp(-z·here)) / (1 + exp(z·there)).
	there := z.Mul(p.Metric.whiten(leaf.Gradient))
	back := odds.Add(1.0).Div(there.Abs().Neg().Exp().Add(1.0)).Log().Add(tensor.Select(downhill, slope.Abs(), 0.0)).Sub(there.Max(0.0)).Sum()
	s.Accept = acceptProb(leaf.LogDensity.Sub(s.Chain.LogDensity).Add(back))
	s.Chain = either(r.Uniform(2).Lt(s.Accept), leaf, s.Chain)
	return s, tensor.In(s.Accept, true)
}

// End finishes the transition. There is no trajectory, so it never diverges.
func (Barker) End(s BarkerState) (BarkerState, Info) {
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.Accept, StepSize: s.Step,
		Diverging: tensor.In(s.Accept, false), Steps: tensor.In(s.Accept, int32(1)),
	}
}
