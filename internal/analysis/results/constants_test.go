package results_test

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestFixed checks that structurally fixed matrix elements are distinguished from quantities that happen to be constant
// across draws.
func TestFixed(t *testing.T) {
	bound, err := model.New("fixed", tensor.F64, func(c *model.Context, _ struct{}) {
		factor := c.Sample("L", dist.LKJCholesky(3, 2))
		scale := c.Sample("scale", dist.HalfNormal([]float64{1, 1, 1}))
		c.Deterministic("correlations", factor.MatMul(factor.SwapAxes(-1, -2)))
		both := c.Deterministic("covariance factor", scale.ExpandDims(-1).Mul(factor))
		c.Deterministic("two of them", tensor.Stack(0, both, both))

		mu := c.Sample("mu", dist.Normal([]float64{300, 200, 100}, 1))
		c.Deterministic("positive", mu.Gt(0))
		c.Deterministic("one by one", tensor.Full(1.0, 1, 1))
		c.Deterministic("certain", mu.Gt(0).Float())
		larger := mu.ExpandDims(-1).Gt(mu)
		c.Deterministic("larger", larger)
		c.Deterministic("larger, as numbers", larger.Float())
		c.Deterministic("not smaller", mu.ExpandDims(-1).Ge(mu).Float())
		c.Deterministic("effect", mu.Mul([]float64{0, 1, 1})) // the first is the reference category
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	cfg := localtest.Short(2)
	cfg.Warmup, cfg.Draws = 200, 100
	s := summaryOf(t, cfg, modeldata.Model{Model: bound})
	fixed := map[string][]string{}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Fixed {
			fixed[p.Site] = append(fixed[p.Site], strings.TrimPrefix(p.Name, p.Site))
		}
	}
	want := map[string]string{
		"L":                 "[0,0] [0,1] [0,2] [1,2]",
		"correlations":      "[0,0] [1,1] [2,2]",
		"covariance factor": "[0,1] [0,2] [1,2]",
		"two of them":       "[0,0,1] [0,0,2] [0,1,2] [1,0,1] [1,0,2] [1,1,2]",
	}
	for site, got := range fixed {
		if got := strings.Join(got, " "); got != want[site] {
			t.Errorf("of %s %s are fixed, want %s", site, got, want[site])
		}
		delete(want, site)
	}
	for site, elements := range want {
		t.Errorf("of %s none is fixed, want %s", site, elements)
	}
}
