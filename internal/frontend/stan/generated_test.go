package stan

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// predicted draws the generated quantities of a program whose only parameter is 0. It returns each variable's elements
// from all draws.
func predicted(t *testing.T, text string, draws int) map[string][]float64 {
	t.Helper()
	p, err := Read(text, nil)
	if err != nil {
		t.Fatal(err)
	}
	b, err := p.with(nil)
	if err != nil {
		t.Fatal(err)
	}
	h := &drawing{}
	f, err := tensor.Trace("draws", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		h.any, h.draw = tensor.In(in[0], 0.0), in[0].Convert(tensor.U32)
		if err := b.execute(b.newInterpreter(&values.State{Float: tensor.F64, Trace: in[0]}), h); err != nil {
			t.Fatal(err)
		}
		return h.values
	})
	if err != nil {
		t.Fatal(err)
	}
	program, err := eval.Compile(f)
	out := map[string][]float64{}
	for i := 0; i < draws && err == nil; i++ {
		var results []*tensor.Array
		results, err = program.Run([]*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{float64(i)})})
		for k, x := range results {
			out[h.names[k]] = append(out[h.names[k]], x.Float64s()...)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// drawing is a handler that keeps the recorded variables.
type drawing struct {
	dryRunHandler
	draw   tensor.Value
	names  []string
	values []tensor.Value
}

func (h *drawing) record(name string, v tensor.Value, _ bool) {
	h.names, h.values = append(h.names, name), append(h.values, v)
}

func (h *drawing) key() (rng.Key, bool) {
	k := fixedKey(h.draw, 7)
	k.Draw = h.draw
	return k, true
}

// TestRandomNumbers compares the means of generated quantities with their expected values. They agree only if each
// iteration of a loop gets its own random numbers.
func TestRandomNumbers(t *testing.T) {
	const draws = 200
	got := predicted(t, `
functions { real above_rng(real low) { real x = normal_rng(0, 1); while (x < low) x = normal_rng(0, 1); return x; } }
parameters { real zero; }
generated quantities {
  real walked; real added; vector[4] half; int first = 0; real chain; real both; real state; real simon = yule_simon_rng(4);
  vector[2] claims = [0, 0]';
  for (k in 1:2) for (i in 1:poisson_rng(3)) claims[k] += i * exponential_rng(1);
  { vector[25] x; x[1] = normal_rng(zero, 1); for (i in 2:25) x[i] = normal_rng(x[i - 1], 1); walked = square(x[25]); }
  { real x = 0; for (i in 1:25) x += std_normal_rng(); added = square(x); }
  for (i in 1:4) half[i] = above_rng(0);
  for (i in 1:3) if (bernoulli_rng(0.5)) { first = i; break; }
  { array[20] int z; array[2] vector[2] next = {[0.8, 0.2]', [0.6, 0.4]'};
    z[1] = categorical_rng([0.75, 0.25]'); for (i in 2:20) z[i] = categorical_rng(next[z[i - 1]]); chain = square(sum(z[19:20]) - 2); }
  { array[2] vector[2] x = multi_normal_rng({[0, 0]', [1, 1]'}, [[1, 0.5], [0.5, 1]]); both = x[1, 1] * x[1, 2] + x[1, 1] * x[2, 1]; }
  state = hmm_latent_rng([[0, 0], [0, log(3)]], [[0.9, 0.1], [0.2, 0.8]], [0.5, 0.5]')[1];
}`, draws)
	for name, want := range map[string][2]float64{ // the mean, and an upper bound on the variance
		"walked": {25, 2 * 25 * 25}, "added": {25, 2 * 25 * 25}, "half": {math.Sqrt(2 / math.Pi), 1 - 2/math.Pi}, "first": {1.0/2 + 2.0/4 + 3.0/8, 0.74},
		"chain": {0.3 + 4*0.1, 1.41}, "both": {0.5, 3.25}, "state": {1 + 2.6/3.8, 0.25}, "simon": {4.0 / 3, 8.0 / 9}, "claims": {7.5, 81},
	} {
		sum, n := 0.0, float64(len(got[name]))
		for _, x := range got[name] {
			sum += x
		}
		if !(math.Abs(sum/n-want[0]) <= 4*math.Sqrt(want[1]/n)) {
			t.Errorf("%s has the mean %v, want %v", name, sum/n, want[0])
		}
	}
}

func TestRejectedDraws(t *testing.T) {
	got := predicted(t, `parameters { real zero; } generated quantities { real u = uniform_rng(0, 1); if (u > 0.5) reject("large"); }`, 20)["u"]
	if !slices.ContainsFunc(got, math.IsNaN) || !slices.ContainsFunc(got, func(u float64) bool { return u <= 0.5 }) || slices.ContainsFunc(got, func(u float64) bool { return u > 0.5 }) {
		t.Errorf("draws %v: want NaN in the place of those above 0.5", got)
	}
}

// storing is a handler without random numbers, as while sampling.
type storing struct{ drawing }

func (*storing) key() (rng.Key, bool) { return rng.Key{}, false }

// TestRejectedStoredQuantities checks that they are NaN after a reject, unless that depends on random numbers.
func TestRejectedStoredQuantities(t *testing.T) {
	for condition, want := range map[string]bool{"zero < 1": true, "zero > 1": false, "u < 2": false} {
		_, d := debuggerOf(t, `parameters { real zero; }
generated quantities { real x = zero + 1; real u = uniform_rng(0, 1); if (`+condition+`) reject("no"); }`, nil)
		f, err := tensor.Trace("stored", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
			h := &storing{drawing{dryRunHandler: dryRunHandler{in[0]}}}
			if err := d.b.execute(d.b.newInterpreter(&values.State{Float: tensor.F64, Trace: in[0]}), h); err != nil {
				t.Fatal(err)
			}
			return h.values[:1]
		})
		if err != nil {
			t.Fatal(err)
		}
		got, err := eval.Run(f, []*tensor.Array{tensor.NewArray(tensor.F64, nil)})
		if err != nil || math.IsNaN(got[0].Float64s()[0]) != want {
			t.Errorf("%s: got %v, %v", condition, got, err)
		}
	}
}
