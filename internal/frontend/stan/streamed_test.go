package stan

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// randomTable is a table of equal parts with 50 rows each.
type randomTable struct{ parts int }

func (t randomTable) Rows() []int { return slices.Repeat([]int{50}, t.parts) }

func (randomTable) Part(int, []string) (model.Data, error) {
	r := rand.New(rand.NewPCG(1, 2))
	var x, wide []float64
	var y, k []int64
	var g []string
	for range 50 {
		x, wide = append(x, r.NormFloat64()), append(wide, r.Float64(), r.Float64(), r.Float64())
		y, k, g = append(y, r.Int64N(2)), append(k, 1+r.Int64N(3)), append(g, fmt.Sprint("g", 8+r.IntN(4)))
	}
	n := []int{50}
	return model.Data{
		"x": model.Array{Shape: n, F64: x}, "X": model.Array{Shape: []int{50, 3}, F64: wide},
		"y": model.Array{Shape: n, I64: y}, "k": model.Array{Shape: n, I64: k}, "g": model.Array{Shape: n, Text: g},
	}, nil
}

// tableProgram completes "transformed data || model", or "model", to a program whose model block is line 9.
func tableProgram(t *testing.T, text string) *Program {
	transformed, body, found := strings.Cut(text, " || ")
	if !found {
		transformed, body = "", text
	}
	p, err := Read(`functions {
real part(array[] int y, int from, int to, vector x, real a) { real lp = 0;
  for (n in 1:(to - from + 1)) lp += bernoulli_logit_lpmf(y[n] | a * x[n + from - 1]); return lp + normal_lpdf(x[from:to] | a, 1); }
real zip_lpmf(int y, real eta) { if (y == 0) return log_mix(0.3, 0, poisson_log_lpmf(0 | eta)); return log(0.7) + poisson_log_lpmf(y | eta); } }
data { int N; int K; int J; vector[N] x; matrix[N, K] X; array[N] int<lower=0> y; array[N] int k; array[N] int<lower=1, upper=J> g; }
transformed data { real centre = mean(x); `+transformed+` }
parameters { real a; real<lower=0> s; vector[K] b; vector[J] u; matrix[J, K] r; ordered[2] c; }
transformed parameters { vector<lower=0>[N] rate = exp(a + x); }
model { `+body+` }
generated quantities { real shift = a - centre; vector[N] sums = cumulative_sum(rate); real last = sums[N]; }`, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// streamedResults returns the log density, its gradient and the stored values of a program, with the rows summed in two shards.
func streamedResults(t *testing.T, p *Program) ([]*tensor.Array, error) {
	m, err := p.NewOfParts(model.F64, "m", randomTable{1})
	if err != nil {
		return nil, err
	}
	columns := orPanic(m.PartColumns(0))
	data := totals.Data{Columns: m.Columns, Table: orPanic(shards.Of(columns)), Known: totals.Known{}}
	b, err := model.Compile(m, model.Options{})
	if err == nil {
		b.Places = m.Places
		b, err = data.Specialise(t.Context(), b)
	}
	if err != nil {
		return nil, err
	}
	cut, err := b.Whole(m.Columns).Cut("")
	if err != nil {
		return nil, err
	}
	f := orPanic(tensor.TraceLike(cut.Rest, func(args []tensor.Value) []tensor.Value {
		total := cut.Rest.ApplyWith(nil, args...)[0]
		for _, span := range [][2]int{{0, 47}, {47, 50}} {
			in := append(cut.Values.ApplyWith(nil, args...), tensor.In(total, int32(span[1]-span[0])))
			for _, column := range args[1:] {
				in = append(in, column.Slice(0, span[0], span[1]))
			}
			total = total.Add(orPanic(cut.Sum(span[1]-span[0])).ApplyWith(nil, in...)[0])
		}
		return []tensor.Value{total}
	}))
	return resultsAtSomePoint(columns, orPanic(bundle.WithGradient(f, false)), b.Constrain), nil
}

func orPanic[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// resultsAtSomePoint returns the log density, its gradient and the generated quantity shift.
func resultsAtSomePoint(columns []model.Column, density, constrain *tensor.Func) []*tensor.Array {
	at := make([]float64, density.In[0].Shape[0])
	for i := range at {
		at[i] = math.Sin(float64(1 + i))
	}
	in := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(at)}, at)}
	for _, c := range columns {
		in = append(in, c.Array())
	}
	shift := slices.IndexFunc(constrain.Out, func(p tensor.Param) bool { return p.Name == "shift" })
	return append(orPanic(eval.Run(density, in)), orPanic(eval.Run(constrain, in))[shift])
}

