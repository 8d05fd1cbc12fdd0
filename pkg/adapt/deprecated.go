package adapt

import "github.com/drey-sampler/drey/pkg/tensor"

// MetricLowRank is the former name of MetricDenseGradients.
//
// Deprecated: Use MetricDenseGradients.
const MetricLowRank = MetricDenseGradients

// MetricDirections is the former name of MetricLowRankDiagonal.
//
// Deprecated: Use MetricLowRankDiagonal.
const MetricDirections = MetricLowRankDiagonal

// FewestForMetric is the former name of MinMetricWarmup.
//
// Deprecated: Use MinMetricWarmup.
const FewestForMetric = MinMetricWarmup

// PooledFrom is the former name of MinPooledChains.
//
// Deprecated: Use MinPooledChains.
const PooledFrom = MinPooledChains

// Moving is the former name of MovingMoments.
//
// Deprecated: Use MovingMoments.
type Moving = MovingMoments

// Observed is the former name of WindowStats.
//
// Deprecated: Use WindowStats.
type Observed = WindowStats

// Seen is the former name of Transition.
//
// Deprecated: Use Transition.
type Seen = Transition

// Searching is the former name of StepSizeSearch.
//
// Deprecated: Use StepSizeSearch.
type Searching = StepSizeSearch

// Full is the former name of DenseFactor.
//
// Deprecated: Use DenseFactor.
type Full = DenseFactor

// Form is the former name of FactorOperator.
//
// Deprecated: Use FactorOperator.
type Form = FactorOperator

// Recent is the former name of RecentDraws.
//
// Deprecated: Use RecentDraws.
type Recent = RecentDraws

// Rounds is the former name of NewtonState.
//
// Deprecated: Use NewtonState.
type Rounds = NewtonState

// Shortening is the former name of StepSizeReduction.
//
// Deprecated: Use StepSizeReduction.
func Shortening(divergences, transitions int64) float64 {
	return StepSizeReduction(divergences, transitions)
}

// ForCorrelations is the former name of CorrelationMetric.
//
// Deprecated: Use CorrelationMetric.
func ForCorrelations(parameters int) MetricKind { return CorrelationMetric(parameters) }

// Stretches is the former name of PackDirections.
//
// Deprecated: Use PackDirections.
func Stretches(all []Direction, dim int) (stretch, vectors []float64) {
	return PackDirections(all, dim)
}

// Decided is the former name of EstimatedOnHost.
//
// Deprecated: Use EstimatedOnHost.
func (m MetricKind) Decided() bool { return m.EstimatedOnHost() }

// Tell is the former name of SetRecentDraws.
//
// Deprecated: Use SetRecentDraws.
func (r *Report) Tell(positions, gradients func() []float64) { r.SetRecentDraws(positions, gradients) }

// GoesOn is the former name of Continues.
//
// Deprecated: Use Continues.
func (q StepSizeSearch) GoesOn() tensor.Value { return q.Continues() }
