package stan

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// FuzzLoops compares random programs, with whichever loop strategies they get, with their sequential evaluation.
func FuzzLoops(f *testing.F) {
	for seed := range uint64(10) {
		f.Add(seed)
	}
	f.Add(uint64(7017)) // a short loop with a traced continue, a break and matrices of several orders
	f.Fuzz(func(t *testing.T, seed uint64) {
		text, data := randomProgram(seed)
		defer func() {
			if t.Failed() {
				t.Log(text)
			}
		}()
		compareStrategies(t, text, data)
	})
}

// compareStrategies compares a program as it is compiled with the same program with all loops as scans, and with its
// sequential evaluation. The parameters must be unconstrained.
func compareStrategies(t *testing.T, text string, data model.Data) {
	t.Helper()
	quick := densityOf(t, text, data)
	compareWithoutMemo(t, quick, text, data)
	withEagerBuckets(func() { compare(t, quick, densityOf(t, text, data)) })
	forceScan = true
	defer func() { forceScan = false }()
	compare(t, quick, densityOf(t, text, data))
	withEagerBuckets(func() { compare(t, quick, densityOf(t, text, data)) })

	r := rand.New(rand.NewPCG(3, 4))
	q, direction := make([]float64, quick.dim), make([]float64, quick.dim)
	for i := range q {
		q[i], direction[i] = r.NormFloat64()/2, r.NormFloat64()
	}
	plain := func(step float64) float64 {
		at := slices.Clone(q)
		for i := range at {
			at[i] += step * direction[i]
		}
		return evaluateSequentially(t, text, data, at)
	}
	value, gradient := quick.at(t, q)
	if want := plain(0); !close(value, want) {
		t.Errorf("log density %v, want %v", value, want)
	}
	const h = 1e-6
	slope := 0.0
	for i, g := range gradient {
		slope += g * direction[i]
	}
	if want := (plain(h) - plain(-h)) / (2 * h); !(math.Abs(slope-want) <= 1e-5*(1+math.Abs(want))+1e-9*math.Abs(value)) {
		t.Errorf("directional derivative %v, want %v", slope, want)
	}
}

// evaluateSequentially returns the log density with the parameters as known values. Nothing is traced: each statement is
// executed when control reaches it, as in Stan.
func evaluateSequentially(t *testing.T, text string, data model.Data, q []float64) (logDensity float64) {
	t.Helper()
	defer func() { forceUnroll = false }()
	forceUnroll = true
	p, err := Read(text, nil)
	if err != nil {
		t.Fatal(err)
	}
	b, err := p.with(data)
	if err != nil {
		t.Fatal(err)
	}
	m := b.newInterpreter(&values.State{Float: tensor.F64})
	m.level = autodiffLevel{localsAreVars: true, propto: true}
	if err := m.catch(func() {
		for _, d := range declarations(b.tree.Parameters) {
			shape := m.shape(d.Type)
			n := tensor.NumElements(shape)
			m.declare(d.Name, values.FromSlice(d.Type.Type(), shape, q[:n]), true)
			q = q[n:]
		}
		m.run(b.tree.Model.Statements, nil)
	}); err != nil {
		t.Fatal(err)
	}
	for _, term := range m.terms {
		logDensity += term.value.Numbers[0]
	}
	return logDensity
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
