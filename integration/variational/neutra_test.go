//go:build unix

package variational

import (
	"flag"
	"math"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

var seeds = flag.Uint64("seeds", 0, "have TestNeuTra take all posteriors, with so many seeds from 1 on")

// The data of schools and baseball are those of the examples.
func schools(prior dist.Distribution) program {
	return func(c *model.Context, _ struct{}) {
		tau, school := c.Sample("tau", prior), c.Plate("school", 8)
		x := school.Sample("x", dist.Normal(c.Sample("mu", dist.Normal(0, 5)), tau))
		school.Observe("y", dist.Normal(x, []float64{15, 10, 16, 11, 9, 11, 10, 18}), []float64{28, 8, -3, 7, -1, 1, 18, 12})
	}
}

func baseball(prior dist.Distribution) program {
	return func(c *model.Context, _ struct{}) {
		spread, player := c.Sample("spread", prior), c.Plate("player", 18)
		x := player.Sample("x", dist.Normal(c.Sample("mean", dist.Normal(-1, 1)), spread))
		player.Observe("hits", dist.BinomialLogits(45, x), []float64{18, 17, 16, 15, 14, 14, 13, 12, 11, 11, 10, 10, 10, 10, 10, 9, 8, 7})
	}
}

// funnels are posteriors whose site x follows a scale that the data say little of. With a half-Cauchy prior the neck has no end.
var funnels = []struct {
	name string
	fn   program
}{
	{"Neal's funnel", func(c *model.Context, _ struct{}) {
		c.Plate("i", 9).Sample("x", dist.Normal(0, c.Sample("v", dist.Normal(0, 3)).Div(2).Exp()))
	}},
	{"eight schools, log-normal", schools(dist.LogNormal(0, 1))}, {"baseball, log-normal", baseball(dist.LogNormal(-2, 1))},
	{"eight schools, half-Cauchy", schools(dist.HalfCauchy(5))}, {"baseball, half-Cauchy", baseball(dist.HalfCauchy(1))},
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// TestNeuTra: in the coordinates of a flow that the run learns, the scale has the posterior that the same model has without a funnel, and more effective draws
// than as it is written. It logs those per CPU second, all learning included.
func TestNeuTra(t *testing.T) {
	for _, f := range funnels {
		if strings.HasSuffix(f.name, "log-normal") && *seeds == 0 {
			continue
		}
		long := localtest.Config(testseed.Shift(seed))
		long.Draws = 5000 * max(1, int(*seeds))
		want := run(t, long, localtest.Bind(t, model.With(f.fn, model.NonCentred("x")), nil)).Parameters[0]
		var ess [2]float64
		var rates [2][]int
		var means []float64
		for seed := uint64(1); seed <= max(1, *seeds); seed++ {
			var s *results.Summary
			for k, transport := range []plan.Document{{}, {Text: []byte(plan.Learn)}} {
				cfg, began := localtest.Config(testseed.Shift(seed)), processorTime()
				cfg.Transport, cfg.Kernel = transport, "nuts"
				s = run(t, cfg, localtest.Bind(t, f.fn, nil))
				ess[k], rates[k] = ess[k]+s.MinESS(), append(rates[k], int(s.MinESS()/(processorTime()-began).Seconds()))
			}
			got := s.Parameters[0]
			means = append(means, got.Mean)
			if !(math.Abs(got.Mean-want.Mean) < errors*math.Hypot(got.MCSEMean, want.MCSEMean) && math.Abs(got.SD-want.SD) < errors*math.Hypot(got.MCSESD, want.MCSESD)) {
				t.Errorf("%s, seed %d: %s is %.4g ± %.4g, want %.4g ± %.4g", f.name, seed, got.Name, got.Mean, got.SD, want.Mean, want.SD)
			}
		}
		if ess[1] < 2*ess[0] {
			t.Errorf("%s: %.0f effective draws with a flow, %.0f without", f.name, ess[1], ess[0])
		}
		t.Logf("%s: %v a second, and with a flow %v, where %s is %.3g for %.3g", f.name, rates[0], rates[1], want.Name, means, want.Mean)
	}
}
