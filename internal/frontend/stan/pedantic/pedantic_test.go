package pedantic

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/typecheck"
)

// TestWarnings checks that each program gets exactly the one warning, or none. A case has the parameters, the model,
// the warning and the functions.
func TestWarnings(t *testing.T) {
	for _, c := range [][4]string{
		{"real<lower=0> s; vector[2] z;", "s ~ exponential(1); to_vector(z) ~ normal(0, s); if (rows(z) > 1) 1 ~ normal(z, s);", ""},
		{"real a;", "real b = 2 * a; target += normal_lpdf(b | 0, 1);", ""},
		{"real a;", "", "line 1: the parameter a is not used"},
		{"real a;", "1 ~ normal(a, 1);", "line 1: the parameter a has no prior"},
		{"real a;", "a ~ normal(0, 1); a ~ cauchy(0, 1);", "line 1: the parameter a is on the left of 2"},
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
		{"", "real s; target += s + s;", "line 2: s is used before a value is assigned"},
		{"", "real s; for (i in 1:3) s += i;", "line 2: s is used before"},
		{"", "vector[3] x; for (i in 2:3) x[i] = x[i - 1];", "line 2: x is used before"},
		{"", "vector[3] x; int i; x[i] = 1;", "line 2: i is used before"},
		{"", "vector[3] x; for (i in 1:rows(x)) x[i] = i == 1 ? 0 : x[i - 1];", ""},
		{"", "real s; for (i in 1:3) { if (i > 1) target += s; s = i; }", ""},
		{"", "real s; real u; (s, u) = (1.0, 2.0); target += s + u;", ""},
		{"", "target += f(1);", "line 1: s is used before", "real f(real x) { real s; return s + x; }"},
		{"", "f_lp(1);", "line 1: the argument 100 suggests", "void f_lp(real x) { x ~ normal(0, 100); }"},
		{"real a;", "a ~ normal(g(a), 1);", "line 1: this condition depends on a",
			"real f(real x) { if (x > 0) return x; return 0; } real g(real y) { return f(2 * y); }"},
		{"real a;", "a ~ f(1);", "", "real f_lpdf(real x, real a) { if (a > 0) return -x^2; return 0; }"},
	} {
		functions := "functions { " + c[3] + " } "
		p, _, err := syntax.Parse(functions+"parameters { "+c[0]+" }\nmodel { "+c[1]+" }", nil)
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
