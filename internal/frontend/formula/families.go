package formula

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
)

// family is a response distribution whose location is modelled by the linear predictor.
type family struct {
	names      string // brms's name, followed by aliases
	links      string // the first is the default
	support    support
	likelihood likelihood
}

// familyInputs holds the arguments of a likelihood by name:
//
//	mu               the location: the inverse link of the linear predictor
//	odds             the same as log odds; for ordinal families, those of falling below each threshold
//	exceedance       for ordinal families, the log odds of exceeding each threshold
//	eta, cuts        the linear predictor and the thresholds of an ordinal family
//	softmax          the distribution of a categorical response
//	baseline         the parameters of Cox's baseline hazard, which comes with knots, or with stratum and steps
//	trials, dec      the addition terms of these names
//	sigma, shape, …  the distributional parameters
type familyInputs map[string]expr

// likelihood builds the distribution of a response.
type likelihood interface {
	inputs() []string // the keys of familyInputs that build reads
	build(in familyInputs) expr
}

// direct is a likelihood that passes its inputs to a library function.
type direct struct{ function, args string }

func (l direct) inputs() []string           { return strings.Fields(l.args) }
func (l direct) build(in familyInputs) expr { return call(l.function, in.list(l.args)) }

// reparameterised is a likelihood whose inputs, brms's parameters, differ from those of the library's distribution.
type reparameterised struct {
	args     string
	function func(in familyInputs) expr
}

func (l reparameterised) inputs() []string           { return strings.Fields(l.args) }
func (l reparameterised) build(in familyInputs) expr { return l.function(in) }

// inflated is a zero-inflated or hurdle likelihood: a library function of a base distribution and some gates.
type inflated struct {
	function string
	base     likelihood
	gates    string
}

func (l inflated) inputs() []string { return append(l.base.inputs(), strings.Fields(l.gates)...) }
func (l inflated) build(in familyInputs) expr {
	return call(l.function, l.base.build(in), in.list(l.gates))
}

// list returns the inputs with the given space-separated names.
func (in familyInputs) list(names string) (out []expr) {
	for name := range strings.FieldsSeq(names) {
		out = append(out, in[name])
	}
	return out
}

// Likelihoods that several families share.
var (
	gaussianLikelihood    = direct{"dist.Normal", "mu sigma"}
	lognormalLikelihood   = direct{"dist.LogNormal", "mu sigma"}
	poissonLikelihood     = direct{"dist.Poisson", "mu"}
	negbinomialLikelihood = direct{"dist.NegativeBinomial2", "mu shape"}
	binomialLikelihood    = direct{"dist.BinomialLogits", "trials odds"}
	gammaLikelihood       = reparameterised{"mu shape", func(in familyInputs) expr {
		return call("dist.Gamma", in["shape"], method(in["shape"], "Div", in["mu"]))
	}}
	betaLikelihood = reparameterised{"odds phi", func(in familyInputs) expr {
		return call("dist.BetaProportion", method(in["odds"], "Sigmoid"), in["phi"])
	}}
	betaBinomialLikelihood = reparameterised{"odds phi trials", func(in familyInputs) expr {
		success, failure := method(in["odds"], "Sigmoid"), method(in["odds"], "Neg").then("Sigmoid")
		return call("dist.BetaBinomial", success.then("Mul", in["phi"]), failure.then("Mul", in["phi"]), in["trials"])
	}}
)

const (
	zeroInflation = "dist.ZeroInflatedLogits"
	hurdle        = "dist.HurdleLogits"
)

