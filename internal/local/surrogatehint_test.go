package local_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestSlow checks that a run counts as slow once it has run for a while and has a while left.
func TestSlow(t *testing.T) {
	for _, c := range []struct {
		seconds, share float64
		want           bool
	}{{10, 0.0005, false}, {20, 0.05, true}, {20, 0.5, false}, {3600, 0.9995, false}, {20, 0, true}} {
		p := local.Progress{Status: &transport.RunStatus{Seconds: c.seconds}, Shares: []float64{c.share}}
		if got := local.Slow(&p); got != c.want {
			t.Errorf("%v after %v s: slow %v, want %v", c.share, c.seconds, got, c.want)
		}
	}
}

// TestManyRowsNote checks that the note is given for nuts on many rows, if surrogate could avoid most passes over them.
func TestManyRowsNote(t *testing.T) {
	type data struct{ X, Y tensor.Value }
	logit := func(c *model.Context, d data) {
		b := c.Sample("b", dist.Expand(dist.Normal(0, 1), 2))
		c.Plate("row", d.X.Dim(0)).Observe("y", dist.BernoulliLogits(b.At(1).Mul(d.X).Add(b.At(0))), d.Y)
	}
	own := func(c *model.Context, d data) { // one parameter per row
		b := c.Plate("row", d.X.Dim(0)).Sample("b", dist.Normal(0, 1))
		c.Plate("row", d.X.Dim(0)).Observe("y", dist.BernoulliLogits(b.Mul(d.X)), d.Y)
	}
	rows := func(n int) model.Data {
		x, y := make([]float64, n), make([]float64, n)
		for i := range x {
			x[i], y[i] = math.Sin(float64(i)), float64(i%2)
		}
		return model.Data{"X": x, "Y": y}
	}
	surrogate := localtest.Config(1)
	surrogate.Kernel = "surrogate"
	for name, c := range map[string]struct {
		fn   func(*model.Context, data)
		cfg  plan.Config
		rows int
		want bool
	}{
		"many rows":          {logit, localtest.Config(1), local.ManyRows, true},
		"few rows":           {logit, localtest.Config(1), local.ManyRows - 1, false},
		"as many parameters": {own, localtest.Config(1), local.ManyRows, false},
		"surrogate":          {logit, surrogate, local.ManyRows, false},
	} {
		c.cfg.KernelGiven = true
		p, err := plan.New(c.cfg, plan.Model{Model: localtest.Bind(t, c.fn, rows(c.rows))})
		if err != nil {
			t.Fatal(name, err)
		}
		if note := local.ManyRowsNote(p); (note != "") != c.want {
			t.Errorf("%s: %q", name, note)
		}
	}
}
