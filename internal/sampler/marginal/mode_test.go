package marginal_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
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
