package stan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/model"
)

// randomProgram returns a program whose loops read and write elements at random, sometimes with dependences between
// iterations. The loops are nested, ragged and data-dependent, and may be left early.
func randomProgram(seed uint64) (string, model.Data) {
	g := &writer{Rand: rand.New(rand.NewPCG(seed, 9)), references: seed%2 == 0}
	n := 17 + g.IntN(3)
	index, y := make([]int, n), make([]float64, n)
	for i := range index {
		index[i], y[i] = 1+g.IntN(n), g.NormFloat64()
	}
	var loops string
	for range 1 + g.IntN(2) {
		body := g.block(loopVariables{rows: []string{"i"}}, 0)
		if seed%3 == 2 { // a skewed nest, which is bucketed or coalesced
			outer, inner := loopVariables{rows: []string{"i"}}, loopVariables{rows: []string{"i", "i", "j"}}
			body = g.block(outer, 3) + "for (j in 1:(g[i] > 15 ? N : g[i] % 3)) {\n" + g.block(inner, 2) + "}\n" + g.block(outer, 3)
		}
		loops += fmt.Sprintf("  for (i in %d:N) {\n%s%s  }\n", 1+2*g.IntN(2), body, g.pick("", "", "", "if (i > 9 && g[i] > 15) break;"))
	}
	return `functions {
  real f(vector x, int n) { for (j in 1:3) if (x[j] > 0.3 || j == n) return j * x[j]; return 0; }
  vector find(vector x, array[] int g, int n) { for (j in 1:5) if (g[j] > n) return x[j:(j + 1)]; return x[1:2]; }
  real weighted(vector x) { vector[rows(x)] c = cumulative_sum(x); return dot_product(reverse(c), tanh(x)) / (1 + square(rows(x))); }
  real lag(vector x, int i) { return i > 1 ? 0.4 * x[i - 1] : 0.01 * rows(x); }
  real lags(vector x, int i) { real r = 0; for (k in max(1, i - 5):i) r = 0.5 * (r + lag(x, k)); return r; }
  real cell(matrix x, int i, int j) { return lag(x[:, j], i) + 0.1 * sum(sub_col(x, i, j, 1)); }
  real either(row_vector x, real c) { return 0.3 * x[c > 0 ? 1 : cols(x)]; }
  real halve(vector x, int i) { real r = 1; while (r > 0.2 + square(x[i])) r *= 0.5 * cos(x[1]); return r; }
}
data { int N; array[N] int g; vector[N] y; }
parameters { vector[3] p; vector[N] z; }
model {
  vector[N] u = z; vector[N] v = rep_vector(0.1, N); matrix[N, 2] w = rep_matrix(0.2, N, 2); vector[2] a = [0.1, 0.2]';
  matrix[4, N] b = rep_matrix(z', 4); real s = 0; real last = 1; int at = 0; array[2] int seen = {1, 2};
` + loops + `  p ~ std_normal(); z ~ std_normal(); target += sum(seen) + 0.1 * sum(sin(b * y));
  target += at - 0.01 * (dot_self(u) + dot_product(v, y) + y' * w * a + square(s) + square(last));
}`, model.Data{"N": n, "g": index, "y": y}
}

// writer generates random statements.
type writer struct {
	*rand.Rand
	references bool // functions index the variables that the loops assign to
}

// loopVariables are the variables of the enclosing loops: those that run up to N, and those that run up to 2.
type loopVariables struct{ rows, pairs []string }

func (g *writer) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// filled replaces I by a row index, and J by 1 or 2.
func (g *writer) filled(text string, loops loopVariables) string {
	return strings.NewReplacer("I", g.pick(loops.rows...), "J", g.pick(append([]string{"1", "2"}, slices.Repeat(loops.pairs, 4)...)...)).Replace(text)
}

