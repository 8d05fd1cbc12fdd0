package stan

import (
	"fmt"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// population begins the programs of populationModels. Subject i has the records first[i]:last[i], at least 8 of them.
const population = `
functions {
  vector f(real t, vector x, vector p) { return [-p[1] * x[1], p[1] * x[1] - p[2] * x[2] / (3 + x[2])]'; }
  real part(array[] vector z, int from, int to, vector mu, data array[] real t, vector y) {
    real lp = 0;
    for (i in 1:size(z)) lp += normal_lpdf(y[from + i - 1] | ode_rk45(f, [10, 1]', 0, t, exp(mu + z[i]))[:, 2], 1);
    return lp;
  }
  vector shard(vector mu, vector z, data array[] real t, data array[] int k) {
    return to_vector(ode_rk45(f, [10, 1]', 0, t, exp(mu + z))[:, 2]);
  }
}
data { int S; int N; array[S] int first; array[S] int last; array[N] int id; array[N] real t; vector[N] y; }
parameters { vector[2] mu; array[S] vector[2] z; }
`

const raggedSolutions = `
transformed parameters {
  vector[N] c;
  for (i in 1:S) {
    array[last[i] - first[i] + 1] vector[2] x = ode_rk45(f, [10, 1]', 0, t[first[i]:last[i]], exp(mu + z[i]));
    c[first[i]:last[i]] = to_vector(x[:, 2]);
  }
}
model { y ~ normal(c, 1); }`

var populationModels = []struct{ name, text string }{
	{"ode", `model { for (i in 1:S) segment(y, first[i], 8) ~ normal(ode_rk45(f, [10, 1]', 0, t[1:8], exp(mu + z[i]))[:, 2], 1); }`},
	{"ragged", raggedSolutions},
	{"reduce_sum", `model { target += reduce_sum(part, z, 1, mu, t[1:8], y); }`},
	{"map_rect", `model { head(y, 8 * S) ~ normal(map_rect(shard, mu, z, rep_array(t[1:8], S), rep_array(0, S, 1)), 1); }`},
	{"doses", `model { for (i in 1:S) {
		vector[2] x = [1, 1]';
		for (j in first[i]:last[i]) { x = ode_bdf(f, x + [1, 0]', t[j] - 0.5, {t[j]}, exp(mu + z[i]))[1]; y[j] ~ normal(x[2], 1); } } }`},
	{"records", `model { vector[2] x; for (j in 1:N) {
		if (j == first[id[j]]) x = [1, 1]';
		x = ode_rk45(f, x + exp(mu), t[j] - 0.5, {t[j]}, exp(z[id[j]]))[1];
		y[j] ~ normal(x[2], 1); } }`},
	{"matrix_exp", `model { for (i in 1:S) {
		vector[2] p = exp(mu + z[i]);
		vector[3] x = [10, 0, 0]';
		for (j in first[i]:last[i]) { x = matrix_exp(t[j] * [[-p[1], 0, 0], [p[1], -p[2], 1], [0, p[2], -1]]) * x; y[j] ~ normal(x[2], 1); } } }`},
	{"hmm", `model { for (i in 1:S) {
		vector[2] a = z[i];
		for (j in 1:150) a = [log_sum_exp(a + mu), log_sum_exp(a - mu)]' - square(y[i + j] - z[i]);
		target += log_sum_exp(a); } }`},
	{"kalman", `model { matrix[2, 2] A = [[mu[1], 1], [0, mu[2]]]; for (i in 1:S) {
		vector[2] m = z[i];
		matrix[2, 2] V = identity_matrix(2);
		for (j in 1:150) {
			m = A * m;
			V = A * V * A' + diag_matrix(exp(z[i]));
			vector[2] gain = V[:, 1] / (V[1, 1] + 1);
			y[i + j] ~ normal(m[1], sqrt(V[1, 1] + 1));
			m += gain * (y[i + j] - m[1]);
			V -= gain * V[1]; } } }`},
}

func populationData(subjects int) model.Data {
	first, last, id, t, y := []int{}, []int{}, []int{}, []float64{}, []float64{}
	for i := range subjects {
		first = append(first, len(t)+1)
		for j := range 8 + i*5%11 {
			id, t, y = append(id, i+1), append(t, float64(j+1)/2), append(y, 3+math.Sin(float64(len(y))))
		}
		last = append(last, len(t))
	}
	return model.Data{"S": subjects, "N": len(t), "first": first, "last": last, "id": id, "t": t, "y": y}
}

// dividedPopulation returns a model as it is traced, and with its subjects divided.
func dividedPopulation(t testing.TB, text string, subjects int) (whole, divided *model.Reduced) {
	p, err := Read(population+text, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := p.Function().New(model.F64, "m", populationData(subjects))
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if whole, err = b.Reduce(m.Columns, false); err != nil {
		t.Fatal(err)
	}
	if divided, err = whole.DivideSubjects(); err != nil {
		t.Fatal(err)
	}
	return whole, divided
}

// nearOrigin returns the arguments of a model's programs.
func nearOrigin(r *model.Reduced) []*tensor.Array {
	q := make([]float64, r.Manifest.Dimension)
	for i := range q {
		q[i] = math.Sin(float64(i*i+1)) / 4
	}
	args := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(q)}, q)}
	for _, c := range r.Columns {
		args = append(args, c.Array())
	}
	return args
}

