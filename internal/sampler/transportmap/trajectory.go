package transportmap

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// This file integrates the trajectories of kernels.Split on the host, for pilot chains.

const (
	// QuarterPeriod is the mean duration of a trajectory.
	QuarterPeriod = kernels.SplitDuration
	// MaxSteps bounds the leapfrog steps per draw. A map that needs more is too poor to be trusted in its tails.
	MaxSteps = 16
	// LargeEnergyError marks a trajectory that has met an error of the map.
	LargeEnergyError = 30
	// The tail check starts trajectories TailDistance standard deviations out. Their mean acceptance probability must be
	// TailAcceptance.
	TailDistance, TailAcceptance = 3, 0.3
)

// State is a point Q in a map's coordinates, with its log density and gradient.
type State struct {
	Q, Gradient []float64
	Value       float64
	Position    []float64 // the model's; only package blockmap sets it
}

// IsFinite reports whether the log density and its gradient are.
func (s State) IsFinite() bool { return numeric.IsFinite(s.Value + vec.Dot(s.Gradient, s.Gradient)) }

// Trajectory holds the random choices of one trajectory of kernels.Split.
type Trajectory struct {
	steps       int
	kick, drift float64
	momentum    []float64
}

// NewTrajectory draws the length and the momentum of a trajectory in dim dimensions, for a step size.
func NewTrajectory(r vec.Random, step float64, dim int) Trajectory {
	steps := max(1, int(min(QuarterPeriod/step, 1e9)+r.Float64()))
	kick, drift := rotation(QuarterPeriod * (1 - kernels.SplitJitter + float64(2*kernels.SplitJitter*r.Float64())) / float64(steps))
	return Trajectory{steps, kick, drift, r.Normals(dim)}
}

// A Metric is a linear map from the coordinates of a trajectory's momentum to those of its states. Pull is its transpose.
type Metric interface {
	Push([]float64) []float64
	Pull([]float64) []float64
}

// Run integrates it on the density at, cut short unless goesOn, given the steps made and the state. If m is not nil, the
// states are its values, and the momentum is that of its arguments.
func (t Trajectory) Run(from State, goesOn func(int, State) bool, m Metric, at func([]float64) State) (to State, energyError float64) {
	momentum := slices.Clone(t.momentum)
	push, pull := func(x []float64) []float64 { return x }, func(x []float64) []float64 { return x }
	if m != nil {
		push, pull = m.Push, m.Pull
	}
	to, energyError = from, from.Value-float64(vec.Dot(momentum, momentum)/2)
	force := pull(to.Gradient)
	for i := 0; i < t.steps && goesOn(i, to); i++ {
		vec.AddScaled(momentum, t.kick, force)
		if to = at(vec.Plus(to.Q, t.drift, push(momentum))); !numeric.IsFinite(to.Value) {
			return to, math.Inf(1)
		}
		force = pull(to.Gradient)
		vec.AddScaled(momentum, t.kick, force)
	}
	if energyError += float64(vec.Dot(momentum, momentum)/2) - to.Value; !numeric.IsFinite(energyError) {
		return to, math.Inf(1)
	}
	return to, energyError
}

// rotation returns tan(ε/2) and sin ε, by Lambert's continued fraction.
func rotation(epsilon float64) (tangent, sine float64) {
	x, fraction := epsilon/2, 19.0
	for odd := 17.0; odd > 0; odd -= 2 {
		fraction = odd - vec.Square(x)/fraction
	}
	tangent = x / fraction
	return tangent, 2 * tangent / (1 + vec.Square(tangent))
}

// LeastCorrelation returns the lag-one autocorrelation of n draws with a mean squared jump, less the √(2 log count) standard
// errors by which the largest of count estimates exceeds the truth.
func LeastCorrelation(jump, variance float64, count int, n float64) float64 {
	estimate := 1 - jump/(2*variance)
	return estimate - math.Sqrt(2*numeric.Log(float64(count))*max(0, 1-vec.Square(estimate))/n)
}
