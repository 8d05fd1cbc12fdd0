package audit_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file tests the routes through an audit: its forms of the density, its budgets and its candidates.

// mixture has testmodels.TwoNormals in a, moved by shift. The other parameters, x, are correlated normals of unequal scales.
func mixture(weight, shift float64, others int) *bundle.Reduced {
	sd := vec.Each(testmodels.NewGenerator(1).Normals(others, 0.5), math.Exp)
	return testmodels.RunOf(func(c *model.Context) {
		c.Factor("mixture", testmodels.TwoNormals(c.Sample("a", dist.Normal(0, 100)).Sub(shift), weight))
		c.Factor("sum", dist.Normal(3, 1).LogProb(c.Plate("i", others).Sample("x", dist.Normal(0, sd)).Sum()))
	})
}

// TestWithoutHessians has too many global parameters for them. The error of the mean-field volume is the same in both modes.
func TestWithoutHessians(t *testing.T) {
	const others = marginal.MaxGlobal + 50
	s := testmodels.FirstGlobal(1+others, 0)
	if modes := modesOf(t, mixture(0, 0, others), s, 1); modes.Optima != 1 || len(modes.Others) > 0 || modes.NotMade != "" || !modes.Coarse {
		t.Errorf("with one mode, got %+v", modes)
	}
	for _, weight := range []float64{0.3, 0.9} {
		main, _ := checkOnlyOther(t, modesOf(t, mixture(weight, 0, others), s, 1), "a", -math.Abs(math.Log(weight/(1-weight))), 0.2)
		if (main > 0) != (weight > 0.5) {
			t.Errorf("weight %v: the heaviest mode is at %v", weight, main)
		}
	}
}

// withSubsample returns a target of three parameters. Unless passes is nil, its rows are streamed, and each pass is counted.
func withSubsample(all, subsample *bundle.Reduced, passes *int) audit.Target {
	target := testmodels.Target(all, testmodels.FirstGlobal(3, 0))
	target.Subsample = subsample
	if passes != nil {
		target.Model, target.Run, target.Weight = subsample, subsample, 2
		target.Tall = tallOf(all, subsample, passes)
	}
	return target
}

// tallOf treats a density as that of all rows, and another as that of a subsample.
func tallOf(all, subsample *bundle.Reduced, passes *int) *density.Tall {
	exact := testmodels.Evaluator(all.LogDensity, all.Columns)
	estimate := testmodels.Evaluator(subsample.LogDensity, subsample.Columns)
	return &density.Tall{
		Pass: func(positions [][]float64) ([]float64, [][]float64, error) {
			*passes++
			value, gradient := exact(positions[0])
			return value, [][]float64{gradient}, nil
		},
		Corrected: func(positions [][]float64) (_ *bundle.Reduced, err error) {
			*passes++
			value, gradient := exact(positions[0])
			roughValue, roughGradient := estimate(positions[0])
			slopes := vec.Vector(vec.Plus(gradient, -1, roughGradient))
			b := *subsample.Bundle
			b.LogDensity, err = tensor.TraceLike(b.LogDensity, func(args []tensor.Value) []tensor.Value {
				out := subsample.LogDensity.ApplyWith(nil, args...)
				linear := args[0].Sub(vec.Vector(positions[0])).Mul(slopes).Sum()
				return []tensor.Value{out[0].Add(linear).Add(value[0] - roughValue[0]), out[1].Add(slopes)}
			})
			return b.Whole(subsample.Columns), err
		},
	}
}

// TestSubsampleIsWeighedOnAllRows has a subsample that displaces both modes, and finds the heavier one negligible.
func TestSubsampleIsWeighedOnAllRows(t *testing.T) {
	all, subsample := mixture(0.9, 0, 2), mixture(1e-9, 0.3, 2)
	for name, passes := range map[string]*int{"in memory": nil, "streamed": new(0)} {
		t.Run(name, func(t *testing.T) {
			o := testmodels.AuditOptions(all, 1)
			o.Budget = audit.Budget{Stage: 10} // too little for a search on all rows
			modes := recordOf(t, withSubsample(all, subsample, passes), o)
			main, other := checkOnlyOther(t, modes, "a", -math.Log(9), 0.1)
			if !(math.Abs(main-1.5) < 0.05 && math.Abs(other+1.5) < 0.05) {
				t.Errorf("the modes are at %v and %v, want ±1.5", main, other)
			}
			// Each mode takes a short search by L-BFGS, and a correction or two.
			if passes != nil && *passes > 60 {
				t.Errorf("%d passes", *passes)
			}
		})
	}
}

