package stan

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// withEagerBuckets runs f while nests are bucketed or coalesced for any saving.
func withEagerBuckets(f func()) {
	gain, saving, padding := minBucketGain, minBucketSaving, minCoalescedPadding
	defer func() { minBucketGain, minBucketSaving, minCoalescedPadding = gain, saving, padding }()
	minBucketGain, minBucketSaving, minCoalescedPadding = 1, 1, 1
	f()
}

// panelProgram has a recursion over the rows of each subject. Its blanks are statements before and after that.
const panelProgram = `data { int S; array[S] int n; vector[sum(n)] y; vector[sum(n)] w; }
parameters { vector[S] a; }
model { int at = 0; vector[S] v = a; real c = 0.5; vector[3] scratch = [1, 2, 3]';
  for (s in 1:S) { real x = a[s]; vector[n[s]] path; %s
    for (t in 1:rows(path)) { y[at + t] ~ normal(x, 1); x = 0.5 * sin(x) + 0.3 * y[at + t]; path[t] = x; }
    w[(at + 1):(at + n[s])] ~ normal(path, 2);
    at += n[s]; %s }
  target += sin(c) + at + sum(sin(cumulative_sum(v))) + [1, 2, 3] * scratch; }`

func panelData(n []int) model.Data {
	var y, w []float64
	for _, rows := range n {
		for range rows {
			x := float64(len(y))
			y, w = append(y, math.Sin(x*x)), append(w, math.Cos(x))
		}
	}
	return model.Data{"S": len(n), "n": n, "y": y, "w": w}
}

// skewedLengths has long subjects at 3 and 8, which run first if the loop is reordered.
var skewedLengths = []int{2, 0, 40, 1, 2, 2, 1, 40, 2, 2, 1, 2, 2, 1, 2, 2, 1}

// TestBucketsKeepDependences checks each kind of dependence between subjects against the sequential evaluation.
func TestBucketsKeepDependences(t *testing.T) {
	for name, blanks := range map[string][2]string{
		"none":                   {"", "v[s] = x;"},
		"short loop":             {"for (k in 1:3) scratch[k] = k * x;", "for (k in 1:3) v[s] += scratch[k] * x;"},
		"sum":                    {"", "c += x;"},
		"scratch":                {"c = x; if (s < 9) scratch[1 + s % 3] = x;", "target += c * x;"},
		"read after write":       {"if (s == 8) x += c;", "if (s == 1) c = x;"},
		"write after read":       {"if (s == 1) x += c;", "if (s == 8) c = x;"},
		"read of a late write":   {"if (s == 9) x += c;", "if (s == 1 || s == 8) c = x;"},
		"read before a sum":      {"if (s == 1) x += c;", "if (s == 8) c += x;"},
		"write before a sum":     {"if (s == 1) c = x;", "if (s == 8) c += x;"},
		"sum before a write":     {"if (s == 1) c += x;", "if (s == 8) c = x;"},
		"index from a parameter": {"", "v[x > 0 ? 1 : 2] = x; if (s > 7) break;"},
		"exit on a parameter":    {"", "if (x + s > 5.5) break;"},
	} {
		t.Run(name, func(t *testing.T) {
			withEagerBuckets(func() {
				compareStrategies(t, fmt.Sprintf(panelProgram, blanks[0], blanks[1]), panelData(skewedLengths))
			})
		})
	}
}

// TestBucketsKeepOrder checks that sites and printed lines are in the order of the loop. A site has the name of a data
// variable only if it has all its elements in order.
func TestBucketsKeepOrder(t *testing.T) {
	text, data := fmt.Sprintf(panelProgram, `print(s);`, `print(x); if (x + s > 9.5) reject("at ", s);`), panelData(skewedLengths)
	position := make([]float64, len(skewedLengths))
	want := printedAt(t, text, data, position...)
	withEagerBuckets(func() {
		if got := printedAt(t, text, data, position...); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		m, d := debuggerOf(t, text, data)
		if loops := d.Loops(); !strings.Contains(loops[0], "bucketed") {
			t.Fatal(loops)
		}
		b, err := model.Compile(m, model.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"y", "w"} {
			if site := b.Manifest.Site(name); site == nil || !slices.Equal(site.Shape, []int{len(data["y"].([]float64))}) {
				t.Errorf("site %s is %+v", name, site)
			}
		}
	})
}

// TestSkewedPanel checks that lengths which follow Zipf's law give a program of bounded size, with little padding.
func TestSkewedPanel(t *testing.T) {
	text := fmt.Sprintf(panelProgram, "c = x;", "v[s] = c * x;")
	one, _ := instructions(densityOf(t, text, panelData([]int{18, 19, 20})).f.Body)
	n := make([]int, 5000)
	for s := range n {
		n[s*7%len(n)] = len(n) / (s + 1)
	}
	data := panelData(n)
	count, largest := instructions(densityOf(t, text, data).f.Body)
	if rows := len(data["y"].([]float64)); count > maxBuckets*one*5/4 || largest > 2*rows {
		t.Errorf("%d instructions against %d for one bucket, and a value of %d elements for %d rows", count, one, largest, rows)
	}
}

func TestBucketsOf(t *testing.T) {
	for _, c := range []struct {
		lengths []int
		reorder bool
		want    string
	}{
		{[]int{0}, true, "[]"},
		{[]int{9000, 1}, true, "[]"},
		{[]int{1, 1, 90, 1, 1, 1, 1, 1}, true, "[]"},
		{[]int{1, 1, 9000, 0, 1, 1, 1, 1}, true, "[[2] [0 1 3 4 5 6 7]]"},
		{[]int{1, 1, 9000, 0, 1, 1, 1, 1}, false, "[[0 1] [2] [3 4 5 6 7]]"},
	} {
		if got := fmt.Sprint(bucketsOf(c.lengths, 1, c.reorder, maxBuckets)); got != c.want {
			t.Errorf("%v: got %s, want %s", c.lengths, got, c.want)
		}
	}
}

