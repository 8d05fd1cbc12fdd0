package stan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// FuzzLoops compares random programs, with whichever loop strategies they get, against the same programs unrolled.
func FuzzLoops(f *testing.F) {
	for seed := range uint64(10) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		text, data := randomProgram(seed)
		defer func() {
			if t.Failed() {
				t.Log(text)
			}
		}()
		quick := densityOf(t, text, data)
		forceUnroll = true
		defer func() { forceUnroll = false }()
		compare(t, quick, densityOf(t, text, data))
	})
}

// TestScratch checks that a loop is vectorized even if each iteration fills a shared scratch array sequentially, or a
// column of its own.
func TestScratch(t *testing.T) {
	const text = `data { int N; array[N] int first; } parameters { vector[N] z; }
model {
  vector[4] path; matrix[4, N] own = rep_matrix(1, 4, N);
  for (i in 1:N) { path[first[i]] = z[i]; for (t in (first[i] + 1):4) path[t] = sin(path[t - 1]) + z[i]; target += path[4]; }
  for (i in 1:N) for (t in 2:4) own[t, i] = z[i] * sum(sub_col(own, 1, i, t - 1));
  target += own;
}`
	data := func(n int) model.Data { return model.Data{"N": 3 * n, "first": slices.Repeat([]int{1, 3, 2}, n)} }
	few, many := densityOf(t, text, data(4)), densityOf(t, text, data(40))
	if a, b := len(few.f.Body.Nodes), len(many.f.Body.Nodes); b > 2*a {
		t.Errorf("%d operations for 12 rows, and %d for 120", a, b)
	}
	forceUnroll = true
	defer func() { forceUnroll = false }()
	compare(t, few, densityOf(t, text, data(4)))
}

// randomProgram returns a program whose loops read and write elements at random, sometimes with dependences between
// iterations.
func randomProgram(seed uint64) (string, model.Data) {
	g := &writer{Rand: rand.New(rand.NewPCG(seed, 9))}
	n := 17 + g.IntN(3)
	index, y := make([]int, n), make([]float64, n)
	for i := range index {
		index[i], y[i] = 1+g.IntN(n), g.NormFloat64()
	}
	var loops string
	for range 1 + g.IntN(2) {
		loops += fmt.Sprintf("  for (i in %d:N) {\n%s  }\n", 1+2*g.IntN(2), g.block([]string{"i"}, 0))
	}
	return `functions { real f(vector x, int n) { for (j in 1:3) if (x[j] > 0.3 || j == n) return j * x[j]; return 0; } }
data { int N; array[N] int g; vector[N] y; }
parameters { vector[3] p; vector[N] z; }
model {
  vector[N] u = z; vector[N] v = rep_vector(0.1, N); matrix[N, 2] w = rep_matrix(0.2, N, 2); vector[2] a = [0.1, 0.2]';
  real s = 0; real last = 1; int at = 0;
` + loops + `  p ~ std_normal(); z ~ std_normal(); target += at - 0.01 * (dot_self(u) + dot_product(v, y) + y' * w * a + square(s) + square(last));
}`, model.Data{"N": n, "g": index, "y": y}
}

// writer generates random statements. Its methods take the variables of the enclosing loops: the first runs over the
// rows, the others up to 2.
type writer struct{ *rand.Rand }

func (g *writer) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// filled replaces I by a row index, and J by 1 or 2.
func (g *writer) filled(text string, loops []string) string {
	return strings.NewReplacer("I", loops[0], "J", g.pick(append([]string{"1", "2"}, slices.Repeat(loops[1:], 4)...)...)).Replace(text)
}

func (g *writer) value(loops []string) string {
	if g.IntN(2) == 0 { // these create no dependence between iterations
		return g.filled(g.pick("p[1]", "0.3 * p[J]", "y[I]", "z[I]", "0.5 * u[I]", "0.4 * v[I]", "w[I, J]", "0.2 * f(p, g[I])", "0.1 * f(y[1:3], g[I])"), loops)
	}
	return g.filled(g.pick("tanh(v[g[I]])", "0.5 * u[g[I]]", "0.3 * last", "(I > 1 ? 0.5 * v[I - 1] : p[3])", "(I > 2 ? 0.2 * w[I - 2][J] : 0.1)", "tanh(s)", "0.5 * a[J]",
		"0.3 * sum(a)", "z[1 + at % 17]", "0.1 * sum(z[1:(1 + g[I] % 3)])", "(z[I] > 0 ? log(z[I]) : y[I])", "0.2 * u[min(I + 1, rows(u))]", "z[I] * y[I]", "p[2]",
		"0.2 * sum(row(w, I))", "0.1 * sum(head(v, 2))", "0.3 * sub_col(w, I, J, 1)[1]", "0.2 * tail(a, 1)[1]"), loops)
}

func (g *writer) block(loops []string, depth int) string {
	var out string
	for range 1 + g.IntN(4-depth) {
		out += strings.Repeat("  ", depth+2) + g.statement(loops, depth) + "\n"
	}
	return out
}

func (g *writer) statement(loops []string, depth int) string {
	condition := g.filled(g.pick("y[I] > 0", "z[I] > 0", "g[I] % 2 == J - 1", "p[J] > 0", "I > 1 && y[I - 1] < z[I]"), loops)
	switch kind := g.IntN(12); {
	case kind < 2 && depth < 2:
		return "if (" + condition + ") {\n" + g.block(loops, depth+1) + "}" + g.pick("", " else {\n"+g.block(loops, depth+1)+"}")
	case kind < 4 && depth < 2:
		j := fmt.Sprint("j", depth)
		body := g.block(append(slices.Clip(loops), j), depth+1)
		return "for (" + j + " in 1:" + g.pick("2", "(1 + g[i] % 2)") + ") {\n" + body + g.pick("", "", "if ("+condition+") break;") + "}"
	case kind == 4 && depth == 0:
		return "if (" + condition + ") continue;"
	}
	e := g.value(loops) + " + " + g.value(loops)
	return strings.ReplaceAll(g.filled(g.pick("u[I] = E;", "v[I] = E;", "w[I, J] = E;", "s += 0.1 * (E);", "last = E;", "v[g[I]] += 0.1 * (E);", "y[I] ~ normal(E, 2);",
		"a[J] = E;", "a = [E, p[2]]';", "w[I] = a' * 0.5;", "u[g[I]] = E;", "at += g[I];", "1 ~ bernoulli_logit(E);", "target += sin(E);", "s = s - 0.1 * (E);"), loops), "E", e)
}