// families lists the response distributions, with the names and parameterisations of brms.
var families = []family{
	{"gaussian normal", realLinks, realLine, gaussianLikelihood},
	{"student t", realLinks, realLine, direct{"dist.StudentT", "nu mu sigma"}},
	{"skew_normal", realLinks, realLine, direct{"regress.SkewNormal", "mu sigma alpha"}},
	{"laplace", realLinks, realLine, direct{"dist.Laplace", "mu sigma"}},
	{"asym_laplace asymmetriclaplace", realLinks, realLine, direct{"dist.AsymmetricLaplaceQuantile", "mu sigma quantile"}},
	{"exgaussian", realLinks, realLine, reparameterised{"mu sigma beta", func(in familyInputs) expr {
		return call("dist.ExGaussian", method(in["mu"], "Sub", in["beta"]), in["sigma"], method(in["beta"], "Reciprocal"))
	}}},
	{"von_mises", "tan_half identity", angles, direct{"dist.VonMises", "mu kappa"}},
	{"gen_extreme_value", realLinks, realLine, direct{"dist.GeneralizedExtremeValue", "mu sigma xi"}},
	{"lognormal", "identity inverse", positive, lognormalLikelihood},
	{"shifted_lognormal", "identity inverse", positive, direct{"regress.ShiftedLogNormal", "mu sigma ndt"}},
	{"wiener", "identity log softplus squareplus", positive, direct{"regress.Wiener", "dec mu bs ndt bias"}},
	{"frechet", positiveLinks, positive, direct{"regress.Frechet", "mu nu"}},
	{"cox", "log", nonNegative, reparameterised{"mu baseline", coxLikelihood}},
	{"gamma", positiveLinks, positive, gammaLikelihood},
	{"exponential", positiveLinks, nonNegative, reparameterised{"mu", func(in familyInputs) expr {
		return call("dist.Exponential", method(in["mu"], "Reciprocal"))
	}}},
	{"weibull", positiveLinks, positive, reparameterised{"mu shape", func(in familyInputs) expr {
		meanOverScale := method(in["shape"], "Reciprocal").then("Add", 1).then("Lgamma").then("Exp")
		return call("dist.Weibull", method(in["mu"], "Div", meanOverScale), in["shape"])
	}}},
	{"inverse.gaussian wald", positiveLinks + " inverse_squared 1/mu^2", positive, direct{"dist.Wald", "mu shape"}},
	{"beta betar beta_family", probabilityLinks, proportion, betaLikelihood},
	{"zero_inflated_beta", probabilityLinks, rightOpenUnit, inflated{"regress.ZeroInflated", betaLikelihood, "zi"}},
	{"zero_one_inflated_beta", probabilityLinks, closedUnit,
		inflated{"regress.ZeroOneInflated", betaLikelihood, "zoi coi"}},
	{"xbeta", probabilityLinks, closedUnit, reparameterised{"odds phi kappa", func(in familyInputs) expr {
		return call("regress.ExtendedBeta", method(in["odds"], "Sigmoid"), in["phi"], in["kappa"])
	}}},
	{"bernoulli binary logistic", probabilityLinks, binary, direct{"dist.BernoulliLogits", "odds"}},
	{"binomial", probabilityLinks, counts, binomialLikelihood},
	{"beta_binomial", probabilityLinks, counts, betaBinomialLikelihood},
	{"poisson", positiveLinks, counts, poissonLikelihood},
	{"negbinomial negativebinomial nbinom nbinom2 nb", positiveLinks, counts, negbinomialLikelihood},
	{"geometric", positiveLinks, counts, reparameterised{"mu", func(in familyInputs) expr {
		return call("dist.NegativeBinomial2", in["mu"], 1)
	}}},
	{"zero_inflated_poisson", positiveLinks, counts, inflated{zeroInflation, poissonLikelihood, "zi"}},
	{"zero_inflated_negbinomial zero_inflated_negativebinomial", positiveLinks, counts,
		inflated{zeroInflation, negbinomialLikelihood, "zi"}},
	{"zero_inflated_binomial", probabilityLinks, counts, inflated{zeroInflation, binomialLikelihood, "zi"}},
	{"zero_inflated_beta_binomial", probabilityLinks, counts, inflated{zeroInflation, betaBinomialLikelihood, "zi"}},
	{"hurdle_poisson", positiveLinks, counts, inflated{hurdle, poissonLikelihood, "hu"}},
	{"hurdle_negbinomial hurdle_negativebinomial", positiveLinks, counts, inflated{hurdle, negbinomialLikelihood, "hu"}},
	{"hurdle_gamma", positiveLinks, nonNegative, inflated{hurdle, gammaLikelihood, "hu"}},
	{"hurdle_lognormal", "identity inverse", nonNegative, inflated{hurdle, lognormalLikelihood, "hu"}},
	{"cumulative ordinal", ordinalLinks, categories, direct{"regress.Cumulative", "odds"}},
	{"hurdle_cumulative", ordinalLinks, categories, direct{"regress.HurdleCumulative", "odds hu"}},
	{"sratio", ordinalLinks, categories, direct{"regress.StoppingRatio", "odds"}},
	{"cratio", ordinalLinks, categories, reparameterised{"exceedance", func(in familyInputs) expr {
		return call("regress.StoppingRatio", method(in["exceedance"], "Neg"))
	}}},
	{"acat", ordinalLinks, categories, direct{"regress.AdjacentCategory", "exceedance"}},
	{"categorical", "logit", categories, reparameterised{"softmax", func(in familyInputs) expr { return in["softmax"] }}},
	// emitCompositional calls these once for each column, with other arguments. The rows only declare their inputs.
	{multinomial, "logit", counts, direct{"regress.ConditionalMultinomial", "trials"}},
	{dirichletMultinomial, "logit", counts, direct{"regress.ConditionalDirichletMultinomial", "trials phi"}},
	{dirichlet, "logit", proportion, direct{"regress.ConditionalDirichlet", "phi"}},
	{logisticNormal, "identity", realLine, gaussianLikelihood},
}

