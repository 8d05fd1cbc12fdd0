package surrogate

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestMixture checks that the expansion is centred on a mode, although the components start equal and lead to a saddle
// point.
func TestMixture(t *testing.T) {
	type waits struct{ Y tensor.Value }
	for _, truth := range [][]float64{{2, 4.5}, {-3, 2, 5}} {
		r := rand.New(rand.NewPCG(1, 2))
		y := make([]float64, 3000)
		for i := range y {
			y[i] = truth[i%len(truth)] + 0.5*r.NormFloat64()
		}
		at := expansion(t, func(c *model.Context, d waits) {
			mu := c.Plate("component", len(truth)).Sample("mu", dist.Normal(0, 5))
			s, w := c.Sample("s", dist.HalfNormal(1)), make([]float64, len(truth))
			c.Observe("y", dist.MixtureSameFamily(dist.CategoricalLogits(w), dist.Normal(mu, s)), d.Y)
		}, model.Data{"y": y})
		mu := slices.Sorted(slices.Values(at.Centre[:len(truth)]))
		for i, want := range truth {
			if math.Abs(mu[i]-want) > 0.1 { // six standard errors
				t.Errorf("the expansion is about %v, want the means %v", at.Centre, truth)
				break
			}
		}
	}
}
