package formula

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// inspect finds out about an outcome: its column, its family, and the scale of its priors.
func (b *builder) inspect(o *response) {
	b.current = o
	o.column = b.responseColumn(o)
	name := o.column.field.Name
	if o.familySpec != nil {
		o.family = findFamily(o.familySpec)
	} else {
		o.family = findFamily(&node{name: o.defaultFamily()})
	}
	o.link = o.family.linkOf(o.familySpec)
	if o.family.name() == "binomial" && o.additions["trials"] == nil { // as R has it
		o.family = findFamily(&node{name: "bernoulli"})
	}
	switch levels := o.column.levels; {
	case o.family.support == categories && len(levels) < 2:
		fail(o.node.at, "family %s is for a column with at least two categories, which %s is not", o.family.name(), name)
	case o.family.name() == "hurdle_cumulative" && len(levels) < 3:
		fail(o.node.at, "family hurdle_cumulative is for at least three categories, and %s has two: take bernoulli", name)
	case o.family.support == categories && o.family.name() != "categorical":
		requireOrdered(o.column, o.node.at, "family "+o.family.name())
	case o.family.support == categories:
	case levels != nil && (o.family.support != binary || len(levels) != 2):
		fail(o.node.at, "%s has names, %d of them: --family cumulative is for ordered ones, categorical for others, bernoulli for two", name, len(levels))
	case o.family.support == binary && o.familySpec != nil && slices.Max(o.column.numbers) > 1:
		fail(o.node.at, "%s has numbers above 1: for successes of some trials write %[1]s | trials(n) ~ …, with --family binomial", name)
	default:
		b.require(o.column.expr(), o.node, o.family.support, "an outcome of family "+o.family.name())
	}
	o.column.field.Levels = o.column.levels
	o.spread() // refuses an outcome that doesn't vary
	b.checkFamilyTerms(o)
	b.noteEvent(o)
	if b.bambi {
		o.scale = o.bambiScale()
	} else if o.mean != nil {
		o.scale = b.autoscale(o)
	}
}

// responseColumn returns the column of an outcome. That of an expression is made beforehand, since other rows may lack what it is made of.
func (b *builder) responseColumn(o *response) *column {
	n := o.node
	if n.isCall("log") && n.soleArgument().op == "column" && b.column(n.soleArgument().name).field.Scaling.Log {
		n = n.soleArgument()
	}
	if n.isCall(factorCalls...) {
		n = n.args[0]
	}
	if c := b.column(n.name); n.op == "column" && c != nil {
		return c
	}
	code := b.number(n)
	b.compute(code, n)
	sources := slices.DeleteFunc(slices.Clone(b.columns), func(c *column) bool { return !mentions(n, c.field.Name) })
	if len(sources) == 0 {
		fail(n.at, "before ~ stands a column of the data")
	}
	return b.withField(b.derived(dataset.Field{Name: n.String(), Optional: true}, func(data model.Data) (dataset.Array, bool) {
		numbers := map[string][]float64{}
		for _, c := range sources {
			a, ok := bindColumn(data, c.field)
			if !ok {
				return a, false
			}
			numbers[c.ident] = floats(a)
		}
		rows := len(numbers[sources[0].ident])
		return dataset.Array{Shape: []int{rows}, F64: b.evalRows(code, rows, func(ident string) []float64 { return numbers[ident] })}, true
	}))
}

// defaultFamily returns the family that an outcome looks like.
func (o *response) defaultFamily() string {
	switch c := o.column; {
	case o.additions["trials"] != nil:
		return "binomial"
	case o.additions["rate"] != nil:
		return "poisson"
	case o.additions["dec"] != nil:
		return "wiener"
	case len(c.levels) > 2 && c.ordinal():
		return "cumulative"
	case !slices.ContainsFunc(c.numbers, func(x float64) bool { return !binary.contains(x) }):
		return "bernoulli"
	}
	return "gaussian"
}

// spread returns the moments of an outcome on the scale of its family's sigma.
func (o *response) spread() moments {
	y := o.column.numbers
	if strings.HasSuffix(o.family.name(), "lognormal") {
		y = slices.DeleteFunc(slices.Clone(y), func(x float64) bool { return !(x > 0) })
		if len(y) == 0 {
			fail(o.node.at, "%s is 0 in all rows: there is nothing to explain", o.node)
		}
		y = logarithms(y...)
	}
	m := momentsOf(y)
	if !(m.sd > 0) && (o.family.has("sigma") || o.link == "identity") {
		fail(o.node.at, "%s is %v in all rows: there is nothing to explain", o.node, o.column.numbers[0])
	}
	return m
}