func (g *writer) value(loops loopVariables) string {
	if g.references && g.IntN(4) == 0 {
		return g.filled(g.pick("lag(v, I)", "lag(u, g[I])", "lags(u, I)", "lag(w[:, J], I)", "cell(w, I, J)", "cell(b, J, I)", "lag(a, J)",
			"either(w[I], p[J])", "either(b[J], y[I])", "0.1 * f(v, g[I])", "0.2 * find(u, g, I)[J]", "halve(u, I)",
			"0.4 * col(w, J)[g[I]]", "0.2 * b[:, I][J]", "0.1 * sum(segment(b[J], max(I - 1, 1), 2))", "lag(col(w, J), I)", "0.01 * size(b[J])",
			"tanh(sum(tail(w[:, J], I)))", "0.2 * row(b, z[I] > 0 ? 1 : 2)[I]"), loops)
	}
	if g.IntN(2) == 0 { // these create no dependence between iterations
		return g.filled(g.pick("p[1]", "0.3 * p[J]", "y[I]", "z[I]", "0.5 * u[I]", "0.4 * v[I]", "w[I, J]", "0.2 * f(p, g[I])", "0.1 * f(y[1:3], g[I])",
			"0.2 * find(z, g, I)[J]", "0.1 * weighted(z[2:I])", "0.01 * normal_lpdf(y[1:g[I]] | z[1:g[I]], 2)", "0.1 * log_sum_exp(tail(z, I))"), loops)
	}
	return g.filled(g.pick("tanh(v[g[I]])", "0.5 * u[g[I]]", "0.3 * last", "(I > 1 ? 0.5 * v[I - 1] : p[3])", "(I > 2 ? 0.2 * w[I - 2][J] : 0.1)", "tanh(s)", "0.5 * a[J]",
		"0.3 * sum(a)", "z[1 + at % 17]", "0.1 * sum(z[1:(1 + g[I] % 3)])", "(z[I] > 0 ? log(z[I]) : y[I])", "0.2 * u[min(I + 1, rows(u))]", "z[I] * y[I]", "p[2]",
		"0.2 * sum(row(w, I))", "0.1 * sum(head(v, 2))", "0.3 * sub_col(w, I, J, 1)[1]", "0.2 * tail(a, 1)[1]", "0.3 * mean(u[1:I])", "z[seen[J]]",
		"tanh(y[1:I]' * w[1:I, J])", "0.1 * sum(b[:, max(I - 1, 1)])", "0.2 * b[J, max(I - 3, 1)]", "0.3 * u[z[I] > 0 ? 1 : I]", "0.1 * sum(z[g[1:(I % 4)]])"), loops)
}

func (g *writer) block(loops loopVariables, depth int) string {
	var out string
	for range 1 + g.IntN(4-depth) {
		out += strings.Repeat("  ", depth+2) + g.statement(loops, depth) + "\n"
	}
	return out
}

// loop returns an inner loop.
func (g *writer) loop(loops loopVariables, depth int, condition string) string {
	j, inner := fmt.Sprint("j", depth), loops
	if len(loops.rows) > 1 || g.IntN(2) == 0 {
		inner.pairs = append(slices.Clip(loops.pairs), j)
		return "for (" + j + " in 1:" + g.pick("2", "(1 + g[i] % 2)") + ") {\n" + g.block(inner, depth+1) + g.pick("", "", "if ("+condition+") break;") + "}"
	}
	inner.rows = append(slices.Clip(loops.rows), j, j)
	body := g.block(inner, depth+1)
	return strings.NewReplacer("K", j, "BODY", body).Replace(g.pick(
		"for (K in 1:(g[i] % 6)) {\nBODY}", "for (K in max(i - 2, 1):i) {\nBODY}", "for (K in g[1:5]) {\nBODY}",
		"for (K in 1:(i < 5 ? N : 0)) {\nBODY if (K > 2 && g[K] > 14) break;}",
		"{ int K = i; while (K > 1 && g[K] > 5) { K -= 1;\nBODY} }",
		"{ int K = 0; while (K < 3) { K += 1;\nBODY if (z[K] > y[i]) break; } }"))
}

func (g *writer) statement(loops loopVariables, depth int) string {
	condition := g.filled(g.pick("y[I] > 0", "z[I] > 0", "g[I] % 2 == J - 1", "p[J] > 0", "I > 1 && y[I - 1] < z[I]"), loops)
	switch kind := g.IntN(12); {
	case kind < 2 && depth < 2:
		return "if (" + condition + ") {\n" + g.block(loops, depth+1) + "}" + g.pick("", " else {\n"+g.block(loops, depth+1)+"}")
	case kind < 5 && depth < 2:
		return g.loop(loops, depth, condition)
	case kind == 5 && depth == 0:
		return "if (" + condition + ") continue;"
	}
	e := g.value(loops) + " + " + g.value(loops)
	return strings.ReplaceAll(g.filled(g.pick("u[I] = tanh(E);", "v[I] = E;", "w[I, J] = sin(E);", "s += 0.1 * (E);", "last = E;", "v[g[I]] += 0.1 * (E);", "y[I] ~ normal(E, 2);",
		"a[J] = E;", "a = [sin(E), p[2]]';", "w[I] = a' * 0.5;", "u[g[I]] = sin(E);", "at += g[I];", "1 ~ bernoulli_logit(E);", "target += sin(E);", "s = s - 0.1 * (E);",
		"b[:, I] = 0.5 * b[:, max(I - 1, 1)] + sin(E);", "seen[J] = g[I];", "y[1:I] ~ normal(0.1 * u[1:I], 3);", "v[2:(I % 5)] = 0.3 * z[2:(I % 5)];",
		"v[p[J] > 0 ? I : 2] = sin(E);", "{ vector[g[I]] r = rep_vector(E, g[I]); r[1] = p[1]; target += -0.01 * square(r); }",
		"{ matrix[2, g[I]] r = rep_matrix(E, 2, g[I]); r[J, g[I]] = p[1]; s += 0.01 * sum(r[2]); }",
		"{ int k = 1 + g[I] % 5; last = 0.1 * log_determinant(add_diag(z[1:k] * z[1:k]', 1 + square(E))); }"), loops), "E", e)
}
