package sbc

import (
	"context"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// manyRows is as many as leave an expansion with something to be corrected.
const manyRows = 30

// covariate is a number for each row.
func covariate() []float64 {
	x := make([]float64, manyRows)
	for i := range x {
		x[i] = 2 * math.Sin(float64(i))
	}
	return x
}

func logistic(c *model.Context, d numbers) {
	a, b := c.Sample("a", dist.Normal(0, 1)), c.Sample("b", dist.Normal(0, 1))
	c.Plate("n", manyRows).Observe("y", dist.BernoulliLogits(a.Add(b.Mul(covariate()))), d.Y)
}

func robust(c *model.Context, d numbers) {
	a, s := c.Sample("a", dist.Normal(0, 2)), c.Sample("s", dist.LogNormal(0, 0.5))
	c.Plate("n", manyRows).Observe("y", dist.StudentT(3, a.Mul(covariate()), s), d.Y)
}

func countsByGroup(c *model.Context, d numbers) {
	mu, tau := c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.LogNormal(-1, 0.5))
	level := mu.Add(tau.Mul(c.Plate("group", 3).Sample("z", dist.Normal(0, 1))))
	group := make([]int32, manyRows)
	for i := range group {
		group[i] = int32(i * i % 3)
	}
	c.Plate("n", manyRows).Observe("y", dist.Poisson(c.Deterministic("level", level).At(group).Exp()), d.Y)
}

func expanded(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
	return surrogate.Of(context.Background(), wasm.Engine{}, m.Whole(b), nil, 1, nil, nil, nil)
}

// TestSurrogate is TestCalibration for the kernel whose programs depend on the data. To make them takes longer than to run them: so there are fewer
// simulations, and those of one model where make sbc doesn't ask for more.
func TestSurrogate(t *testing.T) {
	skipIfShort(t)
	data := model.Data{"y": make([]float64, manyRows)}
	for name, c := range map[string]Case{
		"logistic": {Model: bind(t, "logistic", logistic, data), Quantities: quantities("a", "b")},
		"robust":   {Model: bind(t, "robust", robust, data), Quantities: quantities("a", "s")},
		"counts":   {Model: bind(t, "counts", countsByGroup, data), Quantities: append(quantities("mu", "tau"), sampling.Quantity{Name: "level[0]", Site: "level"})},
	} {
		if *simulations < 500 && name != "logistic" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.Chain, c.Bundle = config(chain.Surrogate), expanded
			c.Chain.Transitions = 2
			c.Simulations, c.Thin, c.Seed = *simulations*2/5, 10, testseed.Shift(simulateSeed)
			out, err := Calibrate(c)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("p = %.3g of %d simulations; seeds %d, %d", out.P, c.Simulations, testseed.Shift(simulateSeed), testseed.Shift(chainSeed))
			if p := slices.Min(out.P); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}