// checkFamilyTerms fails for what is said of an outcome that its family hasn't.
func (b *builder) checkFamilyTerms(o *response) {
	f := o.family
	for _, p := range o.predictors() {
		if name := strings.TrimSuffix(p.name, o.number); o.distParams[name] == p && !f.has(name) {
			fail(p.at, "family %s has no parameter %s: --family names another", f.name(), p.name)
		}
		if p.autoregression != nil && (p != o.mean || f.name() != "gaussian" || len(o.additions) > 0 || o.distParams["sigma"] != nil || o.multivariate || o.number != "") {
			fail(p.autoregression.at, "ar() is for the errors of a plain gaussian outcome")
		}
	}
	allowed := map[string]bool{
		"trials": f.has("trials"), "dec": f.has("dec"), "rate": f.support == counts && !f.has("trials"), "se": f.name() == "gaussian" || f.name() == "student", "weights": true,
		"mi":   (f.support == realLine || f.support == positive || f.support == proportion) && o.column.partial(),
		"cens": f.support != categories && f.support != binary && f.support != angles && !f.isCompositional() && !slices.Contains([]string{"wiener", "xbeta"}, f.name()),
	}
	allowed["trunc"] = allowed["cens"]
	for _, name := range additionTerms {
		if n := o.additions[name]; n != nil && !allowed[name] {
			fail(n.at, "%s() is not for %s, of family %s", name, o.node, f.name())
		}
	}
	if f.has("trials") && o.additions["trials"] == nil {
		fail(o.node.at, "family %s needs the number of trials: %s | trials(n) ~ …", f.name(), o.node)
	}
	if f.has("dec") && o.additions["dec"] == nil {
		fail(o.node.at, "family wiener needs what was decided, 0 or 1, or lower or upper: %s | dec(choice) ~ …", o.node)
	}
	if o.nonlinear != nil && f.isCompositional() && f.name() != logisticNormal {
		fail(o.node.at, "family %s takes a sum of terms", f.name())
	}
	if f.support == categories && (o.nonlinear != nil || f.name() != "categorical" && !o.mean.fixed.has(nil)) {
		fail(o.node.at, "family %s takes a sum of terms, with an intercept", f.name())
	}
}

// require fails unless an expression is in a domain in all rows.
func (b *builder) require(code string, n *node, d support, what string) {
	for i, x := range b.compute(code, n) {
		if !d.contains(x) && x == x {
			fail(n.at, "%s is %v in %s, and %s is %s", n, x, b.columns[0].rowName(i), what, d)
		}
	}
}

// emitPredictors writes the model of an outcome, and returns the Go of each word in its family's.
func (b *builder) emitPredictors(o *response) map[string]string {
	b.current = o
	what := o.node.String()
	if o.number != "" {
		what = "Component " + o.number + " of " + what
	}
	b.descriptions = append(b.descriptions, fmt.Sprintf("%s: family %s, link %s%s", what, o.family.name(), o.link, o.eventNote()))
	b.comment("%s has the family %s with the link %s. The priors follow the scale of the data.", what, o.family.name(), o.link)
	sums := b.locations(o)
	words := map[string]string{}
	ordinal := o.family.support == categories && o.family.name() != "categorical"
	for _, p := range sums {
		if !p.done {
			b.declareFixedEffects(p, !ordinal)
		}
	}
	if ordinal {
		words["CUTS"] = b.thresholds(o)
	}
	if o.family.has("baseline") {
		words["BASELINE"] = b.baselineHazard(o)
	}
	b.declareDistParams(o, words)
	var etas []string
	for _, p := range sums {
		etas = append(etas, b.completePredictor(p))
	}
	eta := strings.Join(etas, ", ")
	if o.nonlinear != nil {
		eta = b.define(o.prefix+"curve", "%s", b.number(o.nonlinear))
	}
	if words["ETA"] = eta; o.family.has("mu") {
		words["MU"] = fmt.Sprintf(links[o.link], eta)
	}
	if ordinal {
		words["RISING"] = fmt.Sprintf(oddsLinks[o.link], fmt.Sprintf("%s.ExpandDims(-1).Sub(%s)", eta, words["CUTS"]))
		eta = fmt.Sprintf("%s.Sub(%s.ExpandDims(-1))", words["CUTS"], eta)
	}
	if o.family.has("odds") {
		words["ODDS"] = fmt.Sprintf(oddsLinks[o.link], eta)
	}
	return words
}

