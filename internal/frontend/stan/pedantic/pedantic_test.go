package pedantic

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/typecheck"
)

// A case has the parameters, the model, the warning and the functions.
var cases = [][4]string{
	{"real<lower=0> s; vector[2] z;", "s ~ exponential(1); to_vector(z) ~ normal(0, s); if (rows(z) > 1) 1 ~ normal(z, s);", ""},
	{"real a;", "real b = 2 * a; target += normal_lpdf(b | 0, 1);", ""},
	{"real a;", "", "line 1: the parameter a is not used"},
	{"real a;", "1 ~ normal(a, 1);", "line 1: the parameter a has no prior"},
	{"real a;", "a ~ normal(0, 1); a ~ cauchy(0, 1);", "line 1: the parameter a has 2 priors"},
	{"real a;", "a ~ normal(-100, 1);", "line 2: the argument -100 suggests"},
	{"real a;", "a ~ uniform(0, 1);", "line 2: a uniform prior"},
	{"real a;", "a ~ lognormal(0, 1);", "line 2: the variate of lognormal must be positive"},
	{"real a;", "a ~ normal(0, 1); 1 ~ normal(0, a);", "line 2: argument 2 of normal must be positive"},
	{"real<lower=0> a;", "a ~ normal(0, 1); 1 ~ bernoulli(a);", "line 2: argument 1 of bernoulli must be a probability"},
	{"real<lower=0> a;", "a ~ gamma(0.5, 0.5);", "line 2: gamma with equal arguments"},
	{"real<lower=0> a;", "log(a) ~ normal(0, 1);", "line 2: the left side of ~"},
	{"real<lower=0, upper=5> a;", "a ~ normal(0, 1);", "line 1: a has hard bounds"},
	{"real<lower=1, upper=0> a;", "a ~ normal(0, 1);", "line 1: the lower bound of a"},
	{"corr_matrix[2] a;", "a ~ lkj_corr(2);", "line 2: lkj_corr_cholesky"},
	{"real a;", "real b = 0; real c = 0; for (i in 1:3) { if (c > 0) a ~ normal(0, 1); c = b; b = a; }", "line 2: this condition depends on a"},
	{"", "1 ~ normal(0, -1);", "line 2: argument 2 of normal must be positive, but is -1"},
	{"", "1 ~ normal(0, 0);", "line 2: argument 2 of normal must be positive, but is 0"},
	{"", "1 ~ bernoulli(1.5);", "line 2: argument 1 of bernoulli must be between 0 and 1"},
	{"", "0 ~ poisson(0); 1 ~ bernoulli(1);", ""},
	{"", "real s; target += s + s;", "line 2: s may be used before a value is assigned"},
	{"", "real s; for (i in 1:3) s += i;", "line 2: s may be used before"},
	{"", "vector[3] x; for (i in 2:3) x[i] = x[i - 1];", "line 2: x may be used before"},
	{"", "vector[3] x; int i; x[i] = 1;", "line 2: i may be used before"},
	{"", "vector[3] x; for (i in 1:rows(x)) x[i] = i == 1 ? 0 : x[i - 1];", ""},
	{"", "real s; for (i in 1:3) { if (i > 1) target += s; s = i; }", ""},
	{"", "real s; real u; (s, u) = (1.0, 2.0); target += s + u;", ""},
	{"", "target += f(1);", "line 1: s may be used before", "real f(real x) { real s; return s + x; }"},
	{"", "f_lp(1);", "line 1: the argument 100 suggests", "void f_lp(real x) { x ~ normal(0, 100); }"},
	{"real a;", "a ~ normal(g(a), 1);", "line 1: this condition depends on a",
		"real f(real x) { if (x > 0) return x; return 0; } real g(real y) { return f(2 * y); }"},
	{"real a;", "a ~ f(1);", "", "real f_lpdf(real x, real a) { if (a > 0) return -x^2; return 0; }"},
	{"vector[3] a;", "a ~ std_normal(); 1 ~ categorical(a);", "line 2: argument 1 of categorical needs the type simplex"},
	{"vector[2] a;", "a ~ dirichlet([1, 1]');", "line 2: the variate of dirichlet needs the type simplex"},
	{"vector[3] a;", "a ~ std_normal(); 1 ~ ordered_logistic(0, a);", "line 2: argument 2 of ordered_logistic needs the type ordered"},
	{"matrix[1, 1] a;", "a[1] ~ multi_normal([0], a);", "line 2: argument 2 of multi_normal needs the type cov_matrix"},
	{"cov_matrix[1] a;", "a[1] ~ multi_normal_cholesky([0], a);", "line 2: argument 2 of multi_normal_cholesky needs the type chol"},
	{"cholesky_factor_corr[1] a;", "a ~ lkj_corr_cholesky(2); [0] ~ multi_normal_cholesky([0], a);", ""},
	{"cholesky_factor_corr[2] a;", "a ~ lkj_corr_cholesky(0);", "line 2: argument 1 of lkj_corr_cholesky must be positive"},
	{"real a;", "a ~ normal_id_glm([[1]], 0, [1]', a);", "line 2: argument 4 of normal_id_glm must be positive"},
	{"ordered[2] a;", "a ~ pareto(1, 1);", "line 2: the variate of pareto must be positive"},
	{"", "-1 ~ exponential(1);", "line 2: the variate of exponential must be positive, but is -1"},
	{"real<lower=0, upper=1> a;", "a ~ uniform(0, 1);", ""},
	{"real a;", "a ~ normal(0, 5 * 5);", "line 2: the argument 5 * 5 suggests"},
	{"real a;", "a ~ normal(3 / 2, 3.0 / 2);", "line 2: a division of ints"},
	{"real a;", "real b = a; print(b);", "line 1: the parameter a is not used"},
	{"vector[2] a;", "for (x in a) { real b; real c; (b, c) = (x, 1.0); b ~ normal(c, 1); }", ""},
	{"real a;", "target += -a^2;", ""},
	{"real a;", "target += -(a - y)^2;", "line 1: the parameter a has no prior"},
	{"real a;", "real b = 2 * a; b ~ normal(0, 1); target += normal_lpdf(a | 0, 1);", "line 1: the parameter a has 2 priors"},
	{"real a;", "target += log_mix(0.5, normal_lpdf(a | 0, 1), normal_lpdf(a | 0, 2));", ""},
	{"vector[2] a;", "a[1] ~ normal(0, 1); a[2] ~ normal(0, 2);", ""},
	{"real a;", "a ~ normal(0, 1); (log(y) - 2 * a) / y ~ normal(0, 1);", ""},
	{"real a;", "a * a ~ normal(0, 1);", "line 2: the left side of ~"},
	{"real a;", "1 / a ~ normal(0, 1);", "line 2: the left side of ~"},
	{"vector[2] a;", "target += normal_lpdf(sum(exp(a)) | 0, 1);", "line 2: the left side of ~"},
	{"real a;", "for (i in 0:(a > 0)) a ~ normal(0, 1);", "line 2: this loop bound depends on a"},
	{"", "real s; if (y > 0) s = 1; target += s;", "line 2: s may be used before"},
	{"", "real s; if (y > 0) s = 1; else target += s;", "line 2: s may be used before"},
	{"", "real s; if (y > 0) s = 1; else if (y < 0) s = 2; else reject(y); target += s;", ""},
}

// TestWarnings checks that each program gets exactly the one warning, or none.
func TestWarnings(t *testing.T) {
	for _, c := range cases {
		functions := "functions { " + c[3] + " } "
		p, _, err := syntax.Parse(functions+"data { real y; } parameters { "+c[0]+" }\nmodel { "+c[1]+" }", nil)
		if err == nil {
			err = typecheck.Program(p)
		}
		if err != nil {
			t.Fatal(err)
		}
		got := Warnings(p)
		if c[2] == "" && len(got) != 0 || c[2] != "" && (len(got) != 1 || !strings.HasPrefix(got[0], c[2])) {
			t.Errorf("%s %s: %q", c[0], c[1], got)
		}
	}
}
