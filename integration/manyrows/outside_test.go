package manyrows

import (
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"gonum.org/v1/gonum/stat"

	"github.com/drey-sampler/drey/integration/internal/compare"
	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// outside has the rows summed outside of the chains' programs.
func outside(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
	r := m.Whole(b)
	c, err := r.Cut("")
	if err != nil {
		return nil, err
	}
	return r.Outside(c, min(c.Rows, pass.ShardRows))
}

// TestOutsideGradient: log densities and gradients are those of the model with all rows in it, at several places. A gradient of the rows that is taken
// back wrongly is seen.
func TestOutsideGradient(t *testing.T) {
	for _, c := range Cases() {
		m := c.model(t)
		b, err := model.Compile(m, model.Options{})
		if err != nil {
			t.Fatal(err)
		}
		r, err := outside(m, b)
		if err != nil {
			t.Fatal(err)
		}
		rows, err := pass.NewPass(wasm.Engine{}, r.Surrogate, r.Columns, nil, 1)
		if err != nil {
			t.Fatal(err)
		}
		defer rows.Close()
		for k := range 4 {
			at := make([]float64, b.Manifest.Dimension)
			for i := range at {
				at[i] = math.Sin(float64(3*k + 2*i + 1))
			}
			want := evaluate(t, b.LogDensity, m.Columns, at)
			values := evaluate(t, r.Surrogate.Values, r.Columns, at)[0]
			sums, err := rows.Sums(t.Context(), pass.Gradient, [][]float64{values})
			if err != nil {
				t.Fatal(err)
			}
			slope := sums[0].Gradient
			got := evaluate(t, r.Surrogate.Whole, r.Columns, at, []float64{sums[0].Value}, slope)
			if off := max(distance(got[0], want[0]), distance(got[1], want[1])); !(off < 1e-10) {
				t.Errorf("%s: off by %g", c.Name, off)
			}
			turned := append(slices.Clone(slope[1:]), slope[0])
			if wrong := evaluate(t, r.Surrogate.Whole, r.Columns, at, []float64{sums[0].Value}, turned); distance(wrong[1], want[1]) < 1e-3 {
				t.Errorf("%s: a gradient in another order passes", c.Name)
			}
		}
	}
}

// evaluate returns the results of a program of some numbers and columns.
func evaluate(t *testing.T, f *tensor.Func, columns []model.Column, numbers ...[]float64) (out [][]float64) {
	t.Helper()
	var in [][]byte
	for i, x := range numbers {
		in = append(in, engine.Bytes(tensor.ArrayOf(f.In[i].DType, f.In[i].Shape, x)))
	}
	for _, c := range columns {
		in = append(in, c.Bytes)
	}
	results, err := compiled.Evaluate(wasm.Engine{}, f, in)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range results {
		out = append(out, a.Float64s())
	}
	return out
}

// distance returns the largest difference, relative to the largest number or 1.
func distance(x, y []float64) float64 {
	off, scale := 0.0, 1.0
	for i := range y {
		off, scale = max(off, math.Abs(x[i]-y[i])), max(scale, math.Abs(y[i]))
	}
	return off / scale
}

// draws returns some of three chains under a kernel.
func (c Case) draws(t *testing.T, cfg chain.Config, bundle func(*model.Model, *model.Bundle) (*model.Reduced, error), slice time.Duration, restart bool) [][]float64 {
	t.Helper()
	m := c.model(t)
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := bundle(m, b)
	if err != nil {
		t.Fatal(err)
	}
	start := chain.Start{Init: r.Init}
	p, err := chain.Compile(wasm.Engine{}, r.Bundle, r.Columns, cfg, []chain.Start{start})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	step, done := stepper(t, p, cfg.Batch)
	defer done()
	return advance(t, p, start, c.Quantities, slice, restart, step)
}

func whole(m *model.Model, b *model.Bundle) (*model.Reduced, error) { return m.Whole(b), nil }

// TestOutsideIsInside: with the rows outside of their programs chains make the same transitions from the same keys, but for rounding: start, search for
// a step size, warmup and draws.
func TestOutsideIsInside(t *testing.T) {
	all := Cases()
	for _, kernel := range []chain.Kernel{chain.NUTS, chain.HMC, chain.MALA, chain.Slice} {
		for _, c := range []Case{all[0], all[2], all[4]} {
			cfg := chain.DefaultConfig()
			cfg.Kernel, cfg.Seed, cfg.Warmup, cfg.TrajectoryLength = kernel, testseed.Shift(seed), 30, 1
			want, got := c.draws(t, cfg, whole, time.Hour, false), c.draws(t, cfg, outside, time.Hour, false)
			for i := range want {
				for k, x := range want[i][:20] {
					if d := math.Abs(got[i][k] - x); !(d <= 1e-6*(1+math.Abs(x))) {
						t.Fatalf("%s, %s: draw %d of series %d is %v, not %v", kernel, c.Name, k, i, got[i][k], x)
					}
				}
			}
		}
	}
}

// TestOutsideSameBits: draws do not depend on which chains share a pass, nor on where a chain stopped and went on elsewhere.
func TestOutsideSameBits(t *testing.T) {
	c := Cases()[4]
	cfg := chain.DefaultConfig()
	cfg.Seed, cfg.Warmup = testseed.Shift(seed), 60
	want := c.draws(t, cfg, outside, time.Hour, false)
	for _, batch := range []int{0, 2, 3} {
		for _, restart := range []bool{false, true} {
			cfg.Batch = batch
			if got := c.draws(t, cfg, outside, 0, restart); !reflect.DeepEqual(got, want) {
				t.Errorf("packs of %d, restarted %v: other draws", batch, restart)
			}
		}
	}
}

// TestOutsideMeans: the posteriors are those of NUTS on rows in the program.
func TestOutsideMeans(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: sampling takes half a minute")
	}
	all := []Case{Cases()[0], Cases()[3], Cases()[5]}
	for i, c := range all {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			reference, run := c.reference(t), c.sample(t, chain.NUTS, outside)
			estimates := c.against(reference, run)
			r := compare.Means(estimates, seed)
			if t.Logf("%v", r); r.Fails(len(all)) {
				t.Errorf("the means are not those of rows in the program: %v", r)
			}
			k := i % len(estimates)
			_, sd := stat.MeanStdDev(slices.Concat(reference.Draws[k]...), nil)
			estimates[k].Mean += 0.2 * sd
			if r := compare.Means(estimates, seed); !r.Fails(len(all)) {
				t.Errorf("a bias of 0.2 sd in %s passes: %v", estimates[k].Name, r)
			}
		})
	}
}

