package regression

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

func mustFit(t *testing.T, run *bundle.Reduced, s *structure.Structure, seed uint64) *transportmap.Result {
	t.Helper()
	p, m := testmodels.DefaultAudit(t, run, s).Heaviest()
	r, err := Fit(p, m, run, s, testmodels.MapOptions(seed))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// fit returns the maps of the heaviest mode.
func fit(t *testing.T, run *bundle.Reduced, s *structure.Structure, o transportmap.Options) (*fitter, *transportmap.Result, error) {
	j := &job{Options: o, run: run, structure: s}
	j.found, j.mode = testmodels.DefaultAudit(t, run, s).Heaviest()
	return j.fit()
}

// TestNormalTargets fits the smallest problems. A normal posterior must become standard normal.
func TestNormalTargets(t *testing.T) {
	for _, size := range [][2]int{{1, 0}, {2, 0}, {0, 1}, {0, 2}, {1, 1}, {2, 2}} {
		t.Run(fmt.Sprintf("%d global %d local", size[0], size[1]), func(t *testing.T) {
			run := testmodels.RunOf(func(c *model.Context) {
				var mean any = 30.0
				for i := range size[0] {
					mean = c.Sample(fmt.Sprint("theta", i), dist.Normal(mean, 3))
				}
				if size[1] > 0 {
					c.Plate("i", size[1]).Sample("x", dist.Normal(mean, 0.5))
				}
			})
			mapped := testmodels.Must(mustFit(t, run, testmodels.FirstGlobal(size[0], size[1]), 1).Map.Apply(run))
			q := []float64{1, -2, 0.5, 1.5}[:size[0]+size[1]]
			if _, gradient := testmodels.Evaluator(mapped.LogDensity, mapped.Columns)(q); !(vec.Norm(vec.Plus(gradient, 1, q)) < 0.1) {
				t.Errorf("the gradient at %v is %v", q, gradient)
			}
		})
	}
}

func TestFitIsRepeatable(t *testing.T) {
	run, s := testmodels.Funnel()
	first, second := mustFit(t, run, s, 1), mustFit(t, run, s, 1)
	if !bytes.Equal(testmodels.Must(first.Map.Encode()), testmodels.Must(second.Map.Encode())) || first.StepSize != second.StepSize {
		t.Error("two fits of the same model differ")
	}
}

func TestCancellationIsNoRefusal(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	run, s := testmodels.Funnel()
	a := testmodels.Must(audit.Run(ctx, testmodels.Target(run, s), testmodels.AuditOptions(run, 1)))
	defer a.Close()
	cancel()
	p, m := a.Heaviest()
	if _, err := Fit(p, m, run, s, testmodels.MapOptions(1)); !errors.Is(err, context.Canceled) || errors.As(err, new(*transportmap.Refusal)) {
		t.Errorf("got %v", err)
	}
}

// TestWrongTailIsCaught makes the local map too wide where a funnel's scale is more than 2.5 standard deviations out. A
// pilot chain rarely gets there, and a run would miss that tail.
func TestWrongTailIsCaught(t *testing.T) {
	for _, side := range []float64{-1, 1} {
		run, s := testmodels.Funnel()
		c, _, err := fit(t, run, s, testmodels.MapOptions(1))
		if err != nil || len(c.global.paths) == 0 {
			t.Fatalf("the funnel has no map with a wide element: %v", err)
		}
		axis := c.global.paths[0].axis
		from, to := c.global.along(0, 2.5*side)[axis], c.global.along(0, 3*side)[axis]
		c.local.Features = append(c.local.Features, marginal.Feature{Shape: marginal.Softplus, Axis: axis, Centre: from, Slope: 8 / (to - from)})
		part := &c.local.LogSD[0]
		part.Terms = append(part.Terms, marginal.Term{len(c.local.Features) - 1})
		part.Coefficients = append(part.Coefficients, slices.Repeat([]float64{0.5}, part.Size))
		if reached, _ := c.reachTails(true); reached {
			t.Errorf("side %v passes with the step size %v", side, c.chains.Step)
		}
	}
}

// TestTargetSetsStep: a ninth of the rejections takes a third of the step.
func TestTargetSetsStep(t *testing.T) {
	run, s := testmodels.Funnel()
	step := func(target float64) float64 {
		o := testmodels.MapOptions(testseed.Shift(1))
		o.TargetAccept = target
		_, r, err := fit(t, run, s, o)
		return testmodels.Must(r, err).StepSize
	}
	if long, short := step(0.973), step(0.997); math.Abs(long/short-3) > 1e-6 {
		t.Errorf("the step sizes are %v and %v", long, short)
	}
}

// TestSteepTailShortensStep has the log odds of an event that was seen once, whose upper tail falls doubly exponentially.
// With one step per draw, trajectories from there are rejected.
func TestSteepTailShortensStep(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", 4).Sample("x", dist.Normal(0, 10))
		c.Factor("y", x.Mul(2.0).Sub(x.Exp()).Sum())
	})
	for _, s := range []*structure.Structure{testmodels.FirstGlobal(4, 0), testmodels.FirstGlobal(1, 3)} {
		if r := mustFit(t, run, s, 1); r.Steps < 1.3 {
			t.Errorf("%d global parameters: %.2f steps per draw", len(s.Global), r.Steps)
		}
	}
}

