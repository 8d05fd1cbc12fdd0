package lockstep

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file weighs the modes in which ensembles have settled, as if they were normal.

const (
	// weightError bounds the error of a log mass ratio between similar modes, or of a plateau's. Tuned: TestGuard allows
	// errors of 2.5, and a larger bound warns of more modes that don't matter wherever the audit can't weigh them.
	weightError = 4
	// A mode of many parameters can be e⁴⁰⁰ times as dense as another of the same mass. A metric that misses some
	// correlations then gives the difference of their log volumes only to the share volumeError.
	volumeError = 0.15
	// By chance a coordinate's variance in the metric is at most maxExcess times that of the points.
	maxExcess = 3
)

// weight is the mean log density of a mode and its log volume, up to constants.
type weight struct{ density, volume float64 }

func (w weight) logMass() float64 { return w.density + w.volume }

// atMost returns an upper bound on a mode's log mass relative to another's.
func (w weight) atMost(other weight) float64 {
	return w.logMass() - other.logMass() + weightError + float64(volumeError*math.Abs(w.volume-other.volume))
}

// weigh returns the weight of the mode around the chains. On a plateau the gradient hardly varies, so the metric is far
// wider than the points. Their spread then bounds the volume.
func (e *ensemble) weigh() weight {
	points := e.survivors()
	w := weight{meanLogDensity(points), e.logVolume(e.metric)}
	_, variances := e.moments(points, point.position)
	for k, v := range variances {
		if excess := e.variance(e.metric, k) / (maxExcess * v); v > 0 && excess > 1 {
			w.volume -= float64(numeric.Log(excess) / 2)
		}
	}
	return w
}

func (e *ensemble) logMass() float64 { return e.weigh().logMass() }

func meanLogDensity(points []point) (mean float64) {
	for _, p := range points {
		mean += p.logDensity() / float64(len(points))
	}
	return mean
}