func TestOnlyModeMovesToAllRowsOnRequest(t *testing.T) {
	all, subsample := mixture(0, 0, 2), mixture(0, 0.3, 2)
	for allRows, want := range map[bool]float64{false: -1.2, true: -1.5} {
		o, passes := testmodels.AuditOptions(all, 1), 0
		o.AllRows = allRows
		centre := testmodels.Must(testmodels.Audit(t, withSubsample(all, subsample, &passes), o).Centre())
		if !(math.Abs(centre[0]-want) < 0.05) || (passes > 0) != allRows {
			t.Errorf("all rows %v: the mode is at %v after %d passes, want %v", allRows, centre[0], passes, want)
		}
	}
}

// hiddenMode has a standard normal mode, and one with e² times its mass at (30, 30, 30), to which no start or axis leads.
func hiddenMode() *bundle.Reduced {
	return testmodels.RunOf(func(c *model.Context) {
		x := testmodels.Standard(c, "x", 3)
		c.Factor("mixture", dist.Normal(30, 0.3).LogProb(x).Sub(dist.Normal(0, 1).LogProb(x)).Sum().Add(2.0).Softplus())
	})
}

// TestWithMass has a wide mode at 30 with e⁻⁸ or e⁻⁴⁰ times the mass of that at 0. The first is negligible, but not safely so.
func TestWithMass(t *testing.T) {
	for logMass, want := range map[float64]int{-8: 2, -40: 1} {
		a := testmodels.DefaultAudit(t, testmodels.RunOf(func(c *model.Context) {
			x := testmodels.Standard(c, "x", 3)
			c.Factor("mixture", dist.Normal(30, 3).LogProb(x).Sub(dist.Normal(0, 1).LogProb(x)).Sum().Add(logMass).Softplus())
		}), testmodels.FirstGlobal(3, 0))
		if kept := testmodels.Must(a.WithMass([][]float64{{1, -2, 1}, {29, 31, 30}})); len(kept) != want || kept[0][0] != 1 {
			t.Errorf("with a log mass of %v, it keeps %v", logMass, kept)
		}
	}
}

func TestCandidatesAreMergedAndWeighed(t *testing.T) {
	a := testmodels.DefaultAudit(t, hiddenMode(), testmodels.FirstGlobal(3, 0))
	far := []audit.Candidate{{Position: []float64{29, 31, 30}}, {Position: []float64{31, 29, 29}}}
	for _, step := range []struct {
		name       string
		candidates []audit.Candidate
		want       audit.Findings
		others     int
	}{
		{"none", nil, audit.Findings{}, 0},
		{"in the known mode", []audit.Candidate{{Position: []float64{1, -2, 1}}}, audit.Findings{Optima: 1}, 0},
		{"refuted", []audit.Candidate{{Position: []float64{8, 0, 0}, ApartFrom: make([]float64, 3)}}, audit.Findings{Optima: 1}, 0},
		{"two in the hidden mode", far, audit.Findings{Optima: 1, NewHeaviest: true}, 1},
		{"the same again", far, audit.Findings{Optima: 1}, 1},
		{"one in each", []audit.Candidate{{Position: []float64{1, -2, 1}}, far[0]}, audit.Findings{Optima: 2, FirstIsLight: true}, 1},
	} {
		found := testmodels.Must(a.Consider(step.candidates))
		if modes := testmodels.Must(a.Record()); found != step.want || len(modes.Others) != step.others || modes.Optima != 1+step.others {
			t.Fatalf("%s: found %+v, and got %+v", step.name, found, modes)
		}
	}
	if main, _ := checkOnlyOther(t, testmodels.Must(a.Record()), "x", -2, 0.1); !(math.Abs(main-30) < 0.1) {
		t.Errorf("the heaviest mode is at %v, want 30", main)
	}
}

// TestUnrefutedCandidateIsReported has a candidate from which no search can start. It keeps the mass ratio that its source
// gave, also where the audit then moves to all rows, whose log density has another constant.
func TestUnrefutedCandidateIsReported(t *testing.T) {
	walled := func(constant float64) *bundle.Reduced {
		return testmodels.RunOf(func(c *model.Context) {
			c.Factor("wall", testmodels.Standard(c, "x", 3).Add(20.0).Log().Sum().Add(constant))
		})
	}
	run := walled(0)
	for name, subsample := range map[string]*bundle.Reduced{"all rows": nil, "subsample": walled(-50)} {
		t.Run(name, func(t *testing.T) {
			a := testmodels.Audit(t, withSubsample(run, subsample, nil), testmodels.AuditOptions(run, 1))
			testmodels.Must(a.Consider([]audit.Candidate{{Position: []float64{0, -30, 0}, ApartFrom: make([]float64, 3), LogMassRatio: -1}}))
			modes := testmodels.Must(a.Record())
			if main, other := checkOnlyOther(t, modes, "x", -1, 1e-9); !modes.Coarse || !(math.Abs(other-main+30) < 0.5) {
				t.Errorf("got %+v", modes)
			}
		})
	}
}

