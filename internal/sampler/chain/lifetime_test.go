package chain_test

import (
	"slices"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

const largeSize = 1024

func largeNormal(c *model.Context, _ struct{}) {
	c.Plate("element", largeSize).Sample("x", dist.Normal(1, 2))
}

// TestLargeState checks that a large model's checkpoint is a few vectors long after warmup, and that the parts left out
// do not matter: a chain that shares its session with another and is restored at every stop, also within a trajectory,
// makes the draws of one that runs alone.
func TestLargeState(t *testing.T) {
	t.Parallel()
	const draws = 6
	for kernel, metric := range map[chain.Kernel]adapt.MetricKind{chain.NUTS: adapt.MetricLowRankDiagonal, chain.HMC: adapt.MetricDraws} {
		cfg := chain.DefaultConfig()
		cfg.Kernel, cfg.Metric, cfg.Warmup, cfg.SaveWarmup = kernel, metric, 25, true
		f := build(t, largeNormal, nil, wasm.Engine{}, cfg)
		whole, alone := f.recorder(t), f.program.NewChain(0, f.start)
		finish(t, f.worker(t), alone, draws, time.Hour, whole)

		w, r, within := f.worker(t), f.recorder(t), false
		c, other := f.program.NewChain(0, f.start), f.program.NewChain(1, f.start)
		for !c.Done(draws) {
			w.LimitTicks(23)
			if err := w.Advance([]*chain.Chain{other}, chain.Goal{Draws: 1 << 20}, &counter{}); err != nil {
				t.Fatal(err)
			}
			if err := w.Advance([]*chain.Chain{c}, chain.Goal{Draws: draws}, r); err != nil {
				t.Fatal(err)
			}
			within = within || c.Part("Running")[0] != 0
			state := c.AppendState(nil)
			c = f.program.NewChain(0, f.start)
			if err := c.RestoreState(chain.CheckpointVersion, state); err != nil {
				t.Fatal(err)
			}
		}
		if !within || r.digest() != whole.digest() {
			t.Errorf("%s: stopped within a trajectory: %v; same draws: %v", kernel, within, r.digest() == whole.digest())
		}
		state := c.AppendState(nil)
		if vectors := len(state) / (8 * largeSize); vectors > 4 || !slices.Equal(state, alone.AppendState(nil)) {
			t.Errorf("%s: the checkpoint has %d vectors, want at most 4 and that of the chain alone", kernel, vectors)
		}
	}
}
