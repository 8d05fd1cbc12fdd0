package laplace

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/sampler/audit"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/sparse"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const targetAccept = 0.8

// options are those of a run of four chains that stores all sites.
func options(run *bundle.Reduced, seed uint64) transportmap.Options {
	o := transportmap.Options{TargetAccept: targetAccept, Seed: testseed.Shift(seed), Chains: 4}
	for _, site := range run.Manifest.Kept() {
		o.Sites = append(o.Sites, store.Site{Name: site.Name, Shape: site.Shape, Kind: store.Latent})
	}
	return o
}

func mustFit(t *testing.T, run *bundle.Reduced, s *structure.Structure, seed uint64) *transportmap.Result {
	t.Helper()
	r, _, err := Fit(t.Context(), run, s, options(run, seed))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// fit returns the pilot chain and the job that made it.
func fit(t *testing.T, run *bundle.Reduced, s *structure.Structure, o transportmap.Options) (*job, *pilot, report, error) {
	j := &job{Options: o, run: run, structure: s}
	c, r, err := j.fit(open(t, run, s))
	return j, c, r, err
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
	cancel()
	run, s := testmodels.Funnel()
	if _, _, err := Fit(ctx, run, s, options(run, 1)); !errors.Is(err, context.Canceled) || errors.As(err, new(*transportmap.Refusal)) {
		t.Errorf("got %v", err)
	}
}

// TestWrongTailIsCaught makes the local map too wide where a funnel's scale is more than 2.5 standard deviations out. A
// pilot chain rarely gets there, and a run would miss that tail.
func TestWrongTailIsCaught(t *testing.T) {
	for _, side := range []float64{-1, 1} {
		run, s := testmodels.Funnel()
		_, c, r, err := fit(t, run, s, options(run, 1))
		if err != nil || len(c.global.paths) == 0 {
			t.Fatalf("the funnel has no map with a wide element: %v", err)
		}
		axis := c.global.paths[0].axis
		from, to := c.global.along(0, 2.5*side)[axis], c.global.along(0, 3*side)[axis]
		c.local.Features = append(c.local.Features, marginal.Feature{marginal.Softplus, axis, from, 8 / (to - from)})
		part := &c.local.LogSD[0]
		part.Terms = append(part.Terms, marginal.Term{len(c.local.Features) - 1})
		part.Coefficients = append(part.Coefficients, slices.Repeat([]float64{0.5}, part.Size))
		if err := c.check(r); !errors.Is(err, transportmap.ErrPoorTails) {
			t.Errorf("side %v: got %v, with the step size %v", side, err, c.step)
		}
	}
}

// TestModeOfStudentModel starts both kinds of search where the residuals are in the tails, and the Hessian is indefinite.
func TestModeOfStudentModel(t *testing.T) {
	const groups, rows, intercept = 80, 1200, 4.0
	g := testmodels.Generator{rand.New(rand.NewPCG(1, 2))}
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
	p := marginal.NewProblem(open(t, run, s), &run.Manifest, s)
	if g, converged := p.MeanField(p.Start(1e-3), marginal.MaxQuasiNewton); !converged || !(math.Abs(g.Theta[0]-intercept) < 0.1) {
		t.Errorf("L-BFGS ends at %v; converged: %v", g.Theta, converged)
	}
	m, err := p.FindMode()
	if err != nil {
		t.Fatal(err)
	}
	if !(math.Abs(m.Theta[0]-intercept) < 4*m.Deviation[0] && m.Deviation[0] < 0.1) {
		t.Errorf("the intercept is %v ± %v, want %v", m.Theta[0], m.Deviation[0], intercept)
	}
}

// TestPreciseCrossedEffects has so little noise that only the priors identify the difference of two factors' means. All
// searches must end at the one mode, and the intercept must have its whole variance.
func TestPreciseCrossedEffects(t *testing.T) {
	const levels, rows = 200, 4000
	g := testmodels.Generator{rand.New(rand.NewPCG(1, 2))}
	effects, y, user, item := g.Normals(2*levels, 1), g.Normals(rows, 0.01), make([]int32, rows), make([]int32, rows)
	for i := range y {
		user[i], item[i] = int32(i%levels), g.Int32N(levels)
		y[i] += effects[user[i]] + effects[levels+item[i]]
	}
	run := testmodels.RunOf(func(c *model.Context) {
		mean, sigma := c.Sample("intercept", dist.Normal(0, 5)), c.Sample("sigma", dist.HalfNormal(1))
		mean = mean.Add(c.Plate("user", levels).Sample("u", dist.Normal(0, 1)).Take(user, 0))
		mean = mean.Add(c.Plate("item", levels).Sample("v", dist.Normal(0, 1)).Take(item, 0))
		c.Factor("y", dist.Normal(mean, sigma).LogProb(tensor.Lift(y)).Sum())
	})
	s, graph := testmodels.FirstGlobal(2, 2*levels), sparse.NewBuilder(2*levels)
	for i := range y {
		graph.Add(user[i], levels+item[i])
		s.Group[levels+item[i]] = 1
	}
	s.Graph = graph.Graph()
	p := marginal.NewProblem(open(t, run, s), &run.Manifest, s)
	m := testmodels.Must(p.FindMode())
	if want := math.Sqrt(2.0 / levels); p.Exact() || !(math.Abs(m.Deviation[0]/want-1) < 0.03) {
		t.Errorf("the intercept's sd is %v, want %v; complete factor: %v", m.Deviation[0], want, p.Exact())
	}
	c := audit.NewCensus(p, m, 1)
	if c.Explore(4); len(c.Found) != 1 || c.Verdict() != nil {
		t.Errorf("%d modes, and %d searches failed", len(c.Found), c.Failed)
	}
}

// TestDefaultStepIsShorter: a quarter of the rejections takes half the step.
func TestDefaultStepIsShorter(t *testing.T) {
	run, s := testmodels.Funnel()
	c := &pilot{Problem: marginal.NewProblem(open(t, run, s), &run.Manifest, s), mode: &marginal.Mode{}, step: 1}
	r, err := c.finish(report{rejection: 4 * runRejection, correlation: 0.5})
	if err != nil || c.step != 0.5 || !(r.correlation < 0.5) {
		t.Errorf("got the step size %v and the correlation %v: %v", c.step, r.correlation, err)
	}
	c.target = pilotAcceptance
	if _, err := c.finish(report{rejection: 4 * runRejection}); err != nil || c.step != 0.5 {
		t.Errorf("a given target changed the step size to %v: %v", c.step, err)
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
