package stan

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

// Invalid values by kind of argument, after a valid one. The domains are those of Stan's functions reference.
var rngArguments = map[string][]string{
	"loc":     {"-0.5", "positive_infinity()", "not_a_number()"},
	"pos":     {"1.5", "0", "-1", "positive_infinity()", "not_a_number()"},
	"nonneg":  {"0", "-1"},
	"prob":    {"1", "-0.1", "1.1", "not_a_number()"},
	"tau":     {"0.3", "-0.1", "1.1"},
	"share":   {"0.3", "0", "1"},
	"count":   {"0", "-1"},
	"trials":  {"3", "-1"},
	"some":    {"3", "0"},
	"sample":  {"6", "7", "0"},
	"low":     {"-1", "2", "3", "negative_infinity()"},
	"high":    {"2", "positive_infinity()"},
	"first":   {"2", "3"},
	"two":     {"2"},
	"rate":    {"3", "0", "-1", "2e9"},
	"lograte": {"-1", "21", "not_a_number()"},
	"nu":      {"2.5", "1"},
	"locs":    {"[0, -1]'", "[0, positive_infinity()]'"},
	"poss":    {"[1, 2]'", "[1, -2]'", "[0, 1]'"},
	"simplex": {"[0.3, 0.7]'", "[0.3, 0.8]'", "[-0.5, 1.5]'"},
	"cuts":    {"[-1, 1]'", "[1, -1]'", "[1, 1]'"},
	"cov":     {"[[2, 1], [1, 2]]", "[[1, 2], [2, 1]]", "[[2, 0], [1, 2]]", "[[1, 1], [1, 1]]"},
	"lower":   {"[[1, 0], [1, 2]]", "[[1, 1], [0, 2]]"},
	"factor":  {"[[1, 0], [1, 2]]", "[[1, 1], [0, 2]]", "[[1, 0], [1, -2]]"},
	"design":  {"[[1, 0], [1, 2]]", "[[1, 0], [1, not_a_number()]]"},
	"omega":   {"[[0, 0], [0, 1]]"},
	"gamma":   {"[[0.9, 0.1], [0.2, 0.8]]", "[[0.9, 0.2], [0.1, 0.8]]"},
}

// rngCalls gives the kinds of the arguments of each _rng function, and an expression that picks a scalar from its
// result.
var rngCalls = []string{
	"normal loc pos", "student_t pos loc pos", "cauchy loc pos", "double_exponential loc pos", "logistic loc pos",
	"gumbel loc pos", "skew_normal loc pos loc", "exp_mod_normal loc pos pos", "skew_double_exponential loc pos tau",
	"lognormal loc pos", "chi_square pos", "inv_chi_square pos", "scaled_inv_chi_square pos pos", "exponential pos",
	"gamma pos pos", "inv_gamma pos pos", "weibull pos pos", "frechet pos pos", "rayleigh pos", "loglogistic pos pos",
	"pareto pos pos", "pareto_type_2 loc pos pos", "beta pos pos", "beta_proportion share pos", "von_mises loc nonneg",
	"uniform low high", "bernoulli prob", "bernoulli_logit loc", "binomial count prob", "binomial_logit count loc",
	"beta_binomial count pos pos", "hypergeometric sample some some", "discrete_range first two", "poisson rate",
	"poisson_log lograte", "neg_binomial pos pos", "neg_binomial_2 pos pos", "neg_binomial_2_log loc pos",
	"yule_simon pos", "beta_neg_binomial pos pos pos", "categorical simplex", "categorical_logit locs",
	"ordered_logistic loc cuts", "ordered_probit loc cuts", "multinomial simplex trials [1]",
	"multinomial_logit locs trials [1]", "dirichlet_multinomial poss trials [1]", "dirichlet poss [1]",
	"bernoulli_logit_glm design locs locs [1]", "hmm_latent omega gamma simplex [1]", "multi_normal locs cov [1]",
	"multi_normal_prec locs cov [1]", "multi_normal_cholesky locs lower [1]", "multi_student_t pos locs cov [1]",
	"multi_student_t_cholesky pos locs factor [1]", "lkj_corr two pos [1,1]", "lkj_corr_cholesky two pos [1,1]",
	"wishart nu cov [1,1]", "inv_wishart nu cov [1,1]", "wishart_cholesky nu factor [1,1]",
	"inv_wishart_cholesky nu factor [1,1]",
}

