package formula

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// The linear predictor: fixed effects, smooths, offsets and random effects. A random-effects term becomes a call of
// model.Context.Vary, which builds its sites and their partial centring (pkg/model/vary.go).

// declareFixedEffects declares the fixed (population-level) effects of a linear predictor. intercept is false if
// thresholds or ordered intercepts replace its intercept.
func (b *builder) declareFixedEffects(p *linearPredictor, intercept bool) {
	effects, notes := b.codeTerms(p.fixed, p), len(b.emptyCells)
	for _, e := range effects {
		if len(e.sd) == 1 && e.sd[0] == 0 && e.factors == nil && p.fixed.has(nil) {
			fail(e.at, "%s is %v in all rows, so it is collinear with the intercept", e.name, e.mean[0])
		}
		b.noteEmptyCells(e)
	}
	for _, n := range p.smooths {
		effects = b.withUnpenalisedPart(effects, p, n)
	}
	p.fixedEffects = effects
	var levels *codedTerm // replaces the intercept, as in 0 + g
	mayBeAliased := true
	if !b.bambi {
		if i := slices.IndexFunc(effects, (*codedTerm).isCellMeans); i >= 0 && !p.fixed.has(nil) {
			levels = effects[i]
		} else if !p.fixed.has(nil) { // the terms must account for the response's mean, too
			p.scale = priorScale{unit: moments{p.scale.centre, p.scale.unit}.rms()}
		}
		mayBeAliased = b.setScales(effects, levels != nil || p.fixed.has(nil), levels)
	}
	if explained := len(b.emptyCells) > notes; mayBeAliased || explained {
		b.findAliases(p, intercept, explained)
	}
	for _, e := range effects {
		if e != levels {
			b.declareSlopes(p, e)
		}
	}
	if levels != nil {
		b.declareCellMeans(p, levels)
	}
	if !intercept || !p.fixed.has(nil) {
		return
	}
	b.declareIntercept(p)
}

// declareIntercept declares the intercept of a linear predictor, after its slopes.
func (b *builder) declareIntercept(p *linearPredictor) {
	level := parameter{
		name: p.prefix + "Intercept", aliases: []string{"b_" + p.prefix + "Intercept"},
		description: "intercept, with centred predictors", centred: true, centre: p.centre, intercept: true,
		prior: b.interceptPrior(p.scale, p.interceptWidth()),
	}
	if b.current.nonlinearParam(p.name) == p { // as in brms, a nonlinear parameter's prior is not centred
		level.aliases = append(level.aliases, strings.TrimSuffix(p.prefix, "_"))
		level.description, level.centred, level.centre = "nonlinear parameter", false, nil
	}
	if p.uncentred { // one of brms's class b
		if level.aliases = append(level.aliases, p.prefix+"b"); b.userPrior(append(level.aliases, level.name)...) != nil {
			level.description, level.centred, level.centre = "intercept", false, nil
		}
	}
	if level.centre == nil && p.scale.centre == 0 && b.userPrior(append(level.aliases, level.name)...) == nil {
		level.intercept = false
	}
	p.summands = slices.Insert(p.summands, 0, b.declare(level))
}

// interceptPrior returns the default prior of an intercept.
func (b *builder) interceptPrior(s priorScale, width float64) expr {
	return call("dist.Normal", b.roundToWidth(s.centre, s.unit), b.rounded(width))
}

// interceptWidth returns the prior standard deviation of the intercept.
func (p *linearPredictor) interceptWidth() float64 {
	return cmp.Or(p.scale.interceptWidth, p.defaultWidth())
}

// defaultWidth returns the default prior standard deviation of an intercept. Under Bambi's rule, the slopes' priors
// widen it according to how far the predictors are from 0.
func (p *linearPredictor) defaultWidth() float64 {
	return math.Sqrt(float64(priorWidth*priorWidth*p.scale.unit*p.scale.unit) + p.slopeVariance)
}

// coefficients describes the sample site of a term's coefficients, without its prior.
func (b *builder) coefficients(p *linearPredictor, e *codedTerm) parameter {
	name := p.prefix + e.name
	out := parameter{name: name, aliases: []string{"b_" + name, p.prefix + "b"}, description: e.describe()}
	if o := b.current; o.number != "" && p == o.mean { // names that cover all components of a mixture
		out.aliases = append(out.aliases, o.prefix+e.name, o.prefix+"b")
	}
	if e.shape() != nil {
		out.plates = e.plates()
	}
	return out
}

