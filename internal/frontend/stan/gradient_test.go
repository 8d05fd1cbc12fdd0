package stan

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

// TestWhileGradient checks that a loop of unknown length is refused, by its own line, only if the gradient needs it.
func TestWhileGradient(t *testing.T) {
	const text = `parameters { real<lower=0> a; }
model {
  real root = 1; real other = a; int n = 0;
  while (n < a) n += 1;
  while (abs(root * root - a) > 1e-10) root = (root + a / root) / 2;
  while (other > 1) other /= 2;
  a ~ lognormal(%s, 1);
}`
	densityOf(t, fmt.Sprintf(text, "n"), nil)
	for used, want := range map[string]string{"root + n": "line 5, column 3: the log density depends on this loop", "other": "line 6,"} {
		if _, err := readDensity(fmt.Sprintf(text, used), nil); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", used, err)
		}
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
