package chain_test

import (
	"slices"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// TestCompactState checks that chains that are restored from compact checkpoints after every few transitions make the
// same draws, and that these checkpoints hold only a few vectors once warmup is over.
func TestCompactState(t *testing.T) {
	const chains, draws = 4, 12
	for name, change := range map[string]func(*chain.Config){
		"diagonal":        func(c *chain.Config) {},
		"dense":           func(c *chain.Config) { c.Metric = adapt.MetricDense },
		"dense gradients": func(c *chain.Config) { c.Metric = adapt.MetricDenseGradients },
		"low rank":        func(c *chain.Config) { c.Metric = adapt.MetricLowRankDiagonal },
		"batch":           func(c *chain.Config) { c.Metric, c.Batch = adapt.MetricDense, 2 },
		"unpooled":        func(c *chain.Config) { c.Metric, c.Pooled = adapt.MetricDenseGradients, false },
	} {
		t.Run(name, func(t *testing.T) {
			f := schoolsFixture(t, func(c *chain.Config) {
				c.Pooled, c.Warmup, c.SaveWarmup = true, 150, true
				change(c)
			})
			want := f.fleet(t, chains)
			runInBlocks(t, f, want, draws, func(c *chain.Chain, _ *adapt.Decision) *chain.Chain { return c })
			for _, shared := range []bool{false, true} {
				x, size := f.fleet(t, chains), 0
				runInBlocks(t, f, x, draws, func(old *chain.Chain, d *adapt.Decision) *chain.Chain {
					c, state := f.program.NewChain(old.Index(), f.start), old.AppendCompactState(nil, shared)
					err := c.RestoreState(chain.CompactVersion, state)
					if err == nil && shared && d != nil {
						err = c.RestoreDecision(d)
					}
					if size = len(state); err != nil || !slices.Equal(c.AppendCompactState(nil, shared), state) {
						t.Fatalf("a restored state is another: %v", err)
					}
					return c
				})
				if !slices.Equal(x.digests(), want.digests()) {
					t.Errorf("shared %v: other draws", shared)
				}
				const matrix = 10 * 10 * 8
				most := 1500
				if !shared || !f.config.Pooled {
					most += 2 * matrix
				}
				if t.Logf("%d of %d bytes", size, len(want.chains[0].AppendState(nil))); size > most {
					t.Errorf("shared %v: %d bytes, want at most %d", shared, size, most)
				}
			}
		})
	}
}

// runInBlocks runs chains to completion, 7 transitions of warmup or 4 draws at a time. In between it replaces each by the
// result of swap, which also gets the latest pooled decision.
func runInBlocks(t *testing.T, f *fixture, x *fleet, draws int, swap func(*chain.Chain, *adapt.Decision) *chain.Chain) {
	t.Helper()
	var d *adapt.Decision
	w, packs := f.worker(t), func() [][]*chain.Chain { return x.packs(max(1, f.config.Batch)) }
	for first := x.chains[0]; !first.Done(draws); first = x.chains[0] {
		goal := chain.Goal{Slice: time.Hour, Draws: int(first.Totals().Kept) + 4}
		if !first.Warm() {
			goal.Warmup, goal.Draws = int(first.Totals().Transitions)+7, 0
		}
		var reports []adapt.Report
		for _, pack := range packs() {
			if err := w.Advance(pack, goal, x); err != nil {
				t.Fatal(err)
			}
		}
		for i, c := range x.chains {
			if x.chains[i] = swap(c, d); x.chains[i].Waiting() {
				reports = append(reports, f.program.Report(x.chains[i]))
			}
		}
		if reports == nil {
			continue
		}
		var err error
		if d, err = f.config.Pooling(len(x.chains)).Decide(d, reports); err != nil {
			t.Fatal(err)
		}
		for _, pack := range packs() {
			if err := f.program.Decide(pack, d); err != nil {
				t.Fatal(err)
			}
		}
	}
}
