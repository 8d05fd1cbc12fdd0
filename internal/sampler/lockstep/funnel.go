package lockstep

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file finds funnels in the chains' recent points, without evaluating the model. The mean squared derivative of an
// effect estimates its curvature, so a funnel shows as a dependence of that on another parameter.

const (
	// In a funnel, one sd of the scale changes the effects' log curvature by minTaper or more, with a t statistic of taperT.
	minTaper, taperT = 0.2, 4
	maxFunnels       = 3
)

// A funnel is a site of effects whose width depends on another element of the position, their scale.
type funnel struct {
	scale   int
	effects []int
	taper   float64 // the absolute change of the effects' log curvature per sd of the scale
}

// findFunnels returns the steepest funnels, at most one for each site. Any element of the smallest sites may be a scale,
// since a model can declare the log of one without a constraint.
func (e *ensemble) findFunnels(points []point) (funnels []funnel) {
	scales := slices.Concat(slices.SortedStableFunc(slices.Values(e.Sites), func(a, b []int) int { return len(a) - len(b) })...)
	scales = scales[:min(len(scales), probedScales)]
	values := make([][]float64, len(scales))
	for i, k := range scales {
		values[i] = column(points, 1+k)
	}
	for _, site := range e.Sites {
		if len(site) < 2 {
			continue
		}
		curvatures, steepest := e.logCurvatures(points, site), funnel{effects: site}
		for i, k := range scales {
			if t := taper(values[i], curvatures); t > steepest.taper && !slices.Contains(site, k) {
				steepest.scale, steepest.taper = k, t
			}
		}
		if steepest.taper >= minTaper {
			funnels = append(funnels, steepest)
		}
	}
	slices.SortStableFunc(funnels, func(a, b funnel) int { return cmp.Compare(b.taper, a.taper) })
	return funnels[:min(len(funnels), maxFunnels)]
}

// logCurvatures returns, for each point, the log of the sum of some elements' squared derivatives, in units of their sds.
func (e *ensemble) logCurvatures(points []point, elements []int) []float64 {
	variances, out := make([]float64, len(elements)), make([]float64, len(points))
	for j, k := range elements {
		variances[j] = e.variance(e.metric, k)
	}
	for i, p := range points {
		sum, g := 0.0, p.gradient()
		for j, k := range elements {
			sum += float64(g[k] * g[k] * variances[j])
		}
		out[i] = numeric.Log(sum)
	}
	return out
}

// taper returns the absolute least-squares slope of y per sd of x, or 0 if it is not significant.
func taper(x, y []float64) float64 {
	xy, mean, n := 0.0, numeric.Mean(x), float64(len(x))
	for i := range x {
		xy += float64((x[i] - mean) * y[i])
	}
	explained := xy * xy / numeric.SumOfSquares(x)
	if !(explained*(n-2) > taperT*taperT*(numeric.SumOfSquares(y)-explained)) {
		return 0
	}
	return math.Sqrt(explained / n)
}