// TestBudgetMakesAuditCoarser requires that an audit which was made has both modes, however small its budget.
func TestBudgetMakesAuditCoarser(t *testing.T) {
	run := mixture(0.3, 0, 2)
	var outcomes []string
	for o := testmodels.AuditOptions(run, 1); o.Budget.Stage > 0; {
		o.Budget.Stage /= 2
		o.Budget.Optional = o.Budget.Stage
		modes := recordOf(t, testmodels.Target(run, testmodels.FirstGlobal(3, 0)), o)
		outcome := "whole"
		if modes.NotMade != "" {
			outcome = "not made"
		} else if modes.Coarse {
			outcome = "coarse"
		}
		if (outcome != "not made" && modes.Optima != 2) || (outcome == "whole" && modes.Searches < audit.MaxStarts) {
			t.Errorf("budget %d: got %+v", o.Budget.Stage, modes)
		}
		outcomes = append(outcomes, outcome)
	}
	if got := slices.Compact(outcomes); !slices.Equal(got, []string{"whole", "coarse", "not made"}) {
		t.Errorf("as the budget falls to 0, the audit is %q", got)
	}
}

var errBroken = errors.New("broken")

type brokenEngine struct{}

func (brokenEngine) Name() string { return "broken" }
func (brokenEngine) Compile(*tensor.Func, engine.Options) (engine.Executable, error) {
	return nil, errBroken
}

func TestFailureIsAnError(t *testing.T) {
	run := mixture(0.3, 0, 2)
	o, target, streamed := testmodels.AuditOptions(run, 1), withSubsample(run, nil, nil), withSubsample(run, run, new(0))
	streamed.Tall.Pass = func([][]float64) ([]float64, [][]float64, error) { return nil, nil, errBroken }
	if _, err := audit.Run(t.Context(), streamed, o); !errors.Is(err, errBroken) {
		t.Errorf("a failed pass gives %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := audit.Run(ctx, target, o); !errors.Is(err, context.Canceled) {
		t.Errorf("cancellation gives %v", err)
	}
	o.Engine = brokenEngine{}
	if _, err := audit.Run(t.Context(), target, o); !errors.Is(err, errBroken) {
		t.Errorf("a broken engine gives %v", err)
	}
}

// TestThreadsChangeNoAudit has budgets that end the audit in different rounds.
func TestThreadsChangeNoAudit(t *testing.T) {
	for name, target := range map[string]audit.Target{
		"funnel":      testmodels.Target(testmodels.Funnel()),
		"smooth":      testmodels.TargetWithCut(smooth(false)),
		"local modes": testmodels.Target(mixture(0.3, 0, 1), testmodels.FirstGlobal(0, 2)),
		"no Hessians": testmodels.Target(mixture(0.3, 0, marginal.MaxGlobal), testmodels.FirstGlobal(1+marginal.MaxGlobal, 0)),
		"subsample":   withSubsample(mixture(0.9, 0, 2), mixture(0.1, 0.3, 2), nil),
	} {
		candidates := []audit.Candidate{
			{Position: slices.Repeat([]float64{1}, target.Run.Manifest.Dimension)},
			{Position: slices.Repeat([]float64{-1}, target.Run.Manifest.Dimension)},
		}
		for _, gradients := range []int{40, 300, 1500, 6000} {
			o := testmodels.AuditOptions(target.Run, 1)
			o.Budget = audit.Budget{Stage: gradients, Optional: gradients / 2}
			o.SubsampleBudget = o.Budget
			var want string
			for _, o.Threads = range []int{1, 2, 7} {
				a := testmodels.Audit(t, target, o)
				added := testmodels.Must(a.Consider(candidates))
				got := fmt.Sprint(added, a.Gradients(), testmodels.Must(a.Record()), testmodels.Must(a.Centre()), testmodels.Must(a.InitialPositions(2)))
				if want = cmp.Or(want, got); got != want {
					t.Errorf("%s, budget %d, %d threads:\n got %.300s\nwant %.300s", name, gradients, o.Threads, got, want)
				}
			}
		}
	}
}
