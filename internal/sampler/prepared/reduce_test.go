package prepared

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type houses struct {
	Y      tensor.Value `drey:"y"`
	Floor  tensor.Value `drey:"floor"`
	County tensor.Value `drey:"county,index=J"`
	J      int          `drey:"J"`
}

// TestReductions checks the descriptions of what the chains read instead of rows.
func TestReductions(t *testing.T) {
	n := 400
	y, floor, county := make([]float64, n), make([]float64, n), make([]int, n)
	for i := range n {
		y[i], floor[i], county[i] = float64(i*i%101), float64(i%2), i%9
	}
	normal := func(c *model.Context, d houses) {
		level := c.Plate("county", d.J).Sample("level", dist.Normal(0, 1))
		c.Plate("house", n).Observe("obs", dist.Normal(level.At(d.County), 1), d.Y)
	}
	for name, w := range map[string]struct {
		model func(*model.Context, houses)
		want  string
	}{
		"groups": {normal, "house: 400 rows → sufficient statistics for 9 groups by county"},
		"one": {func(c *model.Context, d houses) {
			c.Plate("house", n).Observe("obs", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), 1), d.Y)
		}, "house: 400 rows → sufficient statistics"},
		"kinds": {func(c *model.Context, d houses) {
			c.Plate("house", n).Observe("obs", dist.Cauchy(c.Sample("mu", dist.Normal(0, 1)), 1), d.Floor)
		}, "house: 400 rows → 2 distinct rows"},
		"functions": {func(c *model.Context, d houses) {
			mu, r := c.Sample("mu", dist.Normal(0, 1)), c.Sample("r", dist.Gamma(2, 1))
			c.Plate("house", n).Observe("obs", dist.NegativeBinomial2(mu.Mul(tensor.Iota(tensor.F64, 0, n)).Exp(), r), d.Floor)
		}, "house: 400 rows, costly functions for 2 distinct rows"},
		"none": {func(c *model.Context, d houses) {
			c.Plate("house", n).Observe("obs", dist.Normal(c.Plate("house", n).Sample("mu", dist.Normal(0, 1)), 1), d.Y)
		}, ""},
	} {
		m, err := model.New(name, tensor.F64, w.model, model.Data{"y": y, "floor": floor, "county": county, "J": 9})
		if err != nil {
			t.Fatal(err)
		}
		for _, reduce := range []bool{true, false} {
			cfg := plan.DefaultConfig()
			cfg.Reduce = reduce
			p, err := New(cfg, modeldata.Model{Model: m})
			if err != nil {
				t.Fatal(err)
			}
			var want []string
			if reduce && w.want != "" {
				want = []string{w.want}
			}
			if got := p.Reductions(); !slices.Equal(got, want) {
				t.Errorf("%s, reduced %t: %q, want %q", name, reduce, got, want)
			}
		}
	}
}

// TestManyKinds checks that a sharded pass evaluates rows directly if many are distinct, and uses a lookup table if few
// are.
func TestManyKinds(t *testing.T) {
	const n = 6000
	for kinds, reduced := range map[int]bool{10: true, 2000: false} {
		x, y := make([]float64, n), make([]float64, n)
		for i := range x {
			x[i], y[i] = float64(i%kinds)/float64(kinds), float64(i%7)
		}
		m, err := model.New("m", tensor.F64, func(c *model.Context, d outcomes) {
			rate := c.Sample("b", dist.Normal(0, 1)).Mul(d.X).Exp()
			c.Plate("row", n).Observe("y", dist.Poisson(rate.Mul(tensor.Iota(tensor.F64, 0, n).Add(1))), d.Y)
		}, model.Data{"x": x, "y": y})
		if err != nil {
			t.Fatal(err)
		}
		cfg := plan.DefaultConfig()
		cfg.Engine, cfg.Kernel = "wasm", "surrogate"
		p, err := New(cfg, modeldata.Model{Model: m})
		if err != nil {
			t.Fatal(err)
		}
		if got := len(p.Reductions()) > 0; got != reduced {
			t.Errorf("%d kinds: reduced: %t, want %t", kinds, got, reduced)
		}
	}
}