// TestManyWideScalesAlone has more wide elements than a local map could follow, and no local parameters.
func TestManyWideScalesAlone(t *testing.T) {
	const scales = 2 * maxWide
	run := testmodels.RunOf(func(c *model.Context) { c.Plate("i", scales).Sample("rate", dist.Gamma(2, 1)) })
	if r := mustFit(t, run, testmodels.FirstGlobal(scales, 0), 1); r.Steps > promisingSteps {
		t.Errorf("%.1f steps per draw", r.Steps)
	}
}

func TestChainsAndSeedsShareNoStart(t *testing.T) {
	run, s := testmodels.Funnel()
	var starts [][]float64
	for seed := range uint64(2) {
		c, _, err := fit(t, run, s, testmodels.MapOptions(testseed.Shift(seed)))
		starts = append(starts, testmodels.Must(c, err).chains.Ends(4)[:4]...)
	}
	for element := range run.Manifest.Dimension {
		seen := map[float64]bool{}
		for _, q := range starts {
			seen[q[element]] = true
		}
		if len(seen) != 8 {
			t.Errorf("element %d of 8 chains starts from %v", element, seen)
		}
	}
}

// TestFitLeavesItsMode fits twice from one audit, as the plan's attempts do.
func TestFitLeavesItsMode(t *testing.T) {
	run, s := testmodels.Funnel()
	p, m := testmodels.DefaultAudit(t, run, s).Heaviest()
	encoded := func() []byte {
		return testmodels.Must(testmodels.Must(Fit(p, m, run, s, testmodels.MapOptions(1))).Map.Encode())
	}
	if first := encoded(); !bytes.Equal(first, encoded()) {
		t.Error("the second fit differs")
	}
}

// TestProfileFollowsRidge has two scales whose ratio is known, and whose common size has a long tail. The first profile
// can't optimise the other scale, and would cut that tail short if it left the ridge.
func TestProfileFollowsRidge(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		c.Sample("b", dist.LogNormal(c.Sample("a", dist.Exponential(1)).Log(), 0.05))
	})
	p, m := testmodels.DefaultAudit(t, run, testmodels.FirstGlobal(2, 0)).Heaviest()
	classify(p, m)
	global, _, err := fitGlobal(p, m, nil)
	if got, want := testmodels.Must(global, err).along(0, -3)[0], math.Log(normalCDF[1]); math.Abs(got-want) > 0.3 {
		t.Errorf("the quantile at -3 is %v, want %v", got, want)
	}
}

// TestCategoryWithoutEvents has Poisson counts in three categories, and wide priors. If the reference category has no
// events, all coefficients share one wall.
func TestCategoryWithoutEvents(t *testing.T) {
	for _, counts := range [][]float64{{300, 200, 0}, {0, 300, 200}, {0, 30_000, 20_000}, {300, 0, 0}} {
		run := testmodels.RunOf(func(c *model.Context) {
			b := c.Plate("i", 3).Sample("b", dist.Normal(0, 75))
			logRate := b.Mul([]float64{0, 1, 1}).Add(b.At(0))
			c.Factor("counts", logRate.Mul(counts).Sub(logRate.Exp()).Sum())
		})
		if r := mustFit(t, run, testmodels.FirstGlobal(3, 0), 1); r.Steps > 5 || r.Correlation > 0.5 {
			t.Errorf("counts %v: %.1f steps per draw, and an autocorrelation of %.2f", counts, r.Steps, r.Correlation)
		}
	}
}

// TestRareReferenceCategory has a reference category of one row, which is an event. The other coefficients then lie on a
// ridge that is thousands of times as long as it is wide. The last coefficient is that of another factor, without events.
func TestRareReferenceCategory(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		b := c.Plate("i", 6).Sample("b", dist.Normal(0, 600))
		logit := b.Mul([]float64{0, 1, 1, 1, 1, 1}).Add(b.At(0)).Add(b.At(1).Mul([]float64{0, 0, 0, 0, 0, 1}))
		events, rows := []float64{1, 400, 500, 300, 700, 0}, []float64{1, 2e4, 2e4, 2e4, 2e4, 1e3}
		c.Factor("events", logit.Mul(events).Sub(logit.Softplus().Mul(rows)).Sum())
	})
	if r := mustFit(t, run, testmodels.FirstGlobal(6, 0), 1); r.Steps > 5 || r.Correlation > 0.5 {
		t.Errorf("%.1f steps per draw, and an autocorrelation of %.2f", r.Steps, r.Correlation)
	}
}
