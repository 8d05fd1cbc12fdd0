package formula

import "strings"

// The syntax of R, lme4, brms, mgcv and survival that drey knows but does not support, each with the nearest thing that
// works. Without these tables a correct formula would be answered as if it had a typing mistake.

// alternative names some unsupported constructs, separated by spaces, and says what to write instead.
type alternative struct{ names, instead string }

const addColumn = "compute it beforehand, as a column of the data"

var unsupportedFunctions = []alternative{
	{"ti", "te(x, z) has both main effects and their interaction"},
	{"rcs lo pspline", "ns(x, df = 4) is a natural cubic spline, and s(x) a penalised one"},
	{"pol polym", "use poly(x, 2), and poly(x, 2) * poly(z, 2) for several columns"},
	{"cosy corCompSymm", "(1 | group) gives positive compound symmetry"},
	{"us corSymm cor_unstr", "the term unstr(time, group) gives the residuals an unstructured covariance"},
	{"corAR1 corARMA cor_ar cor_ma cor_arma", "add the term ar(time, group), ma(time, group) or arma(time, group)"},
	{"sar cor_sar cor_car", `car(area, "neighbours.csv") is a conditional autoregressive field`},
	{"fcor", "gp(x) models correlation that depends on distance"},
	{"mmc", "(1 + x | mm(a, b)) takes one value of x for all memberships"},
	{"diag", "(1 + x || group) gives uncorrelated effects"},
	{"dummy", `I(g == "level") is the indicator of a level`},
	{"Error", "write Error(subject/a) as (1 | subject/a)"},
	{"cluster frailty", "(1 | group) is a shared log-normal frailty"},
	{"tt", "split each subject's time into intervals, as in Surv(start, stop, event)"},
	{"is.na", "rows with missing values are dropped, and mi(x) imputes them instead"},
	{"case_when recode", "nest calls of ifelse(), or use cut()"},
	{"cut_number ntile", "use cut(x, numeric.Quantile(x, seq(0, 1, 0.25)), include.lowest = TRUE)"},
	{"cut_interval cut_width cut2 findInterval", "use cut(x, breaks)"},
	{"reorder fct_reorder fct_relevel fct_rev rev", `factor(g, levels = c("b", "a")) sets the order of the levels`},
	{"contrasts", "C(g, sum), C(g, helmert) and C(g, poly) set contrasts"},
	{"c cbind", "write each column as a term of its own: a + b"},
	{"lag lead diff cumsum rank order ave rowSums rowMeans sum length nchar substr grepl year month as.Date", addColumn},
}

var unsupportedAdditions = []alternative{
	{"subset index", "fit the responses separately, each to its own rows"},
	{"thres cat", "the response's levels determine the thresholds, and --levels may list some that no row has"},
	{"vint vreal", "there are no custom families; drey init --formula writes the model as Go, where you can add one"},
	{"bhaz", "the baseline hazard follows the event times, and the term strata(g) gives each level its own"},
}

var unsupportedFamilies = []alternative{
	{"quasipoisson nbinom1 com_poisson genpois", "negbinomial allows overdispersed counts"},
	{"quasibinomial", "beta_binomial allows overdispersion, and beta takes proportions without trials"},
	{"tw tweedie Tweedie", "hurdle_gamma also has exact zeros and positive amounts"},
	{"truncated_poisson truncated_nbinom2", "write y | trunc(lb = 1), with poisson or negbinomial"},
	{"ordbeta", "zero_one_inflated_beta and xbeta also include 0 and 1"},
	{"custom_family", "drey init --formula writes the model as Go, where you can add one"},
}

var unsupportedParameters = []alternative{
	{"disc", "the latent variable of an ordinal family has the same scale in all rows; cs() lets effects differ by threshold"},
	{"mu", "the formula of the response is that of its mean"},
}

var unsupportedBases = []alternative{
	{"fs sz", "s(x, by = g) + (1 | g) gives each level a curve, with one smoothing parameter for all"},
	{"ts cs ds ad", `"cr" and the default are cubic splines with an unpenalised linear part`},
	{"cp", `"cc" is a cyclic cubic spline`},
	{"gp", "gp(x) is a Gaussian process"},
	{"mrf", `car(area, "neighbours.csv") is a Markov random field`},
	{"sos so", `te(latitude, longitude, bs = c("cr", "cc")) is a surface that is cyclic in one direction`},
}

// unsupportedArguments lists named arguments by function.
var unsupportedArguments = map[string][]alternative{
	"gr": {{"pw", "y | weights(w) weights the rows"}},
	"mm": {{"by cor id cov dist pw scale", "mm() takes columns and weights, which it scales to sum to 1"}},
	"mo": {{"id", "all terms of one monotonic variable in a formula share their simplex"}},
	"me": {{"gr", "each row has its own true value"}},
	"mi": {{"idx", "each row has its own imputed value"}},
	"s":  smoothArguments, "t2": smoothArguments, "te": smoothArguments,
	"gp": {
		{"by", "s(x, by = g) gives each level a curve"},
		{"cov iso gr cmc scale", "the kernel is an isotropic squared exponential, in the units of the data"},
	},
	"weights": {{"scale", "write weights(w / mean(w))"}},
	"poly":    {{"coefs", "new rows reuse the polynomials of the fitted data"}},
	"bs":      {{"Boundary.knots", "the boundary knots are the range of the data"}},
	"ns":      {{"Boundary.knots", "the boundary knots are the range of the data"}},
}

var smoothArguments = []alternative{
	{"fx", "ns(x, df = 4) is an unpenalised spline"},
	{"sp", "fix the standard deviation of the smooth instead, with a prior constant(…)"},
	{"id xt pc d np full", "remove it, for mgcv's default"},
}

// rejectListed fails if name is in a table. what describes it, with a %s for the name.
func rejectListed(table []alternative, at int, what, name string) {
	for _, a := range table {
		if name != "" && strings.Contains(" "+a.names+" ", " "+name+" ") {
			fail(at, what+" is not supported: %s", name, a.instead)
		}
	}
}
