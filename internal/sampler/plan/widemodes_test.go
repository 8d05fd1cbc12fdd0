package plan

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestWideComponents checks the width and the weight of a slab, and that tails of other shapes are not taken for one.
func TestWideComponents(t *testing.T) {
	const share = 0.002
	for _, width := range []float64{3, 30, 500, 700, 1000, 2000, 1e5} {
		for seed := range uint64(5) {
			p, err := underSMC(t, func(c *model.Context, _ struct{}) {
				c.Sample("x", dist.MixtureSameFamily(dist.Categorical([]float64{share, 1 - share}), dist.Normal(0, []float64{width, 1})))
				c.Sample("cauchy", dist.Cauchy(0, 1))
				c.Sample("gamma", dist.Gamma(0.5, 1))
			}, func(c *Config) { c.Seed, c.Warmup, c.Reference = &seed, 0, FromWide })
			if err != nil {
				t.Fatal(err)
			}
			m := p.Run.Manifest.Modes
			if len(m) != 2 || math.Abs(m[1].Factor[0]*width-1) > 0.15 || math.Abs(laplaceMass(m[1])-laplaceMass(m[0])-math.Log(share)) > 1 {
				t.Errorf("width %g, seed %d: %+v", width, seed, p.modes)
			}
		}
	}
}
