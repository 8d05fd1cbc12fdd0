package loo_test

import (
	"context"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type outcomes struct{ Y tensor.Value }

// normalScores returns the n quantiles of Normal(mean, sd).
func normalScores(n int, mean, sd float64) []float64 {
	y := make([]float64, n)
	for i := range y {
		y[i] = mean + sd*math.Sqrt2*math.Erfinv((2*float64(i)+1)/float64(n)-1)
	}
	return y
}

func modelOf(t *testing.T, fn func(*model.Context, outcomes), y []float64) modeldata.Model {
	t.Helper()
	m, err := model.New("m", tensor.F64, fn, model.Data{"y": y})
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m}
}

func checkConfig() plan.Config {
	cfg, seed := plan.DefaultConfig(), testseed.Shift(1)
	cfg.Seed, cfg.Engine, cfg.Chains, cfg.Warmup, cfg.Draws = &seed, engines.Wasm, 2, 300, 500
	return cfg
}

func priorCheck(t *testing.T, cfg plan.Config, m modeldata.Model) *store.PriorCheck {
	t.Helper()
	r, err := local.Run(context.Background(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	return r.Draws.Run().PriorCheck
}

// normalMean has the prior Normal(0, 1) for the mean of observations with a known standard deviation.
func normalMean(sd float64) func(*model.Context, outcomes) {
	return func(c *model.Context, d outcomes) {
		c.Observe("y", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), sd), d.Y)
	}
}

// TestConflictShift: data as precise as the prior give the posterior Normal(ȳ/2, √½), and so the shift -ȳ/√8. With many
// rows the likelihood is evaluated from sufficient statistics.
func TestConflictShift(t *testing.T) {
	for _, n := range []int{1, 2, 20000} {
		sd := math.Sqrt(float64(n))
		for _, mean := range []float64{1.5, 6, -6} {
			got := priorCheck(t, checkConfig(), modelOf(t, normalMean(sd), normalScores(n, mean, sd)))
			if !got.Checked || !slices.Equal(got.Priors, []string{"mu"}) || (len(got.Conflicts) > 0) != (mean != 1.5) {
				t.Errorf("%d rows with mean %v: %+v", n, mean, got)
			}
			for _, c := range got.Conflicts { // 4 standard errors of a variance from 400 effective draws
				if want := -mean / math.Sqrt(8); math.Abs(float64(c.Shift)/want-1) > 4*math.Sqrt(2.0/400) {
					t.Errorf("%d rows with mean %v: shift %v, want %v", n, mean, c.Shift, want)
				}
				if c.Parameter != "mu" || c.Prior < 0.05 || c.Likelihood < 0.05 {
					t.Errorf("%d rows with mean %v: %+v", n, mean, c)
				}
			}
		}
	}
}

// TestWhichPriorsAreChecked has models in which scaling all priors, or the priors alone, would raise a false alarm.
func TestWhichPriorsAreChecked(t *testing.T) {
	groups := func(c *model.Context, d outcomes) *model.Context { return c.Plate("group", d.Y.Dim(0)) }
	for name, c := range map[string]struct {
		fn               func(*model.Context, outcomes)
		y                []float64
		priors, conflict string
	}{
		"non-centred": {func(c *model.Context, d outcomes) {
			tau, g := c.Sample("tau", dist.HalfNormal(5)), groups(c, d)
			g.Observe("y", dist.Normal(g.Sample("z", dist.Normal(0, 1)).Mul(tau), 0.5), d.Y)
		}, normalScores(60, 0, 3), "tau", ""},
		"centred": {func(c *model.Context, d outcomes) {
			tau, g := c.Sample("tau", dist.HalfNormal(5)), groups(c, d)
			g.Observe("y", dist.Normal(g.Sample("theta", dist.Normal(0, tau)), 0.5), d.Y)
		}, normalScores(60, 0, 3), "tau", ""},
		"centred with a narrow hyperprior": {func(c *model.Context, d outcomes) {
			tau, g := c.Sample("tau", dist.HalfNormal(0.2)), groups(c, d)
			g.Observe("y", dist.Normal(g.Sample("theta", dist.Normal(0, tau)), 0.5), d.Y)
		}, normalScores(60, 0, 3), "tau", "tau"},
		"a vague prior that is flat on the log scale": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Normal(0, c.Sample("precision", dist.Gamma(0.001, 0.001)).Rsqrt()), d.Y)
		}, []float64{2}, "precision", ""},
		"a short vector of scales with a narrow prior": {func(c *model.Context, d outcomes) {
			scales := c.Plate("pair", 2).Sample("scales", dist.HalfNormal(0.1))
			c.Observe("y", dist.Normal(0, scales.Mul(c.Sample("unit", dist.LogNormal(0, 0.01))).Sum()), d.Y)
		}, normalScores(20, 0, 3), "scales unit", "scales"},
		"a skewed prior about which the data say nothing": {func(c *model.Context, d outcomes) {
			c.Sample("unused", dist.Pareto(1, 12))
			normalMean(1)(c, d)
		}, []float64{0.5}, "unused mu", ""},
		"a mixture whose classes are marginalised": {func(c *model.Context, d outcomes) {
			mu, g := c.Sample("mu", dist.Normal(0, 0.3)), groups(c, d)
			outlier := g.Sample("outlier", dist.Bernoulli(0.05)).Float()
			g.Observe("y", dist.Normal(mu, outlier.Mul(0.2).Add(1)), d.Y)
		}, normalScores(10, 3, 1), "mu", "mu"},
	} {
		got, conflicts := priorCheck(t, checkConfig(), modelOf(t, c.fn, c.y)), []string{}
		for _, conflict := range got.Conflicts {
			conflicts = append(conflicts, conflict.Site)
		}
		if !got.Checked || strings.Join(got.Priors, " ") != c.priors || strings.Join(conflicts, " ") != c.conflict {
			t.Errorf("%s: %+v, want priors %q and conflicts %q", name, got, c.priors, c.conflict)
		}
	}
}

