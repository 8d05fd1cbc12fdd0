package library

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The checks that Stan's _rng functions make of their arguments (Stan Math, prim/prob/*_rng.hpp). They are stricter than
// those of densities: a scale of 0 or an infinite location has no draw.

// Check is a condition on the arguments of a call.
type Check struct {
	Holds     *lanes.Value // an int in each lane
	Otherwise string       // what is wrong where it is 0
}

// rngDomains has the domain of each argument of a _rng function, by its key in domainsByKey; "-" is any value.
var rngDomains = map[string]string{
	"std_normal": "", "normal": "R +", "student_t": "+ R +", "cauchy": "R +", "double_exponential": "R +",
	"logistic": "R +", "gumbel": "R +", "skew_normal": "R + R", "exp_mod_normal": "R + +",
	"skew_double_exponential": "R + [0,1]", "lognormal": "R +", "chi_square": "+", "inv_chi_square": "+",
	"scaled_inv_chi_square": "+ +", "exponential": "+", "gamma": "+ +", "inv_gamma": "+ +", "weibull": "+ +",
	"frechet": "+ +", "rayleigh": "+", "loglogistic": "+ +", "pareto": "+ +", "pareto_type_2": "R + +", "beta": "+ +",
	"beta_proportion": "(0,1) +", "von_mises": "R 0+", "uniform": "R R",

	"bernoulli": "[0,1]", "bernoulli_logit": "R", "bernoulli_logit_glm": "R R R", "binomial": "0+ [0,1]",
	"binomial_logit": "0+ R", "beta_binomial": "0+ + +", "hypergeometric": "+ + +", "discrete_range": "- -",
	"poisson": "rate", "poisson_log": "lograte", "neg_binomial": "+ +", "neg_binomial_2": "+ +",
	"neg_binomial_2_log": "R +", "yule_simon": "+", "beta_neg_binomial": "+ + +",

	"categorical": "simplex", "categorical_logit": "R", "ordered_logistic": "R cuts", "ordered_probit": "R cuts",
	"multinomial": "simplex 0+", "multinomial_logit": "R 0+", "dirichlet_multinomial": "+ 0+", "dirichlet": "+",
	"hmm_latent": "- stochastic simplex",

	"multi_normal": "R cov", "multi_normal_prec": "R cov", "multi_normal_cholesky": "R lower",
	"multi_student_t": "+ R cov", "multi_student_t_cholesky": "+ R factor", "lkj_corr": "- +", "lkj_corr_cholesky": "- +",
	"wishart": "+ cov", "inv_wishart": "+ cov", "wishart_cholesky": "+ factor", "inv_wishart_cholesky": "+ factor",
}

// domain is the elements between two bounds, of values that are in some sets as a whole.
type domain struct {
	described string
	above     string // the comparison with low: > or >=
	low, high float64
	below     string
	sets      []string // as Inside takes them
}

const positiveDefinite = "positive definite"

// finiteIn returns the domain of finite values in some sets.
func finiteIn(described string, sets ...string) domain {
	return domain{described, ">", math.Inf(-1), math.Inf(1), "<", sets}
}

// maxPoissonRate is Stan's POISSON_MAX_RATE, which keeps a draw within an int.
const maxPoissonRate = 1 << 30

var domainsByKey = map[string]domain{
	"R":          finiteIn("finite"),
	"+":          {"positive and finite", ">", 0, math.Inf(1), "<", nil},
	"0+":         {"non-negative and finite", ">=", 0, math.Inf(1), "<", nil},
	"[0,1]":      {"between 0 and 1", ">=", 0, 1, "<=", nil},
	"(0,1)":      {"strictly between 0 and 1", ">", 0, 1, "<", nil},
	"rate":       {"positive and less than 2^30", ">", 0, maxPoissonRate, "<", nil},
	"lograte":    {"finite and less than log(2^30)", ">", math.Inf(-1), 30 * math.Ln2, "<", nil},
	"simplex":    finiteIn("a simplex", "simplex"),
	"stochastic": finiteIn("a matrix whose rows are simplexes", "row_stochastic_matrix"),
	"cuts":       finiteIn("finite and increasing", "ordered"),
	"cov":        finiteIn("symmetric and positive definite", symmetric, positiveDefinite),
	"lower":      finiteIn("finite and lower triangular", triangular),
	"factor":     finiteIn("lower triangular with a positive diagonal", "cholesky_factor_cov"),
}

// contains returns whether a value is in the domain. NaN is in none.
func (d domain) contains(s *lanes.Space, v *lanes.Value) *lanes.Value {
	in := s.Binary("&&", allTrue(s, s.Binary(d.above, v, lanes.Number(d.low))), allTrue(s, s.Binary(d.below, v, lanes.Number(d.high))))
	for _, set := range d.sets {
		switch {
		case len(v.Shape) == 2 && v.Shape[0] != v.Shape[1]: // the call itself reports the sizes
		case set == "ordered" && v.Size() == 1:
		case set == positiveDefinite:
			in = s.Binary("&&", in, s.Together([]*lanes.Value{v}, syntax.Of(syntax.Int), nil, func(x []tensor.Value) tensor.Value {
				return x[0].Cholesky().Diagonal().Gt(0.0).All(-1)
			}))
		default:
			in = s.Binary("&&", in, Inside(s, set, v))
		}
	}
	return in
}

// allTrue returns whether a comparison holds for all elements.
func allTrue(s *lanes.Space, truths *lanes.Value) *lanes.Value {
	if len(truths.Shape) == 0 {
		return truths
	}
	return s.Binary("==", s.Sum(truths.As(syntax.ArrayOf(syntax.Of(syntax.Int), len(truths.Shape)))), lanes.Whole(truths.Size()))
}

// RNGChecks returns the conditions on the arguments of a _rng function, which are in the present lanes.
func RNGChecks(s *lanes.Space, function string, a []*lanes.Value) (checks []Check) {
	if slices.ContainsFunc(a, func(v *lanes.Value) bool { return v.Size() == 0 }) {
		return nil // nothing is drawn
	}
	name := strings.TrimSuffix(function, "_rng")
	add := func(holds *lanes.Value, otherwise string) {
		checks = append(checks, Check{holds, function + ": " + otherwise})
	}
	for i, key := range strings.Fields(rngDomains[name]) {
		if d, ok := domainsByKey[key]; ok {
			add(d.contains(s, a[i]), "the "+[]string{"first", "second", "third"}[i]+" argument must be "+d.described)
		}
	}
	switch l := listed(a); {
	case name == "uniform":
		add(allTrue(s, s.Binary("<", l[0], l[1])), "the lower bound must be less than the upper bound")
	case name == "discrete_range":
		add(allTrue(s, s.Binary("<=", l[0], l[1])), "the lower bound must not exceed the upper bound")
	case name == "hypergeometric":
		add(allTrue(s, s.Binary("<=", l[0], s.Binary("+", l[1], l[2]))), "the number of draws must not exceed the population")
	case strings.Contains(name, "wishart"):
		add(s.Binary(">", a[0], lanes.Whole(a[1].Shape[0]-1)), "the degrees of freedom must exceed the number of rows less 1")
	}
	return checks
}
