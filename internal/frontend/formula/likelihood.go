package formula

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// distributionOf writes the model of an outcome, and returns the Go of its distribution, with what is said of it.
func (b *builder) distributionOf(o *response) string {
	if o.components != nil {
		return b.censored(o, b.truncated(o, b.mixture(o)))
	}
	return b.censored(o, b.truncated(o, b.familyOf(o, b.emitPredictors(o))))
}

// familyOf returns the Go of an outcome's family, given that of its words.
func (b *builder) familyOf(o *response, words map[string]string) string {
	b.applyAdditionTerms(o, words)
	code := cmp.Or(quicker[o.family.name()+" "+o.link], o.family.code)
	if o.mean != nil && o.mean.autoregression != nil {
		code = b.autoregressive(o, words)
	}
	var pairs []string
	for word, code := range words { // none begins with another
		pairs = append(pairs, word, code)
	}
	return strings.NewReplacer(pairs...).Replace(code)
}

// applyAdditionTerms puts trials, decisions, exposures and known errors into the words of a family.
func (b *builder) applyAdditionTerms(o *response, words map[string]string) {
	if n := o.additions["trials"]; n != nil {
		words["TRIALS"] = b.number(n.soleArgument())
		b.require(words["TRIALS"], n.soleArgument(), counts, "a number of trials")
		for _, c := range b.columns {
			if mentions(n, c.field.Name) && mentions(n, o.column.field.Name) {
				c.trials = n.soleArgument().String()
			}
		}
		for i, trials := range b.compute(words["TRIALS"], n) {
			if y := o.column.numbers[i]; y > trials {
				fail(n.at, "%s is %v in %s, more than its %v trials", o.node, y, o.column.rowName(i), trials)
			}
		}
	}
	if n := o.additions["dec"]; n != nil {
		words["DEC"] = b.number(n.soleArgument())
		b.require(words["DEC"], n.soleArgument(), binary, "a decision")
	}
	if n := o.additions["rate"]; n != nil {
		exposure := b.number(n.soleArgument())
		b.require(exposure, n.soleArgument(), positive, "what a rate is of")
		words["MU"] += ".Mul(" + exposure + ")"
		words["SHAPE"] += ".Mul(" + exposure + ")" // as a sum of so many counts has it, and brms
	}
	if n := o.additions["se"]; n != nil {
		x := n.arguments(1, "x", "sigma")["x"]
		known := b.number(x)
		if b.require(known, x, positive, "a standard error"); words["SIGMA"] != "" {
			known += ".Square().Add(" + words["SIGMA"] + ".Square()).Sqrt()"
		}
		words["SIGMA"] = known
	}
}

// autoregressive returns the family's Go for errors that follow those before them.
func (b *builder) autoregressive(o *response, words map[string]string) string {
	n := o.mean.autoregression
	a := n.arguments(1, "time", "gr", "p")
	time, remedy := b.column(a["time"].column("ar")), "; ar("+a["time"].String()+", group) has a series for each group"
	var by *column
	groups, latest := make([]float64, b.rows), map[float64]float64{}
	if a["gr"] != nil {
		by = b.groupingFactor(expand(a["gr"])[0]...)
		groups, remedy = by.numbers, " of its "+by.field.Name
	}
	for i, now := range time.numbers {
		if before, ok := latest[groups[i]]; ok && !(now > before) {
			fail(n.at, "ar() takes rows in order, and %s in %s is not after the one before%s", a["time"], time.rowName(i), remedy)
		}
		latest[groups[i]] = now
	}
	lags := make([]string, a.integer("p", 1, 1, 30))
	for i := range lags {
		lags[i] = fmt.Sprint(i + 1)
	}
	prior := "dist.Uniform(-1, 1)"
	if len(lags) > 1 { // whose coefficients may be larger
		prior = "dist.Normal(0, 1)"
	}
	ar := b.declare(parameter{name: o.prefix + "ar", prior: prior, description: "how much of an earlier error stays", context: fmt.Sprintf("c.Plate(%q, %d, model.Coords(%s))", o.prefix+"lag", len(lags), quoted(lags))})
	if words["LAGS"] = ar; by != nil {
		words["GROUPS"], words["TIME"] = by.expr(), time.expr()+".Float()"
		return "regress.Panel(GROUPS, TIME, MU, LAGS, SIGMA)"
	}
	words["ROWS"] = time.expr() + ".Dim(0)"
	return "regress.Autoregressive(ROWS, MU, LAGS, SIGMA)"
}

