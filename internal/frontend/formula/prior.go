package formula

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// priorWidth is the width of a default prior in standard deviations of the response, as in rstanarm and Bambi.
const priorWidth = 2.5

// priorScale determines the default priors of a linear predictor.
type priorScale struct {
	centre, unit float64 // the linear predictor's typical value and its scale
	bounded      bool    // the link can take the mean out of its range, as the identity can a probability

	// The other fields are for Bambi's priors. logOdds selects its rule for log odds: a prior standard deviation of 1
	// for a contrast, and for one standard deviation of a covariate.
	logOdds bool
	// interceptWidth and groupWidth are the scales of the priors of the intercept and of the random effects' standard
	// deviations. 0 selects defaultWidth.
	interceptWidth, groupWidth float64
}

// slope returns the autoscaled prior standard deviation of one coefficient of a term. A column without data gets the
// width of the response.
func (r priorScale) slope(e *codedTerm, cell int) float64 {
	return priorWidth * r.unit * e.inflation[cell] / cmp.Or(e.scale[cell], 1)
}

// parameter describes a sample site that is about to be declared.
type parameter struct {
	name        string
	aliases     []string // other names under which the user may set its prior, the most specific first
	prior       expr     // the default
	description string
	support     support
	plates      expr    // the context with its plates; nil for a scalar
	options     []expr  // site options
	unit        float64 // its order of magnitude; 0 means about 1

	centred   bool   // the description says that the prior applies with centred predictors
	intercept bool   // the prior applies with all predictors at their means
	centre    []expr // what the other terms contribute there
	threshold bool   // those contributions are subtracted, not added
	sorted    int    // the number of ordered thresholds; 0 for other parameters
}

// priorSummary is a prior as drey check reports it.
type priorSummary struct {
	name, prior, description string
	distribution             expr // nil if no interval is reported
	centred                  bool // as in parameter
}

// userPrior returns the user's prior for the first of the names that has one, or nil. Among several priors for one
// name, the last wins.
func (b *builder) userPrior(names ...string) *node {
	var found *node
	for _, name := range names {
		for i, a := range slices.Backward(b.priors) {
			if strings.ReplaceAll(a.name, " ", "") == strings.ReplaceAll(name, " ", "") {
				if b.used[i] = true; found == nil {
					found = a.prior
				}
			}
		}
	}
	return found
}

// priorOf returns the prior of a parameter: the user's if there is one, otherwise the default. If the user has fixed
// the parameter with constant(), it returns that value and fixed is true.
func (b *builder) priorOf(p parameter) (prior expr, fixed bool) {
	if slices.ContainsFunc(b.summaries, func(s priorSummary) bool { return s.name == p.name }) {
		fail(-1, "two parameters would be called %s: remove one of the terms or rename its column", p.name)
	}
	prior = p.prior
	if n := b.userPrior(append([]string{p.name}, p.aliases...)...); n != nil && n.isCall("constant") {
		x := n.soleArgument().constant()
		if p.plates != nil || p.sorted > 0 || !p.support.contains(x) {
			fail(n.at, "%s can't be fixed at %v: it must be %s", p.name, x,
				strings.TrimSpace("a scalar "+string(p.support)))
		}
		b.summaries = append(b.summaries, priorSummary{p.name, formatNumber(x), p.description, nil, p.centred})
		return lifted(x), true
	} else if n != nil {
		prior = b.distribution(n, p.support)
	}
	b.summaries = append(b.summaries, priorSummary{p.name, priorText(prior), p.description, prior, p.centred})
	return prior, false
}

// priorText formats a prior for people: Normal(0, [2.5, 5]). Arrays are flattened.
func priorText(e expr) string {
	c, ok := e.(*callExpr)
	if !ok {
		return strings.NewReplacer("[]float64{", "[", "}", "]", "nil", "∞").Replace(e.String())
	}
	switch c.name {
	case "Reshape", "tensor.Lift":
		return priorText(c.operands()[0])
	case "dist.Folded": // see halfT
		t := c.args[0].(*callExpr)
		return fmt.Sprintf("HalfStudentT(%s, %s)", t.args[0], t.args[2])
	}
	return strings.TrimPrefix(c.name, "dist.") + "(" + joinExprs(c.args, priorText) + ")"
}

// halfT returns a half Student t distribution.
func halfT(df, scale float64) expr { return call("dist.Folded", call("dist.StudentT", df, 0, scale)) }

