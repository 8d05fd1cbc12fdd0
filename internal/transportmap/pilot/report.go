package pilot

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file samples with a fixed map and step size, and measures how the chains mix.

const (
	// LargeEnergyError marks a trajectory that has met an error of the map.
	LargeEnergyError = 30
	// A map is rough if more than roughShare of its trajectories have. A run retries fewer at little cost.
	roughShare = 0.02
	// Below maxRHat the chains agree. Each has then made more than two effective draws, and forgotten its start.
	maxRHat = 1.3
	// Chains that have needed slowRounds to agree also have their mixing estimated from their means. Quicker ones gain
	// nothing by that: four posteriors of posteriordb that converge were thinned more, and took up to twice as long.
	slowRounds = 16
)

// Report describes some rounds of Sample. Its zero value has none.
type Report struct {
	Rounds      int
	Divergences int         // that shorter steps did not remove
	Troubles    [][]float64 // the starts of the trajectories with a LargeEnergyError

	rejections float64
	origin     []float64 // the sums are taken around it, against cancellation
	sums       [Width][]float64
	squares    []float64
	jumps      []float64 // squared
}

// Sample makes rounds of exact transitions, and adds them to a report.
func (c *Chains) Sample(r *Report, rounds int) {
	for range rounds {
		for i, t := range each(c, Width, c.transit) {
			r.add(i, c.States[i].Q, t)
			c.States[i] = t.to
		}
		r.Rounds++
		c.keep()
	}
}

// SampleUntilMixed goes on until the chains agree, one diverges, or the report reaches the limit on rounds. Slow mixing thus gets a
// longer look, and the longer burn-in that a run of short chains needs.
func (c *Chains) SampleUntilMixed(r *Report, most int) {
	for r.Rounds < most && r.Divergences == 0 && c.model.Err == nil && !r.Agree() {
		c.Sample(r, 1)
	}
}

func (c *Chains) transit(d *marginal.Density, r vec.Random, i int) transition {
	t := c.newTrajectory(d, r, c.States[i], c.Step)
	to, o := t.runAndRetry()
	if r.Float64() >= acceptance(o.energyError) {
		to = t.from
	}
	return transition{outcome: o, to: to}
}

func (r *Report) add(chain int, from []float64, t transition) {
	if r.origin == nil {
		r.origin = from
		r.squares = make([]float64, len(from))
		r.jumps = make([]float64, len(from))
		for i := range r.sums {
			r.sums[i] = make([]float64, len(from))
		}
	}
	for j, q := range t.to.Q {
		r.sums[chain][j] += q - r.origin[j]
		r.squares[j] += vec.Square(q - r.origin[j])
		r.jumps[j] += vec.Square(q - from[j])
	}
	r.rejections += 1 - acceptance(t.energyError)
	if t.energyError > LargeEnergyError {
		r.Troubles = append(r.Troubles, from)
	}
	if t.diverged {
		r.Divergences++
	}
}

func (r *Report) draws() float64 { return float64(r.Rounds * Width) }

// Rejection returns the mean probability of a rejection.
func (r *Report) Rejection() float64 { return r.rejections / r.draws() }

// IsRough reports whether many trajectories have met errors of the map.
func (r *Report) IsRough() bool { return float64(len(r.Troubles)) > roughShare*r.draws() }

// Moments returns the mean and the variance of a coordinate, over all chains.
func (r *Report) Moments(j int) (mean, variance float64) {
	for _, sums := range r.sums {
		mean += sums[j] / r.draws()
	}
	return r.origin[j] + mean, r.squares[j]/r.draws() - vec.Square(mean)
}

// varianceRatio returns the ratio of a coordinate's variance to that within the chains. It is infinite if no chain has moved.
func (r *Report) varianceRatio(j int) float64 {
	within := r.squares[j]
	for _, sums := range r.sums {
		within -= vec.Square(sums[j]) / float64(r.Rounds)
	}
	if !(within > 0) {
		return math.Inf(1)
	}
	_, variance := r.Moments(j)
	return variance * r.draws() / within
}

// RHat returns the largest ratio of a coordinate's standard deviation to that within the chains.
func (r *Report) RHat() (rHat float64) {
	for j := range r.squares {
		rHat = max(rHat, math.Sqrt(r.varianceRatio(j)))
	}
	return rHat
}

// Agree reports whether the chains have mixed.
func (r *Report) Agree() bool { return r.Rounds > 1 && r.RHat() < maxRHat }

// Correlation returns the lag-one autocorrelation of an AR(1) chain that mixes as slowly as the slowest coordinate. The largest
// of n estimates exceeds the truth by about √(2 log n) standard errors, which are subtracted. The global parameters come
// first and are counted apart; for their lag-one estimates, n is the argument estimates.
func (r *Report) Correlation(globals, estimates int) (largest float64) {
	for j := range r.jumps {
		lagOnes, means := len(r.jumps), len(r.jumps)
		if j < globals {
			lagOnes, means = estimates, globals
		}
		estimate := r.lagOneCorrelation(j, lagOnes)
		if r.Rounds >= slowRounds {
			estimate = max(estimate, r.correlationFromMeans(j, means))
		}
		if estimate > largest {
			largest = estimate
		}
	}
	return largest
}

// lagOneCorrelation returns the lag-one autocorrelation of coordinate j, as one of n estimates.
func (r *Report) lagOneCorrelation(j, n int) float64 {
	_, variance := r.Moments(j)
	estimate := 1 - r.jumps[j]/(2*r.draws()*variance)
	return estimate - math.Sqrt(2*numeric.Log(float64(n))*max(0, 1-vec.Square(estimate))/r.draws())
}

// correlationFromMeans returns the AR(1) coefficient that explains how far apart the chains' means of coordinate j lie, as
// one of n estimates. It is noisier than the lag-one autocorrelation, but that misses a slow drift beneath quick jumps, as
// along a curved ridge. The ratio B/W of Gelman & Rubin (1992) estimates the integrated autocorrelation time, and its
// logarithm has about the variance of an F statistic's.
func (r *Report) correlationFromMeans(j, n int) float64 {
	between, within := float64(Width-1), float64(Width*(r.Rounds-1)) // degrees of freedom
	chance := math.Sqrt(2 * numeric.Log(float64(n)) * (2/between + 2/within))
	time := float64((r.varianceRatio(j) - 1) * within / between * numeric.Exp(-chance))
	return 1 - 2/(time+1)
}
