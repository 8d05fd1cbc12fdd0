package formula

import (
	"fmt"
	"slices"
	"strings"
)

// distributionOf declares the parameters of a response and returns its distribution, truncated and censored as its
// addition terms ask.
func (b *builder) distributionOf(o *response) expr {
	if o.components != nil {
		return b.censored(o, b.truncated(o, b.mixture(o)))
	}
	return b.censored(o, b.truncated(o, b.familyOf(o, b.emitPredictors(o))))
}

// familyOf returns the distribution of a response's family for the given inputs.
func (b *builder) familyOf(o *response, in familyInputs) expr {
	b.applyAdditionTerms(o, in)
	if o.mean != nil && o.mean.autoregression != nil {
		b.needsAllRows(o.mean.autoregression.at, o.mean.autoregression.String())
	}
	if o.isUnstructured() {
		return b.unstructured(o, in)
	} else if o.mean != nil && o.mean.autoregression != nil {
		return b.autoregressive(o, in)
	}
	return o.family.likelihoodFor(o.link).build(in)
}

// applyAdditionTerms adds trials(), dec(), rate() and se() to the inputs of a likelihood.
func (b *builder) applyAdditionTerms(o *response, in familyInputs) {
	if n := o.additions["trials"]; n != nil {
		in["trials"] = b.number(n.soleArgument())
		b.require(in["trials"], n.soleArgument(), counts, "a number of trials")
		for _, c := range b.columns {
			if mentions(n, c.field.Name) && mentions(n, o.column.field.Name) {
				c.trials = n.soleArgument().String()
			}
		}
		for i, trials := range b.compute(in["trials"], n) {
			if y := o.column.numbers[i]; y > trials {
				fail(n.at, "%s is %v in %s, more than its %v trials", o.node, y, o.column.rowName(i), trials)
			}
		}
		b.forbidBeyondSample(method(o.column.expr(), "Gt", in["trials"]), n.at, "%s is more than its trials", o.node)
	}
	if n := o.additions["dec"]; n != nil {
		in["dec"] = b.indicator(n.soleArgument())
		b.require(in["dec"], n.soleArgument(), binary, "a decision")
	}
	if n := o.additions["rate"]; n != nil {
		exposure := b.number(n.soleArgument())
		b.require(exposure, n.soleArgument(), positive, "an exposure")
		in["mu"] = method(in["mu"], "Mul", exposure)
		if in["shape"] != nil { // as for a sum of negative binomial counts, and as in brms
			in["shape"] = method(in["shape"], "Mul", exposure)
		}
	}
	if n := o.additions["se"]; n != nil {
		x := n.arguments(1, "x", "sigma")["x"]
		scale := b.number(x)
		if b.require(scale, x, positive, "a standard error"); in["sigma"] != nil {
			scale = method(scale, "Square").then("Add", method(in["sigma"], "Square")).then("Sqrt")
		}
		in["sigma"] = scale
	}
}

// checkAutocorrelation fails if a linear predictor has an autocorrelation term that its response does not support.
func (o *response) checkAutocorrelation(p *linearPredictor) {
	n := p.autoregression
	plain := p == o.mean && o.family.name() == "gaussian" && len(o.additions) == 0 && !o.multivariate && o.number == ""
	switch {
	case n == nil:
	case n.isCall("unstr") && !plain:
		fail(n.at, "unstr() models the residuals of a single gaussian response without addition terms: "+
			"(1 | group) and ar1(time, group) correlate the rows of any model")
	case !n.isCall("unstr") && (!plain || o.distParams["sigma"] != nil):
		fail(n.at, "%s() models the residuals of a single gaussian response without addition terms or a formula for sigma: "+
			"ar1() is a latent series for any model", n.name)
	}
}

