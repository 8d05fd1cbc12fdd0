package model_test

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestDrawnSites: a discrete site that isn't summed out has its values in the position, and the density is the joint one; outside of its support zero.
func TestDrawnSites(t *testing.T) {
	const normal = -0.9189385332046727 // -log √(2π)
	for _, c := range []struct {
		name           string
		fn             func(*model.Context, struct{})
		asked          []string
		lowest, values int
		note           string
		at, outside    []float64
		want           float64
	}{
		{"a count", func(c *model.Context, _ struct{}) { c.Sample("z", dist.Poisson(3)) }, nil, 0, 0, "", []float64{2}, []float64{-1}, math.Log(4.5) - 3},
		{"nothing else", func(c *model.Context, _ struct{}) { c.Sample("z", dist.DiscreteUniform(-2, 3)) }, nil, -2, 6, "nothing left", []float64{-2}, []float64{4}, -math.Log(6)},
		{"elements that meet", func(c *model.Context, _ struct{}) {
			c.Sample("x", dist.Normal(c.Plate("row", 2).Sample("z", dist.Bernoulli(0.25)).Sum().Float(), 1))
		}, nil, 0, 2, "meet in a reduce_sum", []float64{1, 0, 3}, []float64{2, 0, 3}, math.Log(0.25*0.75) - 2 + normal},
		{"a support by it", func(c *model.Context, _ struct{}) {
			c.Sample("u", dist.Uniform(0, c.Sample("z", dist.Bernoulli(0.5)).Add(1).Float()))
		}, nil, 0, 2, "support that depends on a marginalised", []float64{1, 0}, []float64{2, 0}, math.Log(0.5 * 0.25)},
		{"asked for", func(c *model.Context, _ struct{}) {
			c.Sample("x", dist.Normal(c.Sample("z", dist.Bernoulli(0.25)).Float(), 1))
		}, []string{"z"}, 0, 2, "", []float64{1, 1}, []float64{-1, 1}, math.Log(0.25) + normal},
	} {
		m, err := model.New("drawn", tensor.F64, c.fn, nil)
		if err != nil {
			t.Fatal(err)
		}
		b, err := model.Compile(m, model.Options{Drawn: c.asked})
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if z := b.Manifest.Site("z"); !z.Drawn || !z.IsLatent() || z.Lowest != c.lowest || z.Values != c.values || !strings.Contains(strings.Join(b.Notes, " "), c.note) {
			t.Errorf("%s: %+v, notes %q", c.name, z, b.Notes)
		}
		density := func(x []float64) float64 {
			return runOn(t, b.LogDensity, tensor.ArrayOf(tensor.F64, []int{len(x)}, x))[0].Float64s()[0]
		}
		if got := density(c.at); !(math.Abs(got-c.want) < 1e-12) {
			t.Errorf("%s: log density %v, want %v", c.name, got, c.want)
		}
		if got := density(c.outside); got > math.Inf(-1) {
			t.Errorf("%s: log density %v outside of the support", c.name, got)
		}
	}
}