// declareCellMeans declares the coefficients of a factor that replaces the intercept. Like the intercept's, their
// default prior applies with centred predictors.
func (b *builder) declareCellMeans(p *linearPredictor, e *codedTerm) {
	level, widths := b.coefficients(p, e), make([]float64, len(e.sd))
	for i := range widths {
		widths[i] = b.rounded(p.scale.slope(e, i))
	}
	level.prior = call("dist.Normal", b.roundToWidth(p.scale.centre, p.scale.unit), array(widths, e.shape()))
	if b.current.nonlinearParam(p.name) == p { // a nonlinear parameter's prior applies to each level
		level.aliases = append(level.aliases, p.prefix+"Intercept", strings.TrimSuffix(p.prefix, "_"))
	}
	if b.userPrior(append(level.aliases, level.name)...) == nil {
		level.intercept, level.centre = true, p.centre
		level.description, level.centred = level.description+", with centred predictors", true
	} else {
		level.unit = p.scale.unit
	}
	p.summands = slices.Insert(p.summands, 0, e.contribution(b.declare(level)))
}

// declareSlopes declares the coefficients of a term.
func (b *builder) declareSlopes(p *linearPredictor, e *codedTerm) {
	slope, widths, means := b.coefficients(p, e), make([]float64, len(e.sd)), make([]float64, len(e.sd))
	asked := b.userPrior(append(slope.aliases, slope.name)...) != nil
	slope.unit = math.Inf(1)
	for i := range widths {
		width, inflation := p.scale.bambiSlope(e, i), 1.0
		if !b.bambi {
			width, inflation = p.scale.slope(e, i), e.inflation[i]
		} else if !asked {
			p.slopeVariance += float64(width * width * e.mean[i] * e.mean[i])
		}
		widths[i], means[i] = b.rounded(width), b.roundToWidth(e.mean[i], e.sd[i]/inflation)
		slope.unit = min(slope.unit, widths[i]/inflation/priorWidth) // initial values are independent, so do not cancel
	}
	if p.scale.bounded { // start with slopes near 0, where every row's mean is as valid as the intercept's
		slope.unit /= 100
	}
	slope.prior = call("dist.Normal", 0, array(widths, e.shape()))
	coefficients := b.declare(slope)
	p.summands = append(p.summands, e.contribution(coefficients))
	if slices.Min(means) == 0 && slices.Max(means) == 0 {
		return
	}
	centre := method(coefficients, "Mul", array(means, e.shape()))
	if e.shape() != nil {
		centre = centre.then("Sum")
	}
	p.centre = append(p.centre, centre)
}

// describe says what the term's coefficients mean.
func (e *codedTerm) describe() string {
	switch n := len(e.factors) + len(e.covariates); {
	case e.basis != nil:
		return "basis coefficients"
	case n > 1:
		return "interaction"
	case e.factors == nil:
		return "slope"
	}
	c := e.factors[0]
	return map[string]string{
		treatment: "difference from " + c.levels[c.reference], sumToZero: "difference from the mean of all levels",
		helmert: "each level against the earlier ones", cellMeans: "one coefficient per level",
		polynomial: "linear, quadratic and higher trends over the levels", fileMatrix: "the contrasts that the file gives",
	}[c.contrast]
}

// completePredictor declares the smooths, latent fields and random effects of a linear predictor, adds its offsets, and
// returns the sum of all its terms.
func (b *builder) completePredictor(p *linearPredictor) expr {
	for _, n := range p.smooths {
		if n.isCall("gp") {
			b.comment("%s: a Gaussian process, approximated by basis functions.", n)
			b.declareGP(p, n)
		} else {
			b.comment("%s: a penalised spline, whose smoothness is estimated from the data.", n)
			b.declarePenalisedPart(p, n)
		}
	}
	b.estimateInformation(p)
	for _, factors := range p.fields {
		b.declareField(p, factors)
	}
	for _, g := range p.random {
		b.declareRandomEffects(p, g)
	}
	for _, n := range p.offsets {
		offset := b.number(n)
		b.compute(offset, n)
		p.summands = append(p.summands, offset)
	}
	p.value = b.sum(p.prefix+"eta", p.summands)
	return p.value
}

// sum returns the sum of some expressions, in a new variable named after hint unless it is 0 or a variable already.
func (b *builder) sum(hint string, summands []expr) expr {
	if len(summands) == 0 {
		return lifted(0)
	}
	if v, ok := summands[0].(variable); ok && len(summands) == 1 {
		return v
	}
	b.blankLine()
	total := b.define(hint, summands[0])
	for _, x := range summands[1:] {
		b.update(total, "Add", x)
	}
	return total
}

// maxRandomEffects limits the number of random coefficients per group.
const maxRandomEffects = 50

