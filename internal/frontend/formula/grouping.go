package formula

import (
	"cmp"
	"fmt"
	"slices"
)

// What may follow the bar of a random effect: factor(g), interaction(a, b), and brms's gr() and (terms | id | group).

// groupingColumns returns a grouping term as plain columns, or as one call of mm().
func groupingColumns(by term) (columns term) {
	for _, f := range by {
		switch {
		case f.op == "column", f.isCall("mm") && len(by) == 1:
			columns = columns.times(term{f})
		case f.isCall(factorCalls...) && !f.isCall("mo"):
			x, _ := unwrapFactor(f)
			columns = columns.times(groupingColumns(term{x}))
		case f.isCall(interactionCalls...):
			parts, _ := f.split("sep", "drop")
			columns = columns.times(groupingColumns(parts))
		case f.op == ":":
			columns = columns.times(groupingColumns(f.args))
		default:
			fail(f.at, "a grouping column must follow |, not %s: %s", f, addColumn)
		}
	}
	return columns
}

// groupArguments returns the arguments of a call of gr().
func (n *node) groupArguments() arguments {
	return n.arguments(1, "group", "by", "cor", "id", "dist", "cov")
}

// withOptions returns the random effect with the options of gr(), and the grouping terms inside that call.
func (g randomEffect) withOptions(gr *node) (randomEffect, termList) {
	a := gr.groupArguments()
	if d := a["dist"]; d != nil && d.word() != "gaussian" {
		fail(d.at, "dist = %s is not supported: random effects are gaussian; drey init --formula writes the model as Go, "+
			"where they can have any distribution", d)
	}
	if g.correlated = g.correlated && a.booleanOr("cor", true); a["id"] != nil {
		g.id = a["id"].word()
	}
	if g.strata, g.cov = a["by"], a["cov"]; g.strata != nil && g.cov != nil {
		fail(g.cov.at, "cov is not supported together with by: remove one of them")
	}
	return g, expand(a["group"])
}

// declareStratified declares the random effects of gr(g, by = strata): each stratum has its own standard deviations and
// correlations. Each has effects for all groups, of which only those of its own groups enter the linear predictor.
func (b *builder) declareStratified(p *linearPredictor, g randomEffect, by *column, terms []*codedTerm) {
	strata := b.asFactor(g.strata)
	isNested := nestedIn(by, strata)
	if isNested && b.isSample() && len(strata.levels) <= maxRandomEffects {
		isNested = occupied(b.cellCounts(by, strata)) == occupied(b.cellCounts(by))
	}
	if g.id != "" || by.field.Index != "" {
		fail(g.strata.at, "by is not supported together with an id or mm(): remove one of them")
	} else if !isNested {
		fail(g.strata.at, "some level of %s occurs with several levels of %s; (0 + %[2]s || %[1]s) has an effect for each",
			by.field.Name, g.strata)
	} else if len(strata.levels) > maxRandomEffects {
		fail(g.strata.at, "%s has %d levels, and the limit for by is %d", g.strata, len(strata.levels), maxRandomEffects)
	}
	b.comment("Random effects by %s, with their own variances in each level of %s.", by.field.Name, g.strata)
	coefficients, widths, first := b.randomCoefficients(p, g, terms, "")
	for k, level := range strata.levels {
		name := b.randomEffectName(fmt.Sprintf("%s%s_%s_%s", p.prefix, by.field.Name, strata.field.Name, level), first)
		v := varyCall{by: by, name: name, coefficients: coefficients, widths: widths, correlated: g.correlated}
		if len(coefficients) > 1 || b.centring == "noncentred" { // the effects without rows must not be centred
			v.parameterisation = call("model.Standardised")
		}
		effects := b.define("by "+name, b.vary("Vary", v))
		p.summands = append(p.summands, method(effects, "Mul", method(strata.expr(), "Eq", k).then("Float")))
	}
}

// jointEffects are the random effects that share an id and a grouping factor, and so are correlated across linear
// predictors. Their declaration precedes the first of these, and is completed after the last.
type jointEffects struct {
	varyCall
	id       string
	at       int
	variable variable
	labels   []string
	parts    []jointPart
}

// jointPart is one term's share of some joint effects.
type jointPart struct {
	response     *response
	predictor    *linearPredictor
	coefficients []expr
	widths       []float64
	summand      *callExpr // selects the part's row of the result
}

