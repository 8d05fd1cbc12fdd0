package manyrows

import (
	"context"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"gonum.org/v1/gonum/stat"

	"github.com/drey-sampler/drey/integration/internal/compare"
	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const seed = 1

// transitions are those of surrogate in models as small as these.
const transitions = 5

func (c Case) model(t *testing.T) *model.Model {
	t.Helper()
	m, err := model.New("m", tensor.F64, c.Fn, c.Data(seed))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func config(k chain.Kernel, bundle func(*model.Model, *model.Bundle) (*model.Reduced, error)) sampling.Config {
	cfg := sampling.DefaultConfig(testseed.Shift(seed))
	cfg.Chain.Kernel, cfg.Chain.Warmup, cfg.Chain.Transitions, cfg.Bundle = k, 500, transitions, bundle
	return cfg
}

// sample runs a kernel until the means of all quantities are precise.
func (c Case) sample(t *testing.T, k chain.Kernel, bundle func(*model.Model, *model.Bundle) (*model.Reduced, error)) *sampling.Run {
	t.Helper()
	run, err := sampling.Sample(c.model(t), config(k, bundle), c.Quantities)
	if err != nil {
		t.Fatalf("%s: %v", k, err)
	}
	t.Logf("%s: %d draws a chain, %d leapfrogs, bulk ESS from %.0f on", k, len(run.Draws[0][0]), run.Leapfrogs, run.LeastESS)
	return run
}

// references holds the memoised reference run of each case, by name.
var references sync.Map

// reference returns the run of NUTS on all rows. Several tests compare with it, so it is sampled once.
func (c Case) reference(t *testing.T) *sampling.Run {
	t.Helper()
	m := c.model(t)
	once, _ := references.LoadOrStore(c.Name, sync.OnceValues(func() (*sampling.Run, error) {
		return sampling.Sample(m, config(chain.NUTS, nil), c.Quantities)
	}))
	run, err := once.(func() (*sampling.Run, error))()
	if err != nil {
		t.Fatalf("the reference: %v", err)
	}
	return run
}

// expanded has an expansion in the place of the rows.
func expanded(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
	return surrogate.Of(context.Background(), wasm.Engine{}, m.Whole(b), nil, 0, nil, nil, nil)
}

// against compares the means of a run with those of another.
func (c Case) against(reference, run *sampling.Run) []compare.Estimate {
	estimates := make([]compare.Estimate, len(c.Quantities))
	for q, name := range c.Quantities {
		x := reference.Draws[q]
		mean, _ := stat.MeanStdDev(slices.Concat(x...), nil)
		estimates[q] = compare.Estimate{Name: name.Name, Draws: run.Draws[q], Mean: mean, Error: diag.MCSEMean(x)}
	}
	return estimates
}

// TestSurrogateMeans: its means are those of NUTS on all rows, by the rule of the posteriors. A bias planted in one quantity must fail.
func TestSurrogateMeans(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: sampling takes half a minute")
	}
	all := Cases()
	for i, c := range all {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			reference, run := c.reference(t), c.sample(t, chain.Surrogate, expanded)
			estimates := c.against(reference, run)
			r := compare.Means(estimates, seed)
			if t.Logf("%v", r); r.Fails(len(all)) {
				t.Errorf("the means are not those of nuts: %v", r)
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

// TestUncorrected: chains that leave the choice by all rows out, and so draw from the expansion, are caught.
func TestUncorrected(t *testing.T) {
	c := Cases()[7]
	reference, wrong := c.reference(t), c.sample(t, chain.NUTS, expanded)
	if r := compare.Means(c.against(reference, wrong), seed); !r.Fails(1) {
		t.Errorf("%s without the correction passes: %v", c.Name, r)
	} else {
		t.Log(r)
	}
}

// TestSameBits: draws do not depend on which chains share a pass, nor on where a chain stopped and went on elsewhere.
func TestSameBits(t *testing.T) {
	for _, transitions := range []int{2, 0} { // 0 is what runs have from before there was the setting
		t.Run(strconv.Itoa(transitions), func(t *testing.T) { sameBits(t, transitions) })
	}
}

func sameBits(t *testing.T, transitions int) {
	c := Cases()[0]
	m := c.model(t)
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := expanded(m, b)
	if err != nil {
		t.Fatal(err)
	}
	cfg := chain.DefaultConfig()
	cfg.Kernel, cfg.Seed, cfg.Warmup, cfg.Transitions = chain.Surrogate, testseed.Shift(seed), 60, transitions
	run := func(batch int, slice time.Duration, restart bool) [][]float64 {
		cfg.Batch = batch
		start := chain.Start{Init: r.Init}
		p, err := chain.Compile(wasm.Engine{}, r.Bundle, r.Columns, cfg, []chain.Start{start})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		step, done := stepper(t, p, batch)
		defer done()
		return advance(t, p, start, c.Quantities, slice, restart, step)
	}
	want := run(0, time.Hour, false)
	for _, batch := range []int{0, 2, 3} {
		for _, restart := range []bool{false, true} {
			if got := run(batch, 0, restart); !reflect.DeepEqual(got, want) {
				t.Errorf("packs of %d, restarted %v: other draws", batch, restart)
			}
		}
	}
}

// advance returns the draws of three chains that run in slices; between those, where restart says so, others take their places.
func advance(t *testing.T, p *chain.Program, start chain.Start, q []sampling.Quantity, slice time.Duration, restart bool, step stepping) (draws [][]float64) {
	t.Helper()
	const chains, enough = 3, 50
	var all []*chain.Chain
	sinks := map[int]*sampling.Sink{}
	for i := range chains {
		s, err := sampling.NewSink(p.Sites(), q)
		if err != nil {
			t.Fatal(err)
		}
		sinks[i], all = s, append(all, p.NewChain(i, start))
	}
	for slices.ContainsFunc(all, func(c *chain.Chain) bool { return !c.Done(enough) }) {
		step(all, chain.Goal{Draws: enough, Slice: slice}, byChain(sinks))
		for i, c := range all {
			if restart {
				all[i] = p.NewChain(i, start)
				if err := all[i].RestoreState(chain.CheckpointVersion, c.AppendState(nil)); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	for i := range chains {
		draws = append(draws, sinks[i].Draws...)
	}
	return draws
}

type stepping func(all []*chain.Chain, g chain.Goal, s chain.Sink)

// stepper returns what advances chains: one at a time, or in packs of batch.
func stepper(t *testing.T, p *chain.Program, batch int) (step stepping, done func()) {
	fail := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	w, err := p.NewWorker()
	fail(err)
	return func(all []*chain.Chain, g chain.Goal, s chain.Sink) {
		for pack := range slices.Chunk(all, max(1, batch)) {
			fail(w.Advance(pack, g, s))
		}
	}, func() { fail(w.Close()) }
}

// byChain hands the draws of each chain to a sink of its own.
type byChain map[int]*sampling.Sink

func (s byChain) Append(b *chain.Batch) error { return s[b.Chain].Append(b) }
