package stan

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

const withLatent = `
functions {
  real joined(vector x, real y) { return normal_lpdf(y | x[1] - 2 * x[2], 0.5) + normal_lpdf(1 | x[3] + x[4], 2); }
  matrix scaled(real scale) { return scale * add_diag(rep_matrix(1, 4, 4), 1); }
  vector circle(real t, vector y, vector slope, real rate) { return [slope[1] + rate * y[1], dot_self(y) - 1]'; }
}
parameters { real a, b; }
`

// TestIdentities checks, against equivalent expressions, the functions for which CmdStan fails as a reference.
func TestIdentities(t *testing.T) {
	const z = "complex_matrix[3, 2] z = [[a, 1i], [2 + b * 1i, -1], [0.5i, a * b]]; "
	for name, c := range map[string][2]string{
		"Laplace's approximation of normal rows is exact": {
			"target += laplace_marginal_tol(joined, (a,), 2, scaled, (exp(b),), generate_laplace_options(4));",
			"target += multi_normal_lpdf([a, 1] | [0, 0], add_diag(exp(b) * [[6, -2], [-2, 6]], [0.25, 4]));",
		},
		"a complex matrix is the product of its singular parts": {
			z + "tuple(complex_matrix[3, 2], vector[2], complex_matrix[2, 2]) p = svd(z); target += abs(sum(diag_post_multiply(p.1, p.2) * conj(p.3')) + sum(conj(p.1') * p.1));",
			z + "target += abs(sum(z) + 2);",
		},
		"a distribution function is a sum of probabilities": {
			"target += beta_neg_binomial_lcdf(1 | exp(a), exp(b), 2) + 2 * beta_neg_binomial_lccdf(0 | exp(a), exp(b), 2);",
			"real none = beta_neg_binomial_lpmf(0 | exp(a), exp(b), 2); target += log_sum_exp(none, beta_neg_binomial_lpmf(1 | exp(a), exp(b), 2)) + 2 * log1m_exp(none);",
		},
		"ints are divided as ints":              {"target += a * (7 ./ 2) + b * elt_divide(7, 2) + rising_factorial(2, 3) / 5 * a;", "target += 7 * a + 3 * b;"},
		"ints go with the elements of a vector": {"target += ldexp([a, b]', {1, 3}) + divide(1, [2, 4]');", "target += 2 * a + 8 * b + 0.75;"},
		"arrays of any depth":                   {"target += simplex_constrain({{[a]', [b]'}})[1, 2, 1] + to_array_1d({{{{a, b}}}})[2];", "target += simplex_constrain([b]')[1] + b;"},
		"singular values are roots of eigenvalues": {
			z + "target += singular_values(z')[1];", z + "target += sqrt(get_real(eigenvalues_sym(conj(z') * z)[2]));",
		},
		"a cyclic matrix has eigenvalues on a circle": {
			"target += sum(abs(eigenvalues([[0, exp(a), 0], [0, 0, exp(b)], [1, 0, 0]])));", "target += 3 * exp((a + b) / 3);",
		},
		"a triangular matrix has its eigenvalues along its diagonal, the largest first": {
			"target += get_real(eigenvalues([[a, 1, 2], [0, 9 + b, 3], [0, 0, -5]])[1]);", "target += 9 + b;",
		},
	} {
		t.Run(name, func(t *testing.T) {
			compare(t, densityOf(t, withLatent+"model {"+c[0]+"}", model.Data{}), densityOf(t, withLatent+"model {"+c[1]+"}", model.Data{}))
		})
	}
}

// TestCurvedConstraint checks the derivatives of a DAE with a nonlinear algebraic equation.
func TestCurvedConstraint(t *testing.T) {
	d := densityOf(t, withLatent+"model { target += dae_tol(circle, [0.6, 0.8]', [-0.6 * a, 0.45 * a]', 0, {1.0}, 1e-7, 1e-7, 1000, a)[1, 2]; }", model.Data{})
	log, gradient := d.at(t, []float64{0.7, 0})
	x := 0.6 * math.Exp(-0.7)
	if y := math.Sqrt(1 - x*x); math.Abs(log-y) > 1e-5 || math.Abs(gradient[0]-x*x/y) > 1e-5 {
		t.Errorf("%v with the derivative %v, want %v and %v", log, gradient[0], y, x*x/y)
	}
}

// TestLatentDraws observes x[1] - 2·x[2] as 0 ± 0.5 and x[3] + x[4] as 1 ± 2, and checks the second sum against its
// exact normal posterior.
func TestLatentDraws(t *testing.T) {
	const draws = 400
	mean, square := 0.0, 0.0
	for _, x := range predicted(t, withLatent+"generated quantities { real both = sum(laplace_latent_rng(joined, (a,), 2, scaled, (1.0,))[3:4]); }", draws)["both"] {
		mean, square = mean+x/draws, square+x*x/draws
	}
	const before = 6 - 4/6.25
	want, variance := before/(before+4), 4*before/(before+4)
	if math.Abs(mean-want) > 4*math.Sqrt(variance/draws) || math.Abs((square-mean*mean)/variance-1) > 4*math.Sqrt(2.0/draws) {
		t.Errorf("mean %v and variance %v, want %v and %v", mean, square-mean*mean, want, variance)
	}
}

// TestFiniteColumns checks that data may be infinite, and that columns that aren't are marked as finite for the
// gradient.
func TestFiniteColumns(t *testing.T) {
	const text = "data { matrix[3, 3] X; vector[9] top; } parameters { vector[3] b; } model { target += -log1p_exp(X * b) - sum(fmin(top, b[1])); }"
	x, top := [][]float64{{1, 2, 3}, {4, 5, 6}, {7, 8, 9}}, []float64{math.Inf(1), 1, 2, 3, 4, 5, 6, 7, 8}
	d := densityOf(t, text, model.Data{"X": x, "top": top})
	for _, p := range d.f.In {
		if want := p.Name != "data:top"; p.Finite != want {
			t.Errorf("%s is finite: %v, want %v", p.Name, p.Finite, want)
		}
	}
}
