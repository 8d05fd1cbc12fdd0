package prepared

import (
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type outcomes struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

// TestShareRows checks that rows are shared if they are many and dominate the work, and that the user's choice wins.
func TestShareRows(t *testing.T) {
	few := func(c *model.Context, d outcomes) {
		b := c.Sample("b", dist.Normal(0, 1))
		c.Plate("row", d.X.Dim(0)).Observe("y", dist.BernoulliLogits(d.X.Mul(b)), d.Y)
	}
	costly := func(c *model.Context, d outcomes) { // the work isn't that of the rows
		const n = 200
		k := c.Sample("s", dist.HalfNormal(1)).Mul(tensor.Iota(tensor.I32, 0, n).Float().Reshape(n, 1).Sub(tensor.Iota(tensor.I32, 0, n).Float()).Square().Neg().Exp())
		c.Factor("f", k.MatMul(k).MatMul(k).Sum().Mul(-1e-9))
		few(c, d)
	}
	own := func(c *model.Context, d outcomes) {
		row := c.Plate("row", d.X.Dim(0))
		row.Observe("y", dist.BernoulliLogits(row.Sample("e", dist.Normal(0, 1))), d.Y)
	}
	levels := func(c *model.Context, d outcomes) {
		b := c.Sample("b", dist.Expand(dist.Normal(0, 1), 10_000))
		c.Plate("row", d.X.Dim(0)).Observe("y", dist.BernoulliLogits(b.At(d.X.Mul(10_000).Floor().Convert(tensor.I32))), d.Y)
	}
	for _, c := range []struct {
		name  string
		rows  int
		model func(*model.Context, outcomes)
		say   string
		want  string
	}{
		{"few", 1000, few, "", plan.No}, {"few, asked for", 1000, few, plan.Yes, plan.Yes}, {"many", 450_000, few, "", plan.Yes}, {"many, refused", 450_000, few, plan.No, plan.No},
		{"costly elsewhere", 1000, costly, "", plan.No}, {"a parameter a row", 450_000, own, "", plan.No}, {"many levels", 450_000, levels, "", plan.No}, {"many levels, asked for", 450_000, levels, plan.Yes, plan.Yes},
	} {
		x, y := make([]float64, c.rows), make([]float64, c.rows)
		for i := range x {
			x[i], y[i] = float64(i%1009)/1009, float64(i%3/2)
		}
		m, err := model.NewIn(model.F64, "m", c.model, model.Data{"x": x, "y": y})
		if err != nil {
			t.Fatal(err)
		}
		cfg := plan.DefaultConfig()
		cfg.Engine, cfg.ShareRows, cfg.Reduce, cfg.Kernel = "wasm", c.say, false, "nuts"
		cfg.DryRun = true // the audit of so many rows takes seconds, and has no say in this
		p, err := New(cfg, modeldata.Model{Model: m})
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if got := p.Config.ShareRows; got != c.want || (p.Run.Surrogate != nil) != (c.want == plan.Yes) {
			t.Errorf("%s: rows are shared: %s, want %s", c.name, got, c.want)
		}
	}
}
