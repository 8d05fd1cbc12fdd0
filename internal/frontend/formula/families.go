package formula

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
)

// support is the numbers that an outcome or a parameter may be, as messages say it.
type support string

const (
	realLine      support = ""
	positive      support = "above 0"
	nonNegative   support = "0 or more"
	proportion    support = "between 0 and 1"
	rightOpenUnit support = "from 0 to below 1"
	closedUnit    support = "from 0 to 1"
	aboveOne      support = "above 1"
	counts        support = "a whole number from 0 on"
	binary        support = "0 or 1"
	angles        support = "an angle from -π to π"
	categories    support = "a category"
)

// isInteger reports whether the numbers are whole ones.
func (d support) isInteger() bool { return d == counts || d == binary }

func (d support) contains(x float64) bool {
	switch d {
	case positive:
		return x > 0
	case nonNegative:
		return x >= 0
	case proportion:
		return x > 0 && x < 1
	case rightOpenUnit:
		return x >= 0 && x < 1
	case closedUnit:
		return x >= 0 && x <= 1
	case aboveOne:
		return x > 1
	case counts:
		return x >= 0 && x == math.Trunc(x)
	case binary:
		return x == 0 || x == 1
	case angles:
		return math.Abs(x) <= math.Pi
	}
	return true
}

// family is a distribution of the outcome, whose location follows from the terms.
type family struct {
	names   string // that of brms, then others
	links   string // the first is the default
	support support
	// code is its Go. MU is the location; ODDS the same as log odds, of ordered categories those of staying below each of the CUTS, and RISING those of passing it; ETA the
	// terms' sum. TRIALS, DEC, BASELINE and other parameters in capitals are what they say.
	code string
}

func (f *family) name() string { return strings.Fields(f.names)[0] }

// has reports whether the family's Go has a word.
func (f *family) has(word string) bool {
	return slices.Contains(strings.FieldsFunc(f.code, func(r rune) bool { return strings.ContainsRune("(), .", r) }), strings.ToUpper(word))
}

// Links for what is any number, what is positive, and a probability.
const (
	realLinks        = "identity log inverse softplus squareplus"
	positiveLinks    = "log identity inverse sqrt softplus squareplus"
	ordinalLinks     = "logit probit probit_approx cloglog cauchit softit"
	probabilityLinks = ordinalLinks + " identity log"
)

const (
	negativeBinomial = "dist.NegativeBinomial2(MU, SHAPE)"
	gamma            = "dist.Gamma(SHAPE, SHAPE.Div(MU))"
	beta             = "dist.BetaProportion(ODDS.Sigmoid(), PHI)"
	betaBinomial     = "dist.BetaBinomial(ODDS.Sigmoid().Mul(PHI), ODDS.Neg().Sigmoid().Mul(PHI), TRIALS)"
)

