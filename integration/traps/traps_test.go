package main

import (
	"errors"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
)

func TestMain(m *testing.M) {
	actAsCmdStan()
	m.Run()
}

// measured returns the cell of a target on a route, with so many seeds from the first.
func measured(t *testing.T, x target, r route, first, count int) *cell {
	t.Helper()
	c := &cell{target: x, route: r}
	e := experiment{first: first, count: count, workers: 1, log: t.Output()}
	_, err := e.measure(t.Context(), []*cell{c})
	if strings.HasPrefix(r.name, "xla") && errors.Is(c.err, errCannotRun) {
		require.Skip(t, "xla", c.err.Error())
	}
	if err := errors.Join(err, c.err); err != nil {
		t.Fatal(err)
	}
	return c
}

// saying counts the runs with a warning that matches a regular expression.
func (c *cell) saying(pattern string) (count int) {
	warning := regexp.MustCompile(pattern)
	for _, o := range c.runs {
		if slices.ContainsFunc(o.warnings, warning.MatchString) {
			count++
		}
	}
	return count
}

// TestQuickTraps is the quick part of make traps. Without the warnings about necks and peaks its traps fail it.
func TestQuickTraps(t *testing.T) {
	var out strings.Builder
	pattern := "^(hidden-neck|normal-gamma|spike-at-the-centre|spike-and-slab|eight_schools|centred-strong-data|normal-sample-6|exponential|gumbel)$"
	if err := run(t.Context(), []string{"-models", pattern, "-seeds", "12"}, &out, io.Discard); err != nil {
		t.Errorf("%v\n%s", err, &out)
	}
}

