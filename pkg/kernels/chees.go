package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ChEES is HMC with a trajectory length that is shared by all chains, so that chains in a pack never wait for each
// other and a tick has almost no branches. Successive trajectory lengths follow a low-discrepancy sequence up to a
// maximum, which warmup tunes to maximise the change in the estimator of the expected square (ChEES). Sources: Hoffman,
// Radul & Sountsov (2021), "An adaptive-MCMC scheme for setting trajectory lengths in Hamiltonian Monte Carlo";
// BlackJAX, chees_adaptation.
//
// The paper averages the criterion's gradient over chains at every transition. Here chains may run on different
// machines, so each follows its own gradient, and pooled warmup averages the results at the end of each window.
type ChEES struct{}

// Validate returns nil.
func (ChEES) Validate() error { return nil }

// TargetAcceptanceRate is an arithmetic mean. The paper's 0.651 is a harmonic mean, which is lower.
func (ChEES) TargetAcceptanceRate() float64 { return 0.8 }

// Statistics describes the mean integration time.
func (ChEES) Statistics() []tensor.Param { return statistics("trajectory_length") }

const (
	// initialMaxTime is the optimal maximum time T for a standard normal: it maximises the mean of sin² t over [0, T].
	initialMaxTime = 2.25
	// cheesGain scales the updates of the log maximum time. The mean derivative is about a tenth of a single one, so
	// the time can grow about fifteenfold in 200 transitions.
	cheesGain = 1.0
	// goldenStep is 2^32 divided by the golden ratio. Its multiples modulo 2^32 are as evenly spread as the paper's
	// Halton sequence.
	goldenStep = 0x9E3779B9
)

// ChEESState is the state of ChEES.
type ChEESState struct {
	HMC   HMCState
	Known tensor.Value // f[2 + 2D], the packed criterion
	Count tensor.Value // f[], transitions that have updated it
}

// criterion is the adaptation state: the log maximum time, a running mean of the criterion's squared derivative, and
// the running mean and variance of the position.
type criterion struct{ logTime, squares, mean, variance tensor.Value }

func (s ChEESState) criterion() criterion {
	dim := s.HMC.Chain.Position.Dim(0)
	return criterion{s.Known.At(0), s.Known.At(1), s.Known.Slice(0, 2, 2+dim), s.Known.Slice(0, 2+dim, 2+2*dim)}
}

func (c criterion) packed() tensor.Value {
	return tensor.Concat(0, c.logTime.Reshape(1), c.squares.Reshape(1), c.mean, c.variance)
}

// Current returns the chain's current point.
func (s ChEESState) Current() Point { return s.HMC.Chain }

// Shared makes pooled warmup average the adaptation state over chains.
func (s ChEESState) Shared() (told, mean tensor.Value) { return s.Known, s.Known }

// Init returns the state of a chain at a position.
func (ChEES) Init(t Target, e bundle.Env, position tensor.Value) ChEESState {
	zero := tensor.In(position, 0.0)
	return ChEESState{HMC{}.Init(t, e, position), criterion{zero.Add(initialMaxTime).Log(), zero, position, tensor.ZerosLike(position)}.packed(), zero}
}

// Refresh recomputes the log density and gradient.
func (ChEES) Refresh(t Target, e bundle.Env, s ChEESState) ChEESState {
	s.HMC = HMC{}.Refresh(t, e, s.HMC)
	return s
}

// Begin draws a momentum. The trajectory length depends only on the draw index and the maximum time.
func (ChEES) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ChEESState) ChEESState {
	u, h := k.With(rng.PurposeMomentum).Series().Normals(t.Dim()), &s.HMC
	h.Moving, h.StartEnergy = Phase{h.Chain.Position, u, p.Metric.whiten(h.Chain.Gradient)}, kinetic(u).Sub(h.Chain.LogDensity)
	h.Chain.Energy, h.Steps = h.StartEnergy, tensor.ZerosLike(h.Steps)
	share := rng.Uniform24(k.Draw.Add(uint32(1)).Mul(uint32(goldenStep))).Convert(s.Count.DType())
	steps := share.Mul(s.criterion().logTime.Exp()).Div(p.StepSize).Ceil()
	steps = tensor.Select(early(e), steps.Min(maxEarlyTicks), steps)
	s.HMC.Step, s.HMC.Left = p.StepSize, steps.Clamp(1.0, maxTicks).Convert(tensor.I32)
	return s
}

