package formula

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// common declares the coefficients that all rows share, and the intercept unless thresholds take its place.
func (b *builder) common(p *predictor, intercept bool) {
	effects := b.effects(p.common, p)
	for _, e := range effects {
		if len(e.sd) == 1 && e.sd[0] == 0 && e.names == nil && p.common.has(nil) {
			fail(e.at, "%s is %v in all rows, and can't be told from the intercept", e.name, e.mean[0])
		}
		b.noteEmptyCells(e)
	}
	for _, n := range p.smooths {
		effects = b.withStraightPart(effects, p, n)
	}
	p.declared = effects
	var levels *effect // stands in for the intercept: 0 + g
	if !b.bambi {
		if i := slices.IndexFunc(effects, (*effect).ofLevelsAlone); i >= 0 && !p.common.has(nil) {
			levels = effects[i]
		} else if !p.common.has(nil) { // the terms have to reach the outcome from 0
			p.rules = rules{unit: moments{p.rules.middle, p.rules.unit}.rms()}
		}
		b.setScales(effects, levels != nil || p.common.has(nil), levels)
	}
	for _, e := range effects {
		if e != levels {
			b.slopes(p, e)
		}
	}
	if levels != nil {
		b.cellMeans(p, levels)
	}
	if !intercept || !p.common.has(nil) {
		return
	}
	level := parameter{
		name: p.prefix + "Intercept", also: []string{"b_" + p.prefix + "Intercept"}, about: "the level in the middle of the data", centre: p.centre, intercept: true,
		prior: b.levelPrior(p.rules, p.level()),
	}
	if b.current.parameter(p.name) == p { // its prior says what is known of it, as in brms
		level.also, level.about, level.centre = append(level.also, strings.TrimSuffix(p.prefix, "_")), "a parameter of the curve", nil
	}
	if level.centre == nil && p.rules.middle == 0 && b.askedFor(append(level.also, level.name)...) == nil {
		level.intercept = false
	}
	p.parts = slices.Insert(p.parts, 0, b.declare(level))
}

// levelPrior returns the Go of an intercept's prior.
func (b *builder) levelPrior(r rules, width float64) string {
	return fmt.Sprintf("dist.Normal(%s, %s)", exact(b.near(r.middle, r.unit)), exact(b.rounded(width)))
}

// level returns the width of the intercept's prior.
func (p *predictor) level() float64 { return cmp.Or(p.rules.level, p.spread()) }

// spread returns the width of a level's prior. By Bambi's rule the slopes' priors widen it by how far the data are from 0.
func (p *predictor) spread() float64 {
	return math.Sqrt(float64(wide*wide*p.rules.unit*p.rules.unit) + p.widened)
}

// coefficients returns the parameter of an effect, without its prior.
func (b *builder) coefficients(p *predictor, e *effect) parameter {
	name := p.prefix + e.name
	out := parameter{name: name, also: []string{"b_" + name, p.prefix + "b"}, about: e.about()}
	if o := b.current; o.number != "" && p == o.mean { // of all components
		out.also = append(out.also, o.prefix+e.name, o.prefix+"b")
	}
	if e.shape() != nil {
		out.context = e.plates()
	}
	return out
}

// cellMeans declares the coefficients of a factor that stands in for the intercept. Like the intercept's, their default prior is for the centre of the data.
func (b *builder) cellMeans(p *predictor, e *effect) {
	level, widths := b.coefficients(p, e), make([]float64, len(e.sd))
	for i := range widths {
		widths[i] = b.rounded(p.rules.slope(e, i))
	}
	level.prior = fmt.Sprintf("dist.Normal(%s, %s)", exact(b.near(p.rules.middle, p.rules.unit)), array(widths, e.shape()))
	if b.current.parameter(p.name) == p { // the prior of a curve's parameter is that of each level
		level.also = append(level.also, p.prefix+"Intercept", strings.TrimSuffix(p.prefix, "_"))
	}
	if b.askedFor(append(level.also, level.name)...) == nil {
		level.intercept, level.centre, level.about = true, p.centre, level.about+", in the middle of the data"
	} else {
		level.unit = p.rules.unit
	}
	p.parts = slices.Insert(p.parts, 0, e.ofRows(b.declare(level)))
}

// slopes declares the coefficients of an effect.
func (b *builder) slopes(p *predictor, e *effect) {
	slope, widths, means := b.coefficients(p, e), make([]float64, len(e.sd)), make([]float64, len(e.sd))
	asked := b.askedFor(append(slope.also, slope.name)...) != nil
	slope.unit = math.Inf(1)
	for i := range widths {
		width, inflation := p.rules.bambiSlope(e, i), 1.0
		if !b.bambi {
			width, inflation = p.rules.slope(e, i), e.inflation[i]
		} else if !asked {
			p.widened += float64(width * width * e.mean[i] * e.mean[i])
		}
		widths[i], means[i] = b.rounded(width), b.near(e.mean[i], e.sd[i]/inflation)
		slope.unit = min(slope.unit, widths[i]/inflation/wide) // chains start with independent coefficients, which don't cancel
	}
	if p.rules.bounded { // start with slopes near 0, where every row's mean is as valid as the intercept's
		slope.unit /= 100
	}
	slope.prior = "dist.Normal(0, " + array(widths, e.shape()) + ")"
	ident := b.declare(slope)
	p.parts = append(p.parts, e.ofRows(ident))
	if slices.Min(means) == 0 && slices.Max(means) == 0 {
		return
	}
	centre := fmt.Sprintf("%s.Mul(%s)", ident, array(means, e.shape()))
	if e.shape() != nil {
		centre += ".Sum()"
	}
	p.centre = append(p.centre, centre)
}

