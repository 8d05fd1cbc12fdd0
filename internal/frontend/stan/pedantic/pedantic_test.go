package pedantic

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/typecheck"
)

// TestWarnings checks that each program gets exactly the one warning, or none.
func TestWarnings(t *testing.T) {
	for _, c := range [][3]string{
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
	} {
		p, _, err := syntax.Parse("parameters { "+c[0]+" }\nmodel { "+c[1]+" }", nil)
		if err == nil {
			err = typecheck.Program(p)
		}
		if err != nil {
			t.Fatal(err)
		}
		got := Warnings(p)
		if c[2] == "" && len(got) != 1 || c[2] != "" && (len(got) != 2 || !strings.HasPrefix(got[0], c[2])) {
			t.Errorf("%s %s: %q", c[0], c[1], got)
		}
	}
}
