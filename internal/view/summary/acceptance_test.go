package summary_test

import (
	"context"
	"flag"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

var shortChainSeeds = flag.Uint64("short-chain-seeds", 1, "seeds of TestRejectedTail")

// TestRejectedTail: 1,000 short chains of mams miss the neck of a mild funnel without a divergence, and their
// R-hat is near 1. The summary must name the tail, and must not suspect another mode. Written non-centred, as it
// advises, the funnel gets the right standard deviation and no warning.
func TestRejectedTail(t *testing.T) {
	const sd = 1.5
	funnel := func(centred bool) *model.Model {
		return localtest.Bind(t, func(c *model.Context, _ struct{}) {
			scale := c.Sample("v", dist.Normal(0, sd)).Mul(0.5).Exp()
			if plate := c.Plate("i", 3); centred {
				plate.Sample("x", dist.Normal(0, scale))
			} else {
				c.Deterministic("x", plate.Sample("raw", dist.Normal(0, 1)).Mul(scale))
			}
		}, nil)
	}
	sample := func(m *model.Model, seed uint64) (v results.Parameter, advice string) {
		cfg := localtest.Config(seed)
		cfg.Kernel, cfg.Chains, cfg.Draws = "mams", 1000, 10
		r, err := local.Run(context.Background(), cfg, modeldata.Model{Model: m}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Draws.Close()
		s, err := results.Summarise(r.Draws, 0.9)
		if err != nil {
			t.Fatal(err)
		}
		v, advice = s.Parameters[0], strings.Join(summary.Advice(s), " ")
		t.Logf("seed %d: sd %.3f ± %.3f, %+v: %s", seed, v.SD, v.MCSESD, v.Acceptance, advice)
		return v, advice
	}
	for seed := uint64(2); seed < 2+*shortChainSeeds; seed++ {
		if _, advice := sample(funnel(true), testseed.Shift(seed)); !strings.Contains(advice, "where v is") || strings.Contains(advice, "separate mode") {
			t.Errorf("seed %d, centred: the advice is %q", seed, advice)
		}
		if v, advice := sample(funnel(false), testseed.Shift(seed)); advice != "" || math.Abs(v.SD-sd) > 4*v.MCSESD {
			t.Errorf("seed %d, non-centred: the sd is %.3f ± %.3f for %g, and the advice is %q", seed, v.SD, v.MCSESD, sd, advice)
		}
	}
}
