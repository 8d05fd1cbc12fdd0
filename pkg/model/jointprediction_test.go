package model_test

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/gp"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestWhereRowsBelong: rows for later steps follow those of the run, and what speaks against that is told. Models that find their way by a column don't mind.
func TestWhereRowsBelong(t *testing.T) {
	type series struct {
		Year tensor.Value `drey:"year"`
		Y    tensor.Value `drey:"y,optional"`
	}
	steps := func(c *model.Context, d series) {
		model.Scan(c, "year", d.Year.Dim(0), tensor.Lift(0.0), func(c *model.Context, x, _ tensor.Value) tensor.Value {
			x = c.Sample("x", dist.Normal(x, 1))
			c.Observe("y", dist.Normal(x, 1), d.Y)
			return x
		})
	}
	hidden := func(c *model.Context, d series) {
		mean := c.Sample("mean", dist.Sorted(dist.Normal(0, 3), 2))
		model.Scan(c, "year", d.Year.Dim(0), tensor.Lift(0), func(c *model.Context, s, _ tensor.Value) tensor.Value {
			s = c.Sample("s", dist.Categorical(tensor.Lift([][]float64{{0.9, 0.1}, {0.1, 0.9}}).At(s)))
			c.Observe("y", dist.Normal(mean.At(s), 1), d.Y)
			return s
		})
	}
	curve := func(c *model.Context, d series) {
		c.Observe("y", dist.Normal(gp.Latent(c, "f", gp.Matern52(c.Sample("length", dist.LogNormal(0, 1))), d.Year), 1), d.Y)
	}
	line := func(c *model.Context, d series) {
		c.Observe("y", dist.Normal(c.Sample("b", dist.Normal(0, 1)).Mul(d.Year), 1), d.Y)
	}
	walk := func(c *model.Context, d series) {
		c.Observe("y", dist.GaussianRandomWalk(c.Sample("sigma", dist.HalfNormal(1)), d.Year.Dim(0)), d.Y)
	}
	const jumps, other = `"year" jumps`, `"year" has other values`
	for name, x := range map[string]struct {
		fn         func(*model.Context, series)
		year       []float64
		told, fail string
	}{
		"later steps":                 {steps, []float64{2004, 2005}, "", ""},
		"from the first step on":      {steps, []float64{2001, 2002, 2003, 2004}, "", ""},
		"from the second step on":     {steps, []float64{2002, 2003, 2004}, "", ""},
		"steps after a gap":           {steps, []float64{2006, 2007}, jumps, ""},
		"a gap between later steps":   {steps, []float64{2004, 2006}, jumps, ""},
		"a gap after the run's steps": {steps, []float64{2001, 2002, 2003, 2005}, jumps, ""},
		"earlier steps":               {steps, []float64{2000, 2001}, other, ""},
		"some of the run's steps":     {steps, []float64{2001, 2003}, other, ""},
		"later hidden states":         {hidden, []float64{2004, 2005}, "", ""},
		"hidden states after a gap":   {hidden, []float64{2006}, jumps, ""},
		"a walk goes on":              {walk, []float64{2004}, "", ""},
		"a walk after a gap":          {walk, []float64{2006}, jumps, ""},
		"a walk before the run":       {walk, []float64{2000}, "", other},
		"places of a function":        {curve, []float64{2000, 2007}, "", ""},
		"rows of a regression":        {line, []float64{2000, 2007}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			m, run := compile(t, x.fn, model.Data{"year": []float64{2001, 2002, 2003}, "y": []float64{1, 2, 3}})
			drawn := map[string]model.SiteInfo{}
			for _, s := range run.Manifest.Sites {
				drawn[s.Name] = s
			}
			rows, err := m.WithRows(model.Data{"year": x.year}, false)
			if err != nil {
				t.Fatal(err)
			}
			b, err := model.CompilePredictions(rows, drawn, false)
			if x.fail != "" {
				wantError(t, err, x.fail)
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if notes := strings.Join(b.Notes, "; "); x.told == "" && notes != "" || !strings.Contains(notes, x.told) {
				t.Errorf("told %q, want %q", notes, x.told)
			}
			if out := b.Predictive.Out[len(b.Predictive.Out)-1]; out.Name != "y" || out.Shape[0] != len(x.year) {
				t.Errorf("predicts %v, want y of %d rows", out, len(x.year))
			}
		})
	}
}