// rejects reports whether a block rejects all draws, in which case its variable "after" is NaN whatever was drawn.
func rejects(t *testing.T, block string) bool {
	t.Helper()
	got := predicted(t, "parameters { real zero; } generated quantities { "+block+" real after = std_normal_rng(); }", 1)
	return math.IsNaN(got["after"][0])
}

// TestRNGArguments calls each _rng function with valid arguments, and with each one invalid in turn. The arguments
// depend on the parameter, because invalid constants are already an error when the program is read.
func TestRNGArguments(t *testing.T) {
	for _, call := range rngCalls {
		kinds, pick := strings.Fields(call), ""
		if last := len(kinds) - 1; kinds[last][0] == '[' {
			kinds, pick = kinds[:last], kinds[last]
		}
		name, kinds := kinds[0], kinds[1:]
		for i, kind := range kinds {
			for k, value := range rngArguments[kind] {
				if k == 0 && i > 0 {
					continue
				}
				args := make([]string, len(kinds))
				for j := range args {
					if args[j] = rngArguments[kinds[j]][0]; j == i {
						args[j] = value
					}
					if slices.Contains([]string{"count", "trials", "some", "sample", "first"}, kinds[j]) {
						args[j] += " + (zero > 1)"
					} else if kinds[j] != "two" {
						args[j] += " + zero"
					}
				}
				block := fmt.Sprintf("real x = %s_rng(%s)%s;", name, strings.Join(args, ", "), pick)
				if got := rejects(t, block); got != (k > 0) {
					t.Errorf("%s: rejected is %v", block, got)
				}
			}
		}
	}
}

// TestRNGArgumentsInControlFlow: only calls that are reached count, however their loop is compiled. SCALE is 1 or -1.
func TestRNGArgumentsInControlFlow(t *testing.T) {
	for _, block := range []string{
		"real x = normal_rng(zero, SCALE);",
		"array[3] real x = normal_rng(zero, [1, SCALE, 1]);",
		"array[2] real x = uniform_rng({0, zero}, [1, SCALE]');",
		"array[2] vector[2] x = multi_normal_rng({[0, 0]', [1, 1]'}, [[1, 0], [0, SCALE + zero]]);",
		"vector[30] x; for (i in 1:30) x[i] = normal_rng(0, i == 17 ? SCALE + zero : 1);",
		"vector[30] x; for (i in 1:30) x[i] = multi_normal_rng([0, 0]', [[1, 0], [0, i + 2 * SCALE + zero]])[1];",
		"vector[30] x; x[1] = zero; for (i in 2:30) x[i] = normal_rng(x[i - 1], i + 3 * SCALE);",
		"real x = zero > 1 ? normal_rng(0, zero - 1) : normal_rng(0, SCALE);",
		"real x = 0; if (zero > 1) x = exponential_rng(zero - 1); else x = exponential_rng(SCALE);",
		"vector[12] x; for (i in 1:12) { if (i + zero > 6) x[i] = exponential_rng(i - 6 + zero); else x[i] = exponential_rng(SCALE); }",
		"real x = zero; while (x < 1) x += exponential_rng(SCALE + zero);",
		"vector[3] x; for (i in 1:3) { real y = zero; while (y < i - 1) y += exponential_rng(i == 1 ? zero - 1 : SCALE); x[i] = y; }",
		"real x = 0; for (i in 1:1 + poisson_rng(2)) x += normal_rng(0, SCALE);",
	} {
		for scale, want := range map[string]bool{"1": false, "(zero - 1)": true} {
			if got := rejects(t, strings.ReplaceAll(block, "SCALE", scale)); got != want {
				t.Errorf("%s with SCALE = %s: rejected is %v", block, scale, got)
			}
		}
	}
	if rejects(t, "array[0] real x = normal_rng(rep_vector(zero, 0), 1);") {
		t.Error("a call that draws nothing rejects")
	}
}

func TestRNGArgumentsInTransformedData(t *testing.T) {
	p, err := Read("transformed data { real x = normal_rng(0, -1); } parameters { real y; }", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.with(nil); err == nil || !strings.Contains(err.Error(), "normal_rng: the second argument must be positive") {
		t.Errorf("got %v", err)
	}
}