// seriesArguments returns the arguments of ar(), ma() or arma().
func seriesArguments(n *node) arguments {
	orders := map[string][]string{"ar": {"p"}, "ma": {"q"}, "arma": {"p", "q"}}[n.name]
	a := n.arguments(0, slices.Concat([]string{"time", "gr"}, orders, []string{"cov"})...)
	if a["time"] == nil {
		fail(n.at, "%s() without a time is not supported: name a column that increases along the rows, as in %[1]s(day)", n.name)
	}
	if a.boolean("cov") {
		fail(a["cov"].at, "cov = TRUE is not supported: without it the series starts at 0, and ar1(time) is a stationary latent series")
	}
	return a
}

// lagCoefficients declares the autoregressive (ar) or moving-average (ma) coefficients of a response's residuals.
func (b *builder) lagCoefficients(o *response, kind string, order int) expr {
	if order == 0 {
		return call("tensor.Lift", []float64{0})
	}
	lags := make([]string, order)
	for i := range lags {
		lags[i] = fmt.Sprint(i + 1)
	}
	p := parameter{
		name: o.prefix + kind, prior: call("dist.Uniform", -1, 1), description: "autoregressive coefficients of the residuals",
		plates: labelledPlate(rootContext(), o.prefix+"lag", lags),
	}
	if order > 1 { // stationary or invertible coefficients may then exceed 1
		p.prior = call("dist.Normal", 0, 1)
	}
	if kind == "ma" {
		p.description, p.plates = "moving-average coefficients of the residuals", labelledPlate(rootContext(), o.prefix+"ma_lag", lags)
		if order > 1 || b.userPrior(p.name) != nil {
			p.unit = 0.01 // start where the process is invertible: elsewhere its states overflow
		}
	}
	return b.declare(p)
}

// autoregressive returns the distribution of a Gaussian response with ARMA residuals: ar(), ma() or arma().
func (b *builder) autoregressive(o *response, in familyInputs) expr {
	n := o.mean.autoregression
	a := seriesArguments(n)
	time, remedy := b.column(a["time"].column(n.name)), "; "+n.name+"("+a["time"].String()+", group) has a series for each group"
	if time == nil {
		fail(a["time"].at, "%s() takes a column of times, not %s", n.name, a["time"])
	}
	time.field.OpenLevels = false // a time that --levels lacks has no place in their order
	var by *column
	groups, latest := make([]float64, b.rows), map[float64]float64{}
	if a["gr"] != nil {
		by = b.groupingFactor(expand(a["gr"])[0]...)
		groups, remedy = by.numbers, " of its "+by.field.Name
	}
	for i, now := range time.numbers {
		if before, ok := latest[groups[i]]; ok && !(now > before) {
			fail(n.at, "%s() needs the rows in time order, but %s in %s is not after the one before%s", n.name, a["time"],
				time.rowName(i), remedy)
		}
		latest[groups[i]] = now
	}
	const maxLags = 30
	p, q := 0, 0
	switch n.name {
	case "ar":
		p = a.integer("p", 1, 1, maxLags)
	case "ma":
		q = a.integer("q", 1, 1, maxLags)
	default:
		p = a.integer("p", 1, 0, maxLags)
		q = a.integer("q", 1, max(0, 1-p), maxLags)
	}
	ar := b.lagCoefficients(o, "ar", p)
	if q > 0 && by != nil {
		return call("regress.PanelARMA", by.expr(), method(time.expr(), "Float"), in["mu"], ar, b.lagCoefficients(o, "ma", q), in["sigma"])
	} else if q > 0 {
		return call("regress.ARMA", method(time.expr(), "Float"), in["mu"], ar, b.lagCoefficients(o, "ma", q), in["sigma"])
	}
	if by != nil {
		return call("regress.Panel", by.expr(), method(time.expr(), "Float"), in["mu"], ar, in["sigma"])
	}
	return call("regress.Autoregressive", method(time.expr(), "Dim", 0), in["mu"], ar, in["sigma"])
}

