//go:build unix

package kernels

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// wide runs 64 chains without a metric on normal numbers of one standard deviation.
func wide(t *testing.T, kernel string, sd float64) results.Draws {
	t.Helper()
	cfg := localtest.Config(40)
	cfg.Kernel, cfg.Chains, cfg.Warmup, cfg.Draws, cfg.Metric, cfg.SaveWarmup = kernel, 64, 1000, 20, "unit", true
	m := localtest.Bind(t, func(c *model.Context, _ struct{}) { c.Plate("i", 30).Sample("x", dist.Normal(3, sd)) }, nil)
	r, err := local.Run(t.Context(), cfg, modeldata.Model{Model: m}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Draws.Close() })
	return r.Draws
}

func statistic(t *testing.T, d results.Draws, name string, phase store.Phase) [][]float64 {
	t.Helper()
	a, err := d.Stat(name, phase)
	if err != nil {
		t.Fatal(err)
	}
	x, err := a.Element(0)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// TestChEESTogether: all chains make the same numbers of steps, of a length at which the criterion is within a tenth of its largest.
func TestChEESTogether(t *testing.T) {
	const sd = 5.0
	d := wide(t, "chees", sd)
	steps := statistic(t, d, "n_steps", store.Sampling)
	if i := slices.IndexFunc(steps, func(x []float64) bool { return !slices.Equal(x, steps[0]) }); i >= 0 {
		t.Errorf("chain 0 makes %v steps, chain %d %v", steps[0], i, steps[i])
	}
	// Up to a longest time T the mean of sin² t is (1 - sin 2T / 2T) / 2, which is 0.609 at most.
	longest := 2 * statistic(t, d, "trajectory_length", store.Sampling)[0][0] / sd
	if criterion := (1 - math.Sin(2*longest)/(2*longest)) / 2; criterion < 0.9*0.609 {
		t.Errorf("the longest time is %.3g standard deviations, where the criterion is %.3g", longest, criterion)
	}
}

// TestLAPSTogether: chains refuse nothing on their way, stop that when they agree, and do refuse in sampling.
func TestLAPSTogether(t *testing.T) {
	d := wide(t, "laps", 0.1)
	stayed := func(chains [][]float64, from, to int) (n int) {
		for _, x := range chains {
			n += to - from - len(slices.Compact(slices.Clone(x[from:to])))
		}
		return n
	}
	warm, drawn := statistic(t, d, "lp", store.Warmup), statistic(t, d, "lp", store.Sampling)
	if n := len(warm[0]); n >= 1000 || stayed(warm, 30, 70) > 0 || stayed(drawn, 0, 20) == 0 {
		t.Errorf("%d transitions of warmup; chains stayed %d times on their way, and %d times in sampling", n, stayed(warm, 30, 70), stayed(drawn, 0, 20))
	}
}
