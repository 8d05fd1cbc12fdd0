package stan

import (
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// TestNonCentred checks which forms of x are recognized as centred, and the suggested reparameterization.
func TestNonCentred(t *testing.T) {
	const raw = `declare "vector[J] x_raw;" instead, with the prior std_normal(), and set `
	for _, c := range []struct{ declaration, model, want string }{
		{"vector[J] x;", "x ~ normal(mu, tau);", `declare "vector<offset=mu, multiplier=tau>[J] x;"`},
		{"array[J] real x;", "for (j in 1:J) x[j] ~ student_t(3, 0, sqrt(tau));", `declare "array[J] real<multiplier=sqrt(tau)> x;"`},
		{"matrix[J, 2] x;", "target += normal_lpdf(to_vector(x) | mu, 1) - 1;", `declare "matrix<offset=mu>[J, 2] x;"`},
		{"vector[J] x; real late;", "x ~ normal(u * late, tau);", `declare "vector<offset=u * late, multiplier=tau>[J] x;" after late`},
		{"vector[J] x;", "vector[J] m = u * mu; x ~ normal(m, tau + 1);", raw + `"x = m + (tau + 1) * x_raw;" in transformed parameters`},
		{"vector[J] x;", "for (j in 1:J) x[j] ~ normal(u[j], tau);", raw + `"x[j] = u[j] + tau * x_raw[j];" in transformed parameters`},
		{"vector[J] x;", "x[1] ~ normal(0, 1); x[2:J] ~ normal(x[1:J-1], tau);",
			raw + `"x[1] = 1 * x_raw[1];" and "x[2:J] = x[1:J - 1] + tau * x_raw[2:J];" in transformed parameters, element by element`},
		{"vector<lower=0>[J] x;", "x ~ lognormal(mu, tau);", raw + `"x = exp(mu + tau * x_raw);" in transformed parameters`},
		{"vector[J] x;", "x ~ multi_normal(u, diag_matrix(u * tau));",
			raw + `"x = u + cholesky_decompose(diag_matrix(u * tau)) * x_raw;" in transformed parameters`},
		{"vector<lower=0>[J] x;", "x ~ cauchy(0, tau * u);",
			`declare "vector<lower=0>[J] x_raw;" instead, with the prior cauchy(0, 1), and set "x = tau * u .* x_raw;" in transformed parameters`},
		{"vector[J] x;", "real s = 2; x ~ normal(u, s);", ""},
		{"vector[J] x;", "x[2:J] ~ normal(x[1:J-1], 1);", ""},
		{"vector<multiplier=tau>[J] x;", "x ~ normal(0, tau);", ""},
		{"vector<lower=0>[J] x;", "x ~ normal(mu, tau);", ""},
		{"ordered[J] x;", "x ~ normal(mu, tau);", ""},
		{"vector[J] x;", "x ~ std_normal(); u ~ normal(x, tau);", ""},
	} {
		p, err := Read("data { int J; vector[J] u; } parameters { real mu; real<lower=0> tau; "+c.declaration+" } model { "+c.model+" }", nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := p.nonCentred(); got["x"] != c.want || len(got) > 1 {
			t.Errorf("%s %s:\n got %q\nwant %q", c.declaration, c.model, got, c.want)
		}
	}
}

// TestFormat checks that expressions without redundant parentheses are formatted unchanged.
func TestFormat(t *testing.T) {
	for _, text := range []string{
		"a - (b - c) - d", "(a + b) * c / (d * e)", "-a ^ 2 + (-a) ^ -b ^ c", "(a ^ b) ^ c", "-(-a)", "1 / 2.0 + 1e-08 + 2000000",
		"(a > 0 ? b : c) * (!d)[1]", "(a * b)'[i, :, 2:, :n - 1]", "normal_lpdf(y | t.1, {1, 2}, [a, b], (c, 2i))",
	} {
		tree, _, err := syntax.Parse("model { target += "+text+"; }", nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := syntax.Format(tree.Model.Statements[0].(*syntax.TargetIncrement).Value); got != text {
			t.Errorf("%s is printed as %s", text, got)
		}
	}
}
