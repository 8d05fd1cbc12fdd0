package stan

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// compareWithoutMemo checks that values.Memo changes neither a program nor its tables.
func compareWithoutMemo(t *testing.T, with density, text string, data model.Data) {
	t.Helper()
	withoutMemo = true
	defer func() { withoutMemo = false }()
	without := densityOf(t, text, data)
	if with.f.String() != without.f.String() || !reflect.DeepEqual(with.columns, without.columns) {
		t.Error("the program or its tables differ from those traced without the memo")
	}
}

// allocated returns the bytes that f allocates, which measure its work on arrays without a clock.
func allocated(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

// TestWorkPerIteration checks that tracing builds a few tables for the iterations of a nest, however long its body is.
func TestWorkPerIteration(t *testing.T) {
	perIteration := func(statements int) int {
		text := fmt.Sprintf(nestProgram, `for (s in 1:S) { vector[2] q = [0, 0]'; int other; for (t in 1:n[s]) {
			other = 3 - pick[s, t]; pick[s, t] ~ categorical_logit(q);`+
			strings.Repeat("if (y[s, t] > 0) q[pick[s, t]] += a[s] * (y[s, t] - q[other]);", statements)+"} }")
		text = text[strings.Index(text, "data {"):] // the functions call target(), which disables the stage cache
		work := func(rows int) int {
			data := nestData(20, rows)
			return allocated(func() { densityOf(t, text, data) })
		}
		return (work(1100) - work(100)) / (20 * 1000)
	}
	const tables = 100 // of 8 bytes per iteration, with the copies of the data
	if short, long := perIteration(1), perIteration(10); short > 8*tables || long > short*5/4 {
		t.Errorf("%d bytes per iteration for one statement, and %d for ten", short, long)
	}
}

// TestLargeState checks that the analysis of a recursion does not list every element of its state for every step.
func TestLargeState(t *testing.T) {
	const size, steps = 1000, 5000
	text := fmt.Sprintf(`parameters { real a; } model { vector[%d] x = rep_vector(a, %[1]d);
		for (t in 1:%d) x = 0.5 * x + a; target += x; }`, size, steps)
	var d density
	if bytes := allocated(func() { d = densityOf(t, text, nil) }); bytes > 8*size*steps {
		t.Errorf("tracing allocates %d bytes", bytes)
	}
	if value, gradient := d.at(t, []float64{3}); !close(value, 6*size) || !close(gradient[0], 2*size) { // x tends to 2a
		t.Errorf("log density %v and gradient %v", value, gradient)
	}
}

// TestUnrolledRecursions checks programs with 2⁴⁰ paths from a parameter to the log density, which no pass may follow.
func TestUnrolledRecursions(t *testing.T) {
	for _, c := range []struct{ first, step, use string }{
		{"inv_logit(z)", "x = 2.9 * x .* (1 - x);", "x[{3, 1}]"},
		{"exp(z)", "if (z[1] > 0) x = 0.9 * x;", "log(x)"},
		{"inv_logit(z)", "if (z[1] > 0) x = reverse(x);", "bernoulli_lpmf(1 | x)"},
		{"exp(z)", "x = append_row(x[3:6], x[1:2]);", "log(x)"},
		{"-exp(z - 30)", "x = x + x;", "log(1 - exp(x))"},
		{"square(z)", "if (z[1] > 0) x += 0.1;", "gamma_lpdf(x | x, 2)"},
	} {
		text := fmt.Sprintf("parameters { vector[6] z; } model { vector[6] x = %s; %s target += %s; }", c.first, strings.Repeat(c.step, 40), c.use)
		t.Run(c.step, func(t *testing.T) { compareStrategies(t, text, nil) })
	}
}

// TestLateDependence checks loops whose first iterations, on which vectorization is tried, differ from the others.
func TestLateDependence(t *testing.T) {
	for _, body := range []string{
		"x[t] = sin(z[1, t] + (t > 30 ? x[t - 1] : 0));",
		"x[t] = sin(z[1, t] + (t == 2 ? x[t - 1] : 0));",
		"if (t < 30) u = z[1, t]; x[t] = u * z[2, t];",
		"u += z[1, t]; if (t == 35) x[t] = u;",
		"x[t] = u; if (t == 20) u = z[1, t];",
	} {
		text := fmt.Sprintf(nestProgram, "row_vector[T] x = z[3]; real u = 1; for (t in 1:T) { "+body+" } target += sin(x + u);")
		t.Run(body, func(t *testing.T) { compareStrategies(t, text, nestData(1, 40)) })
	}
}

// TestDataNests compares nests in transformed data with their sequential evaluation, and their work with its work.
func TestDataNests(t *testing.T) {
	for body, vectorized := range map[string]bool{
		"if (k <= i + j) d[i, j, k] = i * j - k; else d[i, j, k] = 0;": true,
		"d[i, j, k] = k > 1 ? d[i, j, k - 1] + i : j;":                 false,
		"d[i, j, k] = i > 1 ? d[i - 1, j, k] + k : j;":                 false,
		"d[i, j, k] = sum(rep_array(i + k, 2100));":                    false, // too large
		"d[i, j, k] = j + k == 2 ? normal_rng(0, 1) : 0;":              false,
	} {
		p, err := Read("transformed data { array[10, 20, 10] real d; for (i in 1:10) for (j in 1:20) for (k in 1:10) "+body+"}", nil)
		if err != nil {
			t.Fatal(err)
		}
		run := func(unroll bool) (d []float64, work int) {
			forceUnroll = unroll
			defer func() { forceUnroll = false }()
			work = allocated(func() {
				b, err := p.with(nil)
				if err != nil {
					t.Fatal(err)
				}
				d = b.known["d"].Numbers
			})
			return d, work
		}
		got, work := run(false)
		if want, plain := run(true); !slices.Equal(got, want) || vectorized && work > plain/4 {
			t.Errorf("%s: equal results: %v; %d bytes, and %d sequentially", body, slices.Equal(got, want), work, plain)
		}
	}
}