func TestSubjectsAreDivided(t *testing.T) {
	for _, c := range populationModels {
		t.Run(c.name, func(t *testing.T) {
			whole, divided := dividedPopulation(t, c.text, 103)
			if divided.Parts < 2 {
				t.Fatalf("%d parts", divided.Parts)
			}
			for _, n := range divided.LogDensity.Body.Nodes {
				if n.Op == tensor.OpWhile {
					t.Error("a loop is outside the parts")
				}
			}
			results := func(r *model.Reduced) (all []float64) {
				for _, f := range []*tensor.Func{r.LogDensity, r.Constrain} {
					for _, a := range enginetest.Evaluate(t, wasm.Engine{Threads: 3}, f, nearOrigin(r)) {
						all = append(all, a.Float64s()...)
					}
				}
				return all
			}
			if got, want := results(divided), results(whole); !slices.EqualFunc(got, want, close) || math.IsNaN(got[0]) {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}

func TestFewSubjectsStayTogether(t *testing.T) {
	for subjects := range 3 {
		if whole, divided := dividedPopulation(t, raggedSolutions, subjects); divided != whole {
			t.Errorf("%d subjects have %d parts", subjects, divided.Parts)
		}
	}
}

func TestRaggedOutputTimes(t *testing.T) {
	padded := densityOf(t, population+raggedSolutions, populationData(3))
	forceUnroll = true
	defer func() { forceUnroll = false }()
	unrolled := densityOf(t, population+raggedSolutions, populationData(3))
	compare(t, padded, unrolled)
	if once, each := simplify.Run(padded.f).IDs(), simplify.Run(unrolled.f).IDs(); 2*once > each {
		t.Errorf("%d instructions, and %d with a solver for each subject", once, each)
	}
}

// BenchmarkSubjects times a gradient of 400 subjects, undivided and then on more and more threads.
func BenchmarkSubjects(b *testing.B) {
	for _, c := range populationModels {
		b.Run(c.name, func(b *testing.B) {
			whole, divided := dividedPopulation(b, c.text, 400)
			b.Run("undivided", func(b *testing.B) { timeSubjects(b, whole, 1) })
			for threads := 1; threads <= runtime.GOMAXPROCS(0); threads *= 2 {
				b.Run(fmt.Sprint("threads=", threads), func(b *testing.B) { timeSubjects(b, divided, threads) })
			}
		})
	}
}

func timeSubjects(b *testing.B, r *model.Reduced, threads int) {
	x, err := wasm.Engine{Threads: threads}.Compile(r.LogDensity, engine.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer x.Close()
	s, err := x.NewSession()
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	for i, a := range nearOrigin(r) {
		if err := s.Put(i, engine.Bytes(a)); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		if err := s.Run(); err != nil {
			b.Fatal(err)
		}
	}
}
