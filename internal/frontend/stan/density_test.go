package stan

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// density is the log density of a program with its data.
type density struct {
	f       *tensor.Func
	columns []*tensor.Array
	dim     int
}

func densityOf(t testing.TB, text string, data model.Data) density {
	t.Helper()
	d, err := readDensity(text, data)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func readDensity(text string, data model.Data) (density, error) {
	p, err := Read(text, refereedFile)
	if err != nil {
		return density{}, err
	}
	m, err := p.Function().New(model.F64, "m", data)
	if err != nil {
		return density{}, err
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		return density{}, err
	}
	d := density{f: b.LogDensity, dim: b.Manifest.Dimension}
	for _, c := range m.Columns {
		d.columns = append(d.columns, c.Array())
	}
	return d, nil
}

// at returns the log density and its gradient.
func (d density) at(t testing.TB, q []float64) (float64, []float64) {
	t.Helper()
	out, err := eval.Run(d.f, append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{d.dim}, q)}, d.columns...))
	if err != nil {
		t.Fatal(err)
	}
	return out[0].Float64s()[0], out[1].Float64s()
}

// compare checks that two densities and their gradients agree up to rounding at random positions.
func compare(t *testing.T, a, b density) {
	t.Helper()
	if a.dim != b.dim {
		t.Fatalf("%d parameters and %d", a.dim, b.dim)
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 3 {
		q := make([]float64, a.dim)
		for i := range q {
			q[i] = r.NormFloat64() / 2
		}
		x, dx := a.at(t, q)
		y, dy := b.at(t, q)
		if !close(x, y) {
			t.Errorf("log density %v and %v", x, y)
		}
		for i := range dx {
			if !close(dx[i], dy[i]) {
				t.Errorf("element %d of the gradient is %v and %v", i, dx[i], dy[i])
			}
		}
	}
}

// close allows for a different order of summation: a few hundred rounding errors.
func close(x, y float64) bool { return math.Abs(x-y) <= 1e-11*(1+math.Abs(x)+math.Abs(y)) }

// logNormal is the normal log density, without its constant.
func logNormal(x, mu, sigma float64) float64 {
	return -math.Log(sigma) - (x-mu)*(x-mu)/(2*sigma*sigma)
}

// TestDensities compares programs with densities that are written by hand in Go.
func TestDensities(t *testing.T) {
	y := []float64{1.2, -0.4, 0.7, 2.1, 0.3}
	for _, c := range []struct {
		name, text string
		data       model.Data
		want       func(q []float64) float64
	}{
		{"bounds and their Jacobians", `
parameters { real<lower=0> a; real<lower=1, upper=3> b; real<upper=2> c; }
model { a ~ gamma(2, 3); b ~ normal(0, 1); c ~ std_normal(); }`, nil, func(q []float64) float64 {
			a, s, c := math.Exp(q[0]), 1/(1+math.Exp(-q[1])), 2-math.Exp(q[2])
			b := 1 + 2*s
			return math.Log(a) - 3*a + q[0] + logNormal(b, 0, 1) + math.Log(2*s*(1-s)) + logNormal(c, 0, 1) + q[2]
		}},
		{"an offset and a multiplier", `
parameters { real mu; real<lower=0> tau; real<offset=mu, multiplier=tau> x; }
model { mu ~ std_normal(); tau ~ exponential(1); x ~ normal(mu, tau); }`, nil, func(q []float64) float64 {
			tau := math.Exp(q[1])
			return logNormal(q[0], 0, 1) - tau + q[1] + logNormal(q[2], 0, 1)
		}},
		{"a mixture in a loop", `
data { int N; vector[N] y; }
parameters { real mu; }
model { mu ~ std_normal();
  for (n in 1:N) target += log_mix(0.3, normal_lpdf(y[n] | mu, 1), normal_lpdf(y[n] | 0, 2)); }`, model.Data{"N": 5, "y": y}, func(q []float64) float64 {
			sum := logNormal(q[0], 0, 1)
			for _, x := range y {
				sum += math.Log(0.3*math.Exp(logNormal(x, q[0], 1)) + 0.7*math.Exp(logNormal(x, 0, 2)))
			}
			return sum
		}},
		{"an autoregression", `
data { int N; vector[N] y; }
parameters { real phi; real<lower=0> s; }
model { phi ~ normal(0, 0.5); s ~ exponential(1);
  for (n in 2:N) y[n] ~ normal(phi * y[n - 1], s); }`, model.Data{"N": 5, "y": y}, func(q []float64) float64 {
			s := math.Exp(q[1])
			sum := logNormal(q[0], 0, 0.5) - s + q[1]
			for i := 1; i < len(y); i++ {
				sum += logNormal(y[i], q[0]*y[i-1], s)
			}
			return sum
		}},
		{"a volatility whose steps depend on each other", `
data { int N; vector[N] y; }
parameters { real<lower=0> a; real<lower=0, upper=1> b; }
model { vector[N] h; h[1] = 1;
  for (n in 2:N) h[n] = a + b * h[n - 1] + 0.1 * square(y[n - 1]);
  y ~ normal(0, sqrt(h)); a ~ exponential(1); }`, model.Data{"N": 5, "y": y}, func(q []float64) float64 {
			a, b := math.Exp(q[0]), 1/(1+math.Exp(-q[1]))
			sum, h := -a+q[0]+math.Log(b*(1-b)), 1.0
			for i, x := range y {
				if i > 0 {
					h = a + b*h + 0.1*y[i-1]*y[i-1]
				}
				sum += logNormal(x, 0, math.Sqrt(h))
			}
			return sum
		}},
		{"conditions on parameters", `
functions { real f(real x) { if (x < 0) return -x; return 2 * x; } }
parameters { real x; }
model { real s = 1; if (x > 0.5) s = 2; else if (x < -0.5) target += -1; x ~ normal(f(x), s); }`, nil, func(q []float64) float64 {
			x := q[0]
			f, s, more := 2*x, 1.0, 0.0
			if x < 0 {
				f = -x
			}
			if x > 0.5 {
				s = 2
			} else if x < -0.5 {
				more = -1
			}
			return logNormal(x, f, s) + more
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := densityOf(t, c.text, c.data)
			r := rand.New(rand.NewPCG(3, 4))
			shift := math.NaN()
			for range 4 {
				q := make([]float64, d.dim)
				for i := range q {
					q[i] = r.NormFloat64()
				}
				got, _ := d.at(t, q)
				if want := c.want(q); shift != shift {
					shift = got - want
				} else if !close(got, want+shift) {
					t.Errorf("log density %v at %v, want %v", got, q, want+shift)
				}
			}
		})
	}
}

// TestLoopsAreVectorized compares loops with their hand-vectorized equivalents, and checks that none is unrolled.
func TestLoopsAreVectorized(t *testing.T) {
	n := 200
	r := rand.New(rand.NewPCG(5, 6))
	group, x, y := make([]int, n), make([]float64, n), make([]float64, n)
	for i := range group {
		group[i], x[i], y[i] = 1+r.IntN(7), r.NormFloat64(), r.NormFloat64()
	}
	data := model.Data{"N": n, "J": 7, "g": group, "x": x, "y": y}
	head := "data { int N; int J; array[N] int g; vector[N] x; vector[N] y; }\n"
	parameters := "parameters { vector[J] a; real b; real<lower=0> s; }\n"
	loop := densityOf(t, head+parameters+`model { vector[N] m; a ~ std_normal(); s ~ exponential(1);
  for (n in 1:N) { real e = a[g[n]] + b * x[n]; if (x[n] > 0) e += 0.5; m[n] = e; }
  for (n in 1:N) y[n] ~ normal(m[n], s); }`, data)
	whole := densityOf(t, head+`transformed data { vector[N] h; for (n in 1:N) h[n] = x[n] > 0 ? 0.5 : 0; }
`+parameters+`model { a ~ std_normal(); s ~ exponential(1); y ~ normal(a[g] + b * x + h, s); }`, data)
	compare(t, loop, whole)
	if nodes := strings.Count(loop.f.String(), "\n"); nodes > 400 {
		t.Errorf("the program has %d lines for %d rows", nodes, n)
	}
}

// TestOutsideOfDomains checks that the density is 0 or NaN at parameters that Stan rejects with an exception. a is
// -0.5.
func TestOutsideOfDomains(t *testing.T) {
	for statement := range strings.SplitSeq(`1 ~ normal(0, a); 1 ~ cauchy(0, a); 1 ~ student_t(a, 0, 1); 1 ~ student_t(3, 0, a); 1 ~ lognormal(0, a); a ~ lognormal(0, 1);
a ~ exponential(1); 1 ~ exponential(a); 1 ~ gamma(a, 1); 1 ~ gamma(2, a); a ~ gamma(1, 1); 1 ~ inv_gamma(a, 1); 1 ~ weibull(a, 1); 1 ~ frechet(a, 1); 1 ~ rayleigh(a);
0.5 ~ beta(a, 1); a ~ beta(1, 1); 1 ~ scaled_inv_chi_square(2, a); 1 ~ loglogistic(1, a); 1 ~ pareto_type_2(0, a, a); 1 ~ von_mises(0, a); 0 ~ uniform(-a, a);
1 ~ bernoulli(1 - a); 0 ~ bernoulli(a); 0 ~ binomial(2, a); 2 ~ binomial(2, 1 - a); 0 ~ poisson(a); 0 ~ neg_binomial_2(a, 2); 0 ~ neg_binomial_2(1, a); 1 ~ beta_binomial(2, a, 2);
0 ~ neg_binomial(a, 1); 1 ~ yule_simon(a); 1 ~ categorical([1 - a, a]'); 1 ~ categorical([-a, 0.2]'); ({2, 0}) ~ multinomial([1 - a, a]'); 1 ~ ordered_logistic(0, [0, a]');
[0.5, 0.5]' ~ dirichlet([a, 1]'); [1, 1]' ~ multi_normal([0, 0]', [[1, a], [0, 1]]); identity_matrix(2) ~ lkj_corr(a); target += log_mix(a, 0, 1);
target += normal_lcdf(1 | 0, a); target += gp_exp_quad_cov({1.0}, 1, a); 1 ~ wiener(a, 0.1, 0.5, 0); 1 ~ skew_normal(0, a, 1); 1 ~ logistic(0, a); 1 ~ exp_mod_normal(0, 1, a);
1 ~ double_exponential(0, a); 1 ~ gumbel(0, a); [1]' ~ normal_id_glm([[1]], 0, [1]', a); 0 ~ poisson(rep_vector(a, 1)); 1 ~ chi_square(a)`, ";") {
		d := densityOf(t, "parameters { real a; } model { "+statement+"; }", nil)
		if log, _ := d.at(t, []float64{-0.5}); !isImpossible(log) {
			t.Errorf("%s: the log density is %v", strings.TrimSpace(statement), log)
		}
	}
}

// TestEmptyContainers checks sizes of 0 and 1: an empty container adds nothing to the density, and removes nothing
// else.
func TestEmptyContainers(t *testing.T) {
	const want = "parameters { real a; } model { a ~ normal(1, 2); [1, 2]' ~ normal(a, 1); }"
	for _, text := range []string{
		"transformed data { matrix[2, 0] X; } parameters { real a; vector[0] b; } model { a ~ normal(1, 2); b ~ std_normal(); [1, 2]' ~ normal_id_glm(X, a, b, 1); }",
		"transformed data { matrix[2, 0] X; } parameters { real a; vector[0] b; } model { a ~ normal(1, 2); [1, 2]' ~ normal(a + X * b + sum(exp(b)) + dot_self(b), 1); }",
		"transformed data { array[0] int k; } parameters { real a; simplex[1] s; } model { a ~ normal(s[1], 2); k ~ poisson(a); target += poisson_lpmf(k | a) * 2; for (i in k) target += a; [1, 2]' ~ normal(a, 1); }",
		"parameters { real a; cholesky_factor_corr[1] L; sum_to_zero_vector[1] z; } model { a ~ normal(L[1, 1], 2); L ~ lkj_corr_cholesky(2); [1, 2]' ~ normal(a + z[1], 1); }",
	} {
		compare(t, densityOf(t, text, nil), densityOf(t, want, nil))
	}
}

// TestRaggedLoops checks that a loop with an induction variable is vectorized. It is too long to be unrolled.
func TestRaggedLoops(t *testing.T) {
	const head = "transformed data { int G = 2100; array[G] int n; for (g in 1:G) n[g] = 1 + g % 3; vector[sum(n)] y = linspaced_vector(sum(n), -1, 1); } parameters { real a; }"
	compare(t, densityOf(t, head+"model { int at = 1; for (g in 1:G) { segment(y, at, n[g]) ~ normal(a, 1); at += n[g]; } }", nil),
		densityOf(t, head+"model { y ~ normal(a, 1); }", nil))
}

// TestOldArrays checks that the array syntax before Stan 2.33 means what the current one does, and gets a note.
func TestOldArrays(t *testing.T) {
	const rest = ` model { for (i in 1:2) { v[i] ~ normal(first(x)[i], n[i]); } b ~ normal(m, 1); x[2] ~ std_normal(); }`
	const old = `functions { real[] first(real[,] x) { real y[size(x[1])] = x[1]; return y; } }
data { int<lower=1> n[2], m; } parameters { real<lower=0> x[2, 3], b; vector[4] v[2]; }` + rest
	const current = `functions { array[] real first(array[,] real x) { array[size(x[1])] real y = x[1]; return y; } }
data { array[2] int<lower=1> n; int m; } parameters { array[2, 3] real<lower=0> x; real<lower=0> b; array[2] vector[4] v; }` + rest
	data := model.Data{"n": []int{2, 3}, "m": 4}
	compare(t, densityOf(t, old, data), densityOf(t, current, data))
	for text, notes := range map[string]int{old: 1, current: 0} {
		p, _ := Read(text, nil)
		m, err := p.Function().New(model.F64, "m", data)
		if err != nil {
			t.Fatal(err)
		}
		if len(m.Notes) != notes || notes > 0 && !strings.HasPrefix(m.Notes[0], "line 1: the program uses the array syntax") {
			t.Errorf("notes: %q", m.Notes)
		}
	}
}
