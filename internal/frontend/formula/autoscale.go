package formula

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Autoscaled default priors. rstanarm centres the intercept's prior at the mean of a Gaussian outcome and scales all priors by its standard deviation
// (Gabry & Goodrich, "Prior Distributions for rstanarm Models"). Here the same holds for every family and link: the mean and the standard deviation are
// those of the working response, which is the outcome on the scale of the linear predictor, less the offsets.

// linkFunction maps a family's mean to the scale of the linear predictor.
type linkFunction struct {
	apply func(mean tensor.Value) tensor.Value // nil for the identity
	// unitless links give a step of 1 a meaning, such as a factor of e, whatever the units of the outcome. Their priors have a scale of at least 1.
	unitless bool
	// hasPole links have a pole, near which effects are as large as the linear predictor itself.
	hasPole bool
}

func linkFunctionOf(name string) linkFunction {
	type value = tensor.Value
	odds := func(p value) value { return p.Div(p.Neg().Add(1)) }
	softplusInverse := func(y value) value { return y.Add(y.Neg().Expm1().Neg().Log()) }
	probit := linkFunction{apply: func(p value) value { return dist.Normal(0.0, 1.0).ICDF(p) }, unitless: true}
	inverseSquared := linkFunction{apply: func(y value) value { return y.Square().Reciprocal() }, hasPole: true}
	return map[string]linkFunction{
		"log":        {apply: value.Log, unitless: true},
		"sqrt":       {apply: value.Sqrt},
		"inverse":    {apply: value.Reciprocal, hasPole: true},
		"softplus":   {apply: softplusInverse, unitless: true},
		"squareplus": {apply: func(y value) value { return y.Sub(y.Reciprocal()) }, unitless: true, hasPole: true},
		"logit":      {apply: func(p value) value { return odds(p).Log() }, unitless: true},
		"cloglog":    {apply: func(p value) value { return p.Neg().Log1p().Neg().Log() }, unitless: true},
		"cauchit":    {apply: func(p value) value { return p.Sub(0.5).Mul(math.Pi).Tan() }, unitless: true, hasPole: true},
		"softit":     {apply: func(p value) value { return softplusInverse(odds(p)) }, unitless: true, hasPole: true},
		"tan_half":   {apply: func(y value) value { return y.Div(2).Tan() }, unitless: true, hasPole: true},
		"probit":     probit, "probit_approx": probit, "inverse_squared": inverseSquared, "1/mu^2": inverseSquared,
	}[name]
}

// mapValues returns f of each number, with the same bits on every machine, and NaN where that is not finite. A nil f is the identity.
func mapValues(x []float64, f func(tensor.Value) tensor.Value) []float64 {
	out := slices.Clone(x)
	if f == nil {
		return out
	}
	distinct := slices.Compact(slices.Sorted(slices.Values(slices.DeleteFunc(slices.Clone(x), math.IsNaN)))) // counts have few
	if len(distinct) == 0 {
		return out
	}
	values, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value { return f(tensor.In(trace, distinct)) }))
	for i, v := range x {
		out[i] = math.NaN()
		if k, ok := slices.BinarySearch(distinct, v); ok && v == v && !math.IsInf(values[k], 0) {
			out[i] = values[k]
		}
	}
	return out
}

// scaleFromWorkingResponse returns the rules for a predictor whose working response is z, before its offsets are subtracted. NaN marks rows that say nothing of it. The
// scale is at least floor.
func (b *builder) scaleFromWorkingResponse(p *linearPredictor, z []float64, floor float64) priorScale {
	if !slices.ContainsFunc(z, func(x float64) bool { return x == x }) {
		z = b.constantColumn(0)
	}
	before := momentsOf(z)
	z = slices.Clone(z)
	for _, n := range p.offsets {
		for i, offset := range b.compute(b.number(n), n) {
			z[i] -= offset
		}
	}
	m := momentsOf(z)
	return priorScale{centre: m.mean, unit: cmp.Or(max(m.sd, floor), before.sd, 1)}
}

