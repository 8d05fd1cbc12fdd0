package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MALA is the Metropolis-adjusted Langevin algorithm: one leapfrog step with a fresh momentum, followed by a Metropolis
// test. Source: Roberts & Tweedie (1996), "Exponential convergence of Langevin distributions and their discrete
// approximations".
type MALA struct{}

// Validate returns nil.
func (MALA) Validate() error { return nil }

// TargetAcceptanceRate is the optimal rate in high dimensions. Source: Roberts & Rosenthal (1998), "Optimal scaling of
// discrete approximations to Langevin diffusions".
func (MALA) TargetAcceptanceRate() float64 { return 0.574 }

// MALAState is the state of MALA. Only Chain persists between transitions.
type MALAState struct {
	Chain       Point        // the current point
	Moving      Phase        // with the momentum
	StartEnergy tensor.Value // f[]
	Accept      tensor.Value // f[], acceptance probability
	Step        tensor.Value // f[], step size
	Diverging   tensor.Value // bool[]
}

// Current returns the chain's current point.
func (s MALAState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (m MALA) Init(t Target, e bundle.Env, position tensor.Value) MALAState {
	at := evalPoint(t, e, position)
	zero, none := tensor.ZerosLike(at.LogDensity), tensor.ZerosLike(position)
	return MALAState{Chain: at, Moving: Phase{position, none, none}, StartEnergy: zero, Accept: zero, Step: zero, Diverging: tensor.In(position, false)}
}

// Refresh recomputes the log density and gradient.
func (m MALA) Refresh(t Target, e bundle.Env, s MALAState) MALAState {
	s.Chain = evalPoint(t, e, s.Chain.Position)
	return s
}

// Begin draws a momentum.
func (m MALA) Begin(k rng.Key, t Target, e bundle.Env, p Params, s MALAState) MALAState {
	s.Moving, s.StartEnergy = sampleMomentum(k.With(rng.PurposeMomentum), p.Metric, s.Chain)
	s.Chain.Energy, s.Step = s.StartEnergy, p.StepSize
	return s
}

// Tick makes the leapfrog step and the Metropolis test.
func (m MALA) Tick(k rng.Key, t Target, e bundle.Env, p Params, s MALAState) (MALAState, tensor.Value) {
	_, leaf := leapfrog(t, e, p.Metric, s.Step, s.Moving)
	a := metropolis(k.With(rng.PurposeTrajectory), s.Chain, leaf, s.StartEnergy)
	s.Chain, s.Accept, s.Diverging = a.Chain, a.Accept, a.Diverging
	return s, tensor.In(s.Accept, true)
}

// End finishes the transition and returns its diagnostics.
func (m MALA) End(s MALAState) (MALAState, Info) {
	return s, Info{
		LogDensity: s.Chain.LogDensity, Energy: s.Chain.Energy, AcceptanceRate: s.Accept,
		StepSize: s.Step, Diverging: s.Diverging, Steps: tensor.In(s.Accept, int32(1)),
	}
}
