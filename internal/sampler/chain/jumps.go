package chain

// This file has the form of split HMC that jumps between the transport maps of several modes. The position is q followed by
// the mode k: see transportmap.JoinModes. A transition draws k given q, and then makes a trajectory in q given k.
//
// The draw is a Gibbs update, which for two modes is a jump with Barker's acceptance rule. Metropolis's would make a chain
// alternate between two equal modes, so that every second draw is in the same one.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stepRatiosColumn, f[modes], is the column of a joined map that has each mode's step size over the run's.
const stepRatiosColumn = "map:step_ratios"

// jumpStream identifies the random numbers of the jumps.
const jumpStream = 1

// JumpStatistics are what chains that jump record besides the statistics of their kernel.
func JumpStatistics() []scalar.Statistic {
	return []scalar.Statistic{scalar.Named("mode"), scalar.Named("jump_probability")}
}

// modesOf returns the number of modes between which the chains of a bundle jump; 0 if they don't.
func modesOf(b *bundle.Bundle) int {
	i := slices.IndexFunc(b.Manifest.Columns, func(c bundle.ColumnInfo) bool { return c.Name == stepRatiosColumn })
	if i < 0 {
		return 0
	}
	return tensor.NumElements(b.Manifest.Columns[i].Shape)
}

// jumpingSplit is that kernel. One Tick weighs one other mode, or is a Tick of the trajectory. The maps are the metric, so
// it ignores that of its parameters.
type jumpingSplit struct {
	split  kernels.SplitHalving
	modes  int
	halves bool
}

// jumpState is its state. Only Chain persists between transitions.
type jumpState struct {
	kernels.SplitHalvingState
	Unweighed tensor.Value // i32[], the modes still to be weighed before the trajectory
	Latest    tensor.Value // f[], the mode that was weighed last
	// LogFirst, f[], is the log density in the mode where the transition began, and LogTotal that of all weighed modes together.
	LogFirst, LogTotal tensor.Value
}

// splitMode returns q, f[D], and the mode, f[].
func splitMode(position tensor.Value) (q, mode tensor.Value) {
	dim := position.Dim(0) - 1
	return position.Slice(0, 0, dim), position.At(dim)
}

func (j jumpingSplit) Init(t kernels.Target, e bundle.Env, position tensor.Value) jumpState {
	return j.beginJump(j.split.Init(t, e, position))
}

func (j jumpingSplit) Refresh(t kernels.Target, e bundle.Env, s jumpState) jumpState {
	s.SplitHalvingState = j.split.Refresh(t, e, s.SplitHalvingState)
	return s
}

func (j jumpingSplit) Begin(_ rng.Key, _ kernels.Target, _ bundle.Env, _ kernels.Params, s jumpState) jumpState {
	return j.beginJump(s.SplitHalvingState)
}

func (j jumpingSplit) beginJump(s kernels.SplitHalvingState) jumpState {
	_, mode := splitMode(s.Chain.Position)
	return jumpState{
		SplitHalvingState: s,
		Unweighed:         tensor.In(mode, int32(j.modes-1)),
		Latest:            mode,
		LogFirst:          s.Chain.LogDensity,
		LogTotal:          s.Chain.LogDensity,
	}
}

// Tick evaluates the density in one place for both of its uses, so that the program has one copy of it.
func (j jumpingSplit) Tick(k rng.Key, t kernels.Target, e bundle.Env, p kernels.Params, s jumpState) (jumpState, tensor.Value) {
	q, _ := splitMode(s.Chain.Position)
	next := tensor.Select(s.Latest.Ge(j.modes-1), 0.0, s.Latest.Add(1.0))
	target := &divertedTarget{Target: t, diverts: s.Unweighed.Gt(0), to: tensor.Concat(0, q, next.Reshape(1))}
	p.Metric = kernels.Metric{Factor: tensor.ZerosLike(s.Chain.Position).Add(1.0)}
	if !j.halves {
		e.Warming = tensor.In(next, true) // which rules retries out
	}
	moved := s
	var done tensor.Value
	moved.SplitHalvingState, done = j.split.Tick(k, target, e, p, s.SplitHalvingState)

	after := tensor.Cond(target.diverts,
		func() jumpState {
			weighed := s.weigh(k, target.point)
			return tensor.Cond(weighed.Unweighed.Gt(0),
				func() jumpState { return weighed },
				func() jumpState { return j.beginTrajectory(k, t, e, p, weighed) })
		},
		func() jumpState { return moved })
	return after, done.And(target.diverts.Not())
}

// weigh moves to a point with its share of the density of all modes so far. After the last, the chain is in each with its
// conditional probability: weighted reservoir sampling (Chao 1982). A point that is not finite has the weight 0.
func (s jumpState) weigh(k rng.Key, at kernels.Point) jumpState {
	isFinite := at.LogDensity.IsFinite().And(at.Gradient.IsFinite().All())
	logDensity := tensor.Select(isFinite, at.LogDensity, math.Inf(-1))
	s.LogTotal = tensor.Select(isFinite, s.LogTotal.LogAddExp(logDensity), s.LogTotal)
	u := k.Fold(jumpStream).With(rng.PurposeProposal).At(s.Unweighed).Uniform()
	here := s.Chain
	s.Chain = tensor.Cond(u.Lt(logDensity.Sub(s.LogTotal).Exp()),
		func() kernels.Point { return at },
		func() kernels.Point { return here })
	_, s.Latest = splitMode(at.Position)
	s.Unweighed = s.Unweighed.Sub(1)
	return s
}

// beginTrajectory begins one with the step size of the chain's mode. The mode has no gradient, and gets no momentum.
func (j jumpingSplit) beginTrajectory(k rng.Key, t kernels.Target, e bundle.Env, p kernels.Params, s jumpState) jumpState {
	_, mode := splitMode(s.Chain.Position)
	p.StepSize = p.StepSize.Mul(e.Data[stepRatiosColumn].At(mode.Convert(tensor.I32)))
	h := j.split.Begin(k, t, e, p, s.SplitHalvingState)
	momentum, _ := splitMode(h.Moving.Momentum)
	energy := momentum.Square().Sum().Mul(0.5).Sub(h.Chain.LogDensity)
	h.Moving.Momentum = momentum.Pad(0.0, []int{0}, []int{1})
	h.From = h.Moving
	h.StartEnergy, h.Lowest, h.Highest = energy, energy, energy
	h.Chain.Energy, h.Proposal.Energy = energy, energy
	s.SplitHalvingState = h
	return s
}

// End counts the evaluations of the other modes among the steps.
func (j jumpingSplit) End(s jumpState) (jumpState, kernels.Info) {
	_, info := j.split.End(s.SplitHalvingState)
	_, mode := splitMode(s.Chain.Position)
	info.Steps = info.Steps.Add(j.modes - 1)
	info.Own = []tensor.Value{mode.Convert(tensor.I32), tensor.Sub(1.0, s.LogFirst.Sub(s.LogTotal).Exp())}
	return s, info
}

// divertedTarget is evaluated at another position if diverts, bool[], and notes the result.
type divertedTarget struct {
	kernels.Target
	diverts, to tensor.Value
	point       kernels.Point
}

func (t *divertedTarget) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, gradient = t.Target.At(e, tensor.Select(t.diverts, t.to, position))
	t.point = kernels.Point{Position: t.to, Gradient: gradient, LogDensity: logDensity, Energy: tensor.ZerosLike(logDensity)}
	return logDensity, gradient
}
