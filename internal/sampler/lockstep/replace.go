package lockstep

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file replaces the chains that would hold up the others. That is no valid transition, so it happens only in warmup,
// and guard.go follows what it removes.

const (
	// Stragglers lie far below the best chain in topShare.
	topShare = 16
	// From this round on, modes of different widths are separated, and left to the guard to weigh.
	separationRound = 60
	// A chain is an outlier at this many median absolute deviations from the median, about 8 sd.
	outlierDistance = 12
	// Outliers are sought from this round on. Before, the chains have not spread out.
	firstOutlierRound = 4
	// Stuck chains and outliers are replaced only if they are at most one in fewOutliers: many may be a mode.
	fewOutliers = 12
)

// replace replaces the stragglers among the chains that stay, and the chains that don't stay, by copies of random others.
// It updates stays, and returns the number of stuck chains that it has replaced.
func (e *ensemble) replace(stays []bool) (stuck int) {
	e.dropStragglers(stays)
	var near box // which contains every position until outliers are sought
	if e.round >= firstOutlierRound {
		near = e.bulk(stays)
	}
	var odd, good []int
	for i, p := range e.chains {
		if !stays[i] {
			continue
		}
		if good = append(good, i); e.failures[i] >= stuckRounds || !near.contains(p.position()) {
			odd = append(odd, i)
		}
	}
	if len(odd)*fewOutliers <= len(good) {
		for _, i := range odd {
			if stays[i] = false; e.failures[i] >= stuckRounds {
				stuck++
			}
			e.outliers = append(e.outliers[max(0, len(e.outliers)+1-e.Chains/2):], e.chains[i])
		}
		good = slices.DeleteFunc(good, func(i int) bool { return !stays[i] })
	}
	for i, p := range e.chains {
		if stays[i] {
			continue
		}
		origin, source := e.origins[i], good[e.random(i, len(good))]
		e.chains[i], e.failures[i], e.origins[i], e.replaced[i] = e.chains[source], e.failures[source], e.origins[source], e.round+1
		e.masses[i] = e.masses[source]
		if !slices.Contains(e.origins, origin) && numeric.IsFinite(p.logDensity()) {
			e.rejected[origin] = p
		}
	}
	return stuck
}

// dropStragglers clears stays for the chains whose local mass lies far below the best ones'. Comparing log densities
// instead would favour the neck of a funnel, and lead all chains into it.
func (e *ensemble) dropStragglers(stays []bool) {
	densities := make([]float64, e.Chains)
	for i, p := range e.chains {
		densities[i], stays[i] = p.logDensity(), stays[i] && numeric.IsFinite(p.logDensity())
	}
	before := e.masses
	e.masses = e.localMasses(stays)
	margin := e.largeGain()
	if before != nil { // correlated derivatives make the masses noisy
		changes := slices.Clone(e.masses)
		numeric.AddScaled(changes, -1, before)
		changes = sorted(changes, stays)
		margin = min(margin, 12+float64(4*math.Sqrt(float64(e.Dim)))) + float64(2*(changes[len(changes)*3/4]-changes[len(changes)/4]))
	}
	heaviest, densest := top(e.masses, stays), top(densities, stays)
	for i, mass := range e.masses {
		stays[i] = stays[i] && (heaviest-mass < margin || before == nil && densest-densities[i] < margin)
	}
	if e.round >= separationRound {
		densest = top(densities, stays)
		for i, density := range densities {
			stays[i] = stays[i] && densest-density < e.largeGain()
		}
	}
}

// localMasses returns, for some chains, the log density plus the log of a volume around the point. Its width along each
// axis of the metric is the inverse of the derivative, as for a draw of a normal distribution.
func (e *ensemble) localMasses(among []bool) []float64 {
	masses, slopes := make([]float64, e.Chains), make([][]float64, e.Chains)
	e.pool.Ranges(len(e.chains), func(from, to int) {
		for i := from; i < to; i++ {
			slopes[i] = e.whiten(e.metric, e.chains[i].gradient())
		}
	})
	some := medianChains(among)
	floors := make([]float64, e.Dim)
	e.pool.Ranges(e.Dim, func(from, to int) {
		column := make([]float64, len(some))
		for k := from; k < to; k++ {
			for j, i := range some {
				column[j] = math.Abs(slopes[i][k])
			}
			floors[k] = float64(numeric.Median(column)/8) + minVariance // a derivative near 0 is chance
		}
	})
	e.pool.Ranges(len(e.chains), func(from, to int) {
		for i := from; i < to; i++ {
			product, exponent := 1.0, 0 // a logarithm of each factor would take most of a round on the host
			for k, slope := range slopes[i] {
				fraction, more := math.Frexp(product * (math.Abs(slope) + floors[k]))
				product, exponent = fraction, exponent+more
			}
			masses[i] = e.chains[i].logDensity() - numeric.Log(product) - float64(float64(exponent)*math.Ln2)
		}
	})
	return masses
}

// medianChains returns the indices of the first of some chains: enough for a rough median of each coordinate.
func medianChains(among []bool) (indices []int) {
	const most = 32
	for i, in := range among {
		if in && len(indices) < most {
			indices = append(indices, i)
		}
	}
	return indices
}

// sorted returns some of the values in ascending order.
func sorted(values []float64, among []bool) []float64 {
	out := make([]float64, 0, len(values))
	for i, x := range values {
		if among[i] {
			out = append(out, x)
		}
	}
	slices.Sort(out)
	return out
}

// top returns the least of the largest of some values.
func top(values []float64, among []bool) float64 {
	x := sorted(values, among)
	return x[len(x)-max(1, len(x)/topShare)]
}

// bulk returns the region beyond which a position is an outlier among some chains.
func (e *ensemble) bulk(among []bool) (near box) {
	some := medianChains(among)
	near = make(box, e.Dim)
	e.pool.Ranges(e.Dim, func(from, to int) {
		column := make([]float64, len(some))
		for k := from; k < to; k++ {
			for j, i := range some {
				column[j] = e.chains[i].position()[k]
			}
			median := numeric.Median(column)
			for i, x := range column {
				column[i] = math.Abs(x - median)
			}
			// Copies of one chain may be the majority, and then have no spread.
			reach := float64(outlierDistance * max(numeric.Median(column), math.Sqrt(e.variance(e.metric, k))/2))
			near[k] = interval{median - reach, median + reach}
		}
	})
	return near
}