// declare emits the sample site of a parameter and returns its variable.
func (b *builder) declare(p parameter) expr {
	prior, fixed := b.priorOf(p)
	context := cmp.Or(p.plates, expr(rootContext()))
	centred := p.intercept && isLocationScale(prior)
	if p.sorted > 0 {
		requireLocationScale(p.name, prior)
		prior = call("dist.Sorted", prior, p.sorted)
	}
	const small, large = 0.1, 1000 // chains start in (-2, 2), from where they reach parameters of these sizes
	switch {
	case fixed:
		return b.define(p.name, prior)
	case centred:
		return b.define(p.name, call("regress.Intercept", context, p.name, prior, b.centringShift(p), p.options))
	case p.unit != 0 && (p.unit < small || p.unit > large):
		return b.define(p.name, call("regress.SampleRescaled", context, p.name, prior, powerOfTen(exponent(p.unit))))
	}
	return b.define(p.name, method(context, "Sample", p.name, prior, p.options))
}

const locationScalePriors = "Normal, StudentT, Cauchy, Laplace, Logistic"

// isLocationScale reports whether a prior belongs to a location-scale family.
func isLocationScale(prior expr) bool {
	return slices.ContainsFunc(strings.Split(locationScalePriors, ", "), func(name string) bool {
		return asCall(prior, "dist."+name) != nil
	})
}

func requireLocationScale(name string, prior expr) {
	if !isLocationScale(prior) {
		fail(-1, "the prior of %s must be one of %s", name, locationScalePriors)
	}
}

// simplex declares a simplex of size n and returns its variable. Its prior is a Dirichlet distribution with one
// concentration for all elements or one for each.
func (b *builder) simplex(name, about string, n int, options ...expr) expr {
	weights, text := slices.Repeat([]float64{1}, n), "Dirichlet(1)"
	if asked := b.userPrior(name); asked != nil {
		args := asked.args
		if len(args) == 1 {
			args = args[0].elements()
		}
		if !strings.EqualFold(asked.name, "dirichlet") || len(args) != 1 && len(args) != n || slices.ContainsFunc(args, func(a *node) bool { return !(a.constant() > 0) }) {
			fail(asked.at, "the prior of %s must be Dirichlet(x), with 1 or %d numbers above 0", name, n)
		}
		for i := range weights {
			weights[i] = args[i%len(args)].constant()
		}
		text = asked.String()
	}
	b.summaries = append(b.summaries, priorSummary{name, text, about, nil, false})
	return b.define(name, method(rootContext(), "Sample", name, call("dist.Dirichlet", weights), options))
}

// centringShift returns what the other terms add to an intercept when all predictors are at their means.
func (b *builder) centringShift(p parameter) expr {
	if p.centre == nil {
		return numberLiteral(0)
	}
	shift := p.centre[0]
	if len(p.centre) > 1 {
		total := b.define(strings.TrimSuffix(p.name, "Intercept")+" middle", shift)
		b.body[len(b.body)-1].comment = "the terms at the means of the predictors"
		for _, x := range p.centre[1:] {
			b.update(total, "Add", x)
		}
		shift = total
	}
	if p.threshold {
		return method(shift, "Neg")
	}
	return shift
}

// centralInterval describes the central 90 % interval of a prior, or returns "" if its quantiles are unknown.
func centralInterval(prior expr) string {
	if prior == nil {
		return ""
	}
	q := quantiles(prior, 0.05, 0.95)
	if q == nil {
		return ""
	}
	short := func(x float64) string {
		return formatNumber(significantDigits(2).roundToWidth(x, min(math.Abs(x), q[1]-q[0])))
	}
	return short(q[0]) + " to " + short(q[1])
}

// priorFamilies lists the distributions that a prior may name, with their parameters.
var priorFamilies = []struct{ name, takes string }{
	{"Normal", "mean, sd"}, {"StudentT", "df, mean, scale"}, {"Cauchy", "median, scale"}, {"Laplace", "mean, scale"},
	{"Logistic", "mean, scale"},
	{"HalfNormal", "sd"}, {"HalfStudentT", "df, scale"}, {"HalfCauchy", "scale"}, {"Exponential", "rate"},
	{"Gamma", "shape, rate"},
	{"InverseGamma", "shape, scale"}, {"LogNormal", "mean, sd"}, {"Weibull", "scale, shape"}, {"Uniform", "low, high"},
	{"Beta", "a, b"},
}

