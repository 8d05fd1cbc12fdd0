package formula

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Distributional parameters are the parameters of a family other than its location: sigma, shape, zi and so on. Each
// is either a scalar or has a linear predictor of its own, as in brms.

// distParam describes a distributional parameter.
type distParam struct {
	name, description string
	prior             string // Bambi's default: a function of package dist, responseScale or belowMinimum
	hyperparameters   []float64
	support           support
	centre            float64 // of the intercept's prior, if the parameter has a linear predictor
}

// Default priors that depend on the data.
const (
	responseScale = "response scale" // half Student t with the standard deviation of the response
	belowMinimum  = "below minimum"  // uniform up to the smallest response
)

// distParams has the names of brms and the priors of Bambi. autoscaleDistParam replaces most of the priors.
var distParams = []distParam{
	{"sigma", "residual scale", responseScale, nil, positive, 0},
	{"nu", "degrees of freedom; fewer give heavier tails", "dist.Gamma", []float64{2, 0.1}, positive, 2},
	{"alpha", "skewness", "dist.Normal", []float64{0, 4}, realLine, 0},
	{"beta", "mean of the exponential component", responseScale, nil, positive, 0},
	{"shape", "shape; larger means less dispersion", "dist.HalfCauchy", []float64{1}, positive, 0},
	{"phi", "precision; larger means less dispersion", "dist.HalfCauchy", []float64{1}, positive, 0},
	{"kappa", "concentration", "dist.Gamma", []float64{2, 0.1}, positive, 0},
	{"quantile", "the quantile that is modelled", "dist.Beta", []float64{2, 2}, proportion, 0},
	{"zi", "zero-inflation probability", "dist.Beta", []float64{2, 2}, proportion, 0},
	{"hu", "hurdle probability (of a zero)", "dist.Beta", []float64{2, 2}, proportion, 0},
	{"zoi", "probability of a zero or a one", "dist.Beta", []float64{2, 2}, proportion, 0},
	{"coi", "probability of a one, given a zero or a one", "dist.Beta", []float64{2, 2}, proportion, 0},
	{"xi", "shape of the upper tail", "dist.Normal", []float64{0, 0.5}, realLine, 0},
	{"ndt", "non-decision time", belowMinimum, nil, positive, 0},
	{"bs", "boundary separation", "dist.Gamma", []float64{1, 1}, positive, 0},
	{"bias", "starting point between the boundaries", "dist.Beta", []float64{2, 2}, proportion, 0},
}

// familyOverrides holds the parameters that have another meaning in one family.
var familyOverrides = map[string]distParam{
	"frechet nu":  {"nu", "shape; larger means less dispersion", "dist.Gamma", []float64{2, 0.1}, aboveOne, 1},
	"xbeta kappa": {"kappa", "exceedance beyond 0 and 1", "dist.Exponential", []float64{2}, positive, -1},
}

// gates are the parameters that likelihoods take as log odds.
var gates = []string{"zi", "hu", "zoi", "coi"}

func distParamNames() (names []string) {
	for _, p := range distParams {
		names = append(names, p.name)
	}
	return names
}

func isDistParam(name string) bool { return slices.Contains(distParamNames(), name) }

// declareDistParams declares the distributional parameters of a response and adds them to the likelihood's inputs.
func (b *builder) declareDistParams(o *response, in familyInputs) {
	for _, d := range distParams {
		if !o.family.has(d.name) || d.name == "sigma" && o.hasKnownScale() {
			continue
		}
		if override, ok := familyOverrides[o.family.name()+" "+d.name]; ok {
			d = override
		}
		defaults := b.autoscaleDistParam
		if b.bambi {
			defaults = b.bambiDistParam
		}
		prior, centre, unit := defaults(o, d)
		name := o.prefix + d.name + o.number
		if p := o.distParams[d.name]; p != nil {
			in[d.name] = b.predictDistParam(d, p, name, centre)
			continue
		}
		in[d.name] = b.declare(parameter{
			name: name, aliases: []string{o.prefix + d.name}, prior: prior, description: d.description,
			support: d.support, unit: unit, plates: b.sigmaPlate(o, name),
		})
		if slices.Contains(gates, d.name) {
			in[d.name] = call("regress.Logit", in[d.name])
		}
	}
}

// hasKnownScale reports whether se() replaces sigma instead of adding to it.
func (o *response) hasKnownScale() bool {
	se := o.additions["se"]
	return se != nil && !se.arguments(1, "x", "sigma").boolean("sigma") && o.distParams["sigma"] == nil
}

