package library

import (
	"context"
	"math"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// filtered forecasts what a state is seen as that goes on by phi with errors of sd q, and is seen with errors of sd r: by the Kalman filter. It begins about 0
// with sd start.
func filtered(y []float64, phi, start, q, r float64, later int) []normal {
	mean, variance := 0.0, start*start
	for _, v := range y {
		gain := variance / (variance + r*r)
		mean, variance = phi*(mean+gain*(v-mean)), phi*phi*variance*(1-gain)+q*q
	}
	var out []normal
	for range later {
		out = append(out, normal{mean, math.Sqrt(variance + r*r)})
		mean, variance = phi*mean, phi*phi*variance+q*q
	}
	return out
}

// TestForecastsOfLatentSeries: a state that isn't observed goes on from its last value, however it is written.
func TestForecastsOfLatentSeries(t *testing.T) {
	y := []float64{0.3, 1.2, 0.8, 2.1, 1.9, 2.5}
	walk := filtered(y, 1, 0.5, 0.5, 1, 3)
	back := filtered(y, 0.8, 1, 0.6, 1, 3) // its variance stays 1
	seen := func(c *model.Context, d days, x tensor.Value) {
		c.Plate("row", d.Day.Dim(0)).Observe("y", dist.Normal(x, 1), d.Y)
	}
	random := func(c *model.Context, d days) { seen(c, d, c.Sample("x", dist.GaussianRandomWalk(0.5, d.Day.Dim(0)))) }
	covariance := func(d days) tensor.Value { return d.Day.ExpandDims(1).Sub(d.Day).Abs().Mul(math.Log(0.8)).Exp() }
	for name, c := range map[string]struct {
		fn      func(*model.Context, days)
		want    []normal
		options []drey.Option
	}{
		"walk":             {random, walk, nil},
		"errors of a walk": {model.With(random, model.Reparam(map[string]model.Reparameterization{"x": model.LocScaleReparam{}})), walk, nil},
		"steps":            {level, walk, nil},
		"AR": {func(c *model.Context, d days) {
			seen(c, d, c.Sample("x", dist.AR(d.Day.Dim(0), 0, []float64{0.8}, 0.6, nil)))
		}, filtered(y, 0.8, 0.6, 0.6, 1, 3), nil},
		"normal vector": {func(c *model.Context, d days) { seen(c, d, c.Sample("x", dist.MultivariateNormal(0, covariance(d)))) }, back, nil},
		"sums of the rows' own steps": {func(c *model.Context, d days) {
			seen(c, d, c.Plate("row", d.Day.Dim(0)).Sample("step", dist.Normal(0, 0.5)).Cumsum(0))
		}, walk, []drey.Option{drey.NewGroups()}},
		"a factor times the rows' own numbers": {func(c *model.Context, d days) {
			seen(c, d, covariance(d).Cholesky().MatMul(c.Plate("row", d.Day.Dim(0)).Sample("z", dist.Normal(0, 1))))
		}, back, []drey.Option{drey.NewGroups()}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, day := context.Background(), []float64{1, 2, 3, 4, 5, 6, 7, 8, 9}
			p, err := drey.Sample(ctx, c.fn, drey.Data{"day": day[:6], "y": y}, drey.Seed(testseed.Shift(1)), drey.Draws(2000))
			if err != nil {
				t.Fatal(err)
			}
			for form, first := range map[string]int{"with the run's rows": 0, "later rows": 6, "from the fourth on": 3} {
				q, err := p.PredictRows(ctx, drey.Data{"day": day[first:]}, c.options...)
				if err != nil {
					t.Errorf("%s: %v", form, err)
					continue
				}
				for i, w := range c.want {
					// 8,000 draws, of which those of one state are worth a thousand at least.
					if m, s := moments(q, "y", 6-first+i); math.Abs(m-w.mean) > 4.5*w.sd/math.Sqrt(1000) || math.Abs(s/w.sd-1) > 4.5/math.Sqrt(2*1000) {
						t.Errorf("%s: day %d is %v ± %v, want %v ± %v", form, 7+i, m, s, w.mean, w.sd)
					}
				}
			}
		})
	}
}
