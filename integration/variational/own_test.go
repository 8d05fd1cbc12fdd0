package variational

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

type program = func(*model.Context, struct{})

func guided(t *testing.T, fn, guide program) *model.Model {
	t.Helper()
	m, err := model.FunctionOf(fn).WithGuide(model.FunctionOf(guide)).New(model.F64, "guided", nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// conjugates has the posteriors Beta(5, 3), Gamma(7, 3), Dirichlet(3, 2, 2), Normal(1, √½) for each of two, and a discrete site that is summed out.
func conjugates(c *model.Context, _ struct{}) {
	p := c.Sample("p", dist.Beta(2, 2))
	c.Factor("three of four", p.Log().Mul(3).Add(p.Neg().Log1p()))
	rate := c.Sample("rate", dist.Gamma(2, 2))
	c.Factor("five events", rate.Log().Mul(5).Sub(rate))
	c.Factor("the first", c.Sample("shares", dist.Dirichlet([]float64{2, 2, 2})).At(0).Log())
	pair := c.Plate("pair", 2)
	pair.Factor("two", dist.Normal(pair.Sample("x", dist.Normal(0, 1)), 1).LogProb(p.Mul(0).Add(2)))
	c.Sample("coin", dist.Bernoulli(p))
}

// TestOwnGuide: a guide of the posterior's families finds it, through samplers that reject too.
func TestOwnGuide(t *testing.T) {
	s := run(t, fitting(settings.Fit{Guide: "own", Steps: 30_000}), guided(t, conjugates, func(c *model.Context, _ struct{}) {
		positive := func(name string, first any) any { return c.Param(name, first, dist.Positive) }
		c.Sample("p", dist.Beta(positive("a", 2), positive("b", 2)))
		c.Sample("rate", dist.Gamma(positive("shape", 2), positive("per", 1)))
		c.Sample("shares", dist.Dirichlet(positive("counts", []float64{4, 4, 4})))
		c.Plate("pair", 2).Sample("x", dist.Normal(c.Param("loc", []float64{0, 0}, dist.Real), positive("scale", 1)))
	}))
	expect(t, s, 0, 5.0/8, math.Sqrt(15.0/64/9))
	expect(t, s, 1, 7.0/3, math.Sqrt(7)/3)
	expect(t, s, 2, 3.0/7, math.Sqrt(12.0/49/8))
	expect(t, s, 5, 1, math.Sqrt(0.5))
	beta, gamma, dirichlet, normal := math.Log(6.0/105), math.Log(4*720/math.Pow(3, 7)), math.Log(1.0/3), -1-math.Log(4*math.Pi)/2
	reaches(t, s.Fit, beta+gamma+dirichlet+2*normal)
}

// TestOwnPoint: a site that the guide has as a point ends at its mode, without the Jacobian.
func TestOwnPoint(t *testing.T) {
	s := run(t, fitting(settings.Fit{Guide: "own"}), guided(t, gamma, func(c *model.Context, _ struct{}) {
		c.Sample("x", dist.Delta(c.Param("at", 1, dist.Positive)))
	}))
	if got := s.Parameters[0].Mean; !(math.Abs(got-2) < 1e-3) {
		t.Errorf("mode %v, want 2", got)
	}
}

func TestWrongGuides(t *testing.T) {
	positive := func(c *model.Context) dist.Distribution { return dist.LogNormal(c.Param("loc", 0, dist.Real), 1) }
	for want, guide := range map[string]program{
		"is not in the guide":         func(c *model.Context, _ struct{}) { positive(c) },
		"no latent site of this name": func(c *model.Context, _ struct{}) { c.Sample("y", positive(c)) },
		"no parameters to fit":        func(c *model.Context, _ struct{}) { c.Sample("x", dist.LogNormal(0, 1)) },
		"samples any real number":     func(c *model.Context, _ struct{}) { c.Sample("x", dist.Normal(c.Param("loc", 0, dist.Real), 1)) },
		"use the same plates":         func(c *model.Context, _ struct{}) { c.Plate("i", 2).Sample("x", positive(c)) },
		"with the same support":       func(c *model.Context, _ struct{}) { c.Sample("x", dist.Bernoulli(0.5)) },
		"belong in the model":         func(c *model.Context, _ struct{}) { c.Factor("f", 1.0) },
	} {
		if _, err := prepared.New(fitting(settings.Fit{Guide: "own"}), modeldata.Model{Model: guided(t, gamma, guide)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if _, err := prepared.New(fitting(settings.Fit{Guide: "own"}), modeldata.Model{Model: lineAround(0).model(t)}); err == nil || !strings.Contains(err.Error(), "drey.OwnGuide") {
		t.Errorf("without a guide: %v", err)
	}
}
