package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Elliptical is elliptical slice sampling, on the ellipse through the current position and a standard normal draw. It
// is valid for any target, and efficient if the prior is standard normal and the likelihood is weak. One Tick is one
// evaluation of the density. It has no step size and no metric. Source: Murray, Adams & MacKay (2010), "Elliptical
// slice sampling", figure 2.
type Elliptical struct{}

// Validate returns nil.
func (Elliptical) Validate() error { return nil }

// maxShrinks ends a transition at the current position. The bracket has collapsed onto it by then, and rounding may
// exclude even that point from the slice.
const maxShrinks = 200

// EllipticalState is the state of Elliptical. Only Chain persists between transitions.
type EllipticalState struct {
	Chain            Point        // has no gradient after the first transition
	Other            tensor.Value // f[D], the auxiliary normal draw
	Level            tensor.Value // f[], log slice level of the target divided by the standard normal
	Low, Angle, High tensor.Value // f[]
	Steps            tensor.Value // i32[], evaluations
}

// Current returns the chain's current point.
func (s EllipticalState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (Elliptical) Init(t Target, e bundle.Env, position tensor.Value) EllipticalState {
	at := evalPoint(t, e, position)
	zero := at.Energy
	return EllipticalState{Chain: at, Other: position, Level: zero, Low: zero, Angle: zero, High: zero, Steps: tensor.In(position, int32(0))}
}

// Refresh recomputes the log density.
func (Elliptical) Refresh(t Target, e bundle.Env, s EllipticalState) EllipticalState {
	s.Chain = evalPoint(noGradient{t}, e, s.Chain.Position)
	return s
}

// Begin draws the ellipse, the slice and the first angle.
func (Elliptical) Begin(k rng.Key, t Target, e bundle.Env, p Params, s EllipticalState) EllipticalState {
	u := uniforms(k.With(rng.PurposeTrajectory), s.Level)
	s.Other, s.Steps = k.With(rng.PurposeMomentum).Normal(t.Dim()), tensor.ZerosLike(s.Steps)
	s.Level = s.Chain.LogDensity.Add(kinetic(s.Chain.Position)).Add(u[0].Log())
	s.Angle = u[1].Mul(2 * math.Pi)
	s.Low, s.High = s.Angle.Sub(2*math.Pi), s.Angle
	return s
}

// Tick accepts the point at the current angle if it is in the slice, and otherwise shrinks the bracket and draws a new
// angle.
func (Elliptical) Tick(k rng.Key, t Target, e bundle.Env, p Params, s EllipticalState) (EllipticalState, tensor.Value) {
	leaf := evalPoint(noGradient{t}, e, s.Chain.Position.Mul(s.Angle.Cos()).Add(s.Other.Mul(s.Angle.Sin())))
	in := leaf.LogDensity.IsFinite().And(leaf.LogDensity.Add(kinetic(leaf.Position)).Ge(s.Level))
	s.Chain, s.Steps = either(in, leaf, s.Chain), s.Steps.Add(1)
	under := s.Angle.Lt(0.0)
	s.Low, s.High = tensor.Select(under, s.Angle, s.Low), tensor.Select(under, s.High, s.Angle)
	s.Angle = uniforms(k.With(rng.PurposeProposal).At(s.Steps), s.Level)[0].Mul(s.High.Sub(s.Low)).Add(s.Low)
	return s, in.Or(s.Steps.Ge(maxShrinks))
}

// End finishes the transition. AcceptanceRate is the fraction of evaluations that fell in the slice.
func (Elliptical) End(s EllipticalState) (EllipticalState, Info) {
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.Steps.Convert(s.Level.DType()).Reciprocal(), StepSize: tensor.In(s.Level, 1.0),
		Diverging: tensor.In(s.Level, false), Steps: s.Steps,
	}
}
