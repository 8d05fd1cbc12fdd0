package formula

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// priorWidth is the width of a default prior in standard deviations of the outcome, as in rstanarm and Bambi.
const priorWidth = 2.5

// priorScale say how wide the priors of a predictor are.
type priorScale struct {
	centre, unit float64 // the predictor's typical value, and its scale
	bounded      bool    // the link lets the mean leave the family's range, as the identity does for a probability

	// The rest is for Bambi's priors. odds are its rules for log odds: 1 for a difference, and for a standard deviation of a column.
	logOdds bool
	// interceptWidth is the width of the intercept's prior, and groups that of the standard deviation of groups' own. 0: as wide as the slopes make them.
	interceptWidth, groupWidth float64
}

// slope returns the width of the autoscaled prior of an effect's coefficient. That of a column without data is as wide as the outcome.
func (r priorScale) slope(e *codedTerm, cell int) float64 {
	return priorWidth * r.unit * e.inflation[cell] / cmp.Or(e.scale[cell], 1)
}

// parameter is one that is to be declared.
type parameter struct {
	name        string
	aliases     []string // other names that a prior may be asked for by, the nearest first
	prior       string   // its Go, unless another is asked for
	description string
	support     support
	context     string  // the Go of its plates, "" for none
	unit        float64 // its size, 0 for about 1

	intercept bool     // its prior is for the middle of the data
	centre    []string // the Go of the other terms there
	threshold bool     // which are taken from it, not added
	sorted    int      // for thresholds: how many
	dims      string
}

// priorSummary is a prior as drey check tells it.
type priorSummary struct{ name, prior, description, code string }

// userPrior returns the prior that was asked for by the first of some names, nil for none. The last one that is given counts.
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

// priorOf returns the Go of a parameter's prior; fixed says that it is that of a number, which the parameter is.
func (b *builder) priorOf(p parameter) (code string, fixed bool) {
	if slices.ContainsFunc(b.summaries, func(t priorSummary) bool { return t.name == p.name }) {
		fail(-1, "two parameters would be called %s: leave one of the terms out, or give its column another name", p.name)
	}
	code, text := p.prior, ""
	if n := b.userPrior(append([]string{p.name}, p.aliases...)...); n != nil && n.isCall("constant") {
		x := n.soleArgument().constant()
		if p.context != "" || p.sorted > 0 || !p.support.contains(x) {
			fail(n.at, "%s can't be fixed at %v: it has to be a single parameter, and %s", p.name, x, p.support)
		}
		b.summaries = append(b.summaries, priorSummary{p.name, formatNumber(x), p.description, ""})
		return lifted(x), true
	} else if n != nil {
		code = b.distribution(n, p.support)
	}
	text = strings.NewReplacer("dist.", "", "[]float64{", "[", "}", "]", "tensor.Lift(", "(", "nil", "∞").Replace(code)
	if i := strings.Index(text, ").Reshape"); i >= 0 {
		text = strings.Replace(text[:i], "([", "[", 1) + ")"
	}
	if rest, ok := strings.CutPrefix(text, "Folded(StudentT(4, 0, "); ok {
		text = "HalfStudentT(4, " + strings.TrimSuffix(rest, ")")
	}
	b.summaries = append(b.summaries, priorSummary{p.name, text, p.description, code})
	return code, false
}

// declare writes the site of a parameter, and returns its variable.
func (b *builder) declare(p parameter) string {
	prior, fixed := b.priorOf(p)
	context := "c"
	if p.context != "" {
		context = p.context
	}
	if p.sorted > 0 && !isLocationScale(prior) {
		fail(-1, "the prior of %s is one of %s", p.name, locationScalePriors)
	}
	shifted := p.intercept && isLocationScale(prior)
	if p.sorted > 0 {
		prior = fmt.Sprintf("dist.Sorted(%s, %d)", prior, p.sorted)
	}
	const small, large = 0.1, 1000 // chains start between -2 and 2, and find their way from there to what is of such a size
	switch {
	case fixed:
		return b.define(p.name, "%s", prior)
	case shifted:
		return b.define(p.name, "regress.Intercept(%s, %q, %s, %s%s)", context, p.name, prior, b.centringShift(p), p.dims)
	case p.unit != 0 && (p.unit < small || p.unit > large):
		return b.define(p.name, "regress.InUnits(%s, %q, %s, 1e%d)", context, p.name, prior, exponent(p.unit))
	}
	return b.define(p.name, "%s.Sample(%q, %s%s)", context, p.name, prior, p.dims)
}

