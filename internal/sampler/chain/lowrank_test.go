package chain_test

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

const (
	levels      = 120
	levelsNoise = 0.05
)

// sharedLevel has group effects that are identified only through their sum with an intercept: a normal posterior with
// one wide and one narrow direction.
func sharedLevel(c *model.Context, _ struct{}) {
	mu := c.Sample("mu", dist.Normal(0, 1))
	group := c.Plate("group", levels)
	group.Observe("y", dist.Normal(mu.Add(group.Sample("a", dist.Normal(0, 1))), levelsNoise), slices.Repeat([]float64{1}, levels))
}

// TestLowRankMetric checks that chains with the low-rank metric sample the posterior in few leapfrog steps, with the
// same bits in packs and after resuming.
func TestLowRankMetric(t *testing.T) {
	t.Parallel()
	const chains, draws = 4, 500
	run := func(width int) (*fleet, []*adapt.Decision) {
		cfg := chain.DefaultConfig()
		cfg.Seed, cfg.Metric, cfg.Pooled, cfg.Batch, cfg.TargetAccept = testseed.Shift(3), adapt.MetricLowRankDiagonal, true, width, 0.8
		f := build(t, sharedLevel, nil, wasm.Engine{}, cfg)
		x := f.fleet(t, chains)
		return x, pooledRun(t, f, x, max(1, width), draws, []*chain.Worker{f.worker(t), f.worker(t)}, uint64(width))
	}
	x, decisions := run(0)
	last := decisions[len(decisions)-1]
	// With a diagonal metric a draw takes more than 100 steps.
	if steps := x.chains[0].Totals().Leapfrogs / draws; len(last.Directions) == 0 || steps > 31 {
		t.Errorf("%d directions, %d steps a draw", len(last.Directions), steps)
	}
	at := 0
	for _, s := range scalar.Statistics[:scalar.Common] {
		at += s.Type.Size()
	}
	mu := make([][]float64, chains)
	for c, r := range x.records {
		for _, row := range r.rows[0] {
			mu[c] = append(mu[c], floats(row[at : at+8])[0])
		}
	}
	precision := 1 + levels/(1+levelsNoise*levelsNoise)
	for power, want := range []float64{1: 0, 2: 1}[1:] {
		z, sum := make([][]float64, chains), 0.0
		for c := range mu {
			for _, m := range mu[c] {
				z[c] = append(z[c], math.Pow((m-(precision-1)/precision)*math.Sqrt(precision), float64(power+1)))
				sum += z[c][len(z[c])-1]
			}
		}
		if got, se := sum/(chains*draws), diag.MCSEMean(z); math.Abs(got-want) > 4*se || se > 0.1 {
			t.Errorf("moment %d of mu, in units of its posterior: %v ± %v, want %v", power+1, got, se, want)
		}
	}
	if n := len(x.chains[0].AppendState(nil)); n > 8*(levels+1)*128 {
		t.Errorf("a checkpoint after warmup has %d bytes: as many as the draws that warmup kept", n)
	}
	y, again := run(3)
	if !bytes.Equal(again[len(again)-1].Append(nil), last.Append(nil)) || !slices.Equal(y.digests(), x.digests()) {
		t.Error("packs of 3 have another metric or other draws")
	}
}