// TestUnmixedChainsAreNoConflict checks that unmixed chains report no conflict. The prior prefers one mode and the
// likelihood the other, which says nothing about the posterior unless chains move between them.
func TestUnmixedChainsAreNoConflict(t *testing.T) {
	cfg := checkConfig()
	cfg.Chains = 8
	got := priorCheck(t, cfg, modelOf(t, func(c *model.Context, d outcomes) {
		mu := c.Sample("mu", dist.Normal(1, 0.5))
		c.Observe("y", dist.Normal(mu.Square(), 0.02), d.Y)
		c.Factor("tilt", mu.Mul(-3))
	}, []float64{1}))
	if got.Checked || !strings.Contains(got.Reason, "not mixed for mu") {
		t.Errorf("%+v", got)
	}
}

// BenchmarkCheckPriors measures the overhead that every run pays, on eight schools.
func BenchmarkCheckPriors(b *testing.B) {
	m, cfg := modeldata.Model{Model: readProgram(b, "../../../integration/imported/testdata/eight_schools.drey")}, checkConfig()
	cfg.Dir = filepath.Join(b.TempDir(), "run")
	r, err := local.Run(b.Context(), cfg, m, nil)
	if err != nil {
		b.Fatal(err)
	}
	defer r.Draws.Close()
	bundle, err := model.Compile(m.Model, plan.OptionsOf(r.Draws.Run()))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if check := loo.CheckPriors(b.Context(), m, bundle, r.Draws); !check.Checked {
			b.Fatal(check.Reason)
		}
	}
}

// TestPriorsOfNumPyro checks that effects that LocScaleReparam has made non-centred have no top-level prior.
func TestPriorsOfNumPyro(t *testing.T) {
	m := readProgram(t, "../../../integration/imported/testdata/eight_schools.drey")
	got := priorCheck(t, checkConfig(), modeldata.Model{Model: m})
	if !got.Checked || !slices.Equal(got.Priors, []string{"mu", "tau"}) || len(got.Conflicts) > 0 {
		t.Errorf("%+v", got)
	}
}

// TestCheckFollowsTheDraws: a run that was too short to be checked is checked once it is extended.
func TestCheckFollowsTheDraws(t *testing.T) {
	cfg, m := checkConfig(), modelOf(t, normalMean(1), []float64{8})
	cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), 20
	if got := priorCheck(t, cfg, m); got.Checked || !strings.Contains(got.Reason, "fewer than 100 draws") {
		t.Errorf("a short run: %+v", got)
	}
	r, err := local.Extend(context.Background(), cfg.Dir, 480, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	run := r.Draws.Run()
	if got := run.CurrentPriorCheck(500); got == nil || len(got.Conflicts) != 1 || run.CurrentPriorCheck(20) != nil {
		t.Fatalf("extended: %+v", run.PriorCheck)
	}
	if err := store.SavePriorCheck(cfg.Dir, store.UncheckedPriors(500, "another")); err != nil {
		t.Fatal(err)
	}
	if run, err = store.ReadRun(cfg.Dir); err != nil || run.Changed(cfg.Dir) != nil || run.PriorCheck.Reason != "another" {
		t.Errorf("after SavePriorCheck: %+v, %v", run, err)
	}
}

func readProgram(t testing.TB, path string) *model.Model {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	m, err := dreyfile.Parse(content)
	if err != nil {
		t.Fatal(err)
	}
	return m
}
