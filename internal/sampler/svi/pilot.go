package svi

import (
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Pilot fits a Coupling flow the way warmup fits a metric. A pilot HMC chain moves in the flow's noise space, and at
// the end of each window the flow is refitted to that window's draws and gradients. One step is one HMC transition. Its
// loss is the Fisher divergence at its draw: the squared distance between the posterior's gradient in noise space and a
// standard normal's.
type Pilot struct {
	Flow  Coupling
	Scout Pathfinder // the initialiser: one path, which gives a diagonal first flow
	Steps int        // the fit stops at the first window boundary after this many steps
}

const (
	// A window has ten draws per weight of a coordinate, and at least 250.
	minWindow, drawsPerWeight = 250, 10
	pilotWindows              = 6
	// A trajectory lasts a quarter period of a standard normal, which gives an independent draw, unless that takes too
	// many leapfrog steps.
	pilotLength, maxLeapfrogs, maxStepSize = 1.6, 32, 0.8
	// The step size adapts to the acceptance rate within a few dozen transitions. The target is Stan's.
	pilotTarget, pilotGain = 0.8, 0.3
)

// window returns the number of draws that the flow is fitted to.
func (g Coupling) window() int {
	n := minWindow
	for _, l := range g.layers() {
		n = max(n, drawsPerWeight*l.terms*l.inputs())
	}
	return n
}

// PilotPoint is a point of the pilot chain.
type PilotPoint struct {
	Noise, Position tensor.Value // f[D]
	Gradient        tensor.Value // f[D], with respect to the position
	Loss            tensor.Value // f[]
}

// PilotState is the state of Pilot.
type PilotState struct {
	Course Progress
	Scout  PathState
	Params tensor.Value

	Noise    tensor.Value // f[D], the noise behind Course.Next
	From     PilotPoint   // start of the transition
	Energy   tensor.Value // f[], initial energy
	Momentum tensor.Value // f[D], half a leapfrog step ahead
	Leaps    tensor.Value // i32[], leapfrog steps in this transition
	// StepSize, f[], is this transition's step size: a random fraction of Longest, which is adapted.
	StepSize, Longest tensor.Value

	Positions, Gradients tensor.Value // f[window, D], columns in the flow's order
	Sum                  tensor.Value // f[], sum of the window's losses
}

// Status returns the progress of the fit.
func (s PilotState) Status() Progress { return s.Course }

// Init returns the initial state.
func (p Pilot) Init(position tensor.Value) PilotState {
	none, zero, rows := tensor.ZerosLike(position), filled(position, 0), filled(position, 0, p.Flow.window(), position.Size())
	return PilotState{
		Course: newProgress(position), Scout: p.Scout.Init(position), Params: p.Flow.diagonal(position, none.Add(1)),
		Noise: none, From: PilotPoint{none, none, none, zero}, Energy: zero, Momentum: none, Leaps: tensor.In(position, int32(0)),
		StepSize: zero, Longest: filled(position, maxStepSize), Positions: rows, Gradients: rows, Sum: zero,
	}
}

// Tell advances the initialiser or the pilot chain.
func (p Pilot) Tell(k rng.Key, at Evaluation, s PilotState) PilotState {
	s = tensor.Cond(s.Scout.Course.Done, func() PilotState { return p.leapfrog(k.Fold(0), at, s) }, func() PilotState { return p.initialize(k.Fold(1), at, s) })
	s.Course.Next = tensor.Cond(s.Scout.Course.Done, func() tensor.Value {
		position, _ := p.Flow.Draw(s.Params, s.Noise)
		return position
	}, func() tensor.Value { return s.Scout.Course.Next })
	return s
}

func (p Pilot) initialize(k rng.Key, at Evaluation, s PilotState) PilotState {
	s.Scout = p.Scout.Tell(k, at, s.Scout)
	_, mean, factor := p.Scout.frame().parts(s.Scout.Found.Squeeze(0))
	s.Params = p.Flow.diagonal(mean, factor.Root)
	return s
}

// leapfrog consumes the evaluation at the start of a transition or after a leapfrog step. If the density at the start
// is not finite, the chain restarts from a draw of the flow.
func (p Pilot) leapfrog(k rng.Key, at Evaluation, s PilotState) PilotState {
	var volume tensor.Value
	_, force := grad.Of(func(noise tensor.Value) tensor.Value {
		position, guide := p.Flow.Draw(s.Params, noise)
		volume = stdNormalLogDensity(noise).Sub(guide)
		return position.Mul(at.Gradient).Sum().Add(volume)
	}, s.Noise)
	here := PilotPoint{s.Noise, s.Course.Next, at.Gradient, force.Add(s.Noise).Square().Sum()}
	begins, fresh := s.Leaps.Eq(0), k.Fold(0).Normal(s.Noise.Size())
	s.StepSize = tensor.Select(begins, k.Fold(1).Uniform().Add(1).Mul(0.5).Mul(s.Longest), s.StepSize)
	kick := force.Mul(s.StepSize).Mul(0.5)
	momentum := tensor.Select(begins, fresh, s.Momentum.Add(kick))
	energy := momentum.Square().Sum().Mul(0.5).Sub(at.LogDensity).Sub(volume)
	s.From, s.Energy = either(begins, here, s.From), tensor.Select(begins, energy, s.Energy)

	finite := energy.Add(here.Loss).IsFinite()
	far := s.Leaps.Ge(maxLeapfrogs).Or(s.Leaps.Convert(energy.DType()).Mul(s.StepSize).Ge(pilotLength))
	return tensor.Cond(finite.And(far.Not()), func() PilotState {
		s := s
		s.Momentum, s.Leaps = momentum.Add(kick), s.Leaps.Add(1)
		s.Noise = s.Noise.Add(s.Momentum.Mul(s.StepSize))
		return s
	}, func() PilotState {
		s, rate := s, tensor.Select(finite, s.Energy.Sub(energy).Min(0).Exp(), 0)
		end := either(k.Fold(2).Uniform().Lt(rate), here, s.From)
		end.Noise = tensor.Select(begins, fresh, end.Noise)
		s.Longest = rate.Sub(pilotTarget).Mul(pilotGain).Exp().Mul(s.Longest).Min(maxStepSize)
		s.Course.Skipped = s.Course.Skipped.Add(begins.Convert(tensor.I32))
		return p.record(end, s)
	})
}

func either(first tensor.Value, a, b PilotPoint) PilotPoint {
	return tensor.Cond(first, func() PilotPoint { return a }, func() PilotPoint { return b })
}

// record ends a transition and stores its draw.
func (p Pilot) record(draw PilotPoint, s PilotState) PilotState {
	window := p.Flow.window()
	row := s.Course.Steps.Rem(window)
	s.Positions, s.Gradients = s.Positions.SetRow(row, elements(draw.Position, p.Flow.Order)), s.Gradients.SetRow(row, elements(draw.Gradient, p.Flow.Order))
	s.Noise, s.Leaps, s.Course.Loss, s.Course.Steps = draw.Noise, tensor.ZerosLike(s.Leaps), draw.Loss, s.Course.Steps.Add(1)
	s.Sum = s.Sum.Add(draw.Loss)
	return tensor.Cond(row.Eq(window-1), func() PilotState { return p.refit(draw.Position, s) }, func() PilotState { return s })
}

// refit ends a window. The regression can end in a poor local minimum, so the old flow is kept if it was better. The
// chain keeps its position, expressed in the new flow's noise. The fit has converged if no coordinate's mean has moved
// by a standard deviation since the previous window.
func (p Pilot) refit(position tensor.Value, s PilotState) PilotState {
	params, divergence := p.Flow.scoreMatch(s.Positions, s.Gradients)
	noise := p.Flow.noiseOf(params, position)
	centre, unit, _ := p.Flow.parts(params)
	was, wasUnit, _ := p.Flow.parts(s.Params)
	sound := divergence.Add(noise.Sum()).IsFinite()
	better := sound.And(s.Sum.Lt(divergence.Mul(p.Flow.window())).Not())
	s.Course.Done, s.Course.Settled = s.Course.Steps.Ge(p.Steps), sound.And(s.Course.Steps.Gt(p.Flow.window())).And(centre.Sub(was).Abs().Lt(unit.Max(wasUnit)).All())
	s.Params, s.Noise, s.Sum = tensor.Select(better, params, s.Params), tensor.Select(better, noise, s.Noise), tensor.ZerosLike(s.Sum)
	return s
}

// Fitted returns the flow's parameters.
func (p Pilot) Fitted(s PilotState) tensor.Value { return s.Params }

// Map returns the flow.
func (p Pilot) Map() Map { return p.Flow }
