package audit

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file has the chain of a scout: the slice sampler of Neal (2003), for one global parameter at a time. Its interval grows
// geometrically, and it makes no test of reversibility, since a scout needn't have the posterior distribution.

// sliceChain is such a chain. It has the local parameters of its home.
type sliceChain struct {
	*search
	home     *optimum
	random   vec.Random
	theta    []float64
	value    float64   // the log density at theta; −Inf for NaN
	gradient []float64 // likewise
	// sawConvexity says that the log density was not concave along some slice. Otherwise no slice had a second mode.
	sawConvexity bool
	// sawValley says that it fell along some slice and then rose again, so that slice had one.
	sawValley bool
}

// chainAt returns a chain whose moves change theta.
func (s *search) chainAt(home *optimum, theta []float64, r vec.Random) *sliceChain {
	start := s.At(theta, home.Mean)
	c := &sliceChain{search: s, home: home, random: r, theta: theta, value: start.Value, gradient: start.Global}
	if math.IsNaN(c.value) {
		c.value = math.Inf(-1)
	}
	return c
}

// sweep moves some elements in turn, so many times.
func (c *sliceChain) sweep(elements []int, times int) {
	for i := 0; i < times && c.Err == nil; i++ {
		for _, k := range elements {
			c.move(k)
		}
	}
}

// isConcaveAlong makes convexityProbes of element k from the chain's home: one on each side, and one at 0.
func (c *sliceChain) isConcaveAlong(k int) bool {
	least, most := c.reach(k)
	far := float64(convexityDistance * c.conditionalSD(k))
	for _, x := range [convexityProbes]float64{c.theta[k] - far, c.theta[k] + far, 0} {
		c.probe(k, vec.Clamp(x, least, most)-c.theta[k])
	}
	return !c.sawConvexity
}

// conditionalSD returns the standard deviation of element k at the chain's home, given the other global parameters.
func (c *sliceChain) conditionalSD(k int) float64 {
	return 1 / math.Sqrt(c.home.Precision[k*len(c.theta)+k])
}

// move updates element k.
func (c *sliceChain) move(k int) {
	level, here := c.value+numeric.Log(c.random.Float64()), c.theta[k]
	least, most := c.reach(k)
	width := max(math.Abs(here-c.home.Theta[k]), 2*c.conditionalSD(k))
	stepOut := func(step float64) float64 {
		for n := 0; n < maxStepsOut && least < here+step && here+step < most; n++ {
			if value, _ := c.probe(k, step); !(value > level) {
				break
			}
			step *= sliceGrowth
		}
		return vec.Clamp(step, least-here, most-here)
	}
	low, high := stepOut(-width), stepOut(width)
	for range maxShrinks {
		step := low + float64(c.random.Float64()*(high-low))
		value, gradient := c.probe(k, step)
		switch {
		case value > level:
			c.theta[k] += step
			c.value, c.gradient = value, gradient
			return
		case step < 0:
			low = step
		default:
			high = step
		}
	}
}

// probe evaluates the density a step away along element k. A concave function lies below its tangents at both ends.
func (c *sliceChain) probe(k int, step float64) (value float64, gradient []float64) {
	there := c.At(vec.Moved(c.theta, k, step), c.home.Mean)
	rise := there.Value - c.value
	excess := max(rise-float64(step*c.gradient[k]), float64(step*there.Global[k])-rise)
	if excess > minDip+float64(roundingShare*(math.Abs(c.value)+math.Abs(there.Value))) {
		c.sawConvexity = true
		c.sawValley = c.sawValley || (rise < -minDip && float64(step*there.Global[k]) > minDip)
	}
	return there.Value, there.Global
}

// reach returns the range of element k. It always holds the starts and the mode.
func (c *sliceChain) reach(k int) (least, most float64) {
	margin := math.Inf(1)
	if c.staysNear() {
		margin = sameMode * min(1, c.home.Deviation[k])
	} else if c.Transformed[k] {
		margin = scanRange
	}
	return min(-marginal.StartRadius, c.home.Theta[k]-margin), max(marginal.StartRadius, c.home.Theta[k]+margin)
}
