package laplace

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/audit"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

func mustRefuse(t *testing.T, run *bundle.Reduced, s *structure.Structure, o transportmap.Options) (r *transportmap.Refusal) {
	t.Helper()
	if _, _, err := Fit(t.Context(), run, s, o); !errors.As(err, &r) {
		t.Fatalf("got %v, want a refusal", err)
	}
	return r
}

// TestBudgetBoundsFailure ends the attempt in each of its parts. The census of a good map may exceed the budget.
func TestBudgetBoundsFailure(t *testing.T) {
	run, s := testmodels.Funnel()
	o := options(run, 1)
	whole := mustFit(t, run, s, 1).Gradients
	for o.Budget = 1; o.Budget < whole/2; o.Budget = 2*o.Budget + 20 {
		if r := mustRefuse(t, run, s, o); !errors.Is(r, marginal.ErrTooLong) || r.Gradients > o.Budget || r.Starts != nil {
			t.Errorf("budget %d: %d gradients and %d starts: %v", o.Budget, r.Gradients, len(r.Starts), r)
		}
	}
	o.Budget = whole - 100
	if r, modes, err := Fit(t.Context(), run, s, o); err != nil || r.Gradients != whole || modes.Searches < audit.minCheapSearches {
		t.Errorf("budget %d: got %+v and %+v: %v", o.Budget, r, modes, err)
	}
}

// TestRefusalDescribesMode has a scale with a flat tail, which no map follows and the Hessian hardly sees. Its
// two plateaus have 9 % of the mass, so a chain starts on each.
func TestRefusalDescribesMode(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		u := c.Sample("scale", dist.LogNormal(1, 100)).Log()
		c.Factor("peak", u.Sub(1.0).Square().Mul(-0.5).LogAddExp(-7.0))
		c.Plate("i", 3).Sample("x", dist.Normal(u.Mul(4.0), 3))
	})
	r := mustRefuse(t, run, testmodels.FirstGlobal(1, 3), options(run, 1))
	if !slices.EqualFunc(r.Variances, []float64{1, 25, 25, 25}, func(a, b float64) bool { return math.Abs(a/b-1) < 0.02 }) {
		t.Errorf("the variances are %v", r.Variances)
	}
	inMode := slices.DeleteFunc(slices.Clone(r.Starts), func(s map[string][]float64) bool { return math.Abs(math.Log(s["scale"][0])-1) > 4 })
	if len(r.Starts) != 4 || len(inMode) != 2 || !r.Multimodal {
		t.Errorf("the starts are %v", r.Starts)
	}
}

// TestRefusalStartsInEachMode has modes at ±3, of which the lower may be negligible.
func TestRefusalStartsInEachMode(t *testing.T) {
	for logMassRatio, want := range map[float64]int{-1: 2, -30: 0} {
		run := testmodels.RunOf(func(c *model.Context) {
			side := c.Sample("side", dist.Normal(0, 30))
			c.Factor("modes", side.Sub(3.0).Square().Mul(-10.0).LogAddExp(side.Add(3.0).Square().Mul(-10.0).Add(logMassRatio)))
			c.Plate("i", 3).Sample("x", dist.Normal(side, 1))
		})
		o := options(run, 1)
		o.Accept = func(*transportmap.Result) error { return errTail }
		r := mustRefuse(t, run, testmodels.FirstGlobal(1, 3), o)
		lower := slices.DeleteFunc(slices.Clone(r.Starts), func(s map[string][]float64) bool { return s["side"][0] > 0 })
		if len(r.Starts) != 4 || len(lower) != want || r.Multimodal != (want > 0) {
			t.Errorf("log mass ratio %v: the starts are %v; multimodal: %v", logMassRatio, r.Starts, r.Multimodal)
		}
	}
}

// TestVariancesAreThePositions: the map's coordinates are the states of a random walk, and the position has its steps.
func TestVariancesAreThePositions(t *testing.T) {
	run, s := testmodels.RandomWalk(t)
	p := marginal.NewProblem(open(t, run, s), &run.Manifest, s)
	variances := testmodels.Must(audit.Variances(p, run, s.Coordinates, testmodels.Must(p.FindMode())))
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
	d := open(t, run, s)
	p := marginal.NewProblem(d, &run.Manifest, s)
	j := &job{Options: options(run, 1), run: run, structure: s, census: audit.NewCensus(p, testmodels.Must(p.FindMode()), 1)}
	j.census.Checked = true
	var r *transportmap.Refusal
	if err := j.refuse(d, errTail, false); !errors.As(err, &r) || r.Starts != nil || r.Variances != nil {
		t.Errorf("got %+v: %v", r, err)
	}
}

// TestStageLimitKeepsCensus: a fit that gives way to a block map must still have searched for modes.
func TestStageLimitKeepsCensus(t *testing.T) {
	run, s := testmodels.Funnel()
	o := options(run, 1)
	o.StageLimit = 400
	if r := mustRefuse(t, run, s, o); !errors.Is(r, marginal.ErrTooLong) || r.Gradients >= mustFit(t, run, s, 1).Gradients {
		t.Errorf("%d gradients: %v", r.Gradients, r)
	}
	if _, modes, _ := Fit(t.Context(), run, s, o); modes == nil || modes.Searches < audit.minCheapSearches {
		t.Errorf("the modes are %+v", modes)
	}
}