// eventNote says which of two names counts as 1.
func (o *response) eventNote() string {
	if o.family.support == binary && o.column.levels != nil {
		return fmt.Sprintf(", for the probability of %q", o.column.levels[1])
	}
	return ""
}

// locations returns the sums of terms that an outcome's location is made of: one, one for each category but the first, or one for each parameter of a curve.
func (b *builder) locations(o *response) (sums []*linearPredictor) {
	for _, p := range o.nonlinearParams {
		p.prefix = o.prefix + p.name + "_"
		prior := b.userPrior(p.prefix+"Intercept", o.prefix+p.name)
		if prior == nil {
			fail(p.at, "the data don't say how large %s is, a parameter of the curve: give it a prior, as in --prior '%s ~ Normal(1, 1)'", p.name, o.prefix+p.name)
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
	const most = 30 // each has all terms
	if len(o.column.levels) > most {
		fail(o.node.at, "%s has %d categories, and family categorical takes %d at most", o.node, len(o.column.levels), most)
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

// thresholds declares those between ordered categories. As in brms their prior is for the middle of the data, and only those of cumulative have to increase.
func (b *builder) thresholds(o *response) string {
	levels := o.column.levels
	if o.family.has("hu") { // the first one is apart
		levels = levels[1:]
	}
	var between []string
	for i, level := range levels[1:] {
		between = append(between, levels[i]+"|"+level)
	}
	plate := fmt.Sprintf("c.Plate(%q, %d, model.Coords(%s))", o.prefix+"between", len(between), quoted(between))
	prior := "dist.Normal(0, 2.5)"
	if r := o.mean.scale; !b.bambi { // twice an intercept's width: they reach into both tails, and many sorted ones would pull each other in
		prior = b.interceptPrior(priorScale{centre: -r.centre, unit: r.unit}, 2*priorWidth*r.unit)
	}
	p := parameter{name: o.prefix + "threshold", prior: prior, description: "between two categories, in the middle of the data", centre: o.mean.centre, intercept: true, threshold: true, context: plate}
	if strings.HasSuffix(o.family.name(), "cumulative") {
		b.line("%s", plate)
		p.context, p.sorted, p.dims = "", len(between), fmt.Sprintf(", model.Dims(%q)", o.prefix+"between")
	}
	return b.declare(p)
}

// baselineHazard declares the shares of five splines in Cox's hazard, and returns their Go with that of the knots, which are those of brms.
func (b *builder) baselineHazard(o *response) string {
	times := slices.Sorted(slices.Values(o.column.numbers))
	first, last := times[0], times[len(times)-1]
	if first == last {
		fail(o.node.at, "%s is %v in all rows: there is nothing to explain", o.node, first)
	}
	beyond, median := (last-first)/50, (times[(len(times)-1)/2]+times[len(times)/2])/2
	return b.simplex(o.prefix+"sbhaz", "the shares of five splines in the hazard over time", 5, "") + ", " + slice([]float64{max(0, first-beyond), median, last + beyond})
}

// declareDistParams declares those of the family, each one number or a sum of terms.
func (b *builder) declareDistParams(o *response, words map[string]string) {
	for _, other := range distParams {
		se := o.additions["se"]
		if !o.family.has(other.name) || other.name == "sigma" && se != nil && !se.arguments(1, "x", "sigma").boolean("sigma") && o.distParams["sigma"] == nil {
			continue
		}
		if own, ok := familyOverrides[o.family.name()+" "+other.name]; ok {
			other = own
		}
		scaled := b.autoscaleDistParam
		if b.bambi {
			scaled = b.bambiDistParam
		}
		other, unit := scaled(o, other)
		one := parameter{name: o.prefix + other.name + o.number, aliases: []string{o.prefix + other.name}, prior: other.prior, description: other.description, support: other.support, unit: unit}
		gate := slices.Contains(gates, other.name)
		code := ""
		if p := o.distParams[other.name]; p != nil {
			p.prefix, p.scale = one.name+"_", priorScale{centre: other.centre, unit: 1, logOdds: true, interceptWidth: 1, groupWidth: 1}
			if !b.bambi {
				p.scale = b.scaleFromWorkingResponse(p, b.constantColumn(other.centre), 1)
			}
			b.declareFixedEffects(p, true)
			if code = b.completePredictor(p); !gate {
				code += map[support]string{positive: ".Exp()", aboveOne: ".Exp().Add(1)", proportion: ".Sigmoid()"}[other.support]
			}
		} else if code = b.declare(one); gate {
			code = "regress.Logit(" + code + ")"
		}
		words[strings.ToUpper(other.name)] = code
	}
}
