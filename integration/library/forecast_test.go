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

type days struct {
	Day  tensor.Value  `drey:"day"`
	Y    tensor.Value  `drey:"y,optional"`
	Seen model.Partial `drey:"seen,optional"`
}

// level is a random walk with steps of 0.5 that is seen with errors of 1.
func level(c *model.Context, d days) {
	model.Scan(c, "day", d.Day.Dim(0), tensor.Lift(0.0), func(c *model.Context, x, t tensor.Value) tensor.Value {
		x = c.Sample("x", dist.Normal(x, 0.5))
		c.Observe("y", dist.Normal(x, 1), d.Y)
		return x
	})
}

// TestForecast: predictions for more days than the run had go on from its last state. Mean and variance are by the Kalman filter.
func TestForecast(t *testing.T) {
	ctx := context.Background()
	y := []float64{0.3, 1.2, 0.8, 2.1, 1.9, 2.5}
	days := func(n int) []float64 { return make([]float64, n) }
	p, err := drey.Sample(ctx, level, drey.Data{"day": days(len(y)), "y": y}, drey.Seed(testseed.Shift(1)), drey.Draws(2000))
	if err != nil {
		t.Fatal(err)
	}
	q, err := p.PredictRows(ctx, drey.Data{"day": days(9)})
	if err != nil {
		t.Fatal(err)
	}
	mean, variance := 0.0, 0.0
	for _, x := range y {
		variance += 0.25
		gain := variance / (variance + 1)
		mean, variance = mean+gain*(x-mean), variance*(1-gain)
	}
	for i := 6; i < 9; i++ {
		sd := math.Sqrt(variance + 0.25*float64(i-5) + 1)
		// 8,000 draws, of which those of one state are worth a thousand at least.
		if m, s := moments(q, "y", i); math.Abs(m-mean) > 5*sd/math.Sqrt(1000) || math.Abs(s/sd-1) > 5/math.Sqrt(2*1000) {
			t.Errorf("day %d: %v ± %v, want %v ± %v", i, m, s, mean, sd)
		}
	}
}

// decay is an autoregression whose later values may be missing.
func decay(c *model.Context, d days) {
	phi := c.Sample("phi", dist.Uniform(0.5, 0.9))
	model.Scan(c, "day", d.Day.Dim(0), tensor.Lift(0.0), func(c *model.Context, y, t tensor.Value) tensor.Value {
		return c.Impute("seen", dist.Normal(phi.Mul(y), 0.01), d.Seen)
	})
}

// TestForecastOfWhatIsObserved: known values stay, and what follows goes on from them.
func TestForecastOfWhatIsObserved(t *testing.T) {
	ctx := context.Background()
	y := []float64{5, 3.5, 2.45, 1.715}
	p, err := drey.Sample(ctx, decay, drey.Data{"day": make([]float64, 4), "seen": y}, drey.Seed(testseed.Shift(1)), drey.Draws(500))
	if err != nil {
		t.Fatal(err)
	}
	q, err := p.PredictRows(ctx, drey.Data{"day": make([]float64, 6), "seen": append(y, math.NaN(), math.NaN())})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range map[int]float64{4: 1.2005, 5: 0.84035} { // phi is 0.7 ± 0.002, errors are 0.01
		if m, _ := moments(q, "seen", i); math.Abs(m-want) > 0.01 {
			t.Errorf("day %d: %v, want %v", i, m, want)
		}
	}
}

// sleeper moves little asleep and much awake; who is asleep mostly stays so.
func sleeper(c *model.Context, d days) {
	mean := c.Sample("mean", dist.Normal([]float64{0, 10}, 0.1))
	next := tensor.Lift([][]float64{{0.9, 0.1}, {0.2, 0.8}})
	model.Scan(c, "day", d.Day.Dim(0), tensor.Lift(0), func(c *model.Context, state, t tensor.Value) tensor.Value {
		state = c.Sample("state", dist.Categorical(next.At(state)))
		c.Observe("y", dist.Normal(mean.At(state), 1), d.Y)
		return state
	})
}

// TestForecastOfHiddenStates: states beyond the data go on from the last one that the data tell of.
func TestForecastOfHiddenStates(t *testing.T) {
	ctx := context.Background()
	y := []float64{0, 0, 0, 10, 10, 10}
	p, err := drey.Sample(ctx, sleeper, drey.Data{"day": make([]float64, 6), "y": y}, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	q, err := p.PredictRows(ctx, drey.Data{"day": make([]float64, 9)})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{0, 0, 0, 1, 1, 1, 0.8, 0.66, 0.562} {
		// 4,000 draws of a state, which hardly depend on the chains' own, and y with errors of 1 besides.
		if awake, _ := moments(q, "state", i); math.Abs(awake-want) > 5*0.5/math.Sqrt(4000) {
			t.Errorf("day %d: awake with probability %v, want %v", i, awake, want)
		}
		if m, _ := moments(q, "y", i); math.Abs(m-10*want) > 5*5/math.Sqrt(4000) {
			t.Errorf("day %d: moves %v, want %v", i, m, 10*want)
		}
	}
}

type answers struct {
	Item model.Groups `drey:"item"`
	Said tensor.Value `drey:"said,optional"`
}

// answered has items that are of one of two kinds, about which answers are right nine times in ten.
func answered(c *model.Context, d answers) {
	right := c.Sample("right", dist.Beta(900, 100))
	kind := c.Plate("item", d.Item.Len()).Sample("kind", dist.Bernoulli(0.5))
	p := tensor.Select(kind.At(d.Item).Eq(1), right, right.Neg().Add(1))
	c.Plate("answer", d.Item.Dim(0)).Observe("said", dist.Bernoulli(p), d.Said)
}

// TestPredictionsOfKnownItems: what the run's data tell of an item holds for other answers about it.
func TestPredictionsOfKnownItems(t *testing.T) {
	ctx := context.Background()
	p, err := drey.Sample(ctx, answered, drey.Data{"item": []string{"a", "a", "a", "b", "b", "b"}, "said": []int{1, 1, 1, 0, 0, 1}}, drey.Seed(testseed.Shift(1)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	q, err := p.PredictRows(ctx, drey.Data{"item": []string{"b", "a"}})
	if err != nil {
		t.Fatal(err)
	}
	for i, odds := range []float64{1. / 9, 729} { // of the kind 1: three right answers, or one of three
		of1 := odds / (1 + odds)
		if m, _ := moments(q, "said", i); math.Abs(m-(0.9*of1+0.1*(1-of1))) > 5*0.5/math.Sqrt(4000) {
			t.Errorf("answer %d: 1 with probability %v, want %v", i, m, 0.9*of1+0.1*(1-of1))
		}
	}
}