// distribution compiles a prior given by the user. As in brms, it is truncated to the parameter's support.
func (b *builder) distribution(n *node, takes support) expr {
	name := strings.NewReplacer("_", "", "inv_", "inverse", "double_exponential",
		"laplace").Replace(strings.ToLower(n.name))
	var names []string
	for _, f := range priorFamilies {
		if names = append(names, f.name); n.op != "call" || !strings.EqualFold(f.name, name) {
			continue
		}
		if len(n.args) != strings.Count(f.takes, ",")+1 || slices.ContainsFunc(n.args, func(a *node) bool { return a.key != "" }) {
			fail(n.at, "%s takes %s, without names: %[1]s(%[3]s)", f.name, phrase.Count(strings.Count(f.takes, ",")+1, "number"),
				f.takes)
		}
		if f.name == "HalfStudentT" {
			return truncateToSupport(halfT(n.args[0].constant(), n.args[1].constant()), n, takes)
		}
		var args []expr
		for _, a := range n.args {
			args = append(args, numberLiteral(a.constant()))
		}
		return truncateToSupport(call("dist."+f.name, args), n, takes)
	}
	fail(n.at, "unknown prior %s: the priors are %s, and constant(x)", n, strings.Join(names, ", "))
	return nil
}

// truncateToSupport truncates a prior that extends beyond a support. n is its source, for errors.
func truncateToSupport(prior expr, n *node, takes support) expr {
	defer func() {
		if r := recover(); r != nil {
			if e, ok := r.(*tensor.Error); ok {
				fail(n.at, "prior %s: %s", n, e.Msg)
			}
			panic(r)
		}
	}()
	d := prior.eval(&scope{}).(dist.Distribution)
	reaches := func(x float64) bool {
		in, _ := tensor.Static(eval.Constant(func(t tensor.Value) tensor.Value { return d.Support().Check(tensor.In(t, x)).Float() }))
		return in[0] != 0
	}
	const beside = 1e-9
	switch normal := asCall(prior, "dist.Normal"); {
	case takes == positive && normal != nil && normal.args[0] == numberLiteral(0):
		return call("dist.HalfNormal", normal.args[1])
	case takes == positive && reaches(-beside):
		return call("dist.Truncated", prior, 0, nil)
	case takes == aboveOne && reaches(1-beside):
		return call("dist.Truncated", prior, 1, nil)
	case takes == proportion && (reaches(-beside) || reaches(1+beside)):
		return call("dist.Truncated", prior, 0, 1)
	case takes == correlation && (reaches(-1-beside) || reaches(1+beside)):
		return call("dist.Truncated", prior, -1, 1)
	}
	return prior
}

// lkjConcentration returns the concentration of the LKJ prior of a correlation matrix.
func (b *builder) lkjConcentration(name, about string) float64 {
	x := 1.0
	if n := b.userPrior(name, "cor"); n != nil {
		if !strings.EqualFold(n.name, "lkj") || n.op != "call" || !(n.soleArgument().constant() > 0) {
			fail(n.at, "the prior of %s must be LKJ(x), with x above 0", name)
		}
		x = n.soleArgument().constant()
	}
	b.summaries = append(b.summaries, priorSummary{name, "LKJ(" + formatNumber(x) + ")", about, nil, false})
	return x
}

// rejectUnusedPriors fails if the user gave a prior for a parameter that the model lacks.
func (b *builder) rejectUnusedPriors() {
	var names []string
	for _, t := range b.summaries {
		names = append(names, t.name)
	}
	for i, a := range b.priors {
		if b.used[i] {
			continue
		}
		if near := spelling.Nearest(a.name, names); near != "" && near != a.name && len(a.name) > 2 {
			fail(a.at, "the model has no parameter %s to set a prior for: did you mean %s?", a.name, near)
		}
		fail(a.at, "the model has no parameter %s to set a prior for: it has %s", a.name, strings.Join(names, ", "))
	}
}

// quantiles returns quantiles of a prior, or nil if it is not scalar or has no quantile function.
func quantiles(prior expr, probabilities ...float64) []float64 {
	d := prior.eval(&scope{}).(dist.Distribution)
	inverse, ok := d.(dist.ICDF)
	if !ok || len(d.Batch()) > 0 {
		return nil
	}
	q, _ := tensor.Static(eval.Constant(func(t tensor.Value) tensor.Value { return inverse.ICDF(tensor.In(t, probabilities)) }))
	if slices.ContainsFunc(q, math.IsNaN) {
		return nil
	}
	return q
}
