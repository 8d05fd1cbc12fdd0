package plan

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
)

const (
	// mostDense is the most parameters whose covariances are looked for where nothing else is said: with 200 a step took longer than what it gains.
	mostDense = 100
	// Warmup has to have so many transitions for each parameter, to tell covariances well.
	warmupDense = 4
	// mostProducts is how many times as long as all else of a leapfrog step its two products with a full matrix may take.
	mostProducts = 2
	// mostReported is the most products of pairs of parameters that all chains together tell at the end of a window: 16 MB of positions and gradients.
	mostReported = 1 << 20
	// mostRemembered is the most parameters of all chains together for which these keep draws to find directions in: 340 MB.
	mostRemembered = 1 << 18
)

// chooseMetric settles MetricAuto. Where chains move on an expansion of the rows, warmup costs next to nothing, and with many rows the data tell sums of parameters
// so well that these are strongly correlated: an intercept and the levels of groups.
func (p *Plan) chooseMetric() {
	c := &p.Config
	n := p.Bundle.Manifest.Dimension
	if c.Metric == string(adapt.MetricLowRank) && !c.begun {
		c.Metric = string(adapt.ForCorrelations(n))
	}
	if c.Metric != MetricAuto {
		return
	}
	c.Metric = MetricDefault
	switch {
	case c.Traits().Metric == settings.CorrelatedMetric:
		c.Metric = string(adapt.MetricWindows)
		pairs := n <= mostDense && c.Chains*n*n <= mostReported
		if pairs && p.carries(n) {
			c.Metric = string(adapt.MetricLowRank)
		} else if pairs || n > mostDense && c.Chains*n <= mostRemembered {
			c.Metric = string(adapt.MetricDirections)
		}
	case p.Run.Surrogate != nil && p.Run.Surrogate.Expansion != nil && n <= mostDense && warmupDense*n <= c.Warmup && len(c.InverseMassMatrix.Text) == 0:
		c.Metric = string(adapt.MetricDense)
	}
}

// carries reports whether a leapfrog step is worth its products with a full matrix of n parameters.
func (p *Plan) carries(n int) bool {
	gradient, ok := workOf(p.Run.LogDensity.Body)
	return !ok || 2*plainSeconds*float64(n*n) <= mostProducts*(gradient.all+ownSeconds*float64(n))
}
