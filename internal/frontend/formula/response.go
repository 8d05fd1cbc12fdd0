package formula

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// inspect determines the column, family, link and prior scale of a response, and validates them.
func (b *builder) inspect(o *response) {
	b.current = o
	b.countSuccesses(o)
	o.column = b.responseColumn(o)
	name := o.column.field.Name
	if o.familySpec != nil {
		o.family = findFamily(o.familySpec)
	} else {
		o.family = findFamily(&node{name: o.defaultFamily()})
	}
	o.link = o.family.linkOf(o.familySpec)
	if o.family.name() == "binomial" && o.additions["trials"] == nil { // as in R
		o.family = findFamily(&node{name: "bernoulli"})
	}
	switch levels := o.column.levels; {
	case o.family.support == categories && len(levels) < 2:
		fail(o.node.at, "family %s needs at least two categories, which %s does not have", o.family.name(), name)
	case o.family.name() == "hurdle_cumulative" && len(levels) < 3:
		fail(o.node.at, "family hurdle_cumulative needs at least three categories, but %s has two: use bernoulli", name)
	case o.family.support == categories && o.family.name() != "categorical":
		requireOrdered(o.column, o.node.at, "family "+o.family.name())
	case o.family.support == categories:
	case levels != nil && (o.family.support != binary || len(levels) != 2):
		fail(o.node.at, "%s has %d categories: use --family cumulative if they are ordered, categorical if not, or bernoulli for two", name, len(levels))
	case o.family.support == binary && o.familySpec != nil && slices.Max(o.column.extremes()) > 1:
		fail(o.node.at, "%s has numbers above 1: for binomial counts write %[1]s | trials(n) ~ …, with --family binomial",
			name)
	default:
		b.require(o.column.expr(), o.node, o.family.support, "a response of family "+o.family.name())
	}
	o.column.closeLevels()
	o.spread() // fails for a constant response
	b.checkFamilyTerms(o)
	b.chooseBaseline(o)
	b.noteEvent(o)
	if b.bambi {
		o.scale = o.bambiScale()
	} else if o.mean != nil {
		o.scale = b.autoscale(o)
	}
}

// responseColumn returns the column of a response. An expression is precomputed as a derived column, because new data
// may lack its operands.
func (b *builder) responseColumn(o *response) *column {
	n := o.node
	if n.isLogOfColumn() && b.column(n.soleArgument().name) != nil && b.column(n.soleArgument().name).field.Scaling.Log {
		n = n.soleArgument()
	}
	isFactor := n.isCall(factorCalls...)
	if isFactor {
		x, a := unwrapFactor(n)
		if given := cmp.Or(a["labels"], a["ref"]); given != nil && (x != n.args[0] || a["labels"] != nil) {
			fail(given.at, "labels and ref are not supported in a response: --levels sets the order of its levels")
		}
		if x.op == "column" || a["levels"] == nil {
			n = x
		}
	}
	if c := b.column(n.name); n.op == "column" && c != nil {
		return c
	}
	c := b.computedFactor(n)
	if c == nil && isFactor {
		c = b.asFactor(o.node)
	}
	field, e := dataset.Field{Name: n.String(), Optional: true}, expr(nil)
	if c != nil {
		field.Name, field.Kind, field.Levels, e = o.responseName(), dataset.Groups, c.levels, c.expr()
	} else {
		e = b.compileResponse(o, n)
		b.compute(e, n)
	}
	if leaves[columnRef](e) == nil {
		fail(n.at, "the left side of ~ must contain a column of the data")
	}
	values := b.evaluator(e, func(x float64) float64 { return x })
	if c != nil {
		values = b.evaluator(e, b.stored32)
	}
	asData := func(x []float64) dataset.Array {
		a := dataset.Array{Shape: []int{len(x)}, F64: x}
		for i := 0; c != nil && i < len(x); i++ {
			a.F64, a.Text = nil, append(a.Text, c.levels[int(x[i])])
		}
		return a
	}
	inMemory := func(data model.Data) (dataset.Array, bool) {
		x, ok := values(data)
		return asData(x), ok
	}
	inTable := func() derivation {
		if c != nil {
			return derivation{value: b.expressionOf(e, b.float), names: asData}
		}
		return derivation{value: b.expressionOf(e, tensor.F64)}
	}
	out := b.withField(b.derived(field, inMemory, inTable))
	out.ordered = out.ordered || c != nil && c.ordered
	return out
}

// responseName returns the name of a response that is a computed factor. It has no commas, which --sites and struct
// tags would split it at.
func (o *response) responseName() string { return strings.ReplaceAll(o.node.String(), ",", ";") }

