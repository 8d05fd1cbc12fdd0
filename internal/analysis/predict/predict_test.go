package predict_test

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestPosteriorPredictive: given theta, obs is normal about it with the school's sigma; extending the run extends the
// predictive draws; memory and disk agree.
func TestPosteriorPredictive(t *testing.T) {
	ctx, m := context.Background(), localtest.Schools(t)
	cfg := localtest.Config(4)
	cfg.Draws = 500
	dir := localtest.Run(t, cfg)
	first, err := predict.Run(ctx, dir, "", m, false)
	if err != nil {
		t.Fatal(err)
	}
	before := localtest.Elements(t, first, "obs", 0)
	first.Close()
	if r, err := local.Extend(ctx, dir, 500, m, nil); err != nil {
		t.Fatal(err)
	} else {
		r.Draws.Close()
	}
	second, err := predict.Run(ctx, dir, "", m, false)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	posterior, err := results.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer posterior.Close()
	watched, share := chain.WithProgress(ctx)
	inMemory, err := predict.Posterior(watched, posterior, m, nil)
	if done := share(); err != nil || math.Abs(done-1) > 1e-9 {
		t.Fatalf("%v is done at the end, want 1 (%v)", done, err)
	}
	after := localtest.Elements(t, second, "obs", 0)
	if !slices.Equal(after[:500], before[:500]) || len(after) != 4000 {
		t.Error("extending the run changed its predictive draws")
	}
	if !slices.Equal(after, localtest.Elements(t, inMemory, "obs", 0)) {
		t.Error("memory and disk differ")
	}
	sigma := []float64{15, 10, 16, 11, 9, 11, 10, 18}
	for j := range 8 {
		theta, obs := localtest.Elements(t, posterior, "theta", j), localtest.Elements(t, second, "obs", j)
		z := make([]float64, len(obs))
		for i := range z {
			z[i] = (obs[i] - theta[i]) / sigma[j]
		}
		n := math.Sqrt(float64(len(z)))
		if mean, sd := localtest.MeanAndSD(z); math.Abs(mean)*n > 4 || math.Abs(sd-1)*n*math.Sqrt2 > 4 {
			t.Errorf("obs[%d]: standardised mean %.4f, sd %.4f", j, mean, sd)
		}
		if theta2 := localtest.Elements(t, second, "theta", j); j == 0 && math.Abs(theta2[7]-theta[7]) > 1e-9 {
			t.Errorf("theta[0] of the predictive draws is %v, of the run %v", theta2[7], theta[7])
		}
	}
}

// TestPriorPredictive: prior draws of mu, and of obs for a model without data, have the prior's moments.
func TestPriorPredictive(t *testing.T) {
	ctx := context.Background()
	data := localtest.SchoolsData()
	delete(data, "y")
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d localtest.SchoolsColumns) {
		mu := c.Sample("mu", dist.Normal(1, 5))
		c.Plate("school", 8).Observe("obs", dist.Normal(mu, d.Sigma), d.Y)
	}, data)}
	draws, err := predict.Prior(ctx, m, 2, 2000, 6)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		site    string
		element int
		sd      float64
	}{{"mu", 0, 5}, {"obs", 1, math.Sqrt(125)}} {
		mean, sd := localtest.MeanAndSD(localtest.Elements(t, draws, c.site, c.element))
		n := math.Sqrt(4000)
		if math.Abs(mean-1)*n/c.sd > 4 || math.Abs(sd/c.sd-1)*n*math.Sqrt2 > 4 {
			t.Errorf("%s: mean %.3f, sd %.3f", c.site, mean, sd)
		}
	}
	cfg := localtest.Short(1)
	dir := localtest.Run(t, cfg)
	r, err := predict.Run(ctx, dir, "", localtest.Schools(t), true)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if got := localtest.Elements(t, r, "tau", 0); len(got) != 4*cfg.Draws || slices.Min(got) <= 0 {
		t.Errorf("%d prior draws of tau", len(got))
	}
}

// TestPredictNeedsLatents checks that the error names a latent site that the run did not save.
func TestPredictNeedsLatents(t *testing.T) {
	cfg := localtest.Short(1)
	cfg.Exclude = []string{"theta_base"}
	_, err := predict.Run(context.Background(), localtest.Run(t, cfg), "", localtest.Schools(t), false)
	if err == nil || !strings.Contains(err.Error(), "theta_base") {
		t.Errorf("%v", err)
	}
}

// TestDrawsThatAreNone checks that counts drawn with an infinite rate are NaN, with a notice, or an error if the data
// are integers.
func TestDrawsThatAreNone(t *testing.T) {
	count := func(c *model.Context, y tensor.Value) {
		c.Observe("count", dist.Poisson(c.Sample("a", dist.Normal(0, 500)).Exp()), y)
	}
	var notices []string
	m := modeldata.Model{Notice: func(line string) { notices = append(notices, line) }}
	m.Model = localtest.Bind(t, func(c *model.Context, d struct {
		Y tensor.Value `drey:"y,optional"`
	}) {
		count(c, d.Y)
	}, nil)
	draws, err := predict.Prior(context.Background(), m, 1, 400, 1)
	if err != nil {
		t.Fatal(err)
	}
	none, logRates := 0, localtest.Elements(t, draws, "a", 0)
	for i, x := range localtest.Elements(t, draws, "count", 0) {
		if a := logRates[i]; math.IsNaN(x) {
			none++
		} else if x < 0 || a > 5 && math.Abs(x/math.Exp(a)-1) > 6*math.Exp(-a/2)+1e-12 {
			t.Errorf("a count of %v for a rate of exp %v", x, a)
		}
	}
	if none == 0 || len(notices) != 1 || !strings.Contains(notices[0], `site "count"`) || !strings.Contains(notices[0], "of 400 draws have NaN") {
		t.Errorf("%d draws are NaN, notices %q", none, notices)
	}
	m.Model = localtest.Bind(t, func(c *model.Context, d struct {
		Y tensor.Value `drey:"y,optional,dtype=i32"`
	}) {
		count(c, d.Y)
	}, nil)
	if _, err := predict.Prior(context.Background(), m, 1, 400, 1); err == nil || !strings.Contains(err.Error(), `site "count"`) || !strings.Contains(err.Error(), "i32") {
		t.Errorf("error %v", err)
	}
}
