package chain_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// fleet is a set of chains with their recorders. As a Sink it routes draws to them.
type fleet struct {
	chains  []*chain.Chain
	records []*recorder
}

func (f *fixture) fleet(t testing.TB, n int) *fleet {
	x := &fleet{}
	for i := range n {
		x.chains, x.records = append(x.chains, f.program.NewChain(i, f.start)), append(x.records, f.recorder(t))
	}
	return x
}

func (x *fleet) Append(b *chain.Batch) error { return x.records[b.Chain].Append(b) }

func (x *fleet) digests() []string {
	var out []string
	for _, r := range x.records {
		out = append(out, r.digest())
	}
	return out
}

// packs divides the chains into packs of a width; the last may be narrower.
func (x *fleet) packs(width int) [][]*chain.Chain {
	return slices.Collect(slices.Chunk(x.chains, width))
}

// finishPack runs a pack to the given number of draws in slices.
func finishPack(t testing.TB, w *chain.Worker, pack []*chain.Chain, draws int, slice time.Duration, sink chain.Sink) {
	t.Helper()
	for slices.ContainsFunc(pack, func(c *chain.Chain) bool { return !c.Done(draws) }) {
		if err := w.Advance(pack, chain.Goal{Draws: draws, Slice: slice}, sink); err != nil {
			t.Fatal(err)
		}
	}
}

// alone returns the digests and final states of chains that run one at a time.
func alone(t *testing.T, f *fixture, chains, draws int) (digests []string, states [][]byte) {
	x, w := f.fleet(t, chains), f.worker(t)
	for _, c := range x.chains {
		finish(t, w, c, draws, time.Hour, x)
		states = append(states, c.AppendState(nil))
	}
	return x.digests(), states
}

// survey is a regression with random intercepts, on enough rows for lanes to share reads.
type survey struct {
	X      tensor.Value `drey:"x"`
	Y      tensor.Value `drey:"y"`
	Group  tensor.Value `drey:"group,index=groups"`
	Groups int          `drey:"groups"`
}

func regression(c *model.Context, d survey) {
	beta := c.Plate("column", d.X.Dim(1)).Sample("beta", dist.Normal(0, 1))
	scale := c.Sample("scale", dist.HalfNormal(1))
	effect := c.Plate("group", d.Groups).Sample("effect", dist.Normal(0, 1))
	eta := d.X.MatMul(beta).Add(effect.Mul(scale).At(d.Group))
	c.Plate("row", d.Y.Dim(0)).Observe("obs", dist.BernoulliLogits(eta), d.Y)
}

func surveyData() model.Data {
	const rows, columns, groups = 270, 3, 5
	r := rand.New(rand.NewPCG(8, 9))
	x, y, group := make([][]float64, rows), make([]int, rows), make([]int, rows)
	for i := range x {
		for range columns {
			x[i] = append(x[i], r.NormFloat64())
		}
		group[i] = r.IntN(groups)
		if x[i][0]+float64(group[i])/2+r.NormFloat64() > 1 {
			y[i] = 1
		}
	}
	return model.Data{"x": x, "y": y, "group": group, "groups": groups}
}

