package manyrows

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/stat"

	"github.com/drey-sampler/drey/integration/internal/compare"
	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestDocumented: the example that NumPyro 0.22 documents HMCECS with, the mean of 10,000 normal numbers from 100 of them in 10 blocks. It has no proxy, so
// that each chain stays with the rows of a few subsamples, and asks only for a mean within 0.2 of 1. With a proxy the posterior is the one that is known.
func TestDocumented(t *testing.T) {
	const rows = 10_000
	r, y := rand.New(rand.NewPCG(seed, 7)), make([]float64, rows)
	for i := range y {
		y[i] = 1 + r.NormFloat64()
	}
	m, err := model.New("location", tensor.F64, func(c *model.Context, d struct {
		Y tensor.Value `drey:"y"`
	}) {
		x := c.Sample("x", dist.Normal(0, 1))
		c.Plate("N", rows).Observe("obs", dist.Normal(x, 1), d.Y)
	}, model.Data{"y": y})
	if err != nil {
		t.Fatal(err)
	}
	sample := func(proxy model.Proxy) [][]float64 {
		cfg := sampling.DefaultConfig(testseed.Shift(seed))
		cfg.Chain.Kernel, cfg.Chain.Warmup, cfg.Chain.Kernels.Blocks = chain.HMCECS, 1000, 10
		if proxy == model.NoProxy {
			cfg.Needs = sampling.Precision{RHat: math.Inf(1)}
		}
		cfg.Bundle = func(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
			return surrogate.Subsampled(context.Background(), wasm.Engine{}, m.Whole(b), nil, 0, nil, nil, &surrogate.Subsample{Plate: "N", Size: 100, Blocks: 10, Proxy: proxy}, nil)
		}
		run, err := sampling.Sample(m, cfg, []sampling.Quantity{{Name: "x", Site: "x"}})
		if err != nil {
			t.Fatalf("%s: %v", proxy, err)
		}
		t.Logf("%s: %d draws a chain, mean %v, bulk ESS %.0f", proxy, len(run.Draws[0][0]), stat.Mean(slices.Concat(run.Draws[0]...), nil), run.LeastESS)
		return run.Draws[0]
	}
	if mean := stat.Mean(slices.Concat(sample(model.NoProxy)...), nil); !(math.Abs(mean-1) < 0.2) {
		t.Errorf("without a proxy the mean is %v, want one within 0.2 of 1", mean)
	}
	x, mean := sample(model.Taylor2), stat.Mean(y, nil)*rows/(rows+1)
	squares := make([][]float64, len(x))
	for i := range x {
		for _, v := range x[i] {
			squares[i] = append(squares[i], (v-mean)*(v-mean))
		}
	}
	if r := compare.Means([]compare.Estimate{{Name: "x", Draws: x, Mean: mean}, {Name: "variance", Draws: squares, Mean: 1.0 / (rows + 1)}}, seed); r.Fails(1) {
		t.Errorf("the posterior is not the known one: %v", r)
	}
}