func (b *builder) constantColumn(x float64) []float64 { return slices.Repeat([]float64{x}, b.rows) }

// autoscale returns the rules for the linear predictor of an outcome's location.
func (b *builder) autoscale(o *response) priorScale {
	link, y := linkFunctionOf(o.link), o.column.numbers
	switch name := o.family.name(); {
	case o.family.support == categories || o.family.isCompositional() && name != logisticNormal: // thresholds, and logRatio, have the level
		return b.scaleFromWorkingResponse(o.mean, nil, 1)
	case name == "cox": // the baseline hazard integrates to 1 over the range of the times
		events := b.uncensoredFraction(o) * slices.Max(y) / momentsOf(y).mean
		return b.scaleFromWorkingResponse(o.mean, b.constantColumn(logarithms(events)[0]), 1)
	case name == "wiener": // with a diffusion of 1 the drift is in units of 1/√time
		drift := 1 / math.Sqrt(momentsOf(y).mean)
		if link.apply == nil {
			return b.scaleFromWorkingResponse(o.mean, nil, drift)
		}
		return b.scaleFromWorkingResponse(o.mean, mapValues(b.constantColumn(drift), link.apply), 1)
	}
	means, floor := b.rowMeans(o, link.apply != nil && o.link != "sqrt")
	z := mapValues(means, link.apply)
	if link.unitless {
		floor = 1
	}
	r := b.scaleFromWorkingResponse(o.mean, z, floor)
	if o.family.has("odds") {
		r.bounded = o.link == "identity" || o.link == "log"
	} else if strings.HasPrefix(o.family.links, positiveLinks) {
		r.bounded = !link.unitless && o.link != "sqrt"
	}
	if link.hasPole {
		r.unit = max(r.unit, math.Abs(r.centre))
	}
	if o.additions["cens"] != nil { // censored values vary less than the true ones
		const fewest = 0.05 // then the standard deviation of a normal outcome is a seventh of the true one
		r.unit /= max(b.uncensoredFraction(o), fewest)
	}
	return r
}

// rowMeans returns what each row says of the family's mean by itself, and for an identity or square root link the least scale that priors may have: that of
// the noise that the family is known to have. With inside, counts are moved away from the bounds at which a link is infinite.
func (b *builder) rowMeans(o *response, inside bool) (means []float64, floor float64) {
	means, f := slices.Clone(o.column.numbers), o.family
	for i, y := range means {
		if y == 0 && (f.has("hu") || f.has("zi") && !f.support.isInteger()) { // the location is that of the other rows
			means[i] = math.NaN()
		}
	}
	switch se := o.additions["se"]; {
	case f.support.isInteger():
		return b.rates(o, means, inside)
	case f.name() == "shifted_lognormal": // the shift may be nearly all of the outcome
		shift := max(0, slices.Min(slices.DeleteFunc(slices.Clone(means), math.IsNaN))-momentsOf(means).sd)
		for i := range means {
			means[i] -= shift
		}
		return mapValues(means, tensor.Value.Log), 1
	case strings.HasSuffix(f.name(), "lognormal"):
		return mapValues(means, tensor.Value.Log), 0
	case o.link == "tan_half": // single angles near π would be far out
		direction, _ := circularMoments(means)
		return b.constantColumn(direction), 0
	case se != nil && !inside: // a few studies may agree better than their standard errors suggest
		x := se.arguments(1, "x", "sigma")["x"]
		return means, momentsOf(b.compute(b.number(x), x)).rms()
	}
	return means, 0
}

// rates is rowMeans for counts, which it divides by their trials or exposures.
func (b *builder) rates(o *response, y []float64, inside bool) (means []float64, floor float64) {
	sizes := b.constantColumn(1)
	if n := cmp.Or(o.additions["trials"], o.additions["rate"]); n != nil {
		sizes = b.compute(b.number(n.soleArgument()), n.soleArgument())
	}
	if inside {
		return shrunkRates(y, sizes, o.family.has("odds")), 0
	}
	variances := make([]float64, len(y)) // of Poisson counts, and about those of binomial ones
	for i, size := range sizes {
		if !(size > 0) {
			size = math.NaN()
		}
		y[i] /= size
		if variances[i] = y[i] / size; o.link == "sqrt" {
			variances[i] = 1 / (4 * size)
		}
	}
	if v := momentsOf(variances).mean; v > 0 {
		floor = math.Sqrt(v)
	}
	return y, floor
}

