package pilot

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// This file integrates the trajectories of kernels.Split on the host, for pilot chains.

// QuarterPeriod is the mean duration of a trajectory.
const QuarterPeriod = kernels.SplitDuration

// State is a point Q in a map's coordinates, with its log density and gradient.
type State struct {
	Q, Gradient []float64
	Value       float64
	Position    []float64 // the model's; only package block sets it
}

// IsFinite reports whether the log density and its gradient are.
func (s State) IsFinite() bool { return numeric.IsFinite(s.Value + vec.Dot(s.Gradient, s.Gradient)) }

// ByValue orders states by their log density.
func ByValue(a, b State) int { return cmp.Compare(a.Value, b.Value) }

// A Metric is a linear map from the coordinates of a trajectory's momentum to those of its states. Pull is its transpose.
type Metric interface {
	Push([]float64) []float64
	Pull([]float64) []float64
}

// unitMetric is the identity.
type unitMetric struct{}

func (unitMetric) Push(x []float64) []float64 { return x }
func (unitMetric) Pull(x []float64) []float64 { return x }

// trajectory is one of kernels.Split, once its random choices are made.
type trajectory struct {
	density  func([]float64) State
	metric   Metric
	from     State
	momentum []float64
	steps    int
	step     float64
	endsAt   func(State) bool // if not nil, cuts it short
}

// newTrajectory is drawTrajectory with the density of the thread d.
func (c *Chains) newTrajectory(d *marginal.Density, r vec.Random, from State, step float64) trajectory {
	t := c.drawTrajectory(r, from, step)
	t.density = c.density(d)
	return t
}

// drawTrajectory draws the length and the momentum for a step size. It is cut short at MaxSteps.
func (c *Chains) drawTrajectory(r vec.Random, from State, step float64) trajectory {
	steps := max(1, int(min(QuarterPeriod/step, 1e9)+r.Float64()))
	duration := QuarterPeriod * (1 - kernels.SplitJitter + float64(2*kernels.SplitJitter*r.Float64()))
	return trajectory{
		metric:   c.Metric,
		from:     from,
		momentum: r.Normals(len(from.Q)),
		steps:    min(steps, c.MaxSteps),
		step:     duration / float64(steps),
	}
}

// run integrates it. The energy error is infinite if the density was not finite on the way.
func (t trajectory) run() (to State, energyError float64) {
	kick, drift := rotation(t.step)
	momentum := slices.Clone(t.momentum)
	to = t.from
	force := t.metric.Pull(to.Gradient)
	for range t.steps {
		vec.AddScaled(momentum, kick, force)
		to = t.density(vec.Plus(to.Q, drift, t.metric.Push(momentum)))
		if !numeric.IsFinite(to.Value) {
			return to, math.Inf(1)
		}
		force = t.metric.Pull(to.Gradient)
		vec.AddScaled(momentum, kick, force)
		if t.endsAt != nil && t.endsAt(to) {
			break
		}
	}
	energyError = t.from.Value - to.Value + float64((vec.Dot(momentum, momentum)-vec.Dot(t.momentum, t.momentum))/2)
	if !numeric.IsFinite(energyError) {
		return to, math.Inf(1)
	}
	return to, energyError
}

// halvings is how often a pilot retries a divergent trajectory. A run, which is longer and meets worse, has twice as many.
const halvings = 3

// An outcome says how accurate a trajectory was.
type outcome struct {
	energyError float64
	diverged    bool // with the shorter steps of kernels.SplitHalving too
}

// runAndRetry is run, but also finds out whether shorter steps remove a divergence.
func (t trajectory) runAndRetry() (to State, o outcome) {
	to, o.energyError = t.run()
	energyError := o.energyError
	for i := 0; i < halvings && energyError > kernels.MaxEnergyError; i++ {
		t.steps *= 2
		t.step /= 2
		_, energyError = t.run()
	}
	o.diverged = energyError > kernels.MaxEnergyError
	return to, o
}

// acceptance returns the probability that the Metropolis test accepts an energy error.
func acceptance(energyError float64) float64 { return numeric.Exp(min(0, -energyError)) }

// rotation returns tan(ε/2) and sin ε, by Lambert's continued fraction.
func rotation(epsilon float64) (tangent, sine float64) {
	x, fraction := epsilon/2, 19.0
	for odd := 17.0; odd > 0; odd -= 2 {
		fraction = odd - vec.Square(x)/fraction
	}
	tangent = x / fraction
	return tangent, 2 * tangent / (1 + vec.Square(tangent))
}