func (b *builder) truncated(o *response, code string) string {
	n := o.additions["trunc"]
	if n == nil {
		return code
	}
	a, bounds := n.arguments(0, "lb", "ub"), []string{"nil", "nil"}
	for k, name := range []string{"lb", "ub"} {
		if a[name] == nil {
			continue
		}
		bounds[k] = b.operand(a[name])
		for i, bound := range b.compute(b.number(a[name]), a[name]) {
			if y := o.column.numbers[i]; k == 0 && y < bound || k == 1 && y > bound {
				fail(n.at, "%s is %v in %s, beyond the bound %v of trunc()", o.node, y, o.column.rowName(i), bound)
			}
		}
	}
	if len(a) == 0 {
		fail(n.at, "trunc needs a bound: trunc(lb = 0), or ub")
	}
	return fmt.Sprintf("dist.Truncated(%s, %s, %s)", code, bounds[0], bounds[1])
}

// observe writes the site of an outcome. With kept it gets a variable, which is returned.
func (b *builder) observe(o *response, distribution string, kept bool) string {
	context := "c"
	if i := slices.IndexFunc(b.columns, func(c *column) bool { return !c.field.Optional }); i >= 0 && (o.mean == nil || o.mean.autoregression == nil) {
		plate := "row"
		for b.column(plate) != nil {
			plate += "_"
		}
		context = fmt.Sprintf("c.Plate(%q, %s.Dim(0))", plate, b.columns[i].expr())
	}
	if n := o.additions["weights"]; n != nil {
		weights := b.number(n.soleArgument())
		b.require(weights, n.soleArgument(), nonNegative, "a weight")
		context += ".Scale(" + weights + ")"
	}
	name, method := o.column.field.Name, "Observe"
	if slices.ContainsFunc(b.summaries, func(t priorSummary) bool { return t.name == name }) {
		name += "_observed" // it is a term of another outcome, too
	}
	if o.column.partial() {
		method = "Impute"
	}
	code := fmt.Sprintf("%s.%s(%q, %s, %s)", context, method, name, distribution, o.column.expr())
	if kept {
		return b.define(name, "%s", code)
	}
	b.line("%s", code)
	return ""
}

// multivariateNormal writes normal outcomes whose errors are correlated, each given those before it: so each is a column of its own, in predictions too.
func (b *builder) multivariateNormal(all []*response) {
	var names, errors []string
	var words []map[string]string
	for _, o := range all {
		names, words = append(names, o.baseName()), append(words, b.emitPredictors(o))
	}
	b.comment("The errors are correlated: each outcome is normal, given the errors of those before it.")
	name := "cor_" + strings.Join(names, "_")
	factor := b.define("factor", "c.Correlation(%q, %s, %s)", name, formatNumber(b.lkjConcentration(name, "how the errors go together")), quoted(names))
	for j, o := range all {
		mean, sigma := words[j]["MU"], words[j]["SIGMA"]
		for i, e := range errors {
			mean += fmt.Sprintf(".Add(%s.Mul(%s.At(%d).At(%d)).Mul(%s))", sigma, factor, j, i, e)
		}
		mean, sigma = b.define(names[j]+" mean", "%s", mean), b.define(names[j]+" sd", "%s.Mul(%s.At(%d).At(%[3]d))", sigma, factor, j)
		if y := b.observe(o, fmt.Sprintf("dist.Normal(%s, %s)", mean, sigma), j < len(all)-1); y != "" {
			errors = append(errors, b.define(names[j]+" error", "%s.Sub(%s).Div(%s)", y, mean, sigma))
		}
	}
}
