package sbc

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// slowFunnel is the funnel for a cluster of two workers: a case with the same draws, and the fleet. Of 16 packs of a chain one worker can run
// 14 at once and the other two, with ten times as long for a leapfrog. So which packs are the first depends on where their chains are.
func slowFunnel(t *testing.T, thin int) (*simulator, *fleet) {
	t.Helper()
	c := pooledFunnel(t)
	c.Thin, c.Seed = thin, testseed.Shift(simulateSeed)
	s, err := newSimulator(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.close(); err != nil {
			t.Error(err)
		}
	})
	f := &fleet{t: t, dir: t.TempDir()}
	t.Cleanup(f.begin([]computer{{14, 2 * time.Millisecond}, {2, 20 * time.Millisecond}}))
	cfg, seed := plan.DefaultConfig(), c.Chain.Seed
	cfg.Engine, cfg.Seed, cfg.Chains, cfg.Batch = engines.Wasm, &seed, c.Chains, 1
	cfg.Kernel, cfg.Metric, cfg.HalveSteps = "nuts", string(c.Chain.Metric), plan.No
	cfg.Warmup, cfg.TargetAccept, cfg.Draws = c.Chain.Warmup, c.Chain.TargetAccept, (ranked*c.Thin+c.Chains-1)/c.Chains
	f.describe(cfg, c.Model, time.Second)
	return s, f
}

// posterior runs the cluster under the data that were simulated last.
func (f *fleet) posterior(s *simulator, seed uint64) ([][]float64, history) {
	f.t.Helper()
	var columns [][]byte
	for _, c := range s.c.Model.Columns {
		columns = append(columns, s.data.current[c.Name])
	}
	return f.await(f.submit(seed, columns), s.c.Quantities[0])
}

// TestSlowWorkerCalibration: ranks are uniform on a cluster where a worker is ten times slower than the other, and the time that a
// transition takes goes with the place. All packs count, and late ones are leased a second time. Among the half of the packs that end
// first ranks are not uniform; among a half that is chosen otherwise they are.
func TestSlowWorkerCalibration(t *testing.T) {
	if *simulations < 1000 {
		t.Skip("skipped: only make sbc runs it, with -simulations 1000; TestPooledCalibration and TestSlowWorkerBits say the same together")
	}
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// Ranks are uniform only among nearly independent draws. Half of the packs leave half of the thinning.
		s, f := slowFunnel(t, 6)
		var all, some, early, reported [bins]int
		second := 0
		for i := range *simulations {
			truth, err := s.simulate(uint32(i))
			if err != nil {
				t.Fatal(err)
			}
			draws, h := f.posterior(s, testseed.Shift(chainSeed)+uint64(i))
			count := func(counts *[bins]int, chains []int) {
				var x []float64
				for _, k := range chains {
					x = append(x, draws[k]...)
				}
				counts[rank(truth[0], x)*bins/(ranked+1)]++
			}
			packs := slices.Sorted(slices.Values(h.finished))
			half := len(packs) / 2
			count(&all, packs)
			count(&some, packs[:half])
			count(&early, h.finished[:half])
			count(&reported, h.reported[:half])
			second += h.second
		}
		t.Logf("%d simulations: p = %.3g, of half of the packs %.3g, of those that ended first %.3g, that ended warmup first %.3g; %d second leases; seeds %d, %d",
			*simulations, uniformity(all), uniformity(some), uniformity(early), uniformity(reported), second, testseed.Shift(simulateSeed), testseed.Shift(chainSeed))
		if p := min(uniformity(all), uniformity(some)); p < uniformLevel {
			t.Errorf("ranks are not uniform: p = %.3g", p)
		}
		if p := uniformity(early); p > caughtLevel {
			t.Errorf("leaving out late packs passes calibration: p = %.3g", p)
		}
		if second == 0 {
			t.Error("no late pack was leased a second time")
		}
	})
}

// TestSlowWorkerBits: the draws beside a slow worker are those of chains that adapt together in one process, bit for bit; were late packs left
// out of what warmup pools, they would be others.
func TestSlowWorkerBits(t *testing.T) {
	for _, hasty := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s, f := slowFunnel(t, 2)
			if _, err := s.simulate(0); err != nil {
				t.Fatal(err)
			}
			want, err := s.posterior(0, &Calibration{})
			if err != nil {
				t.Fatal(err)
			}
			f.hasty = hasty
			draws, h := f.posterior(s, s.c.Chain.Seed)
			if same := slices.Equal(slices.Concat(draws...), want[0]); same == hasty {
				t.Errorf("late packs left out of decisions: %v; the same draws: %v", hasty, same)
			}
			if h.second == 0 {
				t.Error("no late pack was leased a second time")
			}
		})
	}
}
