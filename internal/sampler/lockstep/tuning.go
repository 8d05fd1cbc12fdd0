package lockstep

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// This file adapts an ensemble's kernel. While the chains travel, their metric changes quickly, and a refit gains more than
// a longer trajectory. So trajectories stay short and every round refits, until the metric has become stable.

// tuning is the state of adaptation.
type tuning struct {
	metric     *metric
	step       float64
	stretch    float64 // the largest ratio of a coordinate's sd to the metric's, from 1 to maxStretch
	reach      float64 // bounds the steps of a trajectory
	target     float64 // acceptance rate
	stable     bool    // the last refit changed the metric little
	nextRefit  int     // round
	nextSearch int     // round from which a refit of a diagonal metric seeks directions
}

const (
	maxSteps   = 128 // of a trajectory
	maxStretch = 4
	// The reach grows in each round, faster if the metric is stable.
	firstReach, travelGrowth, stableGrowth = 2, 0.1, 0.4
	// A stable metric's log volume changes by less than stableVolume·√D in a refit.
	stableVolume = 0.05
	// A refit takes the latest minSample points, or samplePerDim per dimension of a dense metric if those are more.
	minSample, samplePerDim = 512, 8
	// A search for directions costs the host as much as dozens of diagonal refits, while all cores wait.
	firstSearch = 6
	// Above the acceptance rate effortless, the step size is far too small for a usual target. A guard's often begins a
	// hundred times too small.
	effortless = 0.9
)

// steps returns the length of the next trajectory.
func (e *ensemble) steps() int {
	if e.nextRefit == 0 {
		return firstReach
	}
	fewest, most := e.stepRange()
	return min(kernels.StepsAt(uint32(e.round), fewest, most), int(e.reach))
}

// stepRange returns the fewest and the most steps of a full trajectory. It lasts about a quarter period of the widest
// coordinate, and at least that of the metric's normal distribution.
func (t *tuning) stepRange() (fewest, most int) {
	steps := func(quarters float64) int {
		return int(min(max(math.Ceil(float64(kernels.SplitDuration*quarters/t.step)-0.2), 1), maxSteps))
	}
	return steps(max(1, 0.75*t.stretch)), steps(1 + float64(1.6*(t.stretch-1)))
}

// spans reports whether a trajectory can cross an sd of the widest coordinate. Shorter ones hide a drift.
func (t *tuning) spans() bool { return t.step*math.Floor(t.reach) >= t.stretch }

// adapt updates the step size from the round's mean acceptance rate, and the metric if that is due.
func (e *ensemble) adapt(rate float64) {
	gain := min(2, math.Sqrt(float64(e.Chains)/float64(2*e.round)))
	factor := numeric.Exp((rate - e.target) * gain)
	if rate > effortless && e.target < effortless && e.metric.fitted {
		// Rejections grow at least with the square of the step size. Few chains may have none by chance.
		ratio := (1 - e.target) / (1 - rate + 0.4/float64(e.Chains))
		factor = max(factor, min(2, numeric.Exp(numeric.Log(ratio)/3)))
	}
	e.step = min(e.step*factor, kernels.SplitDuration)
	if e.stable || !e.Metric.Adapted() {
		e.reach += stableGrowth
	} else {
		e.reach += travelGrowth
	}
	if e.round >= e.nextRefit && rate >= 0.05 && e.Metric.Adapted() {
		e.adaptMetric(e.latestPoints())
	}
}

// latestPoints returns the sample for a refit.
func (e *ensemble) latestPoints() (points []point) {
	for _, r := range e.recent(e.lag()) {
		points = append(points, r.visited...)
	}
	most := minSample
	if e.IsDense() {
		if most = max(most, samplePerDim*e.Dim); !e.stable { // the next round will refit it anyway
			most /= 2
		}
	} else if e.IsLowRank() {
		most = lowRankSample
	}
	return points[max(0, len(points)-most):]
}

// adaptMetric refits the metric to some points, and schedules the next refit.
func (e *ensemble) adaptMetric(points []point) {
	if distinct(points) <= 4 {
		return
	}
	search := e.IsLowRank() && len(points) >= lowRankSample*3/4 && (len(e.metric.directions) > 0 || e.round >= e.nextSearch)
	if search {
		e.nextSearch = e.round * 3 / 2
	}
	from, volume := e.newSample(points), e.logVolume(e.metric)
	e.metric, e.nextRefit = e.refit(e.metric, from, search), e.round+1
	// A metric with directions is too costly to refit in every round.
	if e.stable = len(e.metric.directions) > 0 || math.Abs(e.logVolume(e.metric)-volume) <= stableVolume*math.Sqrt(float64(e.Dim)); e.stable {
		e.nextRefit += e.round / 5
	}
	e.stretch = 1
	for i, v := range from.xVariance {
		e.stretch = min(max(e.stretch, math.Sqrt(v/e.variance(e.metric, i))), maxStretch)
	}
}

// distinct counts the different points, by their first coordinates.
func distinct(points []point) int {
	first := make([]float64, len(points))
	for i, p := range points {
		first[i] = p.position()[0]
	}
	slices.Sort(first)
	return len(slices.Compact(first))
}
