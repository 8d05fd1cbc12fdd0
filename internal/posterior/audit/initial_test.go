package audit_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestStartsOnPlateaus has a scale with a flat tail, which no map follows and the Hessian hardly sees. Its
// two plateaus have 9 % of the mass, so a pilot chain starts on each. Chains without a map stay dispersed.
func TestStartsOnPlateaus(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		u := c.Sample("scale", dist.LogNormal(1, 100)).Log()
		c.Factor("peak", u.Sub(1.0).Square().Mul(-0.5).LogAddExp(-7.0))
		c.Plate("i", 3).Sample("x", dist.Normal(u.Mul(4.0), 3))
	})
	a := testmodels.DefaultAudit(t, run, testmodels.FirstGlobal(1, 3))
	starts := testmodels.Must(a.InitialPositions(4))
	multimodal := !audit.Dominant(testmodels.Must(a.Record()))
	variances := testmodels.Must(a.Variances())
	if !slices.EqualFunc(variances, []float64{1, 25, 25, 25}, func(a, b float64) bool { return math.Abs(a/b-1) < 0.02 }) {
		t.Errorf("the variances are %v", variances)
	}
	inMode := slices.DeleteFunc(slices.Clone(starts), func(position []float64) bool { return math.Abs(position[0]-1) > 4 })
	if len(starts) != 4 || len(inMode) != 2 || !multimodal || testmodels.Must(a.InitialValues(4)) != nil {
		t.Errorf("the starts are %v", starts)
	}
}

// TestStartsFollowMass has modes at ±3. The lower has 45 %, 27 %, 2 % or none of the mass.
func TestStartsFollowMass(t *testing.T) {
	for logMassRatio, want := range map[float64]int{-0.2: 2, -1: 1, -4: 0, -30: 0} {
		run := testmodels.RunOf(func(c *model.Context) {
			side := c.Sample("side", dist.Normal(0, 30))
			c.Factor("modes", side.Sub(3.0).Square().Mul(-10.0).LogAddExp(side.Add(3.0).Square().Mul(-10.0).Add(logMassRatio)))
			c.Plate("i", 3).Sample("x", dist.Normal(side, 1))
		})
		a := testmodels.DefaultAudit(t, run, testmodels.FirstGlobal(1, 3))
		starts := testmodels.Must(a.InitialValues(4))
		multimodal := !audit.Dominant(testmodels.Must(a.Record()))
		lower := slices.DeleteFunc(slices.Clone(starts), func(s map[string][]float64) bool { return s["side"][0] > 0 })
		if len(starts) != 4 || len(lower) != want || multimodal != (logMassRatio > -30) {
			t.Errorf("log mass ratio %v: the starts are %v; multimodal: %v", logMassRatio, starts, multimodal)
		}
	}
}

// TestStartsHaveFiniteGradients has a density that is finite everywhere, and has no gradient where c is negative.
func TestStartsHaveFiniteGradients(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Sample("c", dist.Normal(0.5, 1))
		c.Factor("clipped", x.Mul(x.Gt(0.0).Float()).Sqrt().Mul(0.01))
	})
	starts := testmodels.Must(testmodels.DefaultAudit(t, run, testmodels.FirstGlobal(1, 0)).InitialValues(32))
	if len(starts) != 32 || slices.ContainsFunc(starts, func(s map[string][]float64) bool { return s["c"][0] <= 0 }) {
		t.Errorf("the starts are %v", starts)
	}
}

// TestVariancesAreThePositions: the structure's coordinates are the states of a random walk, and the position has its steps.
func TestVariancesAreThePositions(t *testing.T) {
	run, s := testmodels.RandomWalk(t)
	variances := testmodels.Must(testmodels.DefaultAudit(t, run, s).Variances())
	// Each is the mean of 32 squares, whose standard error is at most a quarter.
	if mean := numeric.Sum(variances[1:]) / testmodels.WalkSteps; !(math.Abs(mean-1) < 0.25 && math.Abs(variances[0]/4-1) < 0.01) {
		t.Errorf("the variances are %v", variances)
	}
}

// TestNeckGivesNoStarts takes the effects of a centred model as global, so that the mode has a scale of e⁻⁹.
func TestNeckGivesNoStarts(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		c.Plate("i", 9).Sample("x", dist.Normal(0, c.Sample("scale", dist.LogNormal(0, 1))))
	})
	s := testmodels.FirstGlobal(10, 0)
	a := testmodels.DefaultAudit(t, run, s)
	starts, variances := testmodels.Must(a.InitialValues(4)), testmodels.Must(a.Variances())
	if testmodels.Must(a.Centre()) == nil || starts != nil || variances != nil {
		t.Errorf("got the starts %v and the variances %v after %+v", starts, variances, testmodels.Must(a.Record()))
	}
}
