package marginal_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// modeOf returns the mode of a model whose first parameters are global, or nil.
func modeOf(t *testing.T, globals, locals int, body func(*model.Context)) *marginal.Mode {
	t.Helper()
	return testmodels.Problem(t, testmodels.RunOf(body), testmodels.FirstGlobal(globals, locals)).FindMode()
}

// TestModeOnKinks gives each partial sum of θ a Laplace distribution. The nearest normal distribution to one of scale b has the
// standard deviation b·√(π/2), and an element of θ is the difference of two sums.
func TestModeOnKinks(t *testing.T) {
	for _, size := range []struct{ globals, locals int }{{1, 0}, {2, 0}, {25, 0}, {2, 10}} {
		for _, scale := range []float64{1e-3, 1, 50} {
			m := modeOf(t, size.globals, size.locals, func(c *model.Context) {
				theta := c.Plate("i", size.globals).Sample("theta", dist.Normal(0, 1e4))
				c.Factor("kinks", theta.Sub(scale).Cumsum(0).Abs().Sum().Div(-scale))
				if size.locals > 0 {
					c.Plate("j", size.locals).Sample("x", dist.Normal(theta.At(0), 1))
				}
			})
			if m == nil || !m.Kinked {
				t.Errorf("%+v, scale %v: got %+v", size, scale, m)
				continue
			}
			for k, sd := range m.Deviation {
				// A hundred pairs of points leave errors of about a tenth.
				want := scale * math.Sqrt(math.Pi/2*float64(min(k+1, 2)))
				if !(math.Abs(sd/want-1) < 0.3 && math.Abs(m.Theta[k]-scale) < 0.3*want) {
					t.Errorf("%+v: element %d is %v ± %v, want %v ± %v", size, k, m.Theta[k], sd, scale, want)
				}
			}
		}
	}
}

// TestModeOfQuantileLikelihood has no curvature between its kinks. With n evenly spaced rows in (1, 2), the posterior of a
// quantile is nearly normal, with variance 1/n.
func TestModeOfQuantileLikelihood(t *testing.T) {
	const rows, quantile = 401, 0.8
	y := make([]float64, rows)
	for i := range y {
		y[i] = 1 + (float64(i)+0.5)/rows
	}
	m := modeOf(t, 1, 0, func(c *model.Context) {
		residual := tensor.Lift(y).Sub(c.Sample("q", dist.Laplace(-100, 100)))
		c.Factor("loss", residual.Mul(quantile).Max(residual.Mul(quantile-1)).Sum().Neg())
	})
	if m == nil || !m.Within([]float64{1 + quantile}, 0.1) || !(math.Abs(m.Deviation[0]*math.Sqrt(rows)-1) < 0.05) {
		t.Errorf("got %+v", m)
	}
}

// TestSmoothModeKeepsHessian has a sharp but smooth peak, and a kink far from it.
func TestSmoothModeKeepsHessian(t *testing.T) {
	m := modeOf(t, 1, 0, func(c *model.Context) {
		c.Factor("y", dist.Logistic(1, 0.1).LogProb(c.Sample("x", dist.Laplace(-1e6, 1e3))))
	})
	if m == nil || m.Kinked || !(math.Abs(m.Deviation[0]/(0.1*math.Sqrt2)-1) < 0.05) {
		t.Errorf("got %+v", m)
	}
}

// TestKinkedModesStayApart has two Laplace modes of one shape, so that the errors of their masses cancel.
func TestKinkedModesStayApart(t *testing.T) {
	const logOdds = -1.5
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", 3).Sample("x", dist.Laplace(0, 10)).At(2)
		c.Factor("mixture", dist.Laplace(1, 0.2).LogProb(x).LogAddExp(dist.Laplace(-1, 0.2).LogProb(x).Add(logOdds)))
	})
	record := testmodels.Must(testmodels.DefaultAudit(t, run, testmodels.FirstGlobal(3, 0)).Record())
	testmodels.CheckSecondMode(t, record, "x", 2, logOdds, 0.5)
}