// TestManyMatrixOrders checks filters whose matrices have more orders than maxSelectedClasses, for one series and for
// several. With 40 orders the program must not grow with the steps.
func TestManyMatrixOrders(t *testing.T) {
	program := func(orders int) string {
		return fmt.Sprintf(nestProgram, fmt.Sprintf(`for (s in 1:S) { real x = a[s]; vector[T] path = z[2]'; int at = 0; real sum = 0;
  for (t in 1:n[s]) { int k = (s + t) %% %d; at += k; if (k == 0) continue;
    matrix[k, k] F = add_diag(tcrossprod(z[1:2, 1:k]'), 1 + square(x)); y[s, 1:k] ~ multi_normal(rep_vector(z[3, t], k), F);
    x = 0.5 * sin(x + 0.1 * trace(F) + at); if (k > 2) path[t] = x; if (k == 1) sum += x; } target += sin(path + sum + at); }`, orders+1))
	}
	for _, subjects := range []int{1, 3} {
		compareStrategies(t, program(5), nestData(subjects, 40))
	}
	few, _ := instructions(densityOf(t, program(40), nestData(1, 200)).f.Body)
	if many, _ := instructions(densityOf(t, program(40), nestData(1, 600)).f.Body); many > few*5/4 {
		t.Errorf("%d instructions for 200 steps, and %d for 600", few, many)
	}
}

// TestRaggedColumnsAreChecked checks that an index into the padding of a later dimension is an error.
func TestRaggedColumnsAreChecked(t *testing.T) {
	_, err := readDensity(fmt.Sprintf(nestProgram, `for (s in 1:S) { matrix[2, n[s]] g = rep_matrix(a[s], 2, n[s]);
  for (t in 2:n[s]) g[1, t] = sin(g[1, t - 1]); target += g[2, T]; }`), nestData(4, 30))
	if err == nil || !strings.Contains(err.Error(), "the index 30 is out of range") {
		t.Error(err)
	}
}

// TestCoalescedNest checks a recursion that runs through periods of different lengths, one of them empty.
func TestCoalescedNest(t *testing.T) {
	const text = `data { int S; array[S] int n; vector[sum(n)] y; vector[sum(n)] w; } parameters { vector[S] a; }
model { int at = 0; real x = 0.1; vector[S] v = a;
  for (s in 0:(S - 1)) { int from = at + 1; real start = x; vector[2] q; target += is_nan(q[1]); q = [a[s + 1], x]';
    for (t in from:(from + n[s + 1] - 1)) { y[t] ~ normal(x + q[1 + t %% 2], 1); at += 1; %s x = 0.5 * sin(x + start + t - from); }
    %s }
  target += x + at + sin(cumulative_sum(v)); }`
	for blanks, coalesced := range map[[2]string]bool{
		{"q[2] += 0.1 * x;", "real end = x + q[2]; v[s + 1] = end; x *= 0.9;"}: true,
		{"if (y[t] > 0) continue;", ""}:                                        true,
		{"if (y[t] > 0) continue;", "x *= 0.9;"}:                               false,
		{"if (t % 37 == 0) break;", ""}:                                        false,
		{"", "target += x * sin(w);"}:                                          false,
	} {
		withEagerBuckets(func() {
			text, data := fmt.Sprintf(text, blanks[0], blanks[1]), panelData(skewedLengths)
			compareStrategies(t, text, data)
			if _, d := debuggerOf(t, text, data); strings.Contains(fmt.Sprint(d.Loops()), "coalesced") != coalesced {
				t.Errorf("%q: %q", blanks, d.Loops())
			}
		})
	}
}

// TestCoalescingKeepsScopes checks a loop body that declares a variable with the name of one in an earlier block.
func TestCoalescingKeepsScopes(t *testing.T) {
	compareStrategies(t, `data { int S; array[S] int n; vector[sum(n)] y; vector[sum(n)] w; } parameters { vector[S] a; }
model { int at = 0; real x = 0.1;
  for (s in 1:S) { { vector[2] q = [x, a[s]]'; x = q[1] * q[2]; } real q = sin(x);
    for (t in 1:n[s]) { at += 1; y[at] ~ normal(x, 1); x = 0.5 * sin(x + q); }
    real t = cos(x); x *= t; } }`, panelData(skewedLengths))
}

// TestBucketsCheckSizes checks arguments whose sizes are equal among the iterations of each bucket, but not to each
// other. The errors of the two buckets cancel in the total.
func TestBucketsCheckSizes(t *testing.T) {
	const text = `data { int S; array[S] int n; vector[sum(n)] y; vector[sum(n)] w; } parameters { vector[S] a; }
model { for (s in 1:S) { real x = a[s]; for (t in 1:n[s]) x = sin(x + y[t]);
  w[1:n[s]] ~ normal(x * y[1:(%s)], 1); } }`
	for _, size := range []string{"n[s] > 9 ? 34 : 3", "n[s] > 9 ? 40 : 1", "n[s] + 1", "1"} {
		withEagerBuckets(func() {
			_, err := readDensity(fmt.Sprintf(text, size), panelData([]int{2, 2, 40, 2, 2, 2, 2}))
			if err == nil || !strings.Contains(err.Error(), "line 3") || !strings.Contains(err.Error(), "size") {
				t.Errorf("%s: %v", size, err)
			}
		})
	}
}
