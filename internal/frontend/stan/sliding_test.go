package stan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// slidingProgram wraps statements that fill out, or update x, for one of S subjects with n[s] ≤ T rows. The kernel w has L weights.
const slidingProgram = `functions {
  real pressure(vector x, vector w, int t) { int k = min(t, size(w)); return dot_product(x[(t - k + 1):t], tail(w, k)); }
}
data { int S; int T; int L; array[S] int n; matrix[S, T] y; }
parameters { matrix[T, S] z; matrix[L, S] u; vector[L] shared; }
model { matrix[T, S] all = z;
  for (s in 1:S) { vector[T] x = z[:, s]; vector[L] w = u[:, s] / 4; vector[T] out = rep_vector(0, T);
    %s
    target += sin(out + x); }
  target += sin(all); }`

// slidingForms are sliding dot products.
var slidingForms = map[string]string{
	"delay":          `for (t in 1:T) out[t] = pressure(x, w, t);`,
	"growing":        `for (t in 1:n[s]) out[t] = dot_product(head(x, t - 1), tail(y[s], t - 1));`,
	"full windows":   `for (t in max(L, 1):T) out[t] = x[(t - L + 1):t]' * shared;`,
	"reversed":       `for (t in 1:T) out[t] = sum(head(w, min(t, L)) .* reverse(z[max(1, t - L + 1):t, s]));`,
	"leads":          `for (t in 1:n[s]) for (l in 1:min(L, n[s] - t)) out[t] += x[t + l] * y[s, t] * w[l];`,
	"guarded":        `for (t in 1:T) for (l in 1:L) { if (t - l > 0) out[t] = out[t] + w[l] * x[t - l]; }`,
	"guarded below":  `for (t in 1:T) for (j in 1:t) if (t - j + 1 <= L) out[t] += x[j] * shared[t - j + 1];`,
	"filled earlier": `for (t in 1:T) { x[t] = cos(x[t]); out[t] = pressure(x, w, t); }`,
	"renewal":        `for (t in 2:n[s]) x[t] += tanh(pressure(x, w, t - 1));`,
	"current value":  `for (t in 1:T) x[t] = sin(pressure(x, shared, t) / 4);`,
	"sum in place":   `for (t in 1:T) for (l in 1:min(t - 1, L)) x[t] += 0.3 * x[t - l] * w[l];`,
	"backwards":      `for (k in 1:T) { int t = T + 1 - k; x[t] += tanh(tail(x, k - 1)' * to_vector(y[s, 1:(k - 1)]) / 9); }`,
	"revised past":   `for (t in 3:T) { x[t] = sin(pressure(x, w, t - 1)); if (x[t] > 0) x[t - 2] *= 0.5; }`,
	"columns": `for (t in 2:n[s]) { all[t, s] += tanh(dot_product(sub_col(all, 1, s, t - 1), tail(y[s], t - 1)) / 9);
    out[t] = pressure(all[:, s], w, t); } for (t in 1:T) x[t] = pressure(col(all, s), shared, t);`,
	"unassigned future": `vector[n[s]] v; for (t in 1:n[s]) v[t] = x[t] + tanh(pressure(v, w, t - 1));
    for (t in 1:n[s]) out[t] = pressure(v, w, t);`,
	"unread weights": `vector[T + 2] v = append_row([not_a_number(), positive_infinity()]', z[:, s] / 9);
    for (t in 1:T) x[t] = sin(pressure(x, v, t)); for (t in 1:T) out[t] = pressure(x, v, t);`,
	"unused overflow": `vector[T + 2] v = append_row(x, [positive_infinity(), not_a_number()]'); vector[T + 2] e;
    vector[T + 2] r = reverse(v); for (t in 1:(T + 2)) e[t] = pressure(v, r, t);
    out = head(e, T); target += is_nan(e[T + 1] - e[T + 1]);`,
}

