package stan

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// nestProgram wraps the statements of a model block. S subjects have up to T rows each.
const nestProgram = `functions {
  vector decay(real t, vector y, real rate) { return [-rate * y[1], rate * y[1] - y[2] / (1 + square(y[2]))]'; }
  real between_rng(real low, real mu) { while (1) { real x = normal_rng(mu, 1); if (x > low) return x; } }
  vector shard(vector all, vector own, array[] real x, array[] int n) { return [normal_lpdf(x[1:n[1]] | own[1], exp(all[1])), own[1]]'; }
  int first_of(array[] int x) { for (k in 1:size(x)) if (x[k] == 2) return k; return 0; }
  tuple(int, vector) passage(real x, row_vector e) { real at = x;
    for (t in 1:size(e)) { at += e[t]; if (at > 1) return (t, [at, x]'); } return (0, [x, at]'); }
  void discount_lp(real x) { target += -0.01 * log1p(square(target() + x)); }
  vector until_two(real a, array[] int g, row_vector e) { vector[4] v = rep_vector(a, 4); for (t in 1:size(e)) {
    v = sin(reverse(v) + e[t]); if (g[t] == 2 && t > 1) return v[1:(1 + t %% 2)]; if (t == 3) return v[1:3]; } return v; }
  real previous(row_vector x, int t) { return x[t - 1] + 1.0 / size(x); } real half(array[] real x, int t) { return x[t] / 2; }
  real pull(matrix x, int k, int t) { real f = 0; for (i in 1:rows(x)) f += previous(x[i], t) - x[k, t - 1]; return f; }
  real lagged_lpdf(real y, vector x, int t) { return normal_lupdf(y | x[t], 2); }
}
data { int S; int T; array[S] int n; array[S, T] int pick; matrix[S, T] y; }
transformed data { array[S, T] real rows = to_array_2d(y); } parameters { vector[S] a; matrix[3, T] z; }
model { a ~ std_normal(); to_vector(z) ~ std_normal(); %s }`

