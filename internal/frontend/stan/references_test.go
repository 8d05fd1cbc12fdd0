package stan

import (
	"fmt"
	"strings"
	"testing"
)

// TestArgumentsAreNotCopied checks that a function which indexes its argument costs no more than the index would.
func TestArgumentsAreNotCopied(t *testing.T) {
	const subjects, rows = 3, 300
	for _, name := range []string{"coupled nodes", "histories as arguments", "parts of rows"} {
		f := densityOf(t, fmt.Sprintf(nestProgram, nests[name]), nestData(subjects, rows)).f
		if _, largest := instructions(f.Body); largest > 10*subjects*rows {
			t.Errorf("%s: a value has %d elements", name, largest)
		}
	}
}

// TestIndexErrorsInLongLoops checks that the error has the index and its line, however long the loop is.
func TestIndexErrorsInLongLoops(t *testing.T) {
	const text = `functions { real at(row_vector x, int t) { return t > 0 ? x[t] : 0; } }
transformed data { int T = %d; vector[T] y = linspaced_vector(T, 0, 1); } parameters { real a; } model { real x = a; %s target += x; }`
	for loop, line := range map[string]int{
		"for (t in 1:T)\n y[t + 1] ~ normal(x, 1);":                                 3,
		"for (t in 1:T)\n x = sin(x + sum(y[t:(t + 1)]));":                          3,
		"for (t in 1:T) for (q in 1:min(t, 3))\n x = sin(x + y[t + q]);":            3,
		"for (s in 1:20) for (t in 1:T) if (s > 9)\n x = sin(x + y[t + 1]);":        3,
		"int t = 0; while (1) { t += 1; if (t > T + 1) break;\n x *= y[t]; }":       3,
		"for (s in 1:20) { vector[T + s - 1] v; for (t in 1:(T + 1))\n v[t] = x; }": 3,
		"matrix[T, 2] v; for (t in 1:T)\n v[t, 1] = x + at(v[t + 1], 0);":           3,
		"matrix[2, T] v; for (t in 1:T)\n v[1, t] = x + at(v[2], t + 1);":           1,
	} {
		for _, n := range []int{2, 30, 5000} {
			_, err := readDensity(fmt.Sprintf(text, n, loop), nil)
			got := fmt.Sprint(err)
			if !strings.Contains(got, fmt.Sprintf("line %d,", line)) || !strings.Contains(got, fmt.Sprintf(": the index %d is out of range", n+1)) {
				t.Errorf("%q with T = %d: %v", loop, n, err)
			}
		}
	}
}

// TestUnreachedIndex checks that an invalid index is no error if the parameters decide whether an inner loop reaches it.
func TestUnreachedIndex(t *testing.T) {
	const loops = `for (s in 1:S) { real x = a[s];
  for (t in 1:T) { x = sin(x + y[s, t]); if (x > 2) x += y[s + 1, t]; } target += x; }`
	text, data := fmt.Sprintf(nestProgram, loops), nestData(120, 20)
	d := densityOf(t, text, data)
	q := make([]float64, d.dim)
	if got, _ := d.at(t, q); !close(got, evaluateSequentially(t, text, data, q)) {
		t.Errorf("log density %v", got)
	}
}
