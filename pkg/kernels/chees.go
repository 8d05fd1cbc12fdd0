package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ChEES is HMC whose trajectories have the same length in all chains, so that none of a pack waits for another, and a tick has next to no branches. The
// lengths of one draw after another fill the times up to a longest one evenly. Warmup moves that to where the squared distance from the mean changes most.
// Source: Hoffman, Radul & Sountsov (2021), "An adaptive-MCMC scheme for setting trajectory lengths in Hamiltonian Monte Carlo"; BlackJAX, chees_adaptation.
//
// The paper averages gradients over the chains at each step. Chains here may be on other machines: each follows its own, and where they adapt together they
// average what they have come to at the end of each window.
type ChEES struct{}

// Validate returns nil.
func (ChEES) Validate() error { return nil }

// TargetAcceptanceRate is a plain mean; the paper's 0.651 is a harmonic one, which is lower.
func (ChEES) TargetAcceptanceRate() float64 { return 0.8 }

// Statistics describes the mean time of trajectories.
func (ChEES) Statistics() []tensor.Param { return told("trajectory_length") }

const (
	// firstLongest is the best longest time T on a standard normal: the mean of sin² t up to T is largest there.
	firstLongest = 2.25
	// cheesGain is what the gain of the logarithm of that time is multiplied by. The mean derivative is about a tenth of a single one, so the time can grow
	// some fifteenfold in 200 transitions.
	cheesGain = 1.0
	// goldenStep is 2^32 over the golden ratio. Its multiples fill the words as evenly as the paper's Halton sequence does.
	goldenStep = 0x9E3779B9
)

// ChEESState is a chain under ChEES.
type ChEESState struct {
	HMC   HMCState
	Known tensor.Value // f[2 + 2D], the Values of criterion
	Count tensor.Value // f[], transitions that it comes from
}

// criterion is what warmup knows: the logarithm of the longest time, the running mean of the squared derivatives by it, and those of the position and of its
// squared deviations.
type criterion struct{ logTime, squares, mean, variance tensor.Value }

func (s ChEESState) criterion() criterion {
	dim := s.HMC.Chain.Position.Dim(0)
	return criterion{s.Known.At(0), s.Known.At(1), s.Known.Slice(0, 2, 2+dim), s.Known.Slice(0, 2+dim, 2+2*dim)}
}

func (c criterion) known() tensor.Value {
	return tensor.Concat(0, c.logTime.Reshape(1), c.squares.Reshape(1), c.mean, c.variance)
}

// Current returns the chain's place.
func (s ChEESState) Current() Point { return s.HMC.Chain }

// Shared has the chains go on with the mean of what they know.
func (s ChEESState) Shared() (told, mean tensor.Value) { return s.Known, s.Known }

// Init returns the state of a chain at a position.
func (ChEES) Init(t Target, e bundle.Env, position tensor.Value) ChEESState {
	zero := tensor.In(position, 0.0)
	return ChEESState{HMC{}.Init(t, e, position), criterion{zero.Add(firstLongest).Log(), zero, position, tensor.ZerosLike(position)}.known(), zero}
}

// Refresh recomputes the log density and gradient.
func (ChEES) Refresh(t Target, e bundle.Env, s ChEESState) ChEESState {
	s.HMC = HMC{}.Refresh(t, e, s.HMC)
	return s
}

// Begin draws a momentum. The length is that of the draw's number.
func (ChEES) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ChEESState) ChEESState {
	u, h := k.With(rng.PurposeMomentum).Series().Normals(t.Dim()), &s.HMC
	h.Moving, h.StartEnergy = Phase{h.Chain.Position, u, p.Metric.whiten(h.Chain.Gradient)}, kinetic(u).Sub(h.Chain.LogDensity)
	h.Chain.Energy, h.Steps = h.StartEnergy, tensor.ZerosLike(h.Steps)
	share := rng.Uniform24(k.Draw.Add(uint32(1)).Mul(uint32(goldenStep))).Convert(s.Count.DType())
	steps := share.Mul(s.criterion().logTime.Exp()).Div(p.StepSize).Ceil()
	steps = tensor.Select(early(e), steps.Min(mostEarlyTicks), steps)
	s.HMC.Step, s.HMC.Left = p.StepSize, steps.Clamp(1.0, mostTicks).Convert(tensor.I32)
	return s
}

// Tick makes leapfrog steps, up to mostMoves, and the Metropolis choice after the last one.
func (ChEES) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ChEESState) (ChEESState, tensor.Value) {
	steps := s.HMC.Left.Clamp(1, mostMoves)
	moving, leaf := leapfrogs(t, e, p.Metric, s.HMC.Step, steps, s.HMC.Moving)
	s.HMC.Moving, s.HMC.Steps, s.HMC.Left = moving, s.HMC.Steps.Add(steps), s.HMC.Left.Sub(steps)
	done := s.HMC.Left.Le(0).Or(leaf.Energy.IsFinite().Not())
	return tensor.Cond(done,
		func() ChEESState {
			s, energyError := s, leaf.Energy.Sub(s.HMC.StartEnergy)
			from := s.HMC.Chain.Position
			s.HMC.Accept, s.HMC.Diverging = energyError.Neg().Min(0.0).Exp(), energyError.Le(maxEnergyError).Not()
			takes := k.With(rng.PurposeTrajectory).Series().Uniform(0).Lt(s.HMC.Accept)
			s = tensor.Cond(e.Warming.And(early(e).Not()),
				func() ChEESState {
					s, after := s, s
					after.HMC.Chain.Position = tensor.Select(takes, leaf.Position, from)
					s.Known, s.Count = after.learn(from, p.Metric).known(), s.Count.Add(1.0)
					return s
				},
				func() ChEESState { return s })
			s.HMC.Chain = either(takes, leaf, s.HMC.Chain)
			return s
		},
		func() ChEESState { return s }), done
}

// learn returns the criterion after a trajectory from a position: a step up the derivative of the squared change of the squared distance, equation 10
// of the paper, in units of the derivatives' root mean square. Distances are in standard deviations, so that no element's unit decides.
func (s ChEESState) learn(from tensor.Value, m Metric) criterion {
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
	by := tensor.Select(c.squares.Gt(0.0), slope.Mul(c.squares.Rsqrt()).Clamp(-largestPull, largestPull), 0.0)
	// Beyond the bound on steps the derivative would point on for ever.
	c.logTime = c.logTime.Add(by.Mul(gain(count)).Mul(cheesGain)).Exp().Min(h.Step.Mul(mostTicks)).Clamp(leastTime, mostTime).Log()
	return c
}

// End returns the state between steps and what the step was like.
func (ChEES) End(s ChEESState) (ChEESState, Info) {
	_, info := HMC{}.End(s.HMC)
	info.Own = []tensor.Value{s.criterion().logTime.Exp().Add(s.HMC.Step).Mul(0.5)} // times are rounded up to whole steps
	return s, info
}