// Tick makes up to maxMovesPerTick leapfrog steps, and the Metropolis test after the last one.
func (ChEES) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ChEESState) (ChEESState, tensor.Value) {
	steps := s.HMC.Left.Clamp(1, maxMovesPerTick)
	moving, leaf := leapfrogs(t, e, p.Metric, s.HMC.Step, steps, s.HMC.Moving)
	s.HMC.Moving, s.HMC.Steps, s.HMC.Left = moving, s.HMC.Steps.Add(steps), s.HMC.Left.Sub(steps)
	done := s.HMC.Left.Le(0).Or(leaf.Energy.IsFinite().Not())
	return tensor.Cond(done,
		func() ChEESState {
			s, energyError := s, leaf.Energy.Sub(s.HMC.StartEnergy)
			from := s.HMC.Chain.Position
			s.HMC.Accept, s.HMC.Diverging = energyError.Neg().Min(0.0).Exp(), energyError.Le(MaxEnergyError).Not()
			takes := k.With(rng.PurposeTrajectory).Series().Uniform(0).Lt(s.HMC.Accept)
			s = tensor.Cond(e.Warming.And(early(e).Not()),
				func() ChEESState {
					s, after := s, s
					after.HMC.Chain.Position = tensor.Select(takes, leaf.Position, from)
					s.Known, s.Count = after.adapt(from, p.Metric).packed(), s.Count.Add(1.0)
					return s
				},
				func() ChEESState { return s })
			s.HMC.Chain = either(takes, leaf, s.HMC.Chain)
			return s
		},
		func() ChEESState { return s }), done
}

// adapt updates the criterion after a trajectory that started at from. It takes a gradient ascent step on the squared
// change in squared distance (equation 10 of the paper), normalised by the derivative's root mean square. Distances are
// standardised so that the result does not depend on the parameters' units.
func (s ChEESState) adapt(from tensor.Value, m Metric) criterion {
	c, h, count := s.criterion(), s.HMC, s.Count.Add(1.0)
	weight := count.Add(1.0).Reciprocal().Mul(2.0) // with a shorter memory the mean would follow the chain
	off := h.Chain.Position.Sub(c.mean)
	c.mean, c.variance = c.mean.Add(off.Mul(weight)), c.variance.Add(off.Square().Mul(weight)).Mul(weight.Neg().Add(1.0))
	unit := tensor.Select(c.variance.Gt(0.0), c.variance.Rsqrt(), 0.0)
	before, after := from.Sub(c.mean).Mul(unit), h.Moving.Position.Sub(c.mean).Mul(unit)
	slope := kinetic(after).Sub(kinetic(before)).Mul(after.Mul(unit).Mul(m.velocity(h.Moving.Momentum)).Sum())
	slope = slope.Mul(h.Accept).Mul(h.Step).Mul(h.Steps.Convert(count.DType()))
	slope = tensor.Select(slope.Square().IsFinite(), slope, 0.0)
	c.squares = c.squares.Add(slope.Square().Sub(c.squares).Mul(weight))
	by := tensor.Select(c.squares.Gt(0.0), slope.Mul(c.squares.Rsqrt()).Clamp(-maxUpdate, maxUpdate), 0.0)
	// Past the limit on leapfrog steps the derivative would keep increasing the time, so clamp it.
	c.logTime = c.logTime.Add(by.Mul(gain(count)).Mul(cheesGain)).Exp().Min(h.Step.Mul(maxTicks)).Clamp(minTime, maxTime).Log()
	return c
}

// End finishes the transition and returns its diagnostics.
func (ChEES) End(s ChEESState) (ChEESState, Info) {
	_, info := HMC{}.End(s.HMC)
	info.Own = []tensor.Value{s.criterion().logTime.Exp().Add(s.HMC.Step).Mul(0.5)} // times are rounded up to whole steps
	return s, info
}