// TestPacksMatchSingleChains checks that packs of any width give the same draws, statistics and final states as single
// chains.
func TestPacksMatchSingleChains(t *testing.T) {
	const chains = 8
	for name, c := range map[string]struct {
		draws  int
		engine engine.Engine
		change func(*chain.Config)
	}{
		"nuts":      {200, wasm.Engine{}, func(c *chain.Config) { c.SaveWarmup, c.Warmup = true, 150 }},
		"halving":   {200, wasm.Engine{}, func(c *chain.Config) { c.SaveWarmup, c.Warmup, c.HalveSteps, c.StepSize = true, 50, settings.Yes, 2 }},
		"thin":      {50, wasm.Engine{}, func(c *chain.Config) { c.Thin, c.Warmup, c.Metric = 3, 120, adapt.MetricGradients }},
		"dense":     {90, wasm.Engine{}, func(c *chain.Config) { c.SaveWarmup, c.Warmup, c.Metric = true, 160, adapt.MetricDense }},
		"hmc":       {90, wasm.Engine{}, func(c *chain.Config) { c.Kernel, c.Warmup, c.TrajectoryJitter = chain.HMC, 100, 0.3 }},
		"step size": {90, wasm.Engine{}, func(c *chain.Config) { c.Warmup, c.StepSize = 30, 0.3 }},
		"no warmup": {30, wasm.Engine{}, func(c *chain.Config) { c.Warmup = 0 }},
		"rows":      {60, wasm.Engine{}, func(c *chain.Config) { c.SaveWarmup, c.Warmup = true, 100 }},
		"reference": {3, reference.New(), func(c *chain.Config) { c.SaveWarmup, c.Warmup, c.MaxTreeDepth = true, 25, 3 }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			widths := require.Size([]int{3}, []int{1, 3, 7})
			if name == "reference" {
				widths = []int{3}
			}
			config := func(batch int) *fixture {
				cfg := chain.DefaultConfig()
				cfg.Seed = 11
				c.change(&cfg)
				cfg.Batch = batch
				if name == "rows" {
					return build(t, regression, surveyData(), c.engine, cfg)
				}
				return build(t, nonCentred, schoolsData(), c.engine, cfg)
			}
			want, states := alone(t, config(0), chains, c.draws)
			for _, width := range widths {
				f := config(width)
				x, w := f.fleet(t, chains), f.worker(t)
				for _, pack := range x.packs(width) {
					finishPack(t, w, pack, c.draws, time.Hour, x)
				}
				for i, got := range x.digests() {
					if got != want[i] || len(x.records[i].rows[0]) != c.draws {
						t.Errorf("width %d: chain %d: %d draws with digest %s, want %d with %s", width, i, len(x.records[i].rows[0]), got, c.draws, want[i])
					}
					if !slices.Equal(x.chains[i].AppendState(nil), states[i]) {
						t.Errorf("width %d: chain %d ends in another state", width, i)
					}
				}
			}
		})
	}
}

// TestPacksResume checks that chains stopped anywhere, even mid-trajectory or in different windows, resume exactly in
// packs of other widths, with other neighbours, or alone.
func TestPacksResume(t *testing.T) {
	const chains, draws = 5, 60
	config := func(batch int) *fixture {
		return schoolsFixture(t, func(c *chain.Config) { c.Warmup, c.SaveWarmup, c.Thin, c.Batch = 90, true, 2, batch })
	}
	fixtures := []*fixture{config(0), config(2), config(5)}
	want, _ := alone(t, fixtures[0], chains, draws)
	workers := []*chain.Worker{fixtures[0].worker(t), fixtures[1].worker(t), fixtures[2].worker(t)}
	random := rand.New(rand.NewPCG(1, 2))
	x := fixtures[0].fleet(t, chains)
	apart, middle := false, false // two windows in a pack, a trajectory cut
	move := func(c *chain.Chain, to *fixture) *chain.Chain {
		fresh := to.program.NewChain(c.Index(), to.start)
		if c.Started() {
			middle = middle || c.Part("Running")[0] != 0
			if err := fresh.RestoreState(chain.CheckpointVersion, c.AppendState(nil)); err != nil {
				t.Fatal(err)
			}
		}
		return fresh
	}
	for slices.ContainsFunc(x.chains, func(c *chain.Chain) bool { return !c.Done(draws) }) {
		at, ticks := random.IntN(3), int32(1+random.IntN(60))
		order := random.Perm(chains)[:max(1, []int{1, 2, 5}[at]-random.IntN(2))]
		var pack []*chain.Chain
		for _, i := range order {
			x.chains[i] = move(x.chains[i], fixtures[at])
			pack = append(pack, x.chains[i])
			apart = apart || pack[0].Window() != x.chains[i].Window()
		}
		workers[at].LimitTicks(ticks)
		for range 1 + random.IntN(20) {
			if err := workers[at].Advance(pack, chain.Goal{Draws: draws}, x); err != nil {
				t.Fatal(err)
			}
		}
	}
	if !apart || !middle {
		t.Errorf("chains in different windows: %v, trajectories cut: %v: want both", apart, middle)
	}
	for i, got := range x.digests() {
		if got != want[i] {
			t.Errorf("chain %d: %d + %d draws, not those of a run without stops", i, len(x.records[i].rows[1]), len(x.records[i].rows[0]))
		}
	}
}