// predictDistParam declares the linear predictor of a distributional parameter and returns its inverse link.
func (b *builder) predictDistParam(d distParam, p *linearPredictor, name string, centre float64) expr {
	p.prefix = name + "_"
	p.scale = priorScale{centre: centre, unit: 1, logOdds: true, interceptWidth: 1, groupWidth: 1}
	if !b.bambi {
		p.scale = b.scaleFromWorkingResponse(p, b.constantColumn(centre), 1)
	}
	b.declareFixedEffects(p, true)
	eta := b.completePredictor(p)
	links := map[support]string{realLine: "identity", aboveOne: "logm1", proportion: "logit", positive: "log"}
	if link := (model.ParameterLink{Parameter: d.name, Link: links[d.support]}); !slices.Contains(b.description.Links, link) {
		b.description.Links = append(b.description.Links, link)
	}
	switch {
	case slices.Contains(gates, d.name), d.support == realLine:
		return eta
	case d.support == aboveOne:
		return method(eta, "Exp").then("Add", 1)
	case d.support == proportion:
		return method(eta, "Sigmoid")
	}
	return method(eta, "Exp")
}

// fixedPrior returns the prior in the parameter's row, which must not depend on the data.
func (d distParam) fixedPrior() expr {
	var args []expr
	for _, x := range d.hyperparameters {
		args = append(args, numberLiteral(x))
	}
	if d.support == aboveOne {
		return call("dist.Truncated", call(d.prior, args), 1, nil)
	}
	return call(d.prior, args)
}

// minimum returns the smallest observed response.
func (o *response) minimum() float64 {
	return slices.Min(slices.DeleteFunc(slices.Clone(o.column.extremes()), math.IsNaN))
}

// autoscaleDistParam returns the default prior of a scalar parameter, the centre for its linear predictor if it has
// one, and its size if that is in the units of the response (otherwise 0).
func (b *builder) autoscaleDistParam(o *response, d distParam) (prior expr, centre, unit float64) {
	typical := 0.0
	switch {
	case d.prior == belowMinimum:
		prior, typical = call("dist.Uniform", 0, o.minimum()), o.minimum()/2
	case d.prior == responseScale:
		if unit = o.spread().sd; o.link == "identity" && o.mean != nil {
			unit = o.mean.scale.unit
		}
		prior, typical = halfT(4, b.rounded(unit)), unit
	case slices.Contains(gates, d.name):
		prior = call("dist.Beta", 1, 1) // as in brms
		if at := map[string][]float64{"zi": {0}, "hu": {0}, "zoi": {0, 1}}[d.name]; at != nil {
			events := float64(b.estimate(o.column.indicator(at...)).mean * float64(b.total()))
			share := (events + 0.5) / float64(b.total()+1) // posterior mean under Jeffreys' prior
			typical = share / (1 - share)
		}
	case d.name == "bs": // with a diffusion coefficient of 1 it is in units of √time
		typical = math.Sqrt(b.estimate(o.column.numbers).mean)
		prior = call("dist.Exponential", b.rounded(1/(priorWidth*typical)))
	case d.support == aboveOne:
		typical = b.precision(o)
		prior = call("dist.Truncated", call("dist.Cauchy", 0, b.rounded(typical)), 1, nil)
	case d.name == "shape" || d.name == "phi" || d.name == "kappa" && o.family.support == angles:
		typical = b.precision(o)
		prior = call("dist.HalfCauchy", b.rounded(typical))
	default:
		prior = d.fixedPrior()
	}
	if typical > 0 {
		return prior, logarithms(typical)[0], unit
	}
	return prior, d.centre, unit
}

// precision returns a moment estimate of the family's precision or shape parameter that ignores the predictors. They
// can only increase it, so the prior with this scale is heavy-tailed. The estimate is at least the value at which the
// family's coefficient of variation is about 1.
func (b *builder) precision(o *response) float64 {
	y, name := o.column.numbers, o.family.name()
	inside := slices.Clone(y)
	for i, x := range y {
		if !(x > 0) || (x == 1 && o.family.has("odds")) {
			inside[i] = math.NaN()
		}
	}
	m, floor, estimate := b.estimate(inside), 1.0, 0.0
	switch variance := float64(m.sd * m.sd); {
	case o.additions["rate"] != nil: // the shape is multiplied by the exposure
		n := o.additions["rate"].soleArgument()
		floor = 1 / b.estimate(b.compute(b.number(n), n)).mean
	case o.family.support.isInteger():
	case name == "von_mises":
		_, length := circularMoments(y)
		estimate = 1 / (2 * (1 - length))
	case name == "weibull" || name == "frechet": // the logarithm has a Gumbel distribution
		estimate = math.Pi / math.Sqrt(6) / b.estimate(mapValues(inside, tensor.Value.Log)).sd
	case name == "inverse.gaussian":
		floor, estimate = m.mean, m.mean*m.mean*m.mean/variance
	case strings.HasSuffix(name, "gamma"):
		estimate = m.mean * m.mean / variance
	default: // beta and Dirichlet distributions
		estimate = m.mean*(1-m.mean)/variance - 1
	}
	if !(floor > 0) || math.IsInf(floor, 0) { // invalid exposures, which are rejected later
		floor = 1
	}
	if !(estimate > floor) || math.IsInf(estimate, 0) {
		return floor
	}
	return estimate
}
