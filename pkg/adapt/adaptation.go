package adapt

import (
	"errors"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Adaptation configures the warmup of one chain: dual averaging of the step size and estimation of the mass matrix, in
// the windows that Windows returns. A diagonal metric is updated after every draw, as in nutpie, and dual averaging
// runs without a restart from the second window to the last. A dense metric follows Stan: each slow window ends with
// the sample covariance of its draws, a step size search and a restart of dual averaging. The last window uses a
// smaller gain than Stan's (DualAveraging.FinalGamma).
//
// Pooled warmup has its own schedule (Adaptation.PooledSchedule): the chains synchronise at the end of each window and
// continue with a common metric and step size (Pooling.Decide).
type Adaptation struct {
	Step   DualAveraging
	Metric MetricKind
	Pooled bool // the chains adapt together: call UpdatePooled instead of Update, EndWindow and Final
}

// DefaultAdaptation returns Stan's step size adaptation with a diagonal metric of sample variances; docs/inference/mass-matrix.md
// explains the choice.
func DefaultAdaptation() Adaptation {
	return Adaptation{Step: DefaultDualAveraging(), Metric: MetricDraws}
}

// Validate returns an error that joins all problems.
func (a Adaptation) Validate() error { return errors.Join(a.Step.Validate(), a.Metric.Validate()) }

// State is a chain's adaptation state.
type State struct {
	StepSize tensor.Value // f[], for the next transition
	Factor   tensor.Value // f[D] or f[D, D]: F·Fᵀ = inverse mass matrix
	Step     StepState
	Moments  MovingMoments // absent in pooled warmup, unless the metric is EstimatedOnHost
	Window   WindowStats   // present only in pooled warmup
	Full     DenseFactor   // absent if Factor is the whole metric
	// Directions is the low-rank part of the metric; present only with MetricLowRankDiagonal.
	Directions Directions
	// Apart, bool[], makes a lagging chain keep adapting independently in pooled windows; present only if the metric is
	// EstimatedOnHost.
	Apart tensor.Value
}

// MovingMoments are the moments of the draws and gradients in the current and the previous window. Those that the
// metric does not need are absent.
type MovingMoments struct{ Draws, Gradients, EarlierDraws, EarlierGradients Welford }

// Inputs describes the inputs of Init for positions of length dim: the initial step size f[] and the factor of the
// initial inverse mass matrix. The factor is f[D, D] if the metric is dense or full is true, and otherwise f[D].
func (a Adaptation) Inputs(float tensor.DType, dim int, full bool) []tensor.Param {
	shape := []int{dim}
	if full || a.Metric.find().full() {
		shape = []int{dim, dim}
	}
	return []tensor.Param{{Name: "step_size", DType: float}, {Name: "factor", DType: float, Shape: shape}}
}

// Init returns the state at the start of warmup at a position f[D], from the values of Inputs.
func (a Adaptation) Init(position tensor.Value, in []tensor.Value) State {
	s := State{StepSize: in[0], Factor: in[1], Step: a.Step.Init(in[0])}
	if m, ok := a.Metric.find().(hostMetric); ok {
		s.Factor, s.Full = m.begin(in[1])
		s.Apart = tensor.In(position, false)
	}
	if a.Metric == MetricLowRankDiagonal {
		s.Directions = noDirections(position)
	}
	if a.Pooled {
		s.Window = a.newWindowStats(position)
	}
	if !a.Pooled || a.Metric.EstimatedOnHost() {
		s.Moments = a.chainMetric().begin(position)
	}
	return s
}

// FromGradient initialises a metric that is updated after every draw from the gradient f[D] at the initial position.
// For other metrics it returns s.
func (a Adaptation) FromGradient(s State, gradient tensor.Value) State {
	if m, ok := a.chainMetric().(onlineMetric); ok {
		s.Factor = m.initial(gradient)
	}
	return s
}

// Update returns the state after a warmup transition. It takes the kind of window (a WindowKind as i32[]), the
// acceptance rate f[] in [0, 1], and the new position and its gradient, f[D] each.
func (a Adaptation) Update(s State, kind, acceptanceRate, position, gradient tensor.Value) State {
	s.Step, s.StepSize = a.Step.Update(s.Step, kind.Eq(int(WindowFinal)), acceptanceRate)
	m := a.chainMetric()
	if !m.adapted() {
		return s
	}
	old := metricState{s.Moments, s.Factor}
	l := tensor.Cond(kind.Eq(int(WindowSlow)).Or(kind.Ge(int(WindowFirst))),
		func() metricState { return m.update(old, position, gradient) },
		func() metricState { return old })
	s.Moments, s.Factor = l.Moments, l.Factor
	return s
}

// EndWindow returns the state after a window that adapts the metric. Call Search next if the window's kind Searches.
func (a Adaptation) EndWindow(s State) State {
	l := a.chainMetric().endWindow(metricState{s.Moments, s.Factor})
	s.Moments, s.Factor = l.Moments, l.Factor
	return s
}

// Final returns the state for sampling, with the averaged step size. Without warmup the step size is unchanged.
func (a Adaptation) Final(s State) State {
	s.StepSize = a.Step.Final(s.Step, s.StepSize)
	return s
}