var families = []family{
	{"gaussian normal", realLinks, realLine, "dist.Normal(MU, SIGMA)"},
	{"student t", realLinks, realLine, "dist.StudentT(NU, MU, SIGMA)"},
	{"skew_normal", realLinks, realLine, "regress.SkewNormal(MU, SIGMA, ALPHA)"},
	{"laplace", realLinks, realLine, "dist.Laplace(MU, SIGMA)"},
	{"asym_laplace asymmetriclaplace", realLinks, realLine, "dist.AsymmetricLaplaceQuantile(MU, SIGMA, QUANTILE)"},
	{"exgaussian", realLinks, realLine, "dist.ExGaussian(MU.Sub(BETA), SIGMA, BETA.Reciprocal())"},
	{"von_mises", "tan_half identity", angles, "dist.VonMises(MU, KAPPA)"},
	{"gen_extreme_value", realLinks, realLine, "dist.GeneralizedExtremeValue(MU, SIGMA, XI)"},
	{"lognormal", "identity inverse", positive, "dist.LogNormal(MU, SIGMA)"},
	{"shifted_lognormal", "identity inverse", positive, "regress.ShiftedLogNormal(MU, SIGMA, NDT)"},
	{"wiener", "identity log softplus squareplus", positive, "regress.Wiener(DEC, MU, BS, NDT, BIAS)"},
	{"frechet", positiveLinks, positive, "regress.Frechet(MU, NU)"},
	{"cox", "log", positive, "regress.Cox(MU, BASELINE)"},
	{"gamma", positiveLinks, positive, gamma},
	{"exponential", positiveLinks, nonNegative, "dist.Exponential(MU.Reciprocal())"},
	{"weibull", positiveLinks, positive, "dist.Weibull(MU.Div(SHAPE.Reciprocal().Add(1).Lgamma().Exp()), SHAPE)"},
	{"inverse.gaussian wald", positiveLinks + " inverse_squared 1/mu^2", positive, "dist.Wald(MU, SHAPE)"},
	{"beta", probabilityLinks, proportion, beta},
	{"zero_inflated_beta", probabilityLinks, rightOpenUnit, "regress.ZeroInflated(" + beta + ", ZI)"},
	{"zero_one_inflated_beta", probabilityLinks, closedUnit, "regress.ZeroOneInflated(" + beta + ", ZOI, COI)"},
	{"xbeta", probabilityLinks, closedUnit, "regress.ExtendedBeta(ODDS.Sigmoid(), PHI, KAPPA)"},
	{"bernoulli binary logistic", probabilityLinks, binary, "dist.BernoulliLogits(ODDS)"},
	{"binomial", probabilityLinks, counts, "dist.BinomialLogits(TRIALS, ODDS)"},
	{"beta_binomial", probabilityLinks, counts, betaBinomial},
	{"poisson", positiveLinks, counts, "dist.Poisson(MU)"},
	{"negbinomial negativebinomial nbinom", positiveLinks, counts, negativeBinomial},
	{"geometric", positiveLinks, counts, "dist.NegativeBinomial2(MU, 1)"},
	{"zero_inflated_poisson", positiveLinks, counts, "dist.ZeroInflatedLogits(dist.Poisson(MU), ZI)"},
	{"zero_inflated_negbinomial zero_inflated_negativebinomial", positiveLinks, counts, "dist.ZeroInflatedLogits(" + negativeBinomial + ", ZI)"},
	{"zero_inflated_binomial", probabilityLinks, counts, "dist.ZeroInflatedLogits(dist.BinomialLogits(TRIALS, ODDS), ZI)"},
	{"zero_inflated_beta_binomial", probabilityLinks, counts, "dist.ZeroInflatedLogits(" + betaBinomial + ", ZI)"},
	{"hurdle_poisson", positiveLinks, counts, "dist.HurdleLogits(dist.Poisson(MU), HU)"},
	{"hurdle_negbinomial hurdle_negativebinomial", positiveLinks, counts, "dist.HurdleLogits(" + negativeBinomial + ", HU)"},
	{"hurdle_gamma", positiveLinks, nonNegative, "dist.HurdleLogits(" + gamma + ", HU)"},
	{"hurdle_lognormal", "identity inverse", nonNegative, "dist.HurdleLogits(dist.LogNormal(MU, SIGMA), HU)"},
	{"cumulative ordinal", ordinalLinks, categories, "regress.Cumulative(ODDS)"},
	{"hurdle_cumulative", ordinalLinks, categories, "regress.HurdleCumulative(ODDS, HU)"},
	{"sratio", ordinalLinks, categories, "regress.Stopping(ODDS)"},
	{"cratio", ordinalLinks, categories, "regress.Stopping(RISING.Neg())"},
	{"acat", ordinalLinks, categories, "regress.Adjacent(RISING)"},
	{"categorical", "logit", categories, "regress.Categories(ETA)"},
	{multinomial, "logit", counts, "TRIALS"}, // whole.go has these
	{dirichletMultinomial, "logit", counts, "TRIALS, PHI"},
	{dirichlet, "logit", proportion, "PHI"},
	{logisticNormal, "identity", realLine, "dist.Normal(MU, SIGMA)"},
}

// quicker is the Go of families that is quicker with a link.
var quicker = map[string]string{"cumulative logit": "dist.OrderedLogistic(ETA, CUTS)", "cumulative probit": "dist.OrderedProbit(ETA, CUTS)"}

// isGaussian reports whether the family is that of plain normal errors.
func (f *family) isGaussian() bool { return f.code == families[0].code }

// distParam is a parameter of a family besides its location.
type distParam struct {
	name, description string
	prior             string // "": a half Student t that is as wide as the outcome; belowAll: any number up to the least outcome
	support           support
	centre            float64 // of its formula, where it has one
}

