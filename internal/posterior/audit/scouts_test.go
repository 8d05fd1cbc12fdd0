package audit_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// twoLines is the log likelihood of a line's position in a spectrum: flat but for two peaks, each with a half width of 5. Climbs
// end at the one beside the prior's mode, and that at 677 has e⁸ times its mass.
func twoLines(x tensor.Value) tensor.Value {
	peak := func(at, height float64) tensor.Value { return x.Sub(at).Square().Div(-50.0).Exp().Mul(height) }
	return peak(550, 30).Add(peak(677, 40))
}

func TestScoutsFindModesInOtherUnits(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		c.Factor("lines", twoLines(c.Sample("x", dist.Normal(550, 80))))
		c.Sample("other", dist.Normal(0, 1))
	})
	for seed := range uint64(5) {
		var first string
		o := testmodels.AuditOptions(run, seed)
		for _, o.Threads = range []int{1, 3} {
			a := testmodels.Audit(t, testmodels.Target(run, testmodels.FirstGlobal(2, 0)), o)
			if _, m := a.Heaviest(); math.Abs(m.Theta[0]-677) > 1 {
				t.Errorf("seed %d: the heaviest mode is at %v", seed, m.Theta)
			}
			got := fmt.Sprint(a.Gradients(), testmodels.Must(a.Record()))
			if first != "" && got != first {
				t.Errorf("seed %d: threads change the audit", seed)
			}
			first = got
		}
	}
}

// TestPeakWithinBroadMode has a peak that lies 1.6 standard deviations from the prior's mode, where the climbs end, with and
// without local parameters.
func TestPeakWithinBroadMode(t *testing.T) {
	for _, locals := range []int{0, 40} {
		run := testmodels.RunOf(func(c *model.Context) {
			x := c.Sample("x", dist.Normal(550, 80))
			c.Factor("line", x.Sub(677.0).Square().Div(-200.0).Exp().Mul(40.0))
			if locals > 0 {
				c.Plate("groups", locals).Sample("z", dist.Normal(0, 1))
			}
		})
		for seed := range uint64(5) {
			a := testmodels.Audit(t, testmodels.Target(run, testmodels.FirstGlobal(1, locals)), testmodels.AuditOptions(run, seed))
			if _, m := a.Heaviest(); math.Abs(m.Theta[0]-677) > 1 {
				t.Errorf("%d local parameters, seed %d: the heaviest mode is at %v", locals, seed, m.Theta)
			}
		}
	}
}

// TestValleyCallsForMoreScouts has a peak too narrow for 32 scouts, behind a valley that they do meet.
func TestValleyCallsForMoreScouts(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Sample("x", dist.Normal(550, 80))
		bump := func(width float64) tensor.Value { return x.Sub(700.0).Div(width).Square().Div(-2.0).Exp() }
		c.Factor("line", bump(0.5).Mul(90.0).Sub(bump(40).Mul(30.0)))
	})
	for seed := range uint64(10) {
		a := testmodels.Audit(t, testmodels.Target(run, testmodels.FirstGlobal(1, 0)), testmodels.AuditOptions(run, seed))
		if _, m := a.Heaviest(); math.Abs(m.Theta[0]-700) > 1 {
			t.Errorf("seed %d: the heaviest mode is at %v", seed, m.Theta)
		}
	}
}

// TestScoutsLeaveOutConcaveCoefficients has a budget that would allow two scouts with all parameters.
func TestScoutsLeaveOutConcaveCoefficients(t *testing.T) {
	const others = 100
	run := testmodels.RunOf(func(c *model.Context) {
		c.Factor("lines", twoLines(c.Sample("x", dist.Normal(550, 80))))
		c.Plate("i", others).Sample("other", dist.Normal(0, 1))
	})
	o := testmodels.AuditOptions(run, 1)
	o.Budget = audit.Budget{Stage: 20_000, Scouts: 8000}
	if _, m := testmodels.Audit(t, testmodels.Target(run, testmodels.FirstGlobal(1+others, 0)), o).Heaviest(); math.Abs(m.Theta[0]-677) > 1 {
		t.Errorf("the heaviest mode is at %v", m.Theta[0])
	}
}

// TestCostOfScouts compares audits with and without them. The last scout may exceed the budget by its own limit.
func TestCostOfScouts(t *testing.T) {
	const parameters, perScout = 10, 10 * 6 * 10 // sweeps, and a generous number of gradients for a slice
	for _, c := range []struct {
		name                string
		prior               dist.Distribution
		budget, least, most int
	}{
		{"less than one needs", dist.StudentT(5, 550, 30), 100, 0, 1 + 3*parameters}, // the probes of concavity
		{"some", dist.StudentT(5, 550, 30), 3000, 3000, 6000},
		{"a concave density", dist.Normal(550, 30), 50_000, 1, audit.MinStarts * perScout},
	} {
		run := testmodels.RunOf(func(ctx *model.Context) { ctx.Plate("i", parameters).Sample("x", c.prior) })
		gradients := func(budget int) int {
			o := testmodels.AuditOptions(run, 1)
			o.Budget.Scouts = budget
			return testmodels.Audit(t, testmodels.Target(run, testmodels.FirstGlobal(parameters, 0)), o).Gradients()
		}
		if extra := gradients(c.budget) - gradients(0); extra < c.least || extra > c.most {
			t.Errorf("%s: the scouts took %d gradients, want %d to %d", c.name, extra, c.least, c.most)
		}
	}
}

// TestScoutsStayNear has a heavier mode that lies beyond the first, where a solver might take minutes for a gradient.
func TestScoutsStayNear(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Sample("x", dist.Normal(0, 1000))
		c.Factor("mixture", dist.Normal(100, 10).LogProb(x).LogAddExp(dist.Normal(190, 3).LogProb(x).Add(3.0)))
	})
	for stayNear, want := range map[bool]float64{true: 100, false: 190} {
		o := testmodels.AuditOptions(run, 1)
		o.Budget = audit.Budget{Stage: 2000, Scouts: 50_000, StayNear: stayNear}
		if _, m := testmodels.Audit(t, testmodels.Target(run, testmodels.FirstGlobal(1, 0)), o).Heaviest(); math.Abs(m.Theta[0]-want) > 1 {
			t.Errorf("StayNear %v: the heaviest mode is at %v", stayNear, m.Theta)
		}
	}
}

// TestScoutsOfScreen has such lines in a coefficient, beside two crossed factors. The second is far beyond the screen's own lines.
func TestScoutsOfScreen(t *testing.T) {
	target := crossedTarget(func(d twoFactors, beta, a, b tensor.Value) dist.Distribution {
		misfit := twoLines(beta.At(1).Mul(20.0).Add(550.0)).Div(-50.0).Add(1.0) // 0.4 at the first line, and 0.2 at the second
		return dist.Normal(beta.At(0).Add(a).Add(b).Add(misfit.Mul(d.U.Mul(2.0).Sub(1.0))), 1)
	}, func(int, *twoFactorRow) {})
	o := screenOptions(t, target)
	o.Budget.Total, o.Budget.Scouts = 80_000, 50_000
	_, m := testmodels.Audit(t, target, o).Heaviest()
	if got := 550 + 20*m.Theta[1]; math.Abs(got-677) > 5 {
		t.Errorf("the heaviest mode is at %v", got)
	}
}