// TestQuickLockstepTraps: a lockstep run warns of a spike and of a mode that its warmup replaced, and not of a steep tail.
func TestQuickLockstepTraps(t *testing.T) {
	for _, name := range []string{"spike-in-tail", "narrow-and-wide-modes", "exponential"} {
		if got := measured(t, named(t, name), routeNamed("chains-128"), 5, 6).tally(); got.wrongSilent > 0 || got.falseAlarms > 0 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestLockstepTrapsOfHierarchies: a lockstep run warns of the necks of a shrinkage prior and of centred effects, and of a
// second mode of a global parameter that nearly fixes the local parameters.
func TestLockstepTrapsOfHierarchies(t *testing.T) {
	for name, seeds := range map[string]struct{ first, count int }{
		"normal-gamma": {105, 6}, "hidden-neck": {101, 10}, "held-out-ma-root": {101, 2},
	} {
		if got := measured(t, named(t, name), routeNamed("chains-16"), seeds.first, seeds.count).tally(); got.wrongSilent > 0 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestLockstepModeOfStragglers checks how often a mode is reported that only slow stragglers reach: in all of 24 runs, half
// of which had no chain left in it. The warmup decides that, so the runs are short, and only warnings about modes count.
func TestLockstepModeOfStragglers(t *testing.T) {
	r := routeNamed("chains-16")
	cfg := r.config()
	cfg.Draws = drawUnit
	r.settings = func() plan.Config { return cfg }
	runs := measured(t, named(t, "held-out-flip-flop"), r, 101, 8).runs
	missed := slices.DeleteFunc(runs, func(o outcome) bool { return slices.Contains(o.kinds, message.Multimodality) })
	if len(missed) > 1 {
		t.Errorf("%d of 8 runs report no second mode: %+v", len(missed), missed)
	}
}

// TestJumpsReachSkewedTail: the coefficient of a moving average has a long upper tail in one of its modes. Without a profile
// for it, the chains almost never pass its 99 % quantile.
func TestJumpsReachSkewedTail(t *testing.T) {
	if got := measured(t, named(t, "held-out-ma-root"), routeNamed("default"), 108, 2).tally(); got.right != 2 || got.warned > 0 {
		t.Errorf("%+v", got)
	}
}

// TestLockstepChecksTails: the run has too few gradients to pay for the check of its tails, which is made because it is quick.
func TestLockstepChecksTails(t *testing.T) {
	x := stanTarget("wide", `parameters { vector[20] x; }
		model { target += log_mix(0.05, normal_lpdf(x[1] | 0, 1000), normal_lpdf(x[1] | 0, 1)); x[2:] ~ std_normal(); }`, marginal{})
	x.fixed.truths = nil
	if c := measured(t, x, routeNamed("chains-16"), 1, 1); c.saying(`in the tails of x\[1\]`) == 0 {
		t.Errorf("warnings %q", c.runs[0].warnings)
	}
}

func TestEnoughTargets(t *testing.T) {
	targets, err := allTargets()
	traps := len(slices.DeleteFunc(slices.Clone(targets), func(x target) bool { return x.kind.isHealthy() }))
	if err != nil || len(targets) < 60 || 3*traps < len(targets) {
		t.Errorf("%d targets, %d traps, %v", len(targets), traps, err)
	}
}

// TestQuadrature compares quantiles with gonum's closed forms, for a heavy tail and for mass near zero.
func TestQuadrature(t *testing.T) {
	for name, c := range map[string]struct {
		marginal marginal
		cdf      func(float64) float64
	}{
		"cauchy": {marginal{logDensity: func(x float64) float64 { return logStudent(x, 1) }}, distuv.StudentsT{Sigma: 1, Nu: 1}.CDF},
		"gamma":  {marginal{logDensity: gamma(0.05, 2).logDensity, positive: true}, distuv.Gamma{Alpha: 0.05, Beta: 2}.CDF},
	} {
		for i, q := range c.marginal.quantiles(probabilities) {
			if got := c.cdf(q); math.Abs(got-probabilities[i]) > 1e-6 {
				t.Errorf("%s: the quantile at %v has probability %v", name, probabilities[i], got)
			}
		}
	}
}

// sampled returns a whole run of a target, with a coordinator and files, as drey run makes it.
func sampled(t *testing.T, x target, cfg plan.Config) (results.Draws, *results.Summary) {
	t.Helper()
	m, err := x.fixed.bind(model.F64)
	if err != nil {
		t.Fatal(err)
	}
	cfg.Dir = t.TempDir()
	r, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Draws.Close() })
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	return r.Draws, s
}

// TestHiddenNeck checks how often a neck that R-hat can't see is detected. Package summary tests the warnings' text.
func TestHiddenNeck(t *testing.T) {
	x := necks()[0]
	c := measured(t, x, routeNamed(byDefault), 1, 12)
	outcomes := c.tally()
	if outcomes.wrongWarned == 0 || outcomes.wrongSilent > 0 { // half of all runs are wrong
		t.Errorf("%+v, want some wrong runs, and a warning in each", outcomes)
	}
	// The rates are those of the seeds 1001 to 1040. At those, a count falls short with a probability below 0.001.
	for pattern, least := range map[string]int{
		"with tau below":          2,  // 23 of 40
		"with tau below|diverged": 8,  // 38 of 40: divergences replace the warning about halved steps
		"a plateau, where tau":    10, // 40 of 40
	} {
		if count := c.saying(pattern); count < least {
			t.Errorf("%d runs say %q, want at least %d", count, pattern, least)
		}
	}

	cfg := plan.DefaultConfig()
	seed := testseed.Shift(1)
	cfg.Seed = &seed
	d, _ := sampled(t, x, cfg)
	if whole, err := judge(d, nil); err != nil || !slices.Equal(whole.warnings, c.runs[0].warnings) {
		t.Errorf("the harness sees %q, a run %q, %v", c.runs[0].warnings, whole.warnings, err)
	}
}

// TestUnstableStepInFunnel: the draws' tail shows nothing of the neck, but a trajectory has reached into it.
// That is the evidence in 38 of the 200 runs with the seeds from 1001. Most others diverge or show the neck in their
// tail, which takes precedence, and 4 are silently wrong. At those rates a bound fails with a probability below 0.001.
func TestUnstableStepInFunnel(t *testing.T) {
	c := measured(t, named(t, "normal-gamma"), routeNamed(byDefault), 1, 60)
	const symptom = "b is centred and weakly identified, and a step"
	found, advised := c.saying(symptom), c.saying(symptom+".*multiplier=lambda")
	if silent := c.tally().wrongSilent; found < 3 || advised < found || silent > 6 {
		t.Errorf("of 60 runs, %d report an unstable step, %d with its remedy, and %d are silently wrong", found, advised, silent)
	}
}

// TestFewDraws: runs too short to have tails have a record of halving and no neck; runs without halving have no record.
func TestFewDraws(t *testing.T) {
	seed, cfg := uint64(1), plan.DefaultConfig()
	cfg.Seed, cfg.Chains = &seed, 1
	for _, cfg.Draws = range []int{1, 2} {
		if _, s := sampled(t, necks()[0], cfg); s.Halving == nil || s.Halving.Warns() {
			t.Errorf("%d draws: %+v, %q", cfg.Draws, s.Halving, summary.Advice(s))
		}
	}
	cfg.HalveSteps = plan.No
	if _, s := sampled(t, necks()[0], cfg); s.Halving != nil {
		t.Errorf("without halving: %+v", s.Halving)
	}
}

// TestTailWhereVariancesTradePlaces: 0.3 % of a local level's posterior lies where its noise vanishes and its steps grow. A map that
// doesn't follow that tail makes the chains either miss it or stick there.
func TestTailWhereVariancesTradePlaces(t *testing.T) {
	if got := measured(t, named(t, "local_level_unknown_scales"), routeNamed("default"), 113, require.Size(1, 12)).tally(); got.wrongSilent > 0 {
		t.Errorf("%+v", got)
	}
}
