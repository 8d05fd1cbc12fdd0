package formula

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// declareFixedEffects declares the coefficients that all rows share, and the intercept unless thresholds take its place.
func (b *builder) declareFixedEffects(p *linearPredictor, intercept bool) {
	effects := b.codeTerms(p.fixed, p)
	for _, e := range effects {
		if len(e.sd) == 1 && e.sd[0] == 0 && e.factors == nil && p.fixed.has(nil) {
			fail(e.at, "%s is %v in all rows, and can't be told from the intercept", e.name, e.mean[0])
		}
		b.noteEmptyCells(e)
	}
	for _, n := range p.smooths {
		effects = b.withUnpenalisedPart(effects, p, n)
	}
	p.fixedEffects = effects
	var levels *codedTerm // stands in for the intercept: 0 + g
	if !b.bambi {
		if i := slices.IndexFunc(effects, (*codedTerm).isCellMeans); i >= 0 && !p.fixed.has(nil) {
			levels = effects[i]
		} else if !p.fixed.has(nil) { // the terms have to reach the outcome from 0
			p.scale = priorScale{unit: moments{p.scale.centre, p.scale.unit}.rms()}
		}
		b.setScales(effects, levels != nil || p.fixed.has(nil), levels)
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
	level := parameter{
		name: p.prefix + "Intercept", aliases: []string{"b_" + p.prefix + "Intercept"}, description: "the level in the middle of the data", centre: p.centre, intercept: true,
		prior: b.interceptPrior(p.scale, p.interceptWidth()),
	}
	if b.current.nonlinearParam(p.name) == p { // its prior says what is known of it, as in brms
		level.aliases, level.description, level.centre = append(level.aliases, strings.TrimSuffix(p.prefix, "_")), "a parameter of the curve", nil
	}
	if level.centre == nil && p.scale.centre == 0 && b.userPrior(append(level.aliases, level.name)...) == nil {
		level.intercept = false
	}
	p.summands = slices.Insert(p.summands, 0, b.declare(level))
}

// interceptPrior returns the Go of an intercept's prior.
func (b *builder) interceptPrior(r priorScale, width float64) string {
	return fmt.Sprintf("dist.Normal(%s, %s)", formatNumber(b.roundToWidth(r.centre, r.unit)), formatNumber(b.rounded(width)))
}

// interceptWidth returns the width of the intercept's prior.
func (p *linearPredictor) interceptWidth() float64 {
	return cmp.Or(p.scale.interceptWidth, p.defaultWidth())
}

// defaultWidth returns the width of a level's prior. By Bambi's rule the slopes' priors widen it by how far the data are from 0.
func (p *linearPredictor) defaultWidth() float64 {
	return math.Sqrt(float64(priorWidth*priorWidth*p.scale.unit*p.scale.unit) + p.slopeVariance)
}

// coefficients returns the parameter of an effect, without its prior.
func (b *builder) coefficients(p *linearPredictor, e *codedTerm) parameter {
	name := p.prefix + e.name
	out := parameter{name: name, aliases: []string{"b_" + name, p.prefix + "b"}, description: e.describe()}
	if o := b.current; o.number != "" && p == o.mean { // of all components
		out.aliases = append(out.aliases, o.prefix+e.name, o.prefix+"b")
	}
	if e.shape() != nil {
		out.context = e.plates()
	}
	return out
}

// declareCellMeans declares the coefficients of a factor that stands in for the intercept. Like the intercept's, their default prior is for the centre of the data.
func (b *builder) declareCellMeans(p *linearPredictor, e *codedTerm) {
	level, widths := b.coefficients(p, e), make([]float64, len(e.sd))
	for i := range widths {
		widths[i] = b.rounded(p.scale.slope(e, i))
	}
	level.prior = fmt.Sprintf("dist.Normal(%s, %s)", formatNumber(b.roundToWidth(p.scale.centre, p.scale.unit)), array(widths, e.shape()))
	if b.current.nonlinearParam(p.name) == p { // the prior of a curve's parameter is that of each level
		level.aliases = append(level.aliases, p.prefix+"Intercept", strings.TrimSuffix(p.prefix, "_"))
	}
	if b.userPrior(append(level.aliases, level.name)...) == nil {
		level.intercept, level.centre, level.description = true, p.centre, level.description+", in the middle of the data"
	} else {
		level.unit = p.scale.unit
	}
	p.summands = slices.Insert(p.summands, 0, e.contribution(b.declare(level)))
}

// declareSlopes declares the coefficients of an effect.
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
		slope.unit = min(slope.unit, widths[i]/inflation/priorWidth) // chains start with independent coefficients, which don't cancel
	}
	if p.scale.bounded { // start with slopes near 0, where every row's mean is as valid as the intercept's
		slope.unit /= 100
	}
	slope.prior = "dist.Normal(0, " + array(widths, e.shape()) + ")"
	ident := b.declare(slope)
	p.summands = append(p.summands, e.contribution(ident))
	if slices.Min(means) == 0 && slices.Max(means) == 0 {
		return
	}
	centre := fmt.Sprintf("%s.Mul(%s)", ident, array(means, e.shape()))
	if e.shape() != nil {
		centre += ".Sum()"
	}
	p.centre = append(p.centre, centre)
}

// describe says what an effect's coefficients are.
func (e *codedTerm) describe() string {
	switch n := len(e.factors) + len(e.covariates); {
	case e.basis != nil:
		return "the weights of a basis"
	case n > 1:
		return "an interaction"
	case e.factors == nil:
		return "the change for 1 more"
	}
	c := e.factors[0]
	return map[string]string{
		treatment: "the difference from " + c.levels[c.reference], sumToZero: "the difference from the mean of all levels",
		helmert: "a level against those before it", cellMeans: "each level's own",
	}[c.contrast]
}

