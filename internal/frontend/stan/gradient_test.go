package stan

import (
	"fmt"
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// TestWhileGradient checks loops whose lengths depend on parameters against closed forms.
func TestWhileGradient(t *testing.T) {
	const text = `functions { real root(real a) { real x = 1; while (1) { x = (x + a / x) / 2; if (abs(x * x - a) < 1e-15 * a) return x; } } }
parameters { vector<lower=0>[3] a; } model { %s }`
	for got, want := range map[string]string{
		"real x = 1; while (abs(x * x - a[1]) > 1e-15 * a[1]) x = (x + a[1] / x) / 2; target += x;": "target += sqrt(a[1]);",
		"for (i in 1:3) 1.5 ~ normal(root(a[i]), 0.1);":                                             "1.5 ~ normal(sqrt(a), 0.1);",
		"real x = 1; for (i in 1:20) x = root(x + a[1]); target += x;":                              "real x = 1; for (i in 1:20) x = sqrt(x + a[1]); target += x;",
		"real x = 1; int n = 0; while (x > 1e-18) { target += x; n += 1; x *= a[2] / n; }":          "target += exp(a[2]);",
	} {
		t.Run(got, func(t *testing.T) {
			compare(t, densityOf(t, fmt.Sprintf(text, got), nil), densityOf(t, fmt.Sprintf(text, want), nil))
		})
	}
}

// TestDataMatrix checks functions of a matrix of data and a parameter against their closed forms.
func TestDataMatrix(t *testing.T) {
	const text = `transformed data { matrix[2, 2] A = [[2, 1], [0, 4]]; matrix[2, 2] B = [[0.5, -0.125], [0, 0.25]]; }
parameters { vector[2] x; } model { %s }`
	for got, want := range map[string]string{
		`A \ x ~ std_normal();`:                                        "B * x ~ std_normal();",
		"x' / A ~ std_normal();":                                       "x' * B ~ std_normal();",
		"mdivide_left(A, x) ~ std_normal();":                           "B * x ~ std_normal();",
		"target += square(mdivide_right(x * x', A));":                  "target += square(x * x' * B);",
		`for (i in 1:3) A \ (i * x) ~ std_normal();`:                   "for (i in 1:3) i * B * x ~ std_normal();",
		`for (i in 1:3) (i * A) \ x ~ std_normal();`:                   "for (i in 1:3) B * x / i ~ std_normal();",
		`vector[2] y = x; for (i in 1:20) y = A \ y + x; target += y;`: "vector[2] y = x; for (i in 1:20) y = B * y + x; target += y;",
		"target += matrix_exp_multiply(A, x * x');":                    "target += matrix_exp(A) * x * x';",
		"target += scale_matrix_exp_multiply(0.5, A, x * x');":         "target += matrix_exp(A / 2) * x * x';",
	} {
		t.Run(got, func(t *testing.T) {
			compare(t, densityOf(t, fmt.Sprintf(text, got), nil), densityOf(t, fmt.Sprintf(text, want), nil))
		})
	}
}

// TestVariableNamedLikeFunction checks that a variable doesn't hide the function of the same name.
func TestVariableNamedLikeFunction(t *testing.T) {
	d := densityOf(t, `functions { real basis(real x) { return 2 * x; } real twice(real basis) { return basis(basis) + basis; } }
parameters { real twice; } model { target += twice(basis(twice)); }`, nil)
	if value, gradient := d.at(t, []float64{0.5}); math.Abs(value-3) > 1e-15 || gradient[0] != 6 {
		t.Errorf("got %v and %v, want 3 and 6", value, gradient)
	}
}

// TestRootsOfZero checks Stan's convention that a root has no derivative at 0.
func TestRootsOfZero(t *testing.T) {
	const text = `transformed data { vector[2] dose = [0, 2]'; }
parameters { real<lower=0> a; real<lower=0, upper=1> hill; } model { target += %s; }`
	for got, want := range map[string]string{
		"sqrt(hill * exp(-1e5 * a * dose))": "sqrt(hill)", // as in brms's approximate Gaussian processes
		"sqrt(log1p(a * dose))":             "sqrt(log1p(a * 2))",
		"(a * dose) .^ 0.5":                 "sqrt(a * 2)",
		"pow(exp(-1e5 * a * dose), 0.3)":    "1",
		"pow(log1p(dose / a), hill)":        "pow(log1p(2 / a), hill)",
		"sqrt(fmax(0, -a))":                 "0",
	} {
		t.Run(got, func(t *testing.T) {
			compare(t, densityOf(t, fmt.Sprintf(text, got), nil), densityOf(t, fmt.Sprintf(text, want), nil))
		})
	}
}

// TestSolveKeepsSufficientStatistics checks that the derivative rule of a solve doesn't prevent the reduction of rows.
func TestSolveKeepsSufficientStatistics(t *testing.T) {
	p := orPanic(Read(`data { vector[1000] y; } parameters { matrix[2, 2] A; vector[2] b; }
model { y ~ normal(sum(A \ b), 1); }`, nil))
	y := make([]float64, 1000)
	for i := range y {
		y[i] = math.Sin(float64(i))
	}
	m := orPanic(p.Function().New(model.F64, "m", model.Data{"y": y}))
	if r := orPanic(m.Reduce(orPanic(model.Compile(m, model.Options{})))); len(r.Sums) == 0 {
		t.Error("the gradient reads all rows")
	}
}
