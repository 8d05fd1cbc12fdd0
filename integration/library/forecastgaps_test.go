package library

import (
	"context"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestForecastsAfterGaps: what the run inferred for missing days is what later ones go on from. The series has phi 0.8 and errors of 0.6, and its last two days are missing.
func TestForecastsAfterGaps(t *testing.T) {
	none := math.NaN()
	y := []float64{1, none, 2, none, none}
	want := autoregressed(y[:3], []float64{0}, 0, []float64{0.8}, 0.6, 5)
	step := func(c *model.Context, y tensor.Value, d model.Partial) tensor.Value {
		return c.Impute("y", dist.Normal(y.Mul(0.8), 0.6), d)
	}
	covariance := func(d days) tensor.Value { return d.Day.ExpandDims(1).Sub(d.Day).Abs().Mul(math.Log(0.8)).Exp() }
	for name, fn := range map[string]func(*model.Context, days){
		"AR": func(c *model.Context, d days) {
			c.Impute("y", dist.AR(d.Day.Dim(0), 0, []float64{0.8}, 0.6, nil), d.Seen)
		},
		"steps": func(c *model.Context, d days) {
			model.Scan(c, "day", d.Day.Dim(0), tensor.Lift(0.0), func(c *model.Context, y, _ tensor.Value) tensor.Value { return step(c, y, d.Seen) })
		},
		"normal vector":          func(c *model.Context, d days) { c.Impute("y", dist.MultivariateNormal(0, covariance(d)), d.Seen) },
		"normal vector, in part": func(c *model.Context, d days) { c.Observe("y", dist.MultivariateNormal(0, covariance(d)), d.Seen) },
	} {
		t.Run(name, func(t *testing.T) {
			ctx, day := context.Background(), []float64{1, 2, 3, 4, 5, 6, 7, 8}
			p, err := drey.Sample(ctx, func(c *model.Context, d days) {
				c.Sample("other", dist.Normal(0, 1))
				fn(c, d)
			}, drey.Data{"day": day[:5], "seen": y}, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
			if err != nil {
				t.Fatal(err)
			}
			for form, data := range map[string]drey.Data{
				"with the run's rows": {"day": day}, "later rows": {"day": day[5:]}, "empty": {"day": day, "seen": append(append([]float64{}, y...), none, none, none)},
			} {
				q, err := p.PredictRows(ctx, data)
				if err != nil {
					t.Errorf("%s: %v", form, err)
					continue
				}
				first := len(day) - len(data["day"].([]float64))
				for i := max(3, first); i < len(day); i++ {
					// 4,000 draws, of which those of one chain state are worth a thousand at least
					w := want[i-3]
					if m, s := moments(q, "y", i-first); math.Abs(m-w.mean) > 4.5*w.sd/math.Sqrt(1000) || math.Abs(s/w.sd-1) > 4.5/math.Sqrt(2*1000) {
						t.Errorf("%s: day %d is %v ± %v, want %v ± %v", form, i+1, m, s, w.mean, w.sd)
					}
				}
			}
		})
	}
}

// TestForecastsOfWhatFeedsBack: a Scan whose next state is what was observed goes on from the last observation.
func TestForecastsOfWhatFeedsBack(t *testing.T) {
	ctx, y, day := context.Background(), []float64{3, 1, 2.5}, []float64{1, 2, 3, 4, 5, 6}
	want := autoregressed(y, []float64{0}, 0, []float64{0.8}, 0.6, 3)
	p, err := drey.Sample(ctx, func(c *model.Context, d days) {
		c.Sample("other", dist.Normal(0, 1))
		model.Scan(c, "day", d.Day.Dim(0), tensor.Lift(0.0), func(c *model.Context, y, _ tensor.Value) tensor.Value {
			return c.Observe("y", dist.Normal(y.Mul(0.8), 0.6), d.Y)
		})
	}, drey.Data{"day": day[:3], "y": y}, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	for _, first := range []int{0, 1, 3} {
		q, err := p.PredictRows(ctx, drey.Data{"day": day[first:]})
		if err != nil {
			t.Fatal(err)
		}
		for i, w := range want {
			if m, s := moments(q, "y", 3-first+i); math.Abs(m-w.mean) > 4.5*w.sd/math.Sqrt(4000) || math.Abs(s/w.sd-1) > 4.5/math.Sqrt(2*4000) {
				t.Errorf("from day %d on: day %d is %v ± %v, want %v ± %v", first+1, 4+i, m, s, w.mean, w.sd)
			}
		}
	}
}

// TestForecastsOfCountsAndVectors: steps that depend on the counts, or the vectors, before them go on from the last ones.
func TestForecastsOfCountsAndVectors(t *testing.T) {
	ctx, none := context.Background(), math.NaN()
	type table struct {
		Day   tensor.Value
		Count model.Partial `drey:"count,optional"`
		Pair  model.Partial `drey:"pair,optional"`
	}
	counts := func(c *model.Context, d table) {
		c.Sample("other", dist.Normal(0, 1))
		model.Scan(c, "day", d.Day.Dim(0), tensor.Lift(0.0), func(c *model.Context, y, _ tensor.Value) tensor.Value {
			return c.Impute("y", dist.Poisson(y.Mul(0.5).Add(1)), d.Count)
		})
	}
	pairs := func(c *model.Context, d table) {
		c.Sample("other", dist.Normal(0, 1))
		turn := tensor.Lift([][]float64{{0, 1}, {0.5, 0}})
		model.Scan(c, "day", d.Day.Dim(0), tensor.Lift([]float64{0, 0}), func(c *model.Context, y, _ tensor.Value) tensor.Value {
			return c.Impute("y", dist.MultivariateNormal(turn.MatMul(y), [][]float64{{0.01, 0}, {0, 0.01}}), d.Pair)
		})
	}
	p, err := drey.Sample(ctx, counts, drey.Data{"day": []float64{1, 2, 3}, "count": []float64{4, 3, 10}}, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	for form, data := range map[string]drey.Data{
		"empty": {"day": []float64{1, 2, 3, 4, 5}, "count": []float64{4, 3, 10, none, none}}, "later rows": {"day": []float64{4, 5}},
	} {
		q, err := p.PredictRows(ctx, data)
		if err != nil {
			t.Errorf("counts, %s: %v", form, err)
			continue
		}
		n := len(data["day"].([]float64))
		for i, w := range []normal{{6, math.Sqrt(6)}, {4, math.Sqrt(4 + 0.25*6)}} {
			if m, s := moments(q, "y", n-2+i); math.Abs(m-w.mean) > 4.5*w.sd/math.Sqrt(4000) || math.Abs(s/w.sd-1) > 4.5/math.Sqrt(4000) {
				t.Errorf("counts, %s: day %d is %v ± %v, want %v ± %v", form, 4+i, m, s, w.mean, w.sd)
			}
		}
	}
	p, err = drey.Sample(ctx, pairs, drey.Data{"day": []float64{1, 2}, "pair": [][]float64{{1, 2}, {3, 4}}}, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	for form, data := range map[string]drey.Data{
		"empty": {"day": []float64{1, 2, 3}, "pair": [][]float64{{1, 2}, {3, 4}, {none, none}}}, "later rows": {"day": []float64{3}},
	} {
		q, err := p.PredictRows(ctx, data)
		if err != nil {
			t.Errorf("pairs, %s: %v", form, err)
			continue
		}
		n := len(data["day"].([]float64))
		for i, want := range []float64{4, 1.5} {
			if m, s := moments(q, "y", n-1, i); math.Abs(m-want) > 4.5*0.1/math.Sqrt(4000) || math.Abs(s/0.1-1) > 4.5/math.Sqrt(2*4000) {
				t.Errorf("pairs, %s: %v ± %v, want %v ± 0.1", form, m, s, want)
			}
		}
	}
}

// TestForecastsSideBySide: each of several series goes on from its own last value, and a distribution that doesn't tell how it goes on says so.
func TestForecastsSideBySide(t *testing.T) {
	type table struct {
		Day  tensor.Value `drey:"day"`
		Pair tensor.Value `drey:"pair,optional"`
	}
	ctx, data := context.Background(), drey.Data{"day": []float64{1, 2, 3}, "pair": [][]float64{{1, 9}, {2, 8}, {3, 7}}}
	turned := func(d table) tensor.Value {
		if !d.Pair.IsValid() {
			return d.Pair
		}
		return d.Pair.Transpose()
	}
	p, err := drey.Sample(ctx, func(c *model.Context, d table) {
		c.Sample("other", dist.Normal(0, 1))
		c.Plate("series", 2).Observe("y", dist.GaussianRandomWalk(0.5, d.Day.Dim(0)), turned(d))
	}, data, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	q, err := p.PredictRows(ctx, drey.Data{"day": []float64{4, 5}})
	if err != nil {
		t.Fatal(err)
	}
	for i, last := range []float64{3, 7} {
		for step := range 2 {
			sd := 0.5 * math.Sqrt(float64(step+1))
			if m, s := moments(q, "y", i, step); math.Abs(m-last) > 4.5*sd/math.Sqrt(4000) || math.Abs(s/sd-1) > 4.5/math.Sqrt(2*4000) {
				t.Errorf("series %d, day %d: %v ± %v, want %v ± %v", i, 4+step, m, s, last, sd)
			}
		}
	}
	p, err = drey.Sample(ctx, func(c *model.Context, d days) {
		c.Sample("other", dist.Normal(0, 1))
		c.Observe("y", dist.CirculantNormal(d.Day.Mul(0), tensor.Eye(d.Day.Dim(0)).At(0)), d.Y)
	}, drey.Data{"day": []float64{1, 2, 3}, "y": []float64{1, 2, 3}}, drey.Seed(testseed.Shift(1)), drey.Draws(100))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.PredictRows(ctx, drey.Data{"day": []float64{4}}); err == nil || !strings.Contains(err.Error(), "CirculantNormal is a joint distribution of all rows") {
		t.Errorf("a series that doesn't go on: %v", err)
	}
}
