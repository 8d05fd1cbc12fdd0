package chain_test

import (
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// counting counts the divergences in a part of warmup.
type counting struct {
	from, to    int64
	divergences int64
}

func (n *counting) Append(b *chain.Batch) error {
	for k, diverging := range stat(b, scalar.Diverging) {
		if at := b.First + int64(k); b.Warmup && diverging > 0 && n.from <= at && at < n.to {
			n.divergences++
		}
	}
	return nil
}

// TestStepSizeReduction checks that divergences in the last warmup windows, as in a centred multilevel model, reduce
// the step size by the expected factor and change nothing else, also after an interruption and in a pack.
func TestStepSizeReduction(t *testing.T) {
	const warmup, draws = 400, 5
	windows := adapt.MovingSchedule(warmup)
	first := int64(windows[len(windows)-2].First)
	fixtureOf := func(shorten bool, batch int) *fixture {
		cfg := chain.DefaultConfig()
		cfg.Seed, cfg.Warmup, cfg.SaveWarmup, cfg.ShortenSteps, cfg.Batch = testseed.Shift(3), warmup, true, shorten, batch
		return build(t, eightSchools, schoolsData(), wasm.Engine{}, cfg)
	}
	exact, shorter, packed := fixtureOf(false, 4), fixtureOf(true, 0), fixtureOf(true, 4)
	all, together, diverged := exact.fleet(t, 4), packed.fleet(t, 4), int64(0)
	finishPack(t, exact.worker(t), all.chains, draws, time.Hour, all)
	finishPack(t, packed.worker(t), together.chains, draws, time.Hour, together)
	for index, same := range all.chains {
		count := &counting{from: first, to: warmup}
		c := shorter.program.NewChain(index, shorter.start)
		w := shorter.worker(t)
		for _, goal := range []int{int(first) - 1, int(first) + 20, warmup - 1} {
			if err := w.Advance([]*chain.Chain{c}, chain.Goal{Warmup: goal, Draws: draws}, count); err != nil {
				t.Fatal(err)
			}
			state := c.AppendState(nil)
			c = shorter.program.NewChain(index, shorter.start)
			if err := c.RestoreState(chain.CheckpointVersion, state); err != nil {
				t.Fatal(err)
			}
		}
		finish(t, w, c, draws, time.Hour, count)
		diverged += count.divergences
		if got, want := c.Status().StepSize, same.Status().StepSize*adapt.StepSizeReduction(count.divergences, warmup-first); got != want {
			t.Errorf("chain %d with %d divergences: step size %v, want %v", index, count.divergences, got, want)
		} else if in := together.chains[index].Status().StepSize; in != got {
			t.Errorf("chain %d: step size %v in a pack, %v alone", index, in, got)
		}
		if got, want := c.Totals().WarmupDivergences, same.Totals().WarmupDivergences; got != want {
			t.Errorf("chain %d: %d divergences in warmup, want %d", index, got, want)
		}
	}
	if diverged == 0 {
		t.Error("no chain diverged near the end of warmup: the model is none to test this with")
	}
}