// declareJoint adds a linear predictor's terms to the joint effects with their id.
func (b *builder) declareJoint(p *linearPredictor, g randomEffect, v varyCall, terms []*codedTerm) {
	i := slices.IndexFunc(b.joint, func(j *jointEffects) bool { return j.id == g.id && j.by == v.by })
	if i < 0 {
		groups := cmp.Or(v.by.field.Index, v.by.field.Name)
		v.name = b.randomEffectName(groups, g.id)
		if b.centring != "" && v.related.Covariance == nil {
			v.parameterisation, _ = b.parameterisation(p, v.by, terms)
		}
		b.comment("Random effects by %s, correlated across linear predictors.", groups)
		i, b.joint = len(b.joint), append(b.joint, &jointEffects{varyCall: v, id: g.id, at: g.at, variable: b.define("by "+v.name, lifted(0))})
	}
	j := b.joint[i]
	if j.related.Covariance != v.related.Covariance {
		fail(g.at, "the random effects with the id %s differ in cov: give all of them the same matrix", g.id)
	}
	coefficients, widths, _ := b.randomCoefficients(p, g, terms, p.prefix)
	for _, c := range coefficients {
		label := "Intercept"
		if slope := asCall(c, "model.Slope"); slope != nil {
			label = slope.args[0].eval(nil).(string)
		}
		if slices.Contains(j.labels, label) {
			fail(g.at, "the random effects with the id %s have %s twice", g.id, label)
		} else if j.labels = append(j.labels, label); len(j.labels) > maxRandomEffects {
			fail(g.at, "the random effects with the id %s have more than %d coefficients for each group", g.id, maxRandomEffects)
		}
	}
	part, place := jointPart{b.current, p, coefficients, widths, method(j.variable, "Take", 0, 0)}, len(j.parts)
	if p == b.current.mean { // it is listed first, as in brms, although distributional parameters are declared before it
		for place > 0 && j.parts[place-1].response == b.current && j.parts[place-1].predictor != p {
			place--
		}
	}
	j.parts, p.summands = slices.Insert(j.parts, place, part), append(p.summands, part.summand)
}

// completeJoint fills in the declarations of the joint effects. The bases of later predictors' slopes move before them.
func (b *builder) completeJoint() {
	declaration := func(v variable) int {
		return slices.IndexFunc(b.body, func(s stmt) bool { return s.declares && s.target == v.name })
	}
	for _, j := range b.joint {
		for k, part := range j.parts {
			if k > 0 {
				j.coefficients = append(j.coefficients, call("model.NextPredictor"))
			}
			j.coefficients, j.widths = append(j.coefficients, part.coefficients...), append(j.widths, part.widths...)
			*part.summand = *method(j.variable, "Take", k, 0)
		}
		value := b.vary("VaryJointly", j.varyCall)
		for _, v := range leaves[variable](value) {
			from, to := declaration(v), declaration(j.variable)
			if from < to {
				continue
			}
			line := b.body[from]
			if slices.ContainsFunc(leaves[variable](line.value), func(v variable) bool { return declaration(v) >= to }) {
				fail(j.at, "random slopes of mi() or me() in a later formula are not supported with an id: remove | %s", j.id)
			}
			b.body = slices.Insert(slices.Delete(b.body, from, from+1), to, line)
		}
		b.body[declaration(j.variable)].value = value
	}
}

// varyCall holds the arguments of Context.Vary.
type varyCall struct {
	by               *column
	name             string
	coefficients     []expr
	widths           []float64 // of the priors of the standard deviations
	correlated       bool
	memberships      []expr
	parameterisation expr
	related          relatedness // zero if the groups are independent
}

// vary returns a call of Context.Vary or VaryJointly, and records its priors.
func (b *builder) vary(function string, v varyCall) expr {
	options := slices.Clone(v.memberships)
	if v.related.Covariance != nil {
		options, v.widths = append(options, call("model.Related", v.related.variable)), b.relativeTo(v.related, v.by, v.widths)
	}
	prior, _ := b.priorOf(parameter{
		name: "sd_" + v.name, aliases: []string{"sd"}, prior: call("dist.HalfNormal", array(v.widths, []int{len(v.widths)})),
		description: "standard deviation of the random effects", support: positive, plates: rootContext(),
	})
	if len(v.widths) > 1 && !v.correlated {
		options = append(options, call("model.Uncorrelated"))
	} else if len(v.widths) > 1 {
		if x := b.lkjConcentration("cor_"+v.name, "correlations of the random effects"); x != 1 {
			options = append(options, call("model.LKJ", x))
		}
	}
	if v.parameterisation != nil {
		options = append(options, v.parameterisation)
	}
	if v.name != cmp.Or(v.by.field.Index, v.by.field.Name) {
		options = append(options, call("model.Called", v.name))
	}
	return method(rootContext(), function, v.by.expr(), prior, v.coefficients, options)
}

// randomEffectName returns name, with a suffix if other random effects have it, as in (1 | g) + (0 + x | g).
func (b *builder) randomEffectName(name, suffix string) string {
	if slices.ContainsFunc(b.summaries, func(s priorSummary) bool { return s.name == "sd_"+name }) ||
		slices.ContainsFunc(b.joint, func(j *jointEffects) bool { return j.name == name }) {
		return name + "_" + suffix
	}
	return name
}