// about says what an effect's coefficients are.
func (e *effect) about() string {
	switch n := len(e.names) + len(e.numbers); {
	case e.basis != nil:
		return "the weights of a basis"
	case n > 1:
		return "an interaction"
	case e.names == nil:
		return "the change for 1 more"
	}
	c := e.names[0]
	return map[string]string{
		treatment: "the difference from " + c.levels[c.reference], sumToZero: "the difference from the mean of all levels",
		helmert: "a level against those before it", eachLevel: "each level's own",
	}[c.contrast]
}

// rest declares what else a predictor has, and adds all up. It returns the variable of the sum.
func (b *builder) rest(p *predictor) string {
	for _, n := range p.smooths {
		b.comment("%s: a curve that bends as much as the data ask for.", n)
		if n.is("gp") {
			b.process(p, n)
		} else {
			b.bentPart(p, n)
		}
	}
	for _, g := range p.groups {
		b.vary(p, g)
	}
	for _, n := range p.offsets {
		code := b.number(n)
		b.compute(code, n)
		p.parts = append(p.parts, code)
	}
	switch {
	case p.parts == nil:
		p.ident = lifted(0)
	case len(p.parts) == 1 && b.idents[p.parts[0]]:
		p.ident = p.parts[0]
	default:
		b.line("")
		p.ident = b.let(p.prefix+"eta", "%s", p.parts[0])
		for _, part := range p.parts[1:] {
			b.line("%s = %[1]s.Add(%s)", p.ident, part)
		}
	}
	return p.ident
}

// mostVarying is how many numbers a group may have of its own.
const mostVarying = 50

// vary declares what differs by group.
func (b *builder) vary(p *predictor, g varying) {
	by, options := b.grouping(g)
	groups := cmp.Or(by.field.Index, by.field.Name)
	if len(by.levels) < 2 {
		fail(g.at, "%s is %q in all rows: there are no groups that could differ", groups, by.levels[0])
	}
	effects := b.effects(g.terms, p)
	way, why := map[string]string{"centred": "model.Centred()", "noncentred": "model.Standardised()"}[b.centring], ""
	if way == "" && b.differ(p, by, effects) {
		way, why = "model.Centred()", " Groups differ clearly, and are sampled centred."
	} else if way == "" {
		why = " Groups may hardly differ: Vary samples them non-centred, as far as their rows say little."
	}
	b.comment("What differs by %s.%s", groups, why)
	parts, widths, first := b.ownParts(p, g, effects)
	name := p.prefix + groups
	if slices.ContainsFunc(b.told, func(t told) bool { return t.name == "sd_"+name }) { // (1 | g) + (0 + x | g)
		name += "_" + first
	}
	prior, _ := b.priorOf(parameter{
		name: "sd_" + name, also: []string{"sd"}, prior: "dist.HalfNormal(" + array(widths, []int{len(widths)}) + ")", about: "how much the groups differ", takes: positive, context: "c",
	})
	if len(parts) > 1 && !g.correlated {
		options = append(options, "model.Uncorrelated()")
	} else if len(parts) > 1 {
		if x := b.concentration("cor_"+name, "how their effects go together"); x != 1 {
			options = append(options, "model.LKJ("+exact(x)+")")
		}
	}
	if way != "" {
		options = append(options, way)
	}
	if name != groups {
		options = append(options, fmt.Sprintf("model.Called(%q)", name))
	}
	p.parts = append(p.parts, b.let("by "+name, "c.Vary(%s, %s, %s)", by.code(), prior, strings.Join(append(parts, options...), ", ")))
}

// ownParts returns the Go of the numbers that each group has of its own, the widths of the priors of their standard deviations, and the first one's name.
func (b *builder) ownParts(p *predictor, g varying, effects []*effect) (parts []string, widths []float64, first string) {
	if g.terms.has(nil) {
		parts, widths, first = []string{"model.Level()"}, []float64{b.rounded(cmp.Or(p.rules.groups, p.spread()))}, "Intercept"
	}
	if !b.bambi {
		b.setScales(effects, g.terms.has(nil), nil)
	}
	for _, e := range effects {
		if first = cmp.Or(first, e.name); len(parts)+len(e.sd) > mostVarying {
			fail(e.at, "%s has %d coefficients for each group: for a column of groups write (1 | a:b)", e.name, len(e.sd))
		}
		for cell, sd := range e.sd {
			parts = append(parts, fmt.Sprintf("model.Slope(%q, %s)", e.label(cell), e.ofCell(cell)))
			if b.bambi {
				widths = append(widths, b.rounded(cmp.Or(p.rules.groups, wide*p.rules.unit)/cmp.Or(sd, 1)))
				continue
			}
			width := p.rules.slope(e, cell)
			if widths = append(widths, b.rounded(width)); g.terms.has(nil) { // a group's intercept is where its columns are 0, which may be far from the data
				widths[0] = b.rounded(moments{width * e.mean[cell], widths[0]}.rms())
			}
		}
	}
	return parts, widths, first
}

// grouping returns the column of a term's groups, and for mm() the Go of the others that a row is in.
func (b *builder) grouping(g varying) (by *column, options []string) {
	if !g.by[0].is("mm") {
		return b.groups(g.by...), nil
	}
	members, named := g.by[0].split("weights")
	shares := slices.Repeat([]string{exact(1 / float64(len(members)))}, len(members))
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
		options = append(options, fmt.Sprintf("model.AlsoIn(%s, %s)", b.groups(m).code(), shares[i+1]))
	}
	return b.groups(members[0]), options
}