// defaultFamily returns the family that the response's values and addition terms suggest.
func (o *response) defaultFamily() string {
	switch c := o.column; {
	case o.survival:
		return "cox"
	case o.additions["trials"] != nil:
		return "binomial"
	case o.additions["rate"] != nil:
		return "poisson"
	case o.additions["dec"] != nil:
		return "wiener"
	case len(c.levels) > 2 && c.ordinal():
		return "cumulative"
	case !slices.ContainsFunc(c.extremes(), func(x float64) bool { return !binary.contains(x) }):
		return "bernoulli"
	}
	return "gaussian"
}

// spread returns the moments of a response on the scale of its family's sigma.
func (o *response) spread() moments {
	y, m := o.column.numbers, o.column.moments()
	if strings.HasSuffix(o.family.name(), "lognormal") {
		if !slices.ContainsFunc(y, func(x float64) bool { return x > 0 }) {
			fail(o.node.at, "%s is 0 in all rows: there is nothing to explain", o.node)
		}
		m = o.column.frame.estimate(mapValues(y, tensor.Value.Log))
	}
	if !(m.sd > 0) && (o.family.has("sigma") || o.link == "identity") {
		fail(o.node.at, "%s is %v in all rows: there is nothing to explain", o.node, o.column.numbers[0])
	}
	return m
}

// checkFamilyTerms fails for distributional parameters and addition terms that the family does not support, and for
// required ones that are missing.
func (b *builder) checkFamilyTerms(o *response) {
	f := o.family
	for _, p := range o.predictors() {
		if name := strings.TrimSuffix(p.name, o.number); o.distParams[name] == p && !f.has(name) {
			fail(p.at, "family %s has no parameter %s: choose another with --family", f.name(), p.name)
		}
		o.checkCategorySpecific(p)
		o.checkAutocorrelation(p)
	}
	allowed := map[string]bool{
		"trials": f.has("trials"), "dec": f.has("dec"), "rate": f.support == counts &&
			!f.has("trials"), "se": f.name() == "gaussian" || f.name() == "student", "weights": true,
		"mi": (f.support == realLine || f.support == positive || f.support == proportion) && o.column.partial(),
		"cens": f.support != categories && f.support != binary && f.support != angles && !f.isCompositional() &&
			!slices.Contains([]string{"wiener", "xbeta"}, f.name()),
	}
	allowed["trunc"] = allowed["cens"]
	for _, name := range additionTerms {
		if n := o.additions[name]; n != nil && !allowed[name] {
			fail(n.at, "%s() is not supported for %s with family %s", name, o.node, f.name())
		}
	}
	if f.has("trials") && o.additions["trials"] == nil {
		fail(o.node.at, "family %s needs the number of trials: %s | trials(n) ~ …", f.name(), o.node)
	}
	if f.has("dec") && o.additions["dec"] == nil {
		fail(o.node.at, "family wiener needs the decision (0 or 1, or lower or upper): %s | dec(choice) ~ …", o.node)
	}
	if o.nonlinear != nil && f.isCompositional() && f.name() != logisticNormal {
		fail(o.node.at, "family %s cannot have a nonlinear formula", f.name())
	}
	if f.support == categories && (o.nonlinear != nil || f.name() != "categorical" && !o.mean.fixed.has(nil)) {
		fail(o.node.at, "family %s needs a linear predictor with an intercept", f.name())
	}
}

// require fails unless the value of e lies in a support in every row. n is its source, and what names its role.
func (b *builder) require(e expr, n *node, s support, what string) {
	b.checkRows(e, b.compute(e, n), func(x float64) bool { return s.contains(x) || x != x }, func(x float64, place string) {
		fail(n.at, "%s is %v in %s, but %s must be %s", n, x, place, what, s)
	})
}

