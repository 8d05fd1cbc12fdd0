package audit_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestUserStartChoosesAmongEqualModes also checks that a start hides no other mode, not even a start at 0.
func TestUserStartChoosesAmongEqualModes(t *testing.T) {
	for _, c := range []struct{ weight, start, want float64 }{
		{0.6, -1.5, -1.5}, {0.4, 1.5, 1.5}, {0.95, -1.5, 1.5}, {0.95, 0, 1.5}, {0.05, 0, -1.5},
	} {
		run := testmodels.RunOf(func(ctx *model.Context) {
			x := ctx.Sample("x", dist.Normal(0, 2))
			ctx.Factor("mixture", testmodels.TwoNormals(x, c.weight))
			ctx.Plate("i", 5).Sample("effect", dist.Normal(0, 1))
		})
		o := testmodels.AuditOptions(run, 1)
		o.Starts = slices.Repeat([][]float64{{c.start, 0, 0, 0, 0, 0}}, 4)
		modes := recordOf(t, testmodels.Target(run, testmodels.FirstGlobal(1, 5)), o)
		if audit.Dominant(modes) || !(math.Abs(float64(modes.Others[0].Parameters[0].Main)-c.want) < 0.1) {
			t.Errorf("%+v: got %+v", c, modes)
		}
	}
}

// TestUserStartsSuffice has a density that is finite only far from the origin. The last chain starts in a second mode.
func TestUserStartsSuffice(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Sample("x", dist.Normal(0, 100))
		c.Factor("mixture", testmodels.TwoNormals(x.Sub(50.0), 0.5).Add(x.Sub(40.0).Log()))
	})
	o := testmodels.AuditOptions(run, 1)
	if modes := modesOf(t, run, testmodels.FirstGlobal(1, 0), 1); modes.NotMade == "" || modes.Optima != 0 {
		t.Errorf("without starts, got %+v", modes)
	}
	o.Starts = [][]float64{{51}, {51.1}, {51}, {48}}
	if modes := recordOf(t, testmodels.Target(run, testmodels.FirstGlobal(1, 0)), o); audit.Dominant(modes) || modes.NotMade != "" {
		t.Errorf("got %+v", modes)
	}
}

func TestUserStartWithManyFactors(t *testing.T) {
	run, s := testmodels.ManyFactors(func(c *model.Context) tensor.Value {
		mu := c.Sample("mu", dist.Normal(0, 2))
		c.Factor("sign", mu.Square().Sub(1.0).Square().Mul(-20.0))
		return mu.Square().Sub(1.0)
	})
	for _, sign := range []float64{-1, 1} {
		o := testmodels.AuditOptions(run, 1)
		o.Starts = [][]float64{vec.Moved(make([]float64, run.Manifest.Dimension), 0, sign), vec.Moved(make([]float64, run.Manifest.Dimension), 0, 1.1*sign)}
		modes := recordOf(t, testmodels.Target(run, s), o)
		if len(modes.Others) != 1 || !(float64(modes.Others[0].Parameters[0].Main)*sign > 0) {
			t.Errorf("start %v: got %+v", sign, modes)
		}
	}
}

// TestUserStartInOtherCoordinates: the steps of a walk add up to its states, unless they are random.
func TestUserStartInOtherCoordinates(t *testing.T) {
	run, s := testmodels.RandomWalk(t)
	starts := [][]float64{slices.Repeat([]float64{3}, 1+testmodels.WalkSteps)}
	for given, last := range map[bool]float64{true: 3 * testmodels.WalkSteps, false: 0} {
		points, err := audit.ToStructure(testmodels.Target(run, s), starts, func(int) bool { return given })
		if err != nil || points[0][0] != 3 || points[0][testmodels.WalkSteps] != last {
			t.Errorf("given %t: got %v: %v", given, points, err)
		}
	}
}

// TestCandidatesInOtherCoordinates has a candidate without evidence of another mode, as the end of a pilot is.
func TestCandidatesInOtherCoordinates(t *testing.T) {
	run, s := testmodels.RandomWalk(t)
	a := testmodels.Audit(t, testmodels.Target(run, s), testmodels.AuditOptions(run, 1))
	found, err := a.Consider([]audit.Candidate{{Position: make([]float64, 1+testmodels.WalkSteps)}})
	if err != nil || found != (audit.Findings{Optima: 1}) {
		t.Errorf("found %+v: %v", found, err)
	}
}