var streamable = []string{
	"y ~ bernoulli_logit(a + X * b + u[g]); u ~ normal(0, s);",
	"y ~ bernoulli_logit_glm(X, a + u[g], b); k ~ poisson_log_glm(X, a, b); x ~ normal_id_glm(X, a, b, s);",
	"k ~ neg_binomial_2_log_glm(X, a, b, s); k ~ ordered_logistic_glm(X, b, c); g ~ categorical_logit_glm(X, u, r');",
	"for (n in 1:N) y[n] ~ bernoulli(inv_logit(X[n] * b + u[g[n]] + r[g[n], 2] * x[n] + dot_product(r[g[n]], X[n])));",
	"x ~ student_t(4, rows_dot_product(r[g], X) + r[g, 1] .* X[:, 2], rate); k ~ poisson(rate); y ~ binomial_logit(k, a * col(X, 1));",
	"vector[N] mu = rep_vector(0.0, N); mu += a; for (n in 1:N) { mu[n] += u[g[n]] * x[n]; if (y[n]) mu[n] *= s; } target += normal_lpdf(x | mu, s);",
	"for (n in 1:N) { vector[K] lp; for (j in 1:K) lp[j] = normal_lpdf(x[n] | b[j] * X[n, j], s); target += log_sum_exp(lp); }",
	"for (n in 1:N) { y[n] ~ zip(a * x[n]); g[n] ~ categorical_logit(r * X[n]'); k[n] ~ ordered_logistic(a * x[n], c); a ~ normal(0, 9); }",
	"real mu; for (n in 1:N) { mu = a * k[n]; if (y[n] == 1) target += normal_lccdf(x[n] | mu, s); else x[n] ~ normal(mu, s); }",
	"for (n in 1:N) { if (x[n] <= 0) continue; target += k[n] * lognormal_lpdf(x[n] | a, s); } for (v in x) v ~ normal(a, s) T[-9, ];",
	"target += reduce_sum(part, y, 1, x, a);",
	"target += dot_product(to_vector(y), log(rate)) - sum(rate) - x' * rate / N;",
	"vector[N] z = (x - centre) / sd(x); vector[max(k)] w = ones_vector(3); || y ~ bernoulli_logit(a * z + w[k] + zeros_vector(N));",
	"matrix[N, K - 1] C; for (j in 2:K) C[, j - 1] = X[, j] - mean(X[, j]); || y ~ bernoulli_logit_glm(C, a, b[2:]);",
	"array[N] real z; int events = 0; for (n in 1:N) { z[n] = x[n] > 0 ? log(x[n]) : 0; events += y[n]; } || z ~ normal(a / events, s);",
	"matrix[N, 2] D = append_col(x, square(x)); || y ~ bernoulli_logit(D * c);",
}

func TestStreamedEqualsInMemory(t *testing.T) {
	for _, text := range streamable {
		p := tableProgram(t, text)
		got, err := streamedResults(t, p)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		m := orPanic(p.Function().New(model.F64, "m", orPanic(randomTable{}.Part(0, nil))))
		b := orPanic(model.Compile(m, model.Options{Chains: true}))
		for i, want := range resultsAtSomePoint(m.Columns, b.LogDensity, b.Constrain) {
			near := func(a, b float64) bool { return math.Abs(a-b) <= 1e-11*(1+math.Abs(b)) } // sums in another order
			if !slices.EqualFunc(got[i].Float64s(), want.Float64s(), near) {
				t.Errorf("%s: result %d is %v, want %v", text, i, got[i].Float64s(), want.Float64s())
			}
		}
	}
}

func TestStreamedErrorsNameTheLine(t *testing.T) {
	for text, want := range map[string][2]string{
		"for (n in 2:N) x[n] ~ normal(a * x[n - 1], s);":                   {"line 9", "it selects rows"},
		"x[2:] ~ normal(a, s);":                                            {"line 9", "it selects rows"},
		"for (n in 1:N) x[n] ~ normal(a * n, s);":                          {"line 9", "the number of a row"},
		"real m = 0; for (n in 1:N) { m += x[n]; x[n] ~ normal(m, s); }":   {"line 9", "the previous row"},
		"vector[N] m = x; for (n in 1:N) m[n] = sum(m); x ~ normal(m, s);": {"line 9", "the previous row"},
		"for (n in 1:N) { if (y[n]) break; x[n] ~ normal(a, s); }":         {"line 9", "may end the loop"},
		"vector[N] z = sort_asc(x); || z ~ normal(a, s);":                  {"line 6", "sort_asc needs all rows"},
		"target += log_sum_exp(rate);":                                     {"line 9", "rows"},
		"x ~ normal(rate - mean(rate), s);":                                {"line 9", "rows"},
		"vector<lower=0>[N] z = x; || z ~ normal(a, s);":                   {"in row ", "line 6: z is below lower"},
		"x ~ normal(b[g], s);":                                             {"line 9", "an index is out of range"},
		"k ~ bernoulli_logit(a * x);":                                      {"in row ", "observation k = "},
		"for (n in 1:N) if (y[n]) k[n] ~ bernoulli_logit(a * x[n]);":       {"in row ", "line 9: the value is outside the support"},
	} {
		_, err := streamedResults(t, tableProgram(t, text))
		if err == nil || !strings.Contains(err.Error(), want[0]) || !strings.Contains(err.Error(), want[1]) {
			t.Errorf("%s: error %v, want %q", text, err, want)
		}
	}
}

func TestStreamedTracesTakeNoMemoryPerRow(t *testing.T) {
	const rows = 100_000_000
	for _, text := range streamable {
		m := orPanic(tableProgram(t, text).NewOfParts(model.F64, "m", randomTable{2}))
		columns := slices.Clone(m.Columns)
		for i, c := range columns {
			columns[i].Shape = prepend(rows, c.Shape[1:])
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := model.Compile(m.Over(columns), model.Options{Chains: true})
		if runtime.ReadMemStats(&after); err != nil || after.TotalAlloc-before.TotalAlloc > rows {
			t.Errorf("%s: %d bytes, error %v", text, after.TotalAlloc-before.TotalAlloc, err)
		}
	}
}