// nests are the shapes of loops in widely used programs.
var nests = map[string]string{
	"reinforcement learning": `for (s in 1:S) { vector[2] q = [0, 0]';
    for (t in 1:n[s]) { pick[s, t] ~ categorical_logit(q); q[pick[s, t]] += inv_logit(a[s]) * (y[s, t] - q[pick[s, t]]); } }`,
	"capture-recapture": `real lp = 0; for (s in 1:S) { int first = first_of(pick[s]); vector[T] chi; chi[T] = 1;
    for (k in 1:(T - 1)) chi[T - k] = 0.3 + 0.5 * inv_logit(a[s] + z[1, k]) * chi[T - k + 1];
    if (first > 0) lp += log(chi[first]); } target += lp;`,
	"ragged panel": `int at = 0; vector[sum(n)] all; for (s in 1:S) { real level = a[s];
    for (t in 1:n[s]) { at += 1; level = 0.5 * level + z[2, t]; all[at] = level; } } all ~ student_t(4, 0, 2);`,
	"renewal equation": `matrix[T, S] x; for (s in 1:S) { x[1, s] = a[s];
    for (t in 2:T) x[t, s] = tanh(dot_product(x[1:(t - 1), s], tail(y[s], t - 1))); y[s, 1:n[s]] ~ normal(x[1:n[s], s], 1); }`,
	"walk of vectors": `matrix[3, T] x; x[:, 1] = z[:, 1]; for (t in 2:T) x[:, t] = 0.9 * x[:, t - 1] + z[:, t]; to_vector(x) ~ cauchy(0, 3);`,
	"ratings": `vector[S] r = a; for (t in 1:T) for (s in 1:S) { int other = 1 + (s * t) % S;
    y[s, t] ~ normal(r[s] - r[other], 1); r[s] += 0.1 * tanh(y[s, t] - r[other]); }`,
	"first passage": `for (s in 1:S) { real x = a[s]; for (t in 1:T) { x += z[3, t]; if (x > 1) break; target += -0.1 * square(x); } }`,
	"merge of events": `for (s in 1:S) { int t = 1; real x = a[s];
    while (t <= n[s]) { x = sin(x) + y[s, t]; t += pick[s, t]; } target += -square(x); }`,
	"shards": `array[S] vector[1] own; array[S, 1] int sizes; own[:, 1] = to_array_1d(a); sizes[:, 1] = n;
    target += sin(map_rect(shard, z[:, 1], own, rows, sizes));`,
	"missing-data patterns": `real x = a[1]; for (t in 1:T) { real sum = 0; for (s in 1:S) { int k = 1 + s % 3;
    sum += log_determinant(add_diag(tcrossprod(z[1:k, 1:2]), 1 + square(x + a[s]))); } x = sin(sum / S); } target += x;`,
	"filter with gaps": `for (s in 1:S) { real x = a[s]; for (t in 1:n[s]) { int k = 1 + (s + t) % 3;
    matrix[k, k] F = add_diag(tcrossprod(z[1:k, 1:2]), 1 + square(x)); vector[k] v = z[1:k, t] - x;
    v ~ multi_normal(rep_vector(y[s, t], k), F); x = tanh(sum(F \ v)); } }`,
	"patterns with ragged sums": `vector[S * T] x = to_vector(y); vector[S * T] e = to_vector(a * z[1]); for (s in 1:S) { int k = 1 + s % 3;
    int from = (s - 1) * T + 1; int to = from + s % min(T, 19); x[from:to] -= e[from:to];
    target += log_determinant(add_diag(tcrossprod(z[1:k, 1:2]), 1 + square(a[s]))); } target += sin(x);`,
	"scratch ints": `for (s in 1:S) { vector[2] q = [0, a[s]]'; int other = 7; int sign = 5; for (t in 1:(s == 2 ? 0 : n[s])) {
    other = 3 - pick[s, t]; if (y[s, t] > 0) sign = t; else sign = -other; q[other] = sin(sum(q) + sign); } target += other * q[1] + sign * q[2]; }`,
	"int that may stay": `for (s in 1:S) { real x = a[s]; int seen = 1; int last = 1;
    for (t in 1:n[s]) { if (y[s, t] > 0) seen = t; x = sin(x + z[1, seen]); }
    for (t in 1:n[s]) { if (y[s, t] > 0) continue; last = t; x = sin(x + z[2, last]); } target += x * seen + last; }`,
	"one test in two branches": `for (s in 1:S) { vector[2] q = [a[s], 1]'; row_vector[T] x = z[1]; for (t in 1:T) {
    if (pick[s, t] == 1) { if (y[s, t] ^ 2 > 0.4) { y[s, t] ~ normal(q[1 + t % 2], 1); x[t] = q[1]; } for (k in 1:(t % 3)) q[k] += z[k, t]; }
    else { if (y[s, t] ^ 2 > 0.4) { y[s, t] ~ normal(q[1 + t % 2], 2); x[t] = q[2]; } for (k in 1:(t % 3)) q[k] *= z[k, t]; } } target += sin(x); }`,
	"states in columns": `for (s in 1:S) { matrix[2, n[s]] g = rep_matrix(a[s], 2, n[s]); array[2, n[s]] vector[2] h; h[2, 1] = g[:, 1];
    for (t in 2:cols(g)) { g[:, t] += sin(reverse(col(g, t - 1)) + y[s, t]); h[2, t] = 0.5 * h[2, t - 1] + g[:, t]; }
    y[s, 1:n[s]] ~ normal(g[2], 1); target += sin(h[2, :, 1]); target += 0.01 * num_elements(h) * rows(g) * g[1, n[s]]; }`,
	"ragged functions": `for (s in 1:S) { vector[n[s] + 1] v = append_row(a[s], z[1, 1:n[s]]'); matrix[n[s], 2] r = rep_matrix(a[s], n[s], 2);
    for (t in 1:n[s]) v[t + 1] += sin(v[t] + r[t, 2]); target += dot_product(log_softmax(v), softmax(2 * v));
    target += append_col(1, y[s, 1:n[s]]) * v + sum(append_array({a[s]}, rows[s, 1:n[s]])); }`,
	"covariance of each subject": `for (s in 1:S) { int k = 1 + s % 3; vector[k] x = rep_vector(a[s], k);
    matrix[k, k] F = add_diag(tcrossprod(z[1:k, 1:2]), 1 + square(a[s]));
    for (t in 1:T) { x = sin(F * x + y[s, t]); rep_vector(y[s, t], k) ~ multi_normal(x, F); } }`,
	"shared covariance": `matrix[2, 2] F = add_diag(tcrossprod(z[1:2, 1:2]), 1); for (s in 1:S) { vector[2] x = [a[s], 0]';
    for (t in 1:n[s]) { [y[s, t], 1]' ~ multi_normal(x, F); x = sin(F * x + y[s, t]); } }`,
	"results of different sizes": `for (s in 1:S) { array[T] int g = rep_array(1, T); if (s % 3 < 2) g[min(T, 2 + s % 3)] = 2;
    target += sin(cumulative_sum(until_two(a[s], g, z[1]))); }`,
	"coupled nodes": `matrix[3, T] x = z; for (t in 2:T) for (k in 1:3) x[k, t] += sin(pull(x, k, t));
    for (s in 1:S) for (t in 2:T) y[s, t] ~ normal(previous(x[1 + s % 3], t) + previous(y[s], t), 1);`,
	"histories as arguments": `matrix[T, S] x = y'; for (s in 1:S) { row_vector[n[s]] r; r[1] = a[s]; matrix[2, n[s]] g = rep_matrix(a[s], 2, n[s]);
    for (t in 2:n[s]) { r[t] = sin(previous(r, t)); x[t, s] = r[t]; y[s, t] ~ lagged(x[:, s], t - 1); g[1, t] = r[t]; }
    if (n[s] > 1) target += sin(pull(g, 1, n[s])); }`,
	"parts of rows": `matrix[T, S] x = y'; for (s in 1:S) for (t in 2:n[s])
    x[t, s] = sin(a[s] * col(x, s)[t - 1] + sum(segment(y[s], t - 1, 2)) + x[:, s][1] / rows(x[:, s]) + half(pick[s], t));
    target += sin(x);`,
	"one element or none": `real x = 0; for (t in 1:T) { row_vector[t % 2] r = z[1, 1:(t % 2)]; x = sin(x + sum(r)); } target += x;`,
	"tuple result":        `for (s in 1:S) { tuple(int, vector[2]) r = passage(a[s], z[1]); target += sin(r.1 + r.2[1] * r.2[2]); }`,
	"running target": `for (s in 1:S) for (t in 1:n[s]) {
    if (pick[s, t] == 1) y[s, t] ~ normal(a[s] + 0.1 * sin(0.01 * target()), 1); else discount_lp(z[1, t]); }`,
	"target in patterns": `for (t in 1:T) { for (s in 1:S) { int k = 1 + s % 3;
    target += 0.1 * sin(0.01 * target()) * log_determinant(add_diag(tcrossprod(z[1:k, 1:2]), 1 + square(a[s]))); } }`,
}

