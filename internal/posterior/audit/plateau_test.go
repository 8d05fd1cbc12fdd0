package audit_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// shoulder is a log density that falls from its mode at 0 to −6, and then only as a vague prior does.
func shoulder(a tensor.Value) tensor.Value {
	return a.Neg().Exp().Sub(1.0).Square().Mul(-6.0).Sub(a.Square().Div(200.0))
}

// shoulderOdds returns the log odds of that plateau, by quadrature.
func shoulderOdds() float64 {
	var mass [2]float64
	for a := -2.0; a < 60; a += 0.01 {
		mass[min(max(int(a/2.5), 0), 1)] += math.Exp(-6*math.Pow(math.Exp(-a)-1, 2) - a*a/200)
	}
	return math.Log(mass[1] / mass[0])
}

// withShoulder has that density in its last parameter, on a ridge that bends away from every straight line through the mode.
// Some others have heavy tails.
func withShoulder(heavyTails int, asScale bool) *bundle.Reduced {
	return testmodels.RunOf(func(c *model.Context) {
		c.Plate("i", heavyTails).Sample("t", dist.StudentT(10, 0, 1))
		b := c.Sample("b", dist.Normal(0, 1000))
		var a tensor.Value
		if asScale {
			a = c.Sample("a", dist.LogNormal(0, 1000)).Log()
		} else {
			a = c.Sample("a", dist.Normal(0, 1000))
		}
		c.Factor("ridge", shoulder(a).Add(dist.Normal(a.Tanh(), 0.1).LogProb(b)))
	})
}

// TestBentPlateauIsWeighed allows a factor of 1.5, for a start of the plateau that is known only to a step of the profile.
func TestBentPlateauIsWeighed(t *testing.T) {
	for _, asScale := range []bool{false, true} {
		modes := modesOf(t, withShoulder(1, asScale), testmodels.FirstGlobal(3, 0), 1)
		_, middle := checkOnlyOther(t, modes, "a", shoulderOdds(), math.Log(1.5))
		if asScale {
			middle = math.Log(middle)
		}
		if !modes.Others[0].Plateau || middle < 4 || middle > 12 {
			t.Errorf("as a scale %v: got %+v", asScale, modes)
		}
	}
}

// TestLeastNormalProfileIsFirst has a budget for only some of the profiles.
func TestLeastNormalProfileIsFirst(t *testing.T) {
	const heavyTails = 60
	run := withShoulder(heavyTails, false)
	o := testmodels.AuditOptions(run, 1)
	o.Budget = audit.Budget{Stage: 4000, Optional: 100_000}
	modes := recordOf(t, testmodels.Target(run, testmodels.FirstGlobal(heavyTails+2, 0)), o)
	checkOnlyOther(t, modes, "a", shoulderOdds(), math.Log(1.5))
	if !modes.Coarse || modes.Searches+modes.Failed < audit.MaxStarts {
		t.Errorf("got %+v, want a search that is coarse only in its profiles", modes)
	}
}

// TestTailsAreNoPlateaus has heavy tails, and a log-concave density that is flat on one side, as under separation.
func TestTailsAreNoPlateaus(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		c.Sample("cauchy", dist.Cauchy(0, 1))
		c.Sample("student", dist.StudentT(3, 0, 1))
		c.Factor("separated", c.Sample("logit", dist.Normal(0, 100)).Mul(-10.0).Softplus().Neg())
	})
	if modes := modesOf(t, run, testmodels.FirstGlobal(3, 0), 1); len(modes.Others) > 0 || modes.NotMade != "" {
		t.Errorf("got %+v", modes)
	}
}

// TestPlateausOfAnyHeight has the logit of a small probability of structural zeros. Its mode is far from the prior's, so the
// prior falls faster along the plateau.
func TestPlateausOfAnyHeight(t *testing.T) {
	for depth := 3.5; depth < 5.6; depth += 0.25 {
		run := testmodels.RunOf(func(c *model.Context) {
			c.Factor("zeros", c.Sample("z", dist.Normal(0, 10)).Add(6.0).Exp().Sub(1.0).Square().Mul(-depth))
		})
		if modes := modesOf(t, run, testmodels.FirstGlobal(1, 0), 1); len(modes.Others) != 1 || !modes.Others[0].Plateau {
			t.Errorf("depth %v: got %+v", depth, modes)
		}
	}
}