// distParams have the names of brms and the priors of Bambi, most of which auxiliary replaces.
var distParams = []distParam{
	{"sigma", "the scale of the errors", "", positive, 0},
	{"nu", "degrees of freedom: the fewer, the more outliers", "dist.Gamma(2, 0.1)", positive, 2},
	{"alpha", "the skewness", "dist.Normal(0, 4)", realLine, 0},
	{"beta", "the mean of the exponential part", "", positive, 0},
	{"shape", "the shape: the larger, the less spread", "dist.HalfCauchy(1)", positive, 0},
	{"phi", "the precision: the larger, the less spread", "dist.HalfCauchy(1)", positive, 0},
	{"kappa", "the concentration", "dist.Gamma(2, 0.1)", positive, 0},
	{"quantile", "which quantile the terms are of", "dist.Beta(2, 2)", proportion, 0},
	{"zi", "the share of zeros besides those of the counts", "dist.Beta(2, 2)", proportion, 0},
	{"hu", "the share of zeros", "dist.Beta(2, 2)", proportion, 0},
	{"zoi", "the share of zeros and ones", "dist.Beta(2, 2)", proportion, 0},
	{"coi", "the share of ones among those", "dist.Beta(2, 2)", proportion, 0},
	{"xi", "how heavy the upper tail is", "dist.Normal(0, 0.5)", realLine, 0},
	{"ndt", "the time that passes in any case", belowAll, positive, 0},
	{"bs", "how far the boundaries are apart", "dist.Gamma(1, 1)", positive, 0},
	{"bias", "where between them it begins", "dist.Beta(2, 2)", proportion, 0},
}

const belowAll = "below all"

// familyOverrides are parameters that are something else in one family.
var familyOverrides = map[string]distParam{
	"frechet nu":  {"nu", "the shape: the larger, the less spread", "dist.Truncated(dist.Gamma(2, 0.1), 1, nil)", aboveOne, 1},
	"xbeta kappa": {"kappa", "how far the distribution reaches beyond 0 and 1", "dist.Exponential(2)", positive, -1},
}

// gates are parameters that families take as log odds.
var gates = []string{"zi", "hu", "zoi", "coi"}

func distParamNames() (names []string) {
	for _, o := range distParams {
		names = append(names, o.name)
	}
	return names
}

func isDistParam(name string) bool { return slices.Contains(distParamNames(), name) }

// links make a location of the terms' sum, and oddsLinks log odds.
var (
	links = map[string]string{
		"identity": "%s", "log": "%s.Exp()", "inverse": "%s.Reciprocal()", "sqrt": "%s.Square()", "softplus": "%s.Softplus()", "squareplus": "regress.Squareplus(%s)",
		"inverse_squared": "%s.Rsqrt()", "1/mu^2": "%s.Rsqrt()", "tan_half": "%s.Atan2(1).Mul(2)",
	}
	oddsLinks = map[string]string{
		"logit": "%s", "probit": "regress.Probit(%s)", "probit_approx": "regress.ProbitApprox(%s)", "cloglog": "regress.Cloglog(%s)", "cauchit": "regress.Cauchit(%s)",
		"softit": "%s.Softplus().Log()", "identity": "regress.Logit(%s)", "log": "regress.Logit(%s.Exp())",
	}
)

// findFamily returns the family of a name, in any capitals, with or without _. Of a mixture it is that of the first component.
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
	if near := spelling.Nearest(n.name, all); near != "" {
		fail(n.at, "there is no family %s: is %s meant?", n.name, near)
	}
	fail(n.at, "there is no family %s: there are %s", n, strings.Join(all, ", "))
	return nil
}

// linkOf returns the link that is asked for with a family: bernoulli(probit).
func (f *family) linkOf(asked *node) string {
	all := strings.Fields(f.links)
	if asked == nil || len(asked.args) == 0 {
		return all[0]
	}
	n := asked.arguments(1, "link")["link"]
	if !slices.Contains(all, n.word()) {
		fail(n.at, "family %s has the link %s, not %s", f.name(), strings.Join(all, " or "), n.word())
	}
	return n.word()
}

func halfT(scale float64) string {
	return "dist.Folded(dist.StudentT(4, 0, " + formatNumber(scale) + "))"
}