// dosing solves an ODE from event to event.
const dosing = `for (s in 1:S) { vector[2] x = [1, 0]'; for (t in 1:n[s]) {
  if (t > 1) x = ode_rk45_tol(decay, x, t - 1, {t}, 1e-10, 1e-10, 200, exp(a[s]))[1];
  if (pick[s, t] == 1) x[1] += 1; else y[s, t] ~ normal(x[2], 1); } }`

// nestData returns data with rows of different lengths.
func nestData(subjects, rows int) model.Data {
	n := make([]int, subjects)
	pick, y := model.Array{Shape: []int{subjects, rows}}, model.Array{Shape: []int{subjects, rows}}
	for s := range n {
		n[s] = rows - s*s%7%rows
		for t := range rows {
			x := math.Sin(float64((s + 3) * (t + 1) * (t + 2)))
			y.F64, pick.I64 = append(y.F64, x), append(pick.I64, int64(1.5+x/2+0.5))
		}
	}
	return model.Data{"S": subjects, "T": rows, "n": n, "pick": pick, "y": y}
}

// instructions counts the instructions of a region, and returns the size of its largest value.
func instructions(r *tensor.Region) (count, largest int) {
	for _, n := range r.Nodes {
		count, largest = count+1, max(largest, tensor.NumElements(n.Shape))
		for _, inner := range n.Regions {
			more, size := instructions(inner)
			count, largest = count+more, max(largest, size)
		}
	}
	return count, largest
}

// TestNestsAreRight compares each nest with its sequential evaluation, also with 0, 1 and 2 subjects or rows.
func TestNestsAreRight(t *testing.T) {
	for name, statements := range nests {
		for _, size := range [][2]int{{3, 18}, {2, 2}, {1, 3}, {0, 2}} {
			if size[0] == 0 && strings.Contains(statements, "a[1]") {
				continue
			}
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				compareStrategies(t, fmt.Sprintf(nestProgram, statements), nestData(size[0], size[1]))
			})
		}
	}
	text, data := fmt.Sprintf(nestProgram, dosing), nestData(3, 3)
	scanned := densityOf(t, text, data)
	forceUnroll = true
	defer func() { forceUnroll = false }()
	compare(t, scanned, densityOf(t, text, data))
}

