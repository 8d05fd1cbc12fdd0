package adapt

import "slices"

const (
	// farFromNormal is a Fisher divergence per dimension. Funnels and horseshoes have 1.5 or more; regressions have
	// less than 0.5, even during the initial transient.
	farFromNormal = 1
	// muchWider is the ratio of a coordinate's sample variance to the metric's above which it replaces the metric's.
	muchWider = 2
	// minRidgeRatio is the squared ratio of such coordinates' variances in a dense metric to those in a diagonal one,
	// above which they lie on ridges with other coordinates. Horseshoes have about 5. The logarithm of a gamma variate
	// has 1: it is non-normal on its own, and a wider metric hurts it.
	minRidgeRatio = 2
	// tooSteep is the curvature, in units of a coordinate's sample variance, at which the smaller step size would cost
	// more than the wider metric gains. Horseshoes have up to 400.
	tooSteep = 700
)

// inflateVariances replaces the metric's variances with the sample variances where those are much larger and the
// posterior is far from normal. On curved ridges the gradients are steep, and a metric fitted to them is too narrow for
// chains to move along the ridge: inflating it triples the effective sample size of a horseshoe. Other coordinates, and
// the correlations among them, are unchanged. A dense metric is left alone if there are no such ridges, or if they are
// very steep.
func inflateVariances(v *pooledStats, d *Decision) {
	if len(d.Directions) > 0 {
		return
	}
	dim, reports := len(v.ess), v.arrived()
	if off, ok := fisherDivergence(reports, d); !ok || !(off >= float64(farFromNormal*dim)) {
		return
	}
	positions, gradients := withinChain(reports)
	wider := slices.Clone(d.InverseMass)
	var elements, ties, steepest float64
	for i := range dim {
		at := diagonalAt(i, len(wider), dim)
		if m, x, g := wider[at], positions.variance(i), gradients.variance(i); x > muchWider*m {
			wider[at] = min(x, maxVariance)
			elements, ties, steepest = elements+1, ties+float64(float64(m*m)*g)/x, max(steepest, x*g)
		}
	}
	if len(wider) == dim || ties > minRidgeRatio*elements && steepest < tooSteep {
		d.InverseMass = wider
	}
}
