package lockstep

import (
	"math"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file decides when warmup may end. Nested R-hat can't, because it needs dispersed starts, and after the climb and
// the replacements there are none. So forgetting and drift are tested directly.

const (
	// minRecentDraws is the number of draws that the last third of the rounds must hold.
	minRecentDraws = 128
	// maxMemory bounds the correlation of a coordinate across the last third of the rounds, beyond its noise.
	maxMemory = 0.5
	// driftLevel is the probability of finding a drift in stationary chains.
	driftLevel = 0.05
	// acceptanceSlack is how far the acceptance rate may lie below its target.
	acceptanceSlack = 0.1
)

// converged reports whether the chains have forgotten their past, and no longer drift.
func (e *ensemble) converged() bool {
	lag := e.lag()
	if lag < 2 || lag*e.Chains < minRecentDraws || !e.accepts() || !e.spans() {
		return false
	}
	critical := e.driftThreshold()
	var failed atomic.Bool
	e.pool.Ranges(1+e.Dim, func(from, to int) { // the log density and the position
		for k := from; k < to && !failed.Load(); k++ {
			if !e.stationary(k, critical) {
				failed.Store(true)
			}
		}
	})
	return !failed.Load()
}

// driftThreshold returns the critical value of drifts, corrected for the number of tests.
func (e *ensemble) driftThreshold() float64 {
	return studentSquare(e.Chains-1, driftLevel/2/float64(2*(1+e.Dim)))
}

// stationary reports whether element k has forgotten its past, and no longer drifts.
func (e *ensemble) stationary(k int, critical float64) bool {
	return e.memory(k) < maxMemory+1/math.Sqrt(float64(e.Chains)) && !e.drifts(k, critical)
}

// accepts reports whether the step size has come down far enough.
func (e *ensemble) accepts() bool {
	sum, rounds := 0.0, e.recent(e.lag())
	for _, r := range rounds {
		sum += r.acceptance
	}
	return sum/float64(len(rounds)) > e.target-acceptanceSlack
}

// column returns element k of each point: the log density if k is 0, and otherwise element k-1 of the position.
func column(points []point, k int) []float64 {
	out := make([]float64, len(points))
	for i, p := range points {
		out[i] = p[k]
	}
	return out
}

// memory returns the correlation over the chains between the values of element k that lie a lag apart, averaged over
// the last few rounds. It is NaN if the chains are all alike, unless that is because the element is a constant log density.
func (e *ensemble) memory(k int) float64 {
	var xy, xx, yy float64
	lag := e.lag()
	for t := max(lag, len(e.history)-1-lag/4); t < len(e.history); t++ {
		x, y := column(e.history[t-lag].chains, k), column(e.history[t].chains, k)
		mx, my := numeric.Mean(x), numeric.Mean(y)
		for i := range x {
			a, b := x[i]-mx, y[i]-my
			xy, xx, yy = xy+float64(a*b), xx+float64(a*a), yy+float64(b*b)
		}
	}
	if k == 0 && yy == 0 {
		return 0
	}
	return xy / math.Sqrt(xx) / math.Sqrt(yy)
}

// drifts reports whether the mean or the spread of element k differs between the first and the last part of the recent
// rounds: a paired t test over the chains, whose square is compared with critical.
func (e *ensemble) drifts(k int, critical float64) bool {
	rounds := e.recent(e.lag() + 1)
	n := max(1, len(rounds)/3)
	first, last := rounds[:n], rounds[len(rounds)-n:]
	centre := 0.0
	for t := range n {
		centre += (numeric.Mean(column(first[t].chains, k)) + numeric.Mean(column(last[t].chains, k))) / float64(2*n)
	}
	mean, spread := make([]float64, e.Chains), make([]float64, e.Chains)
	for t := range n {
		for i := range mean {
			a, b := first[t].chains[i][k]-centre, last[t].chains[i][k]-centre
			mean[i], spread[i] = mean[i]+(b-a), spread[i]+(math.Abs(b)-math.Abs(a))
		}
	}
	differs := func(d []float64) bool {
		m, n := numeric.Mean(d), float64(len(d))
		return !(float64(m*m)*n*(n-1) <= critical*numeric.SumOfSquares(d))
	}
	return differs(mean) || differs(spread)
}

// studentSquare approximates the square of the quantile of Student's t that leaves a small probability p in the upper
// tail. It inverts the normal tail's asymptotic form, and then Wallace's (1959) normalising transformation.
func studentSquare(freedom int, p float64) float64 {
	u, n := float64(-2*numeric.Log(p)), float64(freedom)
	z2 := u - numeric.Log(2*math.Pi*(u-numeric.Log(2*math.Pi*u)+2))
	return n * (numeric.Exp(z2/(n-0.5)) - 1)
}