// completePredictor declares what else a predictor has, and adds all up. It returns the variable of the sum.
func (b *builder) completePredictor(p *linearPredictor) string {
	for _, n := range p.smooths {
		b.comment("%s: a curve that bends as much as the data ask for.", n)
		if n.isCall("gp") {
			b.declareGP(p, n)
		} else {
			b.declarePenalisedPart(p, n)
		}
	}
	for _, g := range p.random {
		b.declareRandomEffects(p, g)
	}
	for _, n := range p.offsets {
		code := b.number(n)
		b.compute(code, n)
		p.summands = append(p.summands, code)
	}
	switch {
	case p.summands == nil:
		p.value = lifted(0)
	case len(p.summands) == 1 && b.idents[p.summands[0]]:
		p.value = p.summands[0]
	default:
		b.line("")
		p.value = b.define(p.prefix+"eta", "%s", p.summands[0])
		for _, part := range p.summands[1:] {
			b.line("%s = %[1]s.Add(%s)", p.value, part)
		}
	}
	return p.value
}

// maxRandomEffects is how many numbers a group may have of its own.
const maxRandomEffects = 50

// declareRandomEffects declares what differs by group.
func (b *builder) declareRandomEffects(p *linearPredictor, g randomEffect) {
	by, options := b.grouping(g)
	groups := cmp.Or(by.field.Index, by.field.Name)
	if len(by.levels) < 2 {
		fail(g.at, "%s is %q in all rows: there are no groups that could differ", groups, by.levels[0])
	}
	effects := b.codeTerms(g.terms, p)
	way, why := map[string]string{"centred": "model.Centred()", "noncentred": "model.Standardised()"}[b.centring], ""
	if way == "" && b.preferCentred(p, by, effects) {
		way, why = "model.Centred()", " Groups differ clearly, and are sampled centred."
	} else if way == "" {
		why = " Groups may hardly differ: Vary samples them non-centred, as far as their rows say little."
	}
	b.comment("What differs by %s.%s", groups, why)
	parts, widths, first := b.randomCoefficients(p, g, effects)
	name := p.prefix + groups
	if slices.ContainsFunc(b.summaries, func(t priorSummary) bool { return t.name == "sd_"+name }) { // (1 | g) + (0 + x | g)
		name += "_" + first
	}
	prior, _ := b.priorOf(parameter{
		name: "sd_" + name, aliases: []string{"sd"}, prior: "dist.HalfNormal(" + array(widths, []int{len(widths)}) + ")", description: "how much the groups differ", support: positive, context: "c",
	})
	if len(parts) > 1 && !g.correlated {
		options = append(options, "model.Uncorrelated()")
	} else if len(parts) > 1 {
		if x := b.lkjConcentration("cor_"+name, "how their effects go together"); x != 1 {
			options = append(options, "model.LKJ("+formatNumber(x)+")")
		}
	}
	if way != "" {
		options = append(options, way)
	}
	if name != groups {
		options = append(options, fmt.Sprintf("model.Called(%q)", name))
	}
	p.summands = append(p.summands, b.define("by "+name, "c.Vary(%s, %s, %s)", by.expr(), prior, strings.Join(append(parts, options...), ", ")))
}

// randomCoefficients returns the Go of the numbers that each group has of its own, the widths of the priors of their standard deviations, and the first one's name.
func (b *builder) randomCoefficients(p *linearPredictor, g randomEffect, effects []*codedTerm) (parts []string, widths []float64, first string) {
	if g.terms.has(nil) {
		parts, widths, first = []string{"model.Level()"}, []float64{b.rounded(cmp.Or(p.scale.groupWidth, p.defaultWidth()))}, "Intercept"
	}
	if !b.bambi {
		b.setScales(effects, g.terms.has(nil), nil)
	}
	for _, e := range effects {
		if first = cmp.Or(first, e.name); len(parts)+len(e.sd) > maxRandomEffects {
			fail(e.at, "%s has %d coefficients for each group: for a column of groups write (1 | a:b)", e.name, len(e.sd))
		}
		for cell, sd := range e.sd {
			parts = append(parts, fmt.Sprintf("model.Slope(%q, %s)", e.label(cell), e.designColumn(cell)))
			if b.bambi {
				widths = append(widths, b.rounded(cmp.Or(p.scale.groupWidth, priorWidth*p.scale.unit)/cmp.Or(sd, 1)))
				continue
			}
			width := p.scale.slope(e, cell)
			if widths = append(widths, b.rounded(width)); g.terms.has(nil) { // a group's intercept is where its columns are 0, which may be far from the data
				widths[0] = b.rounded(moments{width * e.mean[cell], widths[0]}.rms())
			}
		}
	}
	return parts, widths, first
}

// grouping returns the column of a term's groups, and for mm() the Go of the others that a row is in.
func (b *builder) grouping(g randomEffect) (by *column, options []string) {
	if !g.by[0].isCall("mm") {
		return b.groupingFactor(g.by...), nil
	}
	members, named := g.by[0].split("weights")
	shares := slices.Repeat([]string{formatNumber(1 / float64(len(members)))}, len(members))
	if w := named["weights"]; w != nil {
		if len(w.elements()) != len(members) {
			fail(w.at, "mm() has %d columns of groups: want as many weights, cbind(…)", len(members))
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
		options = append(options, fmt.Sprintf("model.AlsoIn(%s, %s)", b.groupingFactor(m).expr(), shares[i+1]))
	}
	return b.groupingFactor(members[0]), options
}
