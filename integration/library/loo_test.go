package library

import (
	"context"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestLOO: draws in memory and those of a directory have the same estimates, and the log likelihood is that of the model.
func TestLOO(t *testing.T) {
	ctx, dir := context.Background(), filepath.Join(t.TempDir(), "run")
	memory := sample(t, drey.Out(dir))
	opened, err := drey.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	a, err := memory.LOO(ctx, "")
	if err != nil {
		t.Fatal(err)
	}
	b, err := opened.LOO(ctx, "obs")
	if err != nil {
		t.Fatal(err)
	}
	if a.String() != b.String() || a.ELPD != b.ELPD || len(a.Observations) != 8 || !strings.Contains(a.String(), "8 observations of obs, 100 draws") {
		t.Errorf("%s%s", a, b)
	}
	density, err := opened.LogLikelihood(ctx)
	if err != nil {
		t.Fatal(err)
	}
	theta, y, sigma := opened.Draws("theta").At(1, 49, 2), -3.0, 16.0
	want := -(y-theta)*(y-theta)/(2*sigma*sigma) - math.Log(sigma) - math.Log(2*math.Pi)/2
	if got := density.Draws("obs").At(1, 49, 2); math.Abs(got-want) > 1e-12 {
		t.Errorf("log likelihood %v, want %v", got, want)
	}
	pooled, err := drey.Sample(ctx, func(c *model.Context, d Schools) {
		mu := c.Sample("mu", dist.Normal(0, 5))
		c.Plate("school", 8).Observe("obs", dist.Normal(mu, d.Sigma), d.Y)
	}, schoolsData(), drey.Seed(testseed.Shift(4)), drey.Chains(2), drey.Warmup(100), drey.Draws(50))
	if err != nil {
		t.Fatal(err)
	}
	c, err := pooled.LOO(ctx, "")
	if err != nil {
		t.Fatal(err)
	}
	compared, err := drey.Compare(map[string]*drey.LOO{"partial": a, "pooled": c})
	if err != nil {
		t.Fatal(err)
	}
	first, second := compared.Models[0], compared.Models[1]
	if first.ELPDDiff != 0 || math.Abs(second.ELPDDiff-(first.ELPD-second.ELPD)) > 1e-12 || math.Abs(first.Weight+second.Weight-1) > 1e-12 {
		t.Errorf("%+v", compared.Models)
	}
	if text := compared.String(); !strings.Contains(text, "predict about equally well") {
		t.Error(text)
	}
}

// TestLOOOfFit: what is wrong with the estimate of a guide's draws is not laid to the observations.
func TestLOOOfFit(t *testing.T) {
	fit, err := drey.Fit(t.Context(), func(c *model.Context, _ struct{}) {
		c.Plate("row", 3).Observe("y", dist.Normal(c.Sample("mu", dist.Normal(0, 5)), 1), []float64{0, 1, 9})
	}, nil, drey.Guide("laplace"), drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := fit.LOO(t.Context(), ""); err != nil || !strings.Contains(got.String(), "from the guide laplace") || strings.Contains(got.String(), " tails") {
		t.Error(got, err)
	}
}