func (f *family) name() string { return strings.Fields(f.names)[0] }

// has reports whether the family's likelihood takes the named input.
func (f *family) has(input string) bool { return slices.Contains(f.likelihood.inputs(), input) }

// isGaussian reports whether the family has normal residuals.
func (f *family) isGaussian() bool {
	l, ok := f.likelihood.(direct)
	return ok && l == gaussianLikelihood
}

// likelihoodFor returns the family's likelihood, or a faster equivalent for the given link.
func (f *family) likelihoodFor(link string) likelihood {
	switch {
	case f.name() == "cumulative" && link == "logit":
		return direct{"dist.OrderedLogistic", "eta cuts"}
	case f.name() == "cumulative" && link == "probit":
		return direct{"dist.OrderedProbit", "eta cuts"}
	}
	return f.likelihood
}

// findFamily looks a family up by name, ignoring case, underscores and dots. For a mixture it returns the family of
// the first component.
func findFamily(n *node) *family {
	if n.name == "mixture" {
		all, _ := componentsOf(n)
		n = all[0]
	}
	plain := strings.NewReplacer("_", "", ".", "")
	var all []string
	for i, f := range families {
		all = append(all, f.name())
		if slices.Contains(strings.Fields(plain.Replace(f.names)), plain.Replace(strings.ToLower(n.name))) {
			return &families[i]
		}
	}
	rejectListed(unsupportedFamilies, n.at, "family %s", n.name)
	if near := spelling.Nearest(n.name, all); near != "" {
		fail(n.at, "unknown family %s: did you mean %s?", n.name, near)
	}
	fail(n.at, "unknown family %s: the families are %s", n, strings.Join(all, ", "))
	return nil
}

// linkOf returns the link that a family specification such as bernoulli(probit) asks for, or the default.
func (f *family) linkOf(spec *node) string {
	all := strings.Fields(f.links)
	if spec == nil || len(spec.args) == 0 {
		return all[0]
	}
	rest := *spec
	rest.args = slices.DeleteFunc(slices.Clone(spec.args), isDefaultFamilyOption)
	n := rest.arguments(0, "link")["link"]
	if n == nil {
		return all[0]
	}
	if !slices.Contains(all, n.word()) {
		fail(n.at, "family %s has the link %s, not %s", f.name(), strings.Join(all, " or "), n.word())
	}
	return n.word()
}

// isDefaultFamilyOption reports whether an argument of a family is one of brms's besides the link. It fails unless the
// argument has its default value.
func isDefaultFamilyOption(a *node) bool {
	name, isLink := strings.CutPrefix(a.key, "link_")
	i := slices.IndexFunc(distParams, func(d distParam) bool { return d.name == name })
	switch {
	case isLink && i >= 0:
		if link := map[support]string{positive: "log", proportion: "logit", realLine: "identity"}[distParams[i].support]; a.word() != link {
			fail(a.at, "%s = %s is not supported: the link of %s is %s", a.key, a, name, link)
		}
		return true
	case a.key == "threshold" && a.word() != "flexible":
		fail(a.at, "threshold = %s is not supported: thresholds are flexible", a)
	case a.key == "refcat":
		fail(a.at, "refcat is not supported: the reference is the first level, which --levels sets")
	}
	return a.key == "threshold" || a.key == "link_disc"
}