const locationScalePriors = "Normal, StudentT, Cauchy, Laplace, Logistic"

// isLocationScale reports whether the Go of a prior is that of one with a location and a scale.
func isLocationScale(prior string) bool {
	return slices.ContainsFunc(strings.Split(locationScalePriors, ", "), func(name string) bool { return strings.HasPrefix(prior, "dist."+name+"(") })
}

// simplex declares so many shares of a whole, and returns their variable. Their prior is Dirichlet's, with one concentration for all or one for each.
func (b *builder) simplex(name, about string, n int, dims string) string {
	weights, text := slices.Repeat([]float64{1}, n), "Dirichlet(1)"
	if asked := b.userPrior(name); asked != nil {
		args := asked.args
		if len(args) == 1 {
			args = args[0].elements()
		}
		if !strings.EqualFold(asked.name, "dirichlet") || len(args) != 1 && len(args) != n || slices.ContainsFunc(args, func(a *node) bool { return !(a.constant() > 0) }) {
			fail(asked.at, "the prior of %s is Dirichlet(x), with 1 or %d numbers above 0", name, n)
		}
		for i := range weights {
			weights[i] = args[i%len(args)].constant()
		}
		text = asked.String()
	}
	b.summaries = append(b.summaries, priorSummary{name, text, about, ""})
	return b.define(name, "c.Sample(%q, dist.Dirichlet(%s)%s)", name, slice(weights), dims)
}

// centringShift returns the Go of what the other terms add to an intercept in the middle of the data.
func (b *builder) centringShift(p parameter) string {
	if p.centre == nil {
		return "0"
	}
	code := p.centre[0]
	if len(p.centre) > 1 {
		code = b.define(strings.TrimSuffix(p.name, "Intercept")+" middle", "%s // the terms in the middle of the data", code)
		for _, part := range p.centre[1:] {
			b.line("%s = %[1]s.Add(%s)", code, part)
		}
	}
	if p.threshold {
		code += ".Neg()"
	}
	return code
}

// priorFamilies are the distributions that a prior may name, with their numbers.
var priorFamilies = []struct{ name, takes string }{
	{"Normal", "mean, sd"}, {"StudentT", "df, mean, scale"}, {"Cauchy", "median, scale"}, {"Laplace", "mean, scale"}, {"Logistic", "mean, scale"},
	{"HalfNormal", "sd"}, {"HalfStudentT", "df, scale"}, {"HalfCauchy", "scale"}, {"Exponential", "rate"}, {"Gamma", "shape, rate"},
	{"InverseGamma", "shape, scale"}, {"LogNormal", "mean, sd"}, {"Weibull", "scale, shape"}, {"Uniform", "low, high"}, {"Beta", "a, b"},
}

// distribution returns the Go of a prior that was asked for. What the parameter can't be is cut off, as in brms.
func (b *builder) distribution(n *node, takes support) string {
	name := strings.NewReplacer("_", "", "inv_", "inverse", "double_exponential", "laplace").Replace(strings.ToLower(n.name))
	var names []string
	for _, f := range priorFamilies {
		if names = append(names, f.name); n.op != "call" || !strings.EqualFold(f.name, name) {
			continue
		}
		if len(n.args) != strings.Count(f.takes, ",")+1 || slices.ContainsFunc(n.args, func(a *node) bool { return a.key != "" }) {
			fail(n.at, "%s takes %s, without names: %[1]s(%[3]s)", f.name, count(strings.Count(f.takes, ",")+1, "number"), f.takes)
		}
		var args []string
		for _, a := range n.args {
			args = append(args, formatNumber(a.constant()))
		}
		code := fmt.Sprintf("dist.%s(%s)", f.name, strings.Join(args, ", "))
		if f.name == "HalfStudentT" {
			code = fmt.Sprintf("dist.Folded(dist.StudentT(%s, 0, %s))", args[0], args[1])
		}
		return b.truncateToSupport(code, n, takes)
	}
	fail(n.at, "%s is no prior: there are %s, and constant(x)", n, strings.Join(names, ", "))
	return ""
}

