package lockstep_test

import (
	"math"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestPlateau has non-centred effects with unit noise, and a Gamma(shape, 0.05) prior on their scale. The log odds of a
// scale below 0.1 come from quadrature. Warmup reports them unless they are negligible or the prior has no plateau.
func TestPlateau(t *testing.T) {
	const groups = 8
	for _, c := range []struct {
		shape, spread float64
		reported      bool
	}{{0.05, 2.1, true}, {0.01, 2.4, true}, {0.002, 2.6, true}, {0.05, 3.0, false}, {0.05, 3.6, false}, {0.05, 6, false}, {1, 2.1, false}} {
		y := make([]float64, groups)
		for i := range y {
			y[i] = c.spread * distuv.UnitNormal.Quantile((float64(i)+0.5)/groups)
		}
		var mass [2]float64
		for u := -3000.0; u < 10; u += 0.02 {
			variance, side := 1+math.Exp(2*u), 0
			if u < math.Log(0.1) {
				side = 1
			}
			mass[side] += math.Exp(c.shape*u - 0.05*math.Exp(u) - groups*math.Log(variance)/2 - floats.Dot(y, y)/variance/2)
		}
		want := math.Log(mass[1] / mass[0])
		w := compileModel(t, adapt.MetricDenseGradients, 0, func(m *model.Context) {
			effects := m.Plate("group", groups).Sample("z", dist.Normal(0, 1)).Mul(m.Sample("tau", dist.Gamma(c.shape, 0.05)))
			m.Factor("y", dist.Normal(effects, 1).LogProb(tensor.Lift(y)).Sum())
		})
		for seed, chains := range []int{16, 32, 128} {
			got := w.run(t, chains, uint64(seed)).otherMode
			if c.reported && !(math.Abs(got-want) < 2.5) || !c.reported && !math.IsNaN(got) {
				t.Errorf("%+v, %d chains: got the log odds %.1f, and quadrature %.1f", c, chains, got, want)
			}
		}
	}
}
