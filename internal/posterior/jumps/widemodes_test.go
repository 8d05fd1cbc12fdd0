package jumps_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/posterior/jumps"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestWideComponents checks the width and the weight of a slab, and that tails of other shapes are not taken for one.
func TestWideComponents(t *testing.T) {
	const share = 0.002
	for _, width := range []float64{3, 30, 500, 700, 1000, 2000, 1e5} {
		for seed := range uint64(5) {
			mixture, err := model.NewIn(model.F64, "m", func(c *model.Context, _ struct{}) {
				c.Sample("x", dist.MixtureSameFamily(dist.Categorical([]float64{share, 1 - share}), dist.Normal(0, []float64{width, 1})))
				c.Sample("cauchy", dist.Cauchy(0, 1))
				c.Sample("gamma", dist.Gamma(0.5, 1))
			}, nil)
			if err != nil {
				t.Fatal(err)
			}
			cfg := plan.DefaultConfig()
			cfg.Engine, cfg.Kernel, cfg.Seed, cfg.Warmup, cfg.Reference = "wasm", "smc", new(testseed.Shift(seed)), 0, plan.FromWide
			p, err := prepared.New(cfg, modeldata.Model{Model: mixture})
			if err != nil {
				t.Fatal(err)
			}
			m := p.Run.Manifest.Modes
			if len(m) != 2 || math.Abs(m[1].Factor[0]*width-1) > 0.15 || math.Abs(jumps.LaplaceMass(m[1])-jumps.LaplaceMass(m[0])-math.Log(share)) > 1 {
				t.Errorf("width %g, seed %d: %+v", width, seed, m)
			}
		}
	}
}
