package formula

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Autoscaled default priors. rstanarm centres the intercept's prior at the mean of a Gaussian response and scales all
// priors by its standard deviation (Gabry & Goodrich, "Prior Distributions for rstanarm Models"). Here that rule is
// extended to every family and link by using the working response: the response on the scale of the linear predictor,
// minus the offsets.

// mapValues applies f to each value, with the same bits on every machine. Results that are not finite become NaN. A nil
// f is the identity.
func mapValues(x []float64, f func(tensor.Value) tensor.Value) []float64 {
	out := slices.Clone(x)
	if f == nil {
		return out
	}
	// few, for counts
	distinct := slices.Compact(slices.Sorted(slices.Values(slices.DeleteFunc(slices.Clone(x), math.IsNaN))))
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

// scaleFromWorkingResponse returns the prior scale of a linear predictor whose working response, before offsets are
// subtracted, is z. NaN marks uninformative rows. The unit is at least floor.
func (b *builder) scaleFromWorkingResponse(p *linearPredictor, z []float64, floor float64) priorScale {
	if !slices.ContainsFunc(z, func(x float64) bool { return x == x }) {
		z = b.constantColumn(0)
	}
	before := b.estimate(z)
	z = slices.Clone(z)
	for _, n := range p.offsets {
		for i, offset := range b.compute(b.number(n), n) {
			z[i] -= offset
		}
	}
	m := b.estimate(z)
	return priorScale{centre: m.mean, unit: cmp.Or(max(m.sd, floor), before.sd, 1)}
}

func (b *builder) constantColumn(x float64) []float64 { return slices.Repeat([]float64{x}, b.rows) }

// autoscale returns the prior scale of the linear predictor of a response's location.
func (b *builder) autoscale(o *response) priorScale {
	link, y := linkFunctionOf(o.link), o.column.numbers
	switch name := o.family.name(); {
	case o.family.support == categories || o.family.isCompositional() && name != logisticNormal:
		// thresholds or logRatioScale set the level
		return b.scaleFromWorkingResponse(o.mean, nil, 1)
	case o.baseline == breslowSteps: // the baseline hazard is that at the mean of the linear predictor
		return b.scaleFromWorkingResponse(o.mean, nil, 1)
	case name == "cox": // the baseline hazard integrates to 1 over the range of the times
		events := b.uncensoredFraction(o) * slices.Max(y) / b.estimate(y).mean
		return b.scaleFromWorkingResponse(o.mean, b.constantColumn(logarithms(events)[0]), 1)
	case name == "wiener": // with a diffusion of 1 the drift is in units of 1/√time
		drift := 1 / math.Sqrt(b.estimate(y).mean)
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
	if b.isSample() && link.apply == nil && o.family.support == realLine && o.mean.offsets == nil {
		m := o.column.moments() // the working response is the column, whose outliers a sample may miss
		r.centre, r.unit = m.mean, cmp.Or(max(m.sd, floor), 1)
	}
	if o.family.has("odds") {
		r.bounded = o.link == "identity" || o.link == "log"
	} else if strings.HasPrefix(o.family.links, positiveLinks) {
		r.bounded = !link.unitless && o.link != "sqrt"
	}
	if link.hasPole {
		r.unit = max(r.unit, math.Abs(r.centre))
	}
	if o.additions["cens"] != nil { // censored values vary less than the true ones
		const fewest = 0.05 // a normal response then shows a seventh of its true standard deviation
		r.unit /= max(b.uncensoredFraction(o), fewest)
	}
	return r
}

// rowMeans returns each row's own estimate of the family's mean. For an identity or square root link, floor is the
// smallest scale that priors may have: that of the family's known noise. With inside, counts are moved away from the
// bounds at which the link is infinite.
func (b *builder) rowMeans(o *response, inside bool) (means []float64, floor float64) {
	means, f := slices.Clone(o.column.numbers), o.family
	for i, y := range means {
		if y == 0 && (f.has("hu") || f.has("zi") && !f.support.isInteger()) {
			// structural zeros say nothing about the location
			means[i] = math.NaN()
		}
	}
	switch se := o.additions["se"]; {
	case f.support.isInteger():
		return b.rates(o, means, inside)
	case f.name() == "shifted_lognormal": // the shift may be nearly all of the response
		shift := max(0, slices.Min(slices.DeleteFunc(slices.Clone(means), math.IsNaN))-b.estimate(means).sd)
		for i := range means {
			means[i] -= shift
		}
		return mapValues(means, tensor.Value.Log), 1
	case strings.HasSuffix(f.name(), "lognormal"):
		return mapValues(means, tensor.Value.Log), 0
	case o.link == "tan_half": // single angles near π would be extreme
		direction, _ := circularMoments(means)
		return b.constantColumn(direction), 0
	case se != nil && !inside: // a few studies may agree better than their standard errors suggest
		x := se.arguments(1, "x", "sigma")["x"]
		return means, b.estimate(b.compute(b.number(x), x)).rms()
	}
	return means, 0
}

// rates is rowMeans for counts, which it divides by their trials or exposures.
func (b *builder) rates(o *response, y []float64, inside bool) (means []float64, floor float64) {
	sizes := b.constantColumn(1)
	if n := cmp.Or(o.additions["trials"], o.additions["rate"]); n != nil {
		sizes = b.compute(b.number(n.soleArgument()), n.soleArgument())
	}
	if inside && b.isSample() && !o.family.has("hu") { // a sample may have few of the events, or none
		size := 1.0
		if n := cmp.Or(o.additions["trials"], o.additions["rate"]); n != nil {
			size = b.momentsIn(b.number(n.soleArgument()), sizes).mean
		}
		rows := float64(b.total())
		events := jeffreys + float64(o.column.moments().mean*rows)
		return shrinkTowards(y, sizes, events, float64(size*rows), o.family.has("odds")), 0
	}
	if inside {
		return b.shrunkRates(y, sizes, o.family.has("odds")), 0
	}
	variances := make([]float64, len(y)) // exact for Poisson counts, approximate for binomial ones
	for i, size := range sizes {
		if !(size > 0) {
			size = math.NaN()
		}
		y[i] /= size
		if variances[i] = y[i] / size; o.link == "sqrt" {
			variances[i] = 1 / (4 * size)
		}
	}
	if v := b.estimate(variances).mean; v > 0 {
		floor = math.Sqrt(v)
	}
	return y, floor
}

// shrunkRates returns counts divided by their sizes, as posterior means under a conjugate prior that has the pooled
// rate and is worth one event. Large counts keep their rates, and the zeros of rare events get the pooled rate. With
// bounded, the sizes are trials and the event is the rarer of success and failure.
func (b *builder) shrunkRates(counts, sizes []float64, bounded bool) []float64 {
	events, total := jeffreys, 0.0
	expansion := float64(b.total()) / float64(b.rows)
	for i, y := range counts {
		if y == y {
			rows := expansion * b.weight(i)
			events, total = events+float64(rows*y), total+float64(rows*sizes[i])
		}
	}
	return shrinkTowards(counts, sizes, events, total, bounded)
}

// jeffreys is the pseudocount of Jeffreys' prior. The pooled rate is then inside the bounds even if all counts are 0.
const jeffreys = 0.5

// shrinkTowards is shrunkRates, given the sum of the counts with the pseudocount, and the sum of the sizes.
func shrinkTowards(counts, sizes []float64, events, total float64, bounded bool) []float64 {
	if bounded {
		total += 2 * jeffreys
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

// logRatioScale returns the prior scale for the log odds of a category against the reference category, given their
// counts (if whole) or proportions in each row.
func (b *builder) logRatioScale(p *linearPredictor, category, reference []float64, whole bool) priorScale {
	if whole {
		category, reference = b.shrunkRates(category, b.constantColumn(1), false),
			b.shrunkRates(reference, b.constantColumn(1), false)
	}
	ratios := make([]float64, b.rows)
	for i := range ratios {
		ratios[i] = category[i] / reference[i]
	}
	return b.scaleFromWorkingResponse(p, mapValues(ratios, tensor.Value.Log), 1)
}

// indicator returns 1 for the rows in which the column has one of the given values, and 0 for the others.
func (c *column) indicator(of ...float64) []float64 {
	out := make([]float64, len(c.numbers))
	for i, x := range c.numbers {
		if slices.Contains(of, x) {
			out[i] = 1
		}
	}
	return out
}

// uncensoredFraction returns the fraction of rows that are neither left- nor right-censored, counting at least one.
func (b *builder) uncensoredFraction(o *response) float64 {
	n := o.additions["cens"]
	if n == nil {
		return 1
	}
	_, marks := b.censoringCodes(n.arguments(1, "x", "y2")["x"])
	observed := slices.DeleteFunc(slices.Clone(marks), func(mark float64) bool { return math.Abs(mark) == 1 })
	return float64(max(1, len(observed))) / float64(b.rows)
}

// circularMoments returns the mean direction of angles and their mean resultant length, which is 1 if all are equal.
func circularMoments(angles []float64) (direction, length float64) {
	sine, cosine := momentsOf(mapValues(angles, tensor.Value.Sin)).mean, momentsOf(mapValues(angles, tensor.Value.Cos)).mean
	direction = mapValues([]float64{sine}, func(s tensor.Value) tensor.Value { return s.Atan2(cosine) })[0]
	return direction, moments{sine, cosine}.rms()
}

// rms returns the root mean square.
func (m moments) rms() float64 { return math.Sqrt(float64(m.mean*m.mean) + float64(m.sd*m.sd)) }

// nonlinearScale returns the prior scale for the terms of a nonlinear parameter. The data do not reveal its size, so
// the scale is derived from the user's prior.
func (b *builder) nonlinearScale(prior *node) priorScale {
	if prior.isCall("constant") {
		return priorScale{centre: prior.soleArgument().constant(), unit: 1}
	}
	q := quantiles(b.distribution(prior, realLine), 0.05, 0.5, 0.95)
	if q == nil {
		return priorScale{unit: 1}
	}
	const normalRange = 3.2897072539029457 // from the 5 % to the 95 % quantile, in standard deviations
	return priorScale{centre: q[1], unit: (q[2] - q[0]) / normalRange / priorWidth}
}
