package library

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// outcome is observed as a column of numbers, as one with gaps, or as one whose gaps are inferred.
type outcome struct {
	Day  tensor.Value  `drey:"day"`
	Y    tensor.Value  `drey:"y,optional"`
	Seen model.Partial `drey:"seen,optional"`
	Gaps model.Partial `drey:"gaps,optional"`
}

func (o outcome) observe(c *model.Context, d dist.Distribution) {
	c.Sample("other", dist.Normal(0, 1))
	switch {
	case o.Seen.IsValid():
		c.Observe("y", d, o.Seen)
	case o.Gaps.IsValid():
		c.Impute("y", d, o.Gaps)
	default:
		c.Observe("y", d, o.Y)
	}
}

// normal is what a forecast should be.
type normal struct{ mean, sd float64 }

// autoregressed forecasts an autoregression: errors of sd sigma go on by the numbers that one error makes.
func autoregressed(y, start []float64, constant float64, phi []float64, sigma float64, later int) []normal {
	x, made, variance := slices.Concat(start, y), slices.Concat(make([]float64, len(phi)), []float64{1}), 0.0
	var out []normal
	for range later {
		mean, next := constant, 0.0
		for k, p := range phi {
			mean += p * x[len(x)-1-k]
			next += p * made[len(made)-1-k]
		}
		variance += sigma * sigma * made[len(made)-1] * made[len(made)-1]
		x, made, out = append(x, mean), append(made, next), append(out, normal{mean, math.Sqrt(variance)})
	}
	return out
}

// hidden forecasts a Markov chain of two states that are seen with errors, by the forward algorithm.
func hidden(y, initial []float64, next [][]float64, mean []float64, sigma float64, later int) []normal {
	p := initial
	move := func(p []float64) []float64 {
		return []float64{p[0]*next[0][0] + p[1]*next[1][0], p[0]*next[0][1] + p[1]*next[1][1]}
	}
	for _, v := range y {
		a, b := p[0]*math.Exp(-0.5*(v-mean[0])*(v-mean[0])/sigma/sigma), p[1]*math.Exp(-0.5*(v-mean[1])*(v-mean[1])/sigma/sigma)
		p = move([]float64{a / (a + b), b / (a + b)})
	}
	var out []normal
	for range later {
		m := p[0]*mean[0] + p[1]*mean[1]
		out = append(out, normal{m, math.Sqrt(sigma*sigma + p[0]*mean[0]*mean[0] + p[1]*mean[1]*mean[1] - m*m)})
		p = move(p)
	}
	return out
}

// TestForecastsOfSeries: distributions of whole series go on from what was observed, in whatever form the new rows come.
func TestForecastsOfSeries(t *testing.T) {
	const later = 3
	next := [][]float64{{0.9, 0.1}, {0.3, 0.7}}
	columns, turn := []string{"y", "seen", "gaps"}, 0
	for name, c := range map[string]struct {
		of   func(days tensor.Value) dist.Distribution
		want func(y []float64) []normal
	}{
		"AR(1)": {
			func(day tensor.Value) dist.Distribution {
				return dist.AR(day.Dim(0), 0.5, []float64{0.8}, 0.3, []float64{2})
			},
			func(y []float64) []normal {
				return autoregressed(y, []float64{2}, 0.5, []float64{0.8}, 0.3, later)
			},
		},
		"AR(3)": {
			func(day tensor.Value) dist.Distribution {
				return dist.AR(day.Dim(0), 0, []float64{0.5, -0.3, 0.4}, 1, []float64{1, 2, 3})
			},
			func(y []float64) []normal {
				return autoregressed(y, []float64{1, 2, 3}, 0, []float64{0.5, -0.3, 0.4}, 1, later)
			},
		},
		"random walk": {
			func(day tensor.Value) dist.Distribution { return dist.GaussianRandomWalk(2, day.Dim(0)) },
			func(y []float64) []normal { return autoregressed(y, []float64{0}, 0, []float64{1}, 2, later) },
		},
		"normal vector": { // the same as an autoregression without a start: the covariance of days is 0.5 to the power of their distance
			func(day tensor.Value) dist.Distribution {
				apart := day.ExpandDims(1).Sub(day).Abs()
				return dist.MultivariateNormal(0, apart.Mul(math.Log(0.5)).Exp())
			},
			func(y []float64) []normal {
				return autoregressed(y, []float64{0}, 0, []float64{0.5}, math.Sqrt(0.75), later)
			},
		},
		"hidden Markov": {
			func(day tensor.Value) dist.Distribution {
				return dist.HiddenMarkov(day.Dim(0), []float64{0.5, 0.5}, next, dist.Normal([]float64{0, 4}, 1.5))
			},
			func(y []float64) []normal {
				return hidden(y, []float64{0.5, 0.5}, next, []float64{0, 4}, 1.5, later)
			},
		},
	} {
		for _, n := range []int{1, 2, 7} { // an autoregression of order 3 is longer than the first two
			turn++
			y := []float64{3, 1, 2.5, 0.5, 2, 3.5, 4}[:n]
			want := c.want(y)
			t.Run(fmt.Sprintf("%s, %d days", name, n), func(t *testing.T) {
				forecasts(t, func(c2 *model.Context, d outcome) { d.observe(c2, c.of(d.Day)) }, columns[(turn+n)%3], y, want)
			})
		}
	}
}

// forecasts compares predictions for later days with what is right. Known days stay as they are.
func forecasts(t *testing.T, fn func(*model.Context, outcome), column string, y []float64, want []normal) {
	t.Helper()
	ctx, n, all := context.Background(), len(y), len(y)+len(want)
	day, open := make([]float64, all), make([]float64, all)
	for i := range day {
		day[i], open[i] = float64(2000+i), math.NaN()
	}
	copy(open, y)
	p, err := drey.Sample(ctx, fn, drey.Data{"day": day[:n], column: y}, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	for form, data := range map[string]drey.Data{
		"with the run's rows": {"day": day}, "one row": {"day": day[n : n+1]}, "later rows": {"day": day[n:]}, "from the last row on": {"day": day[n-1:]},
		"empty": {"day": day, column: open},
	} {
		if form == "empty" && column == "y" { // numbers without gaps
			continue
		}
		q, err := p.PredictRows(ctx, data)
		if err != nil {
			t.Errorf("%s, %s: %v", column, form, err)
			continue
		}
		days := data["day"].([]float64)
		for i, d := range days {
			m, s := moments(q, "y", i)
			if at := int(d) - 2000; at < n {
				if math.Abs(m-y[at]) > 1e-9 || s > 1e-3 { // the sd is a root of rounding errors
					t.Errorf("%s, %s: day %d is %v ± %v, observed %v", column, form, at, m, s, y[at])
				}
			} else if w := want[at-n]; math.Abs(m-w.mean) > 4.5*w.sd/math.Sqrt(4000) || math.Abs(s/w.sd-1) > 4.5/math.Sqrt(2*4000) {
				t.Errorf("%s, %s: day %d is %v ± %v, want %v ± %v", column, form, at, m, s, w.mean, w.sd)
			}
		}
	}
}