// nearlySlidingForms resemble them, but are no convolutions, or need the order of their terms.
var nearlySlidingForms = map[string]string{
	"own element":     `for (t in 1:T) for (j in max(1, t - L + 1):t) x[t] += 0.3 * x[j] * w[t - j + 1];`,
	"no shift":        `for (t in 1:T) out[t] = dot_product(head(x, t), head(y[s], t));`,
	"uneven lengths":  `for (t in 1:T) { int k = min(t, max(0, L - t % 3)); out[t] = dot_product(x[(t - k + 1):t], tail(w, k)); }`,
	"changing kernel": `for (t in 1:T) { w *= 0.9; out[t] = pressure(x, w, t); }`,
	"with itself":     `for (t in 2:T) x[t] = sin(dot_product(head(x, t - 1), reverse(head(x, t - 1))) / 9);`,
	"gaps":            `for (t in 1:T) if (y[s, t] > -0.5) x[t] = sin(pressure(x, w, t));`,
	"reads ahead":     `for (t in 1:(T - 1)) { x[t] = cos(x[t]); out[t] = pressure(x, w, t + 1); }`,
	"clears behind":   `for (t in 2:T) { out[t] = pressure(x, w, t); x[t - 1] = 1; }`,
	"other subject":   `for (t in 2:T) all[t, s] = sin(pressure(all[:, 1 + s % S], w, t - 1));`,
}

func slidingData(subjects, rows, lags int) model.Data {
	data := nestData(subjects, rows)
	delete(data, "pick")
	data["L"] = lags
	return data
}

func withMinSliding(size int, f func()) {
	defer func(was int) { minSliding = was }(minSliding)
	minSliding = size
	f()
}

// FuzzSliding compares each form with its unrolled loops. Even the shortest slices take the sliding path.
func FuzzSliding(f *testing.F) {
	for _, size := range [][3]uint8{{3, 19, 5}, {1, 18, 25}, {2, 2, 1}, {1, 1, 2}, {2, 3, 0}} {
		f.Add(size[0], size[1], size[2])
	}
	f.Fuzz(func(t *testing.T, subjects, rows, lags uint8) {
		data := slidingData(max(1, int(subjects%6)), max(1, int(rows%50)), int(lags%60))
		for _, forms := range []map[string]string{slidingForms, nearlySlidingForms} {
			for name, statements := range forms {
				t.Run(name, func(t *testing.T) { compareSliding(t, fmt.Sprintf(slidingProgram, statements), data) })
			}
		}
	})
}

func compareSliding(t *testing.T, text string, data model.Data) {
	defer func() { forceUnroll, forceScan = false, false }()
	forceUnroll = true
	plain := densityOf(t, text, data)
	forceUnroll = false
	withMinSliding(1, func() {
		compare(t, densityOf(t, text, data), plain)
		forceScan = true
		compare(t, densityOf(t, text, data), plain)
	})
}

// TestSlidingIsFound checks that no form has a table of indices or data with an entry for each term.
func TestSlidingIsFound(t *testing.T) {
	const subjects, rows, lags = 3, 60, 30
	for name, statements := range slidingForms {
		for _, column := range densityOf(t, fmt.Sprintf(slidingProgram, statements), slidingData(subjects, rows, lags)).columns {
			if size := len(column.Bits); size > 4*subjects*rows {
				t.Errorf("%s: a table has %d entries", name, size)
			}
		}
	}
}

// TestSlidingOutOfRange checks that padding does not hide an invalid index.
func TestSlidingOutOfRange(t *testing.T) {
	for _, statements := range []string{
		`for (t in 1:T) for (l in 1:min(t, L)) out[t] += w[l] * x[t - l];`,
		`for (t in 2:T) x[t] = dot_product(head(x, t - 1), tail(w, t - 1));`,
	} {
		_, err := readDensity(fmt.Sprintf(slidingProgram, statements), slidingData(1, 40, 20))
		if err == nil || !strings.Contains(err.Error(), "out of range") {
			t.Errorf("%s: got %v", statements, err)
		}
	}
}
