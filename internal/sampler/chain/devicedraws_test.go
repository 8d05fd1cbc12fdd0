package chain_test

import (
	"slices"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// onDevice is an engine that says that its sessions are on a device.
type onDevice struct{ engine.Engine }

func (onDevice) Devices() engine.Devices { return engine.Devices{Count: 1} }

// TestDrawsFromDevice checks that draws which are picked and constrained in chunks are those of single chains. The last pack
// has an empty lane, and the lanes of NUTS have different numbers of draws in a delivery.
func TestDrawsFromDevice(t *testing.T) {
	t.Parallel()
	const chains, draws = 5, 700
	config := func(eng engine.Engine, batch int) *fixture {
		cfg := chain.DefaultConfig()
		cfg.Seed, cfg.SaveWarmup, cfg.Warmup, cfg.Batch = 11, true, 100, batch
		return build(t, nonCentred, schoolsData(), eng, cfg)
	}
	want, _ := alone(t, config(wasm.Engine{}, 0), chains, draws)
	for _, c := range []struct {
		engine engine.Engine
		batch  int
	}{{keepingEngine{t: t}, 3}, {wasm.Engine{}, 3}, {wasm.Engine{}, 0}} {
		f := config(onDevice{c.engine}, c.batch)
		rebound := *f // as a worker does with a program from its cache
		rebound.program = f.program.WithSeed(f.config.Seed)
		t.Cleanup(func() { rebound.program.Close() })
		f = &rebound
		x, w := f.fleet(t, chains), f.worker(t)
		for _, pack := range x.packs(max(1, c.batch)) {
			finishPack(t, w, pack, draws, time.Hour, x)
		}
		if got := x.digests(); !slices.Equal(got, want) {
			t.Errorf("%T in packs of %d: draws are %v, want %v", c.engine, c.batch, got, want)
		}
	}
}

// TestLargeStateInPack is TestLargeState for a pack that is stopped and restored while only some of its chains are within
// a trajectory.
func TestLargeStateInPack(t *testing.T) {
	t.Parallel()
	const chains, draws = 3, 6
	config := func(batch int) *fixture {
		cfg := chain.DefaultConfig()
		cfg.Metric, cfg.Warmup, cfg.SaveWarmup, cfg.Batch = adapt.MetricLowRankDiagonal, 25, true, batch
		return build(t, largeNormal, nil, wasm.Engine{}, cfg)
	}
	want, states := alone(t, config(0), chains, draws)
	f := config(chains)
	x, w, mixed := f.fleet(t, chains), f.worker(t), false
	for slices.ContainsFunc(x.chains, func(c *chain.Chain) bool { return !c.Done(draws) }) {
		w.LimitTicks(23)
		if err := w.Advance(x.chains, chain.Goal{Draws: draws}, x); err != nil {
			t.Fatal(err)
		}
		running := 0
		for i, c := range x.chains {
			running += int(c.Part("Running")[0])
			x.chains[i] = f.program.NewChain(i, f.start)
			if err := x.chains[i].RestoreState(chain.CheckpointVersion, c.AppendState(nil)); err != nil {
				t.Fatal(err)
			}
		}
		mixed = mixed || (running > 0 && running < chains)
	}
	if got := x.digests(); !mixed || !slices.Equal(got, want) {
		t.Errorf("stopped with some chains in a trajectory: %v; the draws are %v, want %v", mixed, got, want)
	}
	for i, c := range x.chains {
		if !slices.Equal(c.AppendState(nil), states[i]) {
			t.Errorf("chain %d ends in another state than alone", i)
		}
	}
}