// TestNestsAreTracedOnce checks that the size of a program does not depend on that of its data, and that its gradient
// stores no copy of a long array for each step.
func TestNestsAreTracedOnce(t *testing.T) {
	check := func(name, statements string) {
		text := fmt.Sprintf(nestProgram, statements)
		few, _ := instructions(densityOf(t, text, nestData(20, 20)).f.Body)
		for _, size := range [][2]int{{200, 20}, {20, 100}} {
			many, largest := instructions(densityOf(t, text, nestData(size[0], size[1])).f.Body)
			if many > few*5/4 {
				t.Errorf("%s: %d instructions for 20 × 20 rows, and %d for %v", name, few, many, size)
			}
			perRow := 10
			if name == "filter with gaps" {
				perRow = 12 // a 3 × 3 matrix and a vector
			}
			if quadratic := name == "renewal equation" || name == "dosing"; !quadratic && largest > perRow*size[0]*size[1] {
				t.Errorf("%s: a value has %d elements for %v rows", name, largest, size)
			}
		}
	}
	for name, statements := range nests {
		check(name, statements)
	}
	check("dosing", dosing)
}

// TestRaggedSubtraction checks that x[a:b] -= e[a:b] keeps a loop vectorized.
func TestRaggedSubtraction(t *testing.T) {
	_, d := debuggerOf(t, fmt.Sprintf(nestProgram, nests["patterns with ragged sums"]), nestData(40, 20))
	if got := d.Loops(); len(got) != 1 || !strings.Contains(got[0], runsVectorized) {
		t.Error(got)
	}
}

// TestObservedInNest checks that the data of a ragged nest are one observed site, without the padding.
func TestObservedInNest(t *testing.T) {
	data := nestData(20, 20)
	m, _ := debuggerOf(t, fmt.Sprintf(nestProgram, nests["reinforcement learning"]), data)
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	for _, n := range data["n"].([]int) {
		rows += n
	}
	if site := b.Manifest.Site("pick of line 18"); site == nil || !slices.Equal(site.Shape, []int{rows}) {
		t.Errorf("got %+v, want %d observations", site, rows)
	}
}

// TestRejectionSamplingIsTracedOnce checks generated quantities that draw from a truncated distribution for each row.
func TestRejectionSamplingIsTracedOnce(t *testing.T) {
	_, d := debuggerOf(t, fmt.Sprintf(nestProgram, "")+`generated quantities { vector[S] x; vector[2] count = [0, 0]';
  for (s in 1:S) { count[categorical_rng([0.5, 0.5]')] += 1; x[s] = s % 2 ? between_rng(0, a[s]) : -between_rng(1, a[s]); } }`, nestData(80, 2))
	for _, line := range d.Loops() {
		if strings.Contains(line, runsUnrolled) && !strings.Contains(line, "160 iterations") {
			t.Error(line)
		}
	}
}

// TestTracedIndexOutOfRange checks that an index which depends on parameters is not clamped.
func TestTracedIndexOutOfRange(t *testing.T) {
	for _, statement := range []string{"target += x[a > 0 ? 3 : 1];", "x[a > 0 ? 0 : 2] = a; target += x[1];"} {
		d := densityOf(t, "parameters { real a; } model { vector[2] x = [5, 6]'; "+statement+" }", nil)
		inside, _ := d.at(t, []float64{-1})
		if outside, _ := d.at(t, []float64{1}); inside != 5 || !math.IsInf(outside, -1) {
			t.Errorf("%s: got %v and %v, want 5 and -Inf", statement, inside, outside)
		}
	}
}

// TestTargetInWhile checks that target() includes the earlier iterations of a loop whose length depends on parameters.
func TestTargetInWhile(t *testing.T) {
	d := densityOf(t, "parameters { real a; } model { target += 1; real x = a; while (x < 3) { target += target(); x += 1; } }", nil)
	if got, _ := d.at(t, []float64{0.5}); got != 8 {
		t.Errorf("got %v, want 1 doubled three times", got)
	}
}

// TestTargetIncludesJacobian checks that target() has the Jacobians of the parameters, which precede the model block.
func TestTargetIncludesJacobian(t *testing.T) {
	d := densityOf(t, "parameters { real<lower=0> a; } model { target += 1; target += 2 * target(); }", nil)
	if got, gradient := d.at(t, []float64{0.5}); !close(got, 4.5) || !close(gradient[0], 3) {
		t.Errorf("got %v with gradient %v, want 3 × (0.5 + 1) and 3", got, gradient)
	}
}