// declareRandomEffects declares the random intercept and slopes of one grouping factor.
func (b *builder) declareRandomEffects(p *linearPredictor, g randomEffect) {
	by, options := b.grouping(g)
	groups := cmp.Or(by.field.Index, by.field.Name)
	if len(by.levels) < 2 {
		fail(g.at, "%s is %q in all rows: a grouping factor needs at least two levels", groups, by.levels[0])
	}
	terms := b.codeTerms(g.terms, p)
	v := varyCall{by: by, correlated: g.correlated, memberships: options, related: b.relatednessOf(g, by)}
	if g.strata != nil {
		b.declareStratified(p, g, by, terms)
		return
	} else if g.id != "" && g.correlated {
		b.declareJoint(p, g, v, terms)
		return
	}
	var why, first string
	if v.related.Covariance == nil {
		v.parameterisation, why = b.parameterisation(p, by, terms)
	}
	b.comment("Random effects by %s.%s", groups, why)
	v.coefficients, v.widths, first = b.randomCoefficients(p, g, terms, "")
	v.name = b.randomEffectName(p.prefix+groups, first)
	p.summands = append(p.summands, b.define("by "+v.name, b.vary("Vary", v)))
}

// parameterisation returns the option of Context.Vary that selects the centred or non-centred parameterisation, or
// nil for Vary's default. why explains a choice that was made from the data.
func (b *builder) parameterisation(p *linearPredictor, by *column, terms []*codedTerm) (option expr, why string) {
	switch {
	case b.centring == "centred":
		return call("model.Centred"), ""
	case b.centring == "noncentred":
		return call("model.Standardised"), ""
	case b.preferCentred(p, by, terms):
		return call("model.Centred"), " The groups clearly differ, so the parameterisation is centred."
	}
	return nil, " The groups may barely differ, so Vary non-centres those with little data."
}

// randomCoefficients returns the random intercept and slopes as options of Context.Vary, the scales of the priors of
// their standard deviations, and the name of the first. Their labels begin with prefix.
func (b *builder) randomCoefficients(p *linearPredictor, g randomEffect, effects []*codedTerm, prefix string) (parts []expr, widths []float64, first string) {
	if g.terms.has(nil) {
		parts, widths, first = []expr{call("model.Level")},
			[]float64{b.rounded(cmp.Or(p.scale.groupWidth, p.defaultWidth()))}, "Intercept"
		if prefix != "" {
			parts[0] = call("model.Slope", prefix+first, floatLiteral(1))
		}
	}
	if !b.bambi {
		b.setScales(effects, g.terms.has(nil), nil)
	}
	for _, e := range effects {
		if first = cmp.Or(first, e.name); len(parts)+len(e.sd) > maxRandomEffects {
			fail(e.at, "%s has %d coefficients for each group: for nested groups write (1 | a:b)", e.name, len(e.sd))
		}
		for cell, sd := range e.sd {
			parts = append(parts, call("model.Slope", prefix+e.label(cell), e.designColumn(cell)))
			if b.bambi {
				widths = append(widths, b.rounded(cmp.Or(p.scale.groupWidth, priorWidth*p.scale.unit)/cmp.Or(sd, 1)))
				continue
			}
			width := p.scale.slope(e, cell)
			if widths = append(widths, b.rounded(width)); g.terms.has(nil) {
				// the random intercept applies at 0, perhaps far from the data
				widths[0] = b.rounded(moments{width * e.mean[cell], widths[0]}.rms())
			}
		}
	}
	return parts, widths, first
}

// grouping returns the grouping factor of a random effect. For a multi-membership term, mm(), it also returns the
// options that add the other memberships.
func (b *builder) grouping(g randomEffect) (by *column, options []expr) {
	if !g.by[0].isCall("mm") {
		return b.groupingFactor(g.by...), nil
	}
	members, named := g.by[0].split("weights")
	shares := slices.Repeat([]expr{numberLiteral(1 / float64(len(members)))}, len(members))
	if w := named["weights"]; w != nil {
		if len(w.elements()) != len(members) {
			fail(w.at, "mm() has %d grouping columns and needs as many weights: cbind(…)", len(members))
		}
		total := w.elements()[0]
		for _, n := range w.elements()[1:] {
			total = &node{op: "+", args: []*node{total, n}, at: w.at}
		}
		b.require(b.number(total), total, positive, "a sum of weights")
		for i, n := range w.elements() {
			b.require(b.number(n), n, nonNegative, "a weight")
			shares[i] = b.number(&node{op: "/", args: []*node{n, total}})
		}
	}
	for i, m := range members[1:] {
		options = append(options, call("model.AlsoIn", b.groupingFactor(m).expr(), shares[i+1]))
	}
	return b.groupingFactor(members[0]), options
}