// shrunkRates returns counts divided by their sizes, as posterior means under a conjugate prior that has the pooled rate and is worth one event. So large
// counts keep their rates, and the zeros of rare events get the pooled one. With bounded the sizes are trials, and the rarer of success and failure is the event.
func shrunkRates(counts, sizes []float64, bounded bool) []float64 {
	const half = 0.5 // Jeffreys' prior: the pooled rate is inside the bounds even if all counts are 0
	events, total := half, 0.0
	for i, y := range counts {
		if y == y {
			events, total = events+y, total+sizes[i]
		}
	}
	if bounded {
		total += 2 * half
	}
	pooled := events / total
	weight := 1 / pooled
	if bounded {
		weight = 1 / min(pooled, 1-pooled)
	}
	out := make([]float64, len(counts))
	for i, y := range counts {
		out[i] = (y + float64(weight*pooled)) / (sizes[i] + weight)
	}
	return out
}

// logRatioScale returns the rules for the log odds of one category against the reference, given their counts or shares in each row.
func (b *builder) logRatioScale(p *linearPredictor, category, reference []float64, whole bool) priorScale {
	if whole {
		category, reference = shrunkRates(category, b.constantColumn(1), false), shrunkRates(reference, b.constantColumn(1), false)
	}
	ratios := make([]float64, b.rows)
	for i := range ratios {
		ratios[i] = category[i] / reference[i]
	}
	return b.scaleFromWorkingResponse(p, mapValues(ratios, tensor.Value.Log), 1)
}

// indicator returns 1 for the rows in which a column has one of some numbers, and 0 for the others.
func (c *column) indicator(of ...float64) []float64 {
	out := make([]float64, len(c.numbers))
	for i, x := range c.numbers {
		if slices.Contains(of, x) {
			out[i] = 1
		}
	}
	return out
}

// uncensoredFraction returns the share of an outcome's rows that are censored neither on the left nor on the right. At least one row counts.
func (b *builder) uncensoredFraction(o *response) float64 {
	n := o.additions["cens"]
	if n == nil {
		return 1
	}
	_, marks := b.censoringCodes(n.arguments(1, "x", "y2")["x"])
	observed := slices.DeleteFunc(slices.Clone(marks), func(mark float64) bool { return math.Abs(mark) == 1 })
	return float64(max(1, len(observed))) / float64(b.rows)
}

// circularMoments returns the mean direction of some angles and their mean resultant length, which is 1 if all are the same.
func circularMoments(angles []float64) (direction, length float64) {
	sine, cosine := momentsOf(mapValues(angles, tensor.Value.Sin)).mean, momentsOf(mapValues(angles, tensor.Value.Cos)).mean
	direction = mapValues([]float64{sine}, func(s tensor.Value) tensor.Value { return s.Atan2(cosine) })[0]
	return direction, moments{sine, cosine}.rms()
}

// rms returns the root mean square.
func (m moments) rms() float64 { return math.Sqrt(float64(m.mean*m.mean) + float64(m.sd*m.sd)) }

// nonlinearScale returns the rules for the terms of a nonlinear formula's parameter. The data don't say how large that is, so they follow from its prior.
func (b *builder) nonlinearScale(prior *node) priorScale {
	if prior.isCall("constant") {
		return priorScale{centre: prior.soleArgument().constant(), unit: 1}
	}
	q := b.quantiles(b.distribution(prior, realLine), 0.05, 0.5, 0.95)
	if q == nil {
		return priorScale{unit: 1}
	}
	const normalRange = 3.2897072539029457 // from the 5 % to the 95 % quantile, in standard deviations
	return priorScale{centre: q[1], unit: (q[2] - q[0]) / normalRange / priorWidth}
}
