package lockstep_test

import (
	"math"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// centredEffects holds one observation with unit noise of each centred effect. Their mean is unknown, with a flat prior.
type centredEffects []float64

const logScaleSD = 1.5 // of the prior

func (y centredEffects) model(m *model.Context) {
	scale := m.Sample("log_tau", dist.Normal(0, logScaleSD)).Exp()
	mean := m.Sample("mu", dist.ImproperUniform(dist.Real, nil, nil))
	effects := m.Plate("group", len(y)).Sample("theta", dist.Normal(mean, scale))
	m.Factor("y", dist.Normal(effects, 1).LogProb(tensor.Lift([]float64(y))).Sum())
}

// quantile returns a posterior quantile of the log scale, by quadrature.
func (y centredEffects) quantile(p float64) float64 {
	grid, weights := floats.Span(make([]float64, 4000), -10, 10), make([]float64, 4000)
	for i, u := range grid {
		variance := 1 + math.Exp(2*u)
		weights[i] = math.Exp(-u*u/(2*logScaleSD*logScaleSD) - float64(len(y)-1)/2*(math.Log(variance)+stat.Variance(y, nil)/variance))
	}
	return stat.Quantile(p, stat.Empirical, grid, weights)
}

// TestFunnelIsFilled: the chains end as draws of the scale's exact distribution, in the neck too.
func TestFunnelIsFilled(t *testing.T) {
	const draws = 1024
	for _, c := range []struct {
		groups, chains int
		spread         float64
	}{{2, 128, 1}, {5, 128, 1}, {5, 16, 1.6}, {30, 128, 1.2}} {
		y := make(centredEffects, c.groups)
		for i := range y {
			y[i] = 3 + c.spread*distuv.UnitNormal.Quantile((float64(i)+0.5)/float64(c.groups))
		}
		w := compileModel(t, adapt.MetricDenseGradients, 0, y.model)
		var ends []float64
		for seed := uint64(0); len(ends) < draws; seed++ {
			ends = append(ends, w.run(t, c.chains, seed).column(0)...)
		}
		for _, p := range []float64{0.05, 0.25, 0.5, 0.95} {
			q := y.quantile(p)
			share := float64(floats.Count(func(x float64) bool { return x < q }, ends)) / draws
			if math.Abs(share-p) > 4*math.Sqrt(p*(1-p)/draws) {
				t.Errorf("%+v: %.3f of the chains end below the %v quantile", c, share, p)
			}
		}
	}
}