// TestOutsideAdopted: a chain whose density is computed anew, as another version of drey does with a run that it takes over, makes the draws that it would have
// made.
func TestOutsideAdopted(t *testing.T) {
	c := Cases()[4]
	m := c.model(t)
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := outside(m, b)
	if err != nil {
		t.Fatal(err)
	}
	cfg := chain.DefaultConfig()
	cfg.Seed, cfg.Warmup = testseed.Shift(seed), 40
	start := chain.Start{Init: r.Init}
	p, err := chain.Compile(wasm.Engine{}, r.Bundle, r.Columns, cfg, []chain.Start{start})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	step, done := stepper(t, p, 0)
	defer done()
	var drawn [2][][]float64
	for i := range drawn {
		sink, err := sampling.NewSink(p.Sites(), c.Quantities)
		if err != nil {
			t.Fatal(err)
		}
		all := []*chain.Chain{p.NewChain(0, start)}
		step(all, chain.Goal{Draws: 10, Slice: time.Hour}, sink)
		if i > 0 {
			if err := p.Adopt(all); err != nil {
				t.Fatal(err)
			}
		}
		step(all, chain.Goal{Draws: 20, Slice: time.Hour}, sink)
		drawn[i] = sink.Draws
	}
	if !reflect.DeepEqual(drawn[0], drawn[1]) {
		t.Error("an adopted chain makes other draws")
	}
}