// emitPredictors declares the parameters and linear predictors of a response, and returns its likelihood's inputs.
func (b *builder) emitPredictors(o *response) familyInputs {
	b.current = o
	what := o.node.String()
	if o.number != "" {
		what = "Component " + o.number + " of " + what
	}
	b.description.Families = append(b.description.Families,
		model.FamilyDescription{Response: what, Family: o.family.name(), Link: fmt.Sprint(o.link), Note: o.eventNote()})
	b.comment("%s: family %s, link %s. The default priors are scaled to the data.", what, o.family.name(), o.link)
	predictors := b.locations(o)
	in := familyInputs{}
	ordinal := o.family.support == categories && !o.family.has("softmax")
	for _, p := range predictors {
		if !p.done {
			b.declareFixedEffects(p, !ordinal)
		}
	}
	if ordinal {
		specific := b.declareCategorySpecific(o)
		if in["cuts"] = b.thresholds(o); specific != nil {
			in["cuts"] = method(in["cuts"], "Sub", specific)
		}
	}
	if o.family.has("baseline") {
		b.declareBaseline(o, in)
	}
	b.declareDistParams(o, in)
	var etas []expr
	for _, p := range predictors {
		etas = append(etas, b.completePredictor(p))
	}
	eta := etas[0]
	if o.nonlinear != nil {
		eta = b.define(o.prefix+"curve", b.number(o.nonlinear))
	}
	switch {
	case o.family.has("softmax"):
		in["softmax"] = call("regress.MultinomialLogit", etas)
	case ordinal:
		perThreshold := method(eta, "ExpandDims", -1)
		in["eta"] = eta
		in["exceedance"] = logOdds(o.link, perThreshold.then("Sub", in["cuts"]))
		in["odds"] = logOdds(o.link, method(in["cuts"], "Sub", perThreshold))
	case o.family.has("odds"):
		in["odds"] = logOdds(o.link, eta)
	case o.family.has("mu"):
		in["mu"] = inverseLink(o.link, eta)
	}
	return in
}

// eventNote says which level of a binary factor counts as 1.
func (o *response) eventNote() string {
	if o.family.support == binary && o.column.levels != nil {
		return fmt.Sprintf(", for the probability of %q", o.column.levels[1])
	}
	return ""
}

// locations returns the linear predictors of a response's location: one, or one per category except the first, or one
// per nonlinear parameter.
func (b *builder) locations(o *response) (sums []*linearPredictor) {
	for _, p := range o.nonlinearParams {
		p.prefix = o.prefix + p.name + "_"
		prior := b.userPrior(p.prefix+"Intercept", o.prefix+p.name)
		if prior == nil {
			fail(p.at, "the nonlinear parameter %s has no default prior: give it one, as in --prior '%s ~ Normal(1, 1)'",
				p.name, o.prefix+p.name)
		}
		if b.bambi {
			p.scale = bambiNonlinearScale(prior)
		} else {
			p.scale = b.nonlinearScale(prior)
		}
		sums = append(sums, p)
	}
	if o.nonlinear != nil {
		return sums
	}
	if o.mean.prefix, o.mean.scale = o.prefix, o.scale; o.number != "" {
		o.mean.prefix += "mu" + o.number + "_"
	}
	if o.family.name() != "categorical" {
		return []*linearPredictor{o.mean}
	}
	const most = 30 // each category has its own copy of all terms
	if len(o.column.levels) > most {
		fail(o.node.at, "%s has %d categories, but family categorical takes at most %d", o.node, len(o.column.levels), most)
	}
	for k, level := range o.column.levels[1:] {
		p := *o.mean
		if p.prefix += level + "_"; !b.bambi {
			p.scale = b.logRatioScale(&p, o.column.indicator(float64(k+1)), o.column.indicator(0), true)
		}
		sums = append(sums, &p)
	}
	return sums
}

// thresholdLabels names the thresholds of an ordinal response after the categories that they separate.
func (o *response) thresholdLabels() (labels []string) {
	levels := o.column.levels
	if o.family.has("hu") { // the hurdle models the first category
		levels = levels[1:]
	}
	for i, level := range levels[1:] {
		labels = append(labels, levels[i]+"|"+level)
	}
	return labels
}

// thresholds declares the thresholds of an ordinal family. As in brms, their prior applies with centred predictors,
// and only those of the cumulative families are ordered.
func (b *builder) thresholds(o *response) expr {
	labels := o.thresholdLabels()
	p := parameter{
		name: o.prefix + "threshold", prior: call("dist.Normal", 0, 2.5), centre: o.mean.centre,
		description: "thresholds between categories, with centred predictors", centred: true, intercept: true, threshold: true,
		plates: labelledPlate(rootContext(), o.prefix+"between", labels),
	}
	if o.mean.uncentred && b.userPrior(p.name) != nil {
		p.centre, p.description, p.centred = nil, "thresholds between categories", false
	}
	if s := o.mean.scale; !b.bambi {
		// Twice an intercept's width: thresholds reach into both tails, and many ordered ones would pull each other in.
		p.prior = b.interceptPrior(priorScale{centre: -s.centre, unit: s.unit}, 2*priorWidth*s.unit)
	}
	if strings.HasSuffix(o.family.name(), "cumulative") {
		b.emit(p.plates)
		p.plates, p.sorted, p.options = nil, len(labels), []expr{call("model.Dims", o.prefix+"between")}
	}
	return b.declare(p)
}
