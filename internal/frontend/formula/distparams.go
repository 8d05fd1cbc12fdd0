package formula

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Autoscaled priors of a family's auxiliary parameters: sigma, shape, zi and the like.

// autoscaleDistParam returns a parameter with its prior for these data, and its size if that is in the units of the outcome. A formula for it is centred at middle.
func (b *builder) autoscaleDistParam(o *response, p distParam) (_ distParam, unit float64) {
	y := o.column.numbers
	typical := 0.0
	switch {
	case p.prior == belowAll:
		least := slices.Min(slices.DeleteFunc(slices.Clone(y), math.IsNaN))
		p.prior, typical = "dist.Uniform(0, "+formatNumber(least)+")", least/2
	case p.prior == "":
		if unit = o.spread().sd; o.link == "identity" && o.mean != nil {
			unit = o.mean.scale.unit
		}
		p.prior, typical = halfT(b.rounded(unit)), unit
	case slices.Contains(gates, p.name):
		p.prior = "dist.Beta(1, 1)" // as in brms
		if at := map[string][]float64{"zi": {0}, "hu": {0}, "zoi": {0, 1}}[p.name]; at != nil {
			share := (float64(momentsOf(o.column.indicator(at...)).mean*float64(b.rows)) + 0.5) / float64(b.rows+1) // under Jeffreys' prior
			typical = share / (1 - share)
		}
	case p.name == "bs": // with a diffusion of 1 it is in units of √time
		typical = math.Sqrt(momentsOf(y).mean)
		p.prior = "dist.Exponential(" + formatNumber(b.rounded(1/(priorWidth*typical))) + ")"
	case p.support == aboveOne:
		typical = b.precision(o)
		p.prior = "dist.Truncated(dist.Cauchy(0, " + formatNumber(b.rounded(typical)) + "), 1, nil)"
	case p.name == "shape" || p.name == "phi" || p.name == "kappa" && o.family.support == angles:
		typical = b.precision(o)
		p.prior = "dist.HalfCauchy(" + formatNumber(b.rounded(typical)) + ")"
	}
	if typical > 0 {
		p.centre = logarithms(typical)[0]
	}
	return p, unit
}

// precision returns a moment estimate of the parameter that makes a family narrower, as if the terms explained nothing. They only make it larger, so the
// prior with this scale has a heavy tail. It is no smaller than the value at which the family's coefficient of variation is about 1.
func (b *builder) precision(o *response) float64 {
	y, name := o.column.numbers, o.family.name()
	inside := slices.DeleteFunc(slices.Clone(y), func(x float64) bool { return !(x > 0) || x == 1 && o.family.has("odds") })
	m, floor, estimate := momentsOf(inside), 1.0, 0.0
	switch variance := float64(m.sd * m.sd); {
	case o.additions["rate"] != nil: // the shape is multiplied by the exposure
		n := o.additions["rate"].soleArgument()
		floor = 1 / momentsOf(b.compute(b.number(n), n)).mean
	case o.family.support.isInteger():
	case name == "von_mises":
		_, length := circularMoments(y)
		estimate = 1 / (2 * (1 - length))
	case name == "weibull" || name == "frechet": // the logarithm has a Gumbel distribution
		estimate = math.Pi / math.Sqrt(6) / momentsOf(mapValues(inside, tensor.Value.Log)).sd
	case name == "inverse.gaussian":
		floor, estimate = m.mean, m.mean*m.mean*m.mean/variance
	case strings.HasSuffix(name, "gamma"):
		estimate = m.mean * m.mean / variance
	default: // beta and Dirichlet distributions
		estimate = m.mean*(1-m.mean)/variance - 1
	}
	if !(floor > 0) || math.IsInf(floor, 0) { // exposures that are refused later
		floor = 1
	}
	if !(estimate > floor) || math.IsInf(estimate, 0) {
		return floor
	}
	return estimate
}