// truncated wraps a distribution for trunc().
func (b *builder) truncated(o *response, d expr) expr {
	n := o.additions["trunc"]
	if n == nil {
		return d
	}
	a, bounds := n.arguments(0, "lb", "ub"), [2]expr{}
	for k, name := range []string{"lb", "ub"} {
		if a[name] == nil || a[name].String() == []string{"-Inf", "Inf"}[k] && b.column("Inf") == nil {
			delete(a, name)
			continue
		}
		bounds[k] = b.operand(a[name])
		for i, bound := range b.compute(b.number(a[name]), a[name]) {
			if y := o.column.numbers[i]; k == 0 && y < bound || k == 1 && y > bound {
				fail(n.at, "%s is %v in %s, beyond the bound %v of trunc()", o.node, y, o.column.rowName(i), bound)
			}
		}
		if b.isSample() {
			beyond := method(o.column.expr(), []string{"Lt", "Gt"}[k], bounds[k])
			b.forbidBeyondSample(beyond, n.at, "%s is beyond the bound of trunc()", o.node)
		}
	}
	if len(a) == 0 {
		fail(n.at, "trunc needs a bound: trunc(lb = 0), or ub")
	}
	if o.baseline == breslowSteps {
		return method(d, "After", bounds[0])
	}
	return call("dist.Truncated", d, bounds[0], bounds[1])
}

// observe emits the observed site of a response. With keep it returns a variable that holds the site's value, and
// otherwise nil.
func (b *builder) observe(o *response, distribution expr, keep bool) expr {
	var context expr = rootContext()
	i := slices.IndexFunc(b.columns, func(c *column) bool { return !c.field.Optional })
	if i >= 0 && (o.mean == nil || o.mean.autoregression == nil) {
		plate := "row"
		for b.column(plate) != nil {
			plate += "_"
		}
		context = method(context, "Plate", plate, method(b.columns[i].expr(), "Dim", 0))
	}
	if n := o.additions["weights"]; n != nil {
		weights := b.number(n.soleArgument())
		b.require(weights, n.soleArgument(), nonNegative, "a weight")
		b.noteWeights(o, n.soleArgument(), weights)
		context = method(context, "Scale", weights)
	}
	name, verb := o.column.field.Name, "Observe"
	if slices.ContainsFunc(b.summaries, func(s priorSummary) bool { return s.name == name }) {
		name += "_observed" // the column is also a predictor of another response
	}
	if o.column.partial() {
		verb = "Impute"
	}
	b.describeResponse(name, o)
	site := method(context, verb, name, distribution, o.column.expr())
	if keep {
		return b.define(name, site)
	}
	b.emit(site)
	return nil
}

// multivariateNormal emits Gaussian responses with correlated residuals. Each is conditioned on the earlier ones, so
// that it remains a site of its own, also in predictions.
func (b *builder) multivariateNormal(all []*response) {
	var names []string
	var inputs []familyInputs
	for _, o := range all {
		names, inputs = append(names, o.baseName()), append(inputs, b.emitPredictors(o))
	}
	b.comment("Correlated residuals: each response is normal, conditional on the residuals of the earlier ones.")
	name := "cor_" + strings.Join(names, "_")
	concentration := b.lkjConcentration(name, "correlations of the residuals")
	cholesky := b.define("factor", method(rootContext(), "Correlation", name, concentration, names))
	var residuals []expr // standardised
	for j, o := range all {
		mu := inputs[j]["mu"]
		loading := func(i int) *callExpr {
			return method(inputs[j]["sigma"], "Mul", method(cholesky, "At", j).then("At", i))
		}
		for i, r := range residuals {
			mu = method(mu, "Add", loading(i).then("Mul", r))
		}
		mean, sd := b.define(names[j]+" mean", mu), b.define(names[j]+" sd", loading(j))
		o.correlated = true
		if y := b.observe(o, call("dist.Normal", mean, sd), j < len(all)-1); y != nil {
			residuals = append(residuals, b.define(names[j]+" error", method(y, "Sub", mean).then("Div", sd)))
		}
	}
}
