package marginal_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestModeOfStudentModel starts both kinds of search where the residuals are in the tails, and the Hessian is indefinite.
func TestModeOfStudentModel(t *testing.T) {
	const groups, rows, intercept = 80, 1200, 4.0
	g := testmodels.NewGenerator(1)
	slopes, y, group, time := g.Normals(groups, 0.1), g.Normals(rows, 0.2), make([]int32, rows), make([]float64, rows)
	for i := range y {
		group[i], time[i] = int32(i%groups), float64(i/groups)
		y[i] += intercept + slopes[group[i]]*time[i]
	}
	run := testmodels.RunOf(func(c *model.Context) {
		mu, tau, sigma := c.Sample("mu", dist.Normal(0, 30)), c.Sample("tau", dist.HalfNormal(1)), c.Sample("sigma", dist.HalfNormal(1))
		x := c.Plate("group", groups).Sample("x", dist.Normal(0, 1)).Mul(tau)
		c.Factor("y", dist.StudentT(2, mu.Add(x.Take(group, 0).Mul(time)), sigma).LogProb(tensor.Lift(y)).Sum())
	})
	s := testmodels.FirstGlobal(3, groups)
	p := testmodels.Problem(t, run, s)
	if g, converged := p.MeanField(p.Start(1e-3), marginal.MaxQuasiNewton); !converged || !(math.Abs(g.Theta[0]-intercept) < 0.1) {
		t.Errorf("L-BFGS ends at %v; converged: %v", g.Theta, converged)
	}
	m := p.FindMode()
	if m == nil {
		t.Fatal(marginal.ErrNoMode)
	}
	if !(math.Abs(m.Theta[0]-intercept) < 4*m.Deviation[0] && m.Deviation[0] < 0.1) {
		t.Errorf("the intercept is %v ± %v, want %v", m.Theta[0], m.Deviation[0], intercept)
	}
}

// TestSearchLeavesInvalidOrigin has a density that is finite on an eighth of the range of dispersed starts.
func TestSearchLeavesInvalidOrigin(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) { c.Factor("wall", c.Sample("x", dist.Normal(9, 0.1)).Sub(1.5).Log()) })
	s := testmodels.FirstGlobal(1, 0)
	if m := testmodels.Problem(t, run, s).FindMode(); m == nil || !m.Within([]float64{9}, 0.5) {
		t.Errorf("got %+v", m)
	}
}

// TestStartsHaveGradients has a finite density everywhere, but the argument of its square root underflows above x = −0.7.
func TestStartsHaveGradients(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		c.Factor("spectrum", c.Sample("x", dist.Normal(-1, 0.1)).Exp().Mul(-1500).Exp().Mul(3).Sqrt())
	})
	p := testmodels.Problem(t, run, testmodels.FirstGlobal(1, 0))
	if e := p.At([]float64{0}, nil); math.IsNaN(e.Value) || e.IsFinite() {
		t.Fatalf("the origin has %+v", e)
	}
	for range 20 {
		if m := p.Search(p.Dispersed(p.Random, marginal.Dispersal{}), nil); m == nil || !m.Within([]float64{-1}, 0.5) {
			t.Fatalf("got %+v", m)
		}
	}
}

// TestBetaEffectsAreIntegratedOut compares a beta-binomial hierarchy with its closed form. The joint density has its mode far
// down the neck of the funnel.
func TestBetaEffectsAreIntegratedOut(t *testing.T) {
	counts := []float64{9, 14, 12, 7, 18, 11, 13, 16, 8, 12, 10, 15, 19, 11, 6, 13}
	find := func(closed bool) *marginal.Mode {
		run := testmodels.RunOf(func(c *model.Context) {
			concentration := c.Sample("c", dist.Normal(3, 2.5)).Exp()
			a, b := concentration.Mul(0.27), concentration.Mul(0.73)
			if closed {
				c.Factor("k", dist.BetaBinomial(a, b, 45).LogProb(tensor.Lift(counts)).Sum())
				return
			}
			rates := c.Plate("i", len(counts)).Sample("p", dist.Uniform(0, 1))
			// Min hides the transform, as a Stan program does, so that the density takes a reference point from all rates.
			c.Factor("prior", dist.Beta(a, b).LogProb(rates.Min(1.0)).Sum())
			c.Factor("k", dist.Binomial(45, rates).LogProb(tensor.Lift(counts)).Sum())
		})
		s := testmodels.Must(structure.Analyse(run.Bundle, run.Columns))
		if !s.LogScale {
			t.Error("c is not taken for a log scale")
		}
		return testmodels.Problem(t, run, s).FindMode()
	}
	// Each search stops within a third of a standard deviation.
	if got, want := find(false), find(true); got == nil || len(got.Theta) != 1 || !want.Within(got.Theta, 0.7) {
		t.Errorf("got %+v, want %v ± %v", got, want.Theta, want.Deviation)
	}
}
