// Package pace says how far a run has come, and estimates the time of a warmup transition, for predicting its end.
//
// The mean since the start is a poor predictor. It includes compilation, the barriers between the short first windows,
// and trajectories from before the mass matrix was adapted. The estimate therefore skips the first transitions, and then
// uses only recent ones.
package pace

import "math"

const (
	// The first skippedShare of warmup is skipped, but at most maxSkipped transitions: the default schedule of Stan has
	// adapted the mass matrix once by then.
	skippedShare, maxSkipped = 0.2, 100
	// Two marks are at least the ratio growth of transitions and minSeconds apart. Over a shorter time, barriers and
	// scheduling dominate, and sampling has no barriers.
	growth, minSeconds = 1.2, 5
)

// Warmup tracks the progress of a warmup. The zero value has no observations.
type Warmup struct {
	older, newer, last mark
}

// mark is an observation. It is unset while transitions is 0.
type mark struct{ transitions, seconds float64 }

// Observe records that a chain has made the given number of its planned transitions, in the given time.
func (w *Warmup) Observe(transitions, planned, seconds float64) {
	if transitions <= w.last.transitions || transitions < min(skippedShare*planned, maxSkipped) {
		return
	}
	w.last = mark{transitions, seconds}
	if w.newer.transitions == 0 || transitions >= growth*w.newer.transitions && seconds >= w.newer.seconds+minSeconds {
		w.older, w.newer = w.newer, w.last
	}
}

// Seconds returns the recent time per transition, or NaN if it is too early to tell.
func (w *Warmup) Seconds() float64 {
	if w.older.transitions == 0 {
		return math.NaN()
	}
	return (w.last.seconds - w.older.seconds) / (w.last.transitions - w.older.transitions)
}