// TestPackStarts checks that initialisation retries only the lanes that need it, that each chain starts where it would
// alone, with or without given values, and that the error names a chain that cannot start.
func TestPackStarts(t *testing.T) {
	fn := func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 1))
		c.Factor("floor", tensor.Select(x.Gt(0.8), 0.0, math.Inf(-1)))
	}
	m, err := model.New("floor", tensor.F64, fn, model.Data(nil))
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	g, err := model.Compile(m, model.Options{Init: model.InitValue, Given: []string{"x"}})
	if err != nil {
		t.Fatal(err)
	}
	given := func(x float64) chain.Start {
		return chain.Start{Init: g.Init, Given: [][]byte{engine.Bytes(tensor.ArrayOf(tensor.F64, nil, []float64{x}))}}
	}
	free := chain.Start{Init: b.Init}
	starts := []chain.Start{free, given(2), free, given(3), free}
	position := func(batch int) (out []float64) {
		cfg := chain.DefaultConfig()
		cfg.Warmup, cfg.Batch = 0, batch
		p, err := chain.Compile(wasm.Engine{}, b, m.Columns, cfg, []chain.Start{free, given(0)})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		var chains []*chain.Chain
		for i, s := range starts {
			chains = append(chains, p.NewChain(i, s))
		}
		if batch > 0 {
			w, err := p.NewWorker()
			if err != nil {
				t.Fatal(err)
			}
			defer w.Close()
			if err := w.Advance(chains, chain.Goal{}, &counter{}); err != nil {
				t.Fatal(err)
			}
			bad := []*chain.Chain{p.NewChain(5, given(1)), p.NewChain(6, given(-1))}
			if err := w.Advance(bad, chain.Goal{}, &counter{}); err == nil || !strings.Contains(err.Error(), "chain 6") || !strings.Contains(err.Error(), "x: -1") {
				t.Errorf("a start at -1: %v", err)
			}
		}
		for _, c := range chains {
			if err := p.Start(c); err != nil {
				t.Fatal(err)
			}
			out = append(out, engine.ArrayOf(tensor.F64, nil, c.Part("State.Proposal.Position")).Float64s()[0])
		}
		return out
	}
	want, got := position(0), position(5)
	if !slices.Equal(got, want) || want[1] != 2 || want[3] != 3 || want[0] == want[2] {
		t.Errorf("starts %v, alone %v", got, want)
	}
}

// TestPackBuffers checks that no draws are lost if lanes fill their buffers at different rates, and that a raised goal
// is met.
func TestPackBuffers(t *testing.T) {
	f := schoolsFixture(t, func(c *chain.Config) { c.Warmup, c.Batch = 60, 3 })
	x, w := f.fleet(t, 3), f.worker(t)
	for _, draws := range []int{1, 70, 1000} {
		finishPack(t, w, x.chains, draws, time.Hour, x)
		for i, r := range x.records {
			if n := x.chains[i].Totals(); len(r.rows[0]) != draws || n.Kept != int64(draws) || n.Transitions != uint64(60+draws) {
				t.Fatalf("chain %d: %d draws of %d, %+v", i, len(r.rows[0]), draws, n)
			}
			s := x.chains[i].Status()
			if !s.Warm || s.Transitions != int64(60+draws) || s.SampleTime <= 0 || s.Leapfrogs != x.chains[i].Totals().Leapfrogs {
				t.Fatalf("chain %d: status %+v", i, s)
			}
		}
	}
}

// TestPackWidth checks that a negative batch size is rejected.
func TestPackWidth(t *testing.T) {
	cfg := chain.DefaultConfig()
	cfg.Batch = -1
	if err := cfg.Validate(); err == nil || !strings.Contains(fmt.Sprint(err), "batches of -1") {
		t.Errorf("%v", err)
	}
}
