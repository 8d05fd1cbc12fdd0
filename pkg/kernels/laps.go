package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LAPS is the late-adjusted parallel sampler: MAMS that runs without a Metropolis correction while Env.Early holds. In
// that phase the direction is only partially refreshed, and the step size is as large as the ensemble's remaining bias
// allows. All later transitions, and so all draws, are exact. Sources: arXiv 2601.16696; BlackJAX, laps, for the
// constants.
type LAPS struct{ MAMS }

const (
	// unadjustedTicks is the length of an unadjusted transition.
	unadjustedTicks = 4
	// decoherenceTime is the time scale on which the direction is refreshed: BlackJAX's alpha.
	decoherenceTime = 1.9
	// The target squared energy error per dimension is errorShare · bias^errorPower.
	errorShare, errorPower = 0.1, 3.0 / 8
	// errorRate is how much an error of the target size lowers the reported log acceptance rate. The mean rate is then
	// 0.9, the default target.
	errorRate = 0.135
	// momentWeight is the weight of the latest transition in the running moments.
	momentWeight = 0.25
)

// LAPSState is the state of LAPS.
type LAPSState struct {
	MAMS MAMSState
	// Told, f[3D], holds this chain's running means of the position, the gradient and their product. Mean is their
	// average over chains at the last barrier.
	Told, Mean tensor.Value
}

// Current returns the chain's current point.
func (s LAPSState) Current() Point { return s.MAMS.Chain }

// Shared makes pooled warmup average the moments from which the bias is estimated.
func (s LAPSState) Shared() (told, mean tensor.Value) { return s.Told, s.Mean }

// Init returns the state of a chain at a position. The bias counts as 1 until the first barrier.
func (c LAPS) Init(t Target, e bundle.Env, position tensor.Value) LAPSState {
	none := tensor.In(position, tensor.Zeros(position.DType(), 3*t.Dim()))
	return LAPSState{c.MAMS.Init(t, e, position), none, none}
}

// Refresh recomputes the log density and gradient.
func (c LAPS) Refresh(t Target, e bundle.Env, s LAPSState) LAPSState {
	s.MAMS = c.MAMS.Refresh(t, e, s.MAMS)
	return s
}

// Begin starts a MAMS trajectory or, in the unadjusted phase, continues the previous one.
func (c LAPS) Begin(k rng.Key, t Target, e bundle.Env, p Params, s LAPSState) LAPSState {
	m := s.MAMS
	s.MAMS = tensor.Cond(early(e),
		func() MAMSState {
			kept, d := p.StepSize.Mul(-unadjustedTicks/decoherenceTime).Exp(), m.Direction.Dim(0)
			noise := k.With(rng.PurposeMomentum).Normal(d).Mul(kept.Square().Neg().Add(1.0).Max(minScale).Div(d).Sqrt())
			return m.startTrajectory(m.Direction.Mul(kept).Add(noise), tensor.In(m.Left, int32(unadjustedTicks)), p)
		},
		func() MAMSState { return c.MAMS.Begin(k, t, e, p, m) })
	return s
}

// Tick is MAMS.Tick, without the Metropolis test while Env.Early holds.
func (c LAPS) Tick(k rng.Key, t Target, e bundle.Env, p Params, s LAPSState) (LAPSState, tensor.Value) {
	m, leaf, done := s.MAMS.integrate(t, e, p)
	s.MAMS = m
	return tensor.Cond(done,
		func() LAPSState {
			return tensor.Cond(early(e), func() LAPSState { return s.unadjusted(leaf) }, func() LAPSState { return LAPSState{m.accept(k, e, leaf), s.Told, s.Mean} })
		},
		func() LAPSState { return s }), done
}

// unadjusted accepts the end of a transition unless it diverged. It reports a synthetic acceptance rate, so that dual
// averaging tunes the step size to the target energy error. A chain whose log density still rises by more than chance
// may have an error as large as that rise.
func (s LAPSState) unadjusted(leaf Point) LAPSState {
	m, dim := &s.MAMS, float64(leaf.Position.Dim(0))
	energyError := m.energyError(leaf)
	climb := leaf.LogDensity.Sub(m.Chain.LogDensity).Sub(2 + 2*math.Sqrt(dim)).Max(0.0)
	allowed := s.bias().Pow(errorPower).Mul(errorShare * dim).Sqrt().Add(climb)
	m.Accept = acceptProb(energyError.Abs().Div(allowed).Mul(-errorRate))
	m.Diverging = energyError.IsFinite().And(energyError.Le(climb.Add(MaxEnergyError))).Not()
	m.Chain, m.Direction = either(m.Diverging, m.Chain, leaf), tensor.Select(m.Diverging, 0.0, m.Direction)
	x, g := m.Chain.Position, m.Chain.Gradient
	s.Told = s.Told.Add(tensor.Concat(0, x, g, x.Mul(g)).Sub(s.Told).Mul(momentWeight))
	return s
}

// bias returns the chains' deviation from equipartition, capped at 1. Under the posterior, each element has covariance
// -1 with its partial derivative.
func (s LAPSState) bias() tensor.Value {
	means := s.Mean.Reshape(3, -1)
	bias := means.At(2).Sub(means.At(0).Mul(means.At(1))).Add(1.0).Square().Mean()
	return tensor.Select(bias.Lt(1.0), bias.Max(minScale), 1.0)
}

// End finishes the transition and returns its diagnostics.
func (c LAPS) End(s LAPSState) (LAPSState, Info) {
	_, info := c.MAMS.End(s.MAMS)
	return s, info
}