// truncateToSupport returns a distribution without what a parameter can't be.
func (b *builder) truncateToSupport(code string, n *node, takes support) string {
	defer func() {
		if r := recover(); r != nil {
			if e, ok := r.(*tensor.Error); ok {
				fail(n.at, "prior %s: %s", n, e.Msg)
			}
			panic(r)
		}
	}()
	d := (&scope{library: b.library}).value(expressionOf(code)).(dist.Distribution)
	reaches := func(x float64) bool {
		in, _ := tensor.Static(eval.Constant(func(t tensor.Value) tensor.Value { return d.Support().Check(tensor.In(t, x)).Float() }))
		return in[0] != 0
	}
	const beside = 1e-9
	switch {
	case takes == positive && strings.HasPrefix(code, "dist.Normal(0, "):
		return strings.Replace(code, "Normal(0, ", "HalfNormal(", 1)
	case takes == positive && reaches(-beside):
		return fmt.Sprintf("dist.Truncated(%s, 0, nil)", code)
	case takes == aboveOne && reaches(1-beside):
		return fmt.Sprintf("dist.Truncated(%s, 1, nil)", code)
	case takes == proportion && (reaches(-beside) || reaches(1+beside)):
		return fmt.Sprintf("dist.Truncated(%s, 0, 1)", code)
	}
	return code
}

// lkjConcentration returns that of the prior of correlations.
func (b *builder) lkjConcentration(name, about string) float64 {
	x := 1.0
	if n := b.userPrior(name, "cor"); n != nil {
		if !strings.EqualFold(n.name, "lkj") || n.op != "call" || !(n.soleArgument().constant() > 0) {
			fail(n.at, "the prior of %s is LKJ(x), with x above 0", name)
		}
		x = n.soleArgument().constant()
	}
	b.summaries = append(b.summaries, priorSummary{name, "LKJ(" + formatNumber(x) + ")", about, ""})
	return x
}

// rejectUnusedPriors fails for a prior of what the model doesn't have.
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
			fail(a.at, "there is no parameter %s that a prior could be for: is %s meant?", a.name, near)
		}
		fail(a.at, "there is no parameter %s that a prior could be for: there are %s", a.name, strings.Join(names, ", "))
	}
}

// describePriors says the families and the priors, a line each.
func (b *builder) describePriors() []string {
	lines := slices.Clone(b.descriptions)
	for _, t := range b.summaries {
		lines = append(lines, fmt.Sprintf("%s ~ %s: %s%s", t.name, t.prior, t.description, b.centralInterval(t.code)))
	}
	return lines
}

// quantiles returns some of a prior; nil where it has several numbers, or no quantile function.
func (b *builder) quantiles(code string, probabilities ...float64) []float64 {
	d := (&scope{library: b.library}).value(expressionOf(code)).(dist.Distribution)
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

// centralInterval says where most of a prior lies; "" where it has no quantiles.
func (b *builder) centralInterval(code string) string {
	if code == "" {
		return ""
	}
	q := b.quantiles(code, 0.05, 0.95)
	if q == nil {
		return ""
	}
	short := program{digits: 2}
	return fmt.Sprintf("; 90 %% from %s to %s", formatNumber(short.roundToWidth(q[0], min(math.Abs(q[0]), q[1]-q[0]))), formatNumber(short.roundToWidth(q[1], min(math.Abs(q[1]), q[1]-q[0]))))
}
