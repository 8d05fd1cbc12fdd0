package evidence

import (
	"context"
	"flag"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

var seeds = flag.Int("seeds", 0, "run all targets with so many seeds each; 0: a few targets with one")

var kernels = []string{"smc", "tempering"}

func compile(t *testing.T, program string, data model.Data) *model.Model {
	t.Helper()
	p, err := stan.Read(program, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := p.Function().New(model.F64, "target", data)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// sample runs a model with default settings, but for what change sets.
func sample(t *testing.T, m *model.Model, kernel string, seed uint64, change ...func(*plan.Config)) (*results.Summary, results.Draws) {
	t.Helper()
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", kernel, new(testseed.Shift(seed))
	for _, f := range change {
		f(&cfg)
	}
	r, err := local.Run(context.Background(), cfg, modeldata.Model{Model: m}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Draws.Close() })
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	return s, r.Draws
}

func short(c *plan.Config) { c.Warmup, c.Draws, c.Population = 150, 200, 200 }

func says(s *results.Summary, words string) bool {
	return slices.ContainsFunc(summary.Advice(s), func(sentence string) bool { return strings.Contains(sentence, words) })
}

// TestCoverage: in 95 % of runs the log evidence is within 3 of its reported errors, or the summary warns about it. So that
// warnings can't do all the work, 90 % are within 3 errors whatever it says.
func TestCoverage(t *testing.T) {
	var runs, within, warned, silent int
	for _, x := range targets(t) {
		if *seeds == 0 && !x.quick {
			continue
		}
		m := compile(t, x.program, x.data)
		for _, kernel := range kernels {
			t.Run(x.name+"/"+kernel, func(t *testing.T) {
				for seed := range uint64(max(1, *seeds)) {
					s, _ := sample(t, m, kernel, seed+1)
					off, warns := s.Tempering.LogEvidence-x.exact, says(s, "log evidence")
					t.Logf("seed %d: off by %+.4f ± %.4f, warned %v", seed+1, off, s.Tempering.Error, warns)
					if says(s, "The mode near") {
						t.Errorf("seed %d: false alarm: %q", seed+1, summary.Advice(s))
					}
					if runs++; warns {
						warned++
					}
					if math.Abs(off) <= 3*s.Tempering.Error {
						within++
					} else if !warns {
						silent++
					}
					if !warns && !(math.Abs(off) <= 6*s.Tempering.Error) {
						t.Errorf("seed %d: no chance explains that", seed+1)
					}
				}
			})
		}
	}
	t.Logf("%d runs: %d within 3 errors, %d with a warning, %d wrong and silent", runs, within, warned, silent)
	if 20*silent > runs || 10*within < 9*runs {
		t.Error("the errors are too small")
	}
}

// TestParticlesAreUnbiased: the estimate that smc itself makes. With a metric fitted to the particles that it moves, it is
// too high by about 3 here.
func TestParticlesAreUnbiased(t *testing.T) {
	const chains = 12
	m := compile(t, `parameters { vector[25] x; } model { x ~ normal(0, 1); }`, nil)
	_, d := sample(t, m, "smc", 1, func(c *plan.Config) { c.Chains, c.Warmup, c.Draws, c.Population = chains, 0, 1, 500 })
	stat, err := d.Stat("log_evidence", store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	var mean, squares float64
	for c := range chains {
		mean, squares = mean+stat.At(c, 0)/chains, squares+stat.At(c, 0)*stat.At(c, 0)
	}
	variance := (squares - chains*mean*mean) / (chains - 1)
	// It is the evidence that is unbiased: its log is too low by half its variance.
	bias, se := mean+variance/2, math.Sqrt(variance/chains)
	if t.Logf("bias %.3f ± %.3f", bias, se); math.Abs(bias) > 4*se {
		t.Error("the estimate is biased")
	}
}

// TestNarrowMode: a mode with 70 % of the mass, which no draw of the reference hits, gets its weight.
func TestNarrowMode(t *testing.T) {
	m := compile(t, narrowMode, nil)
	for i, kernel := range []string{"smc", "tempering", "tempering"} {
		s, _ := sample(t, m, kernel, uint64(1+i), short, func(c *plan.Config) { c.SpreadReplicas = i == 2 })
		if x := s.Parameters[0]; math.Abs(x.Mean-0.6) > 4*x.MCSEMean || says(s, "The mode near") {
			t.Errorf("%s: mean %.2f ± %.2f, want 0.6; %q", kernel, x.Mean, x.MCSEMean, summary.Advice(s))
		}
	}
}

// TestModeWithoutDraws: chains of many data sets make no jumps. The summary names the mode, and the evidence counts it,
// also beside more modes than can be listed.
func TestModeWithoutDraws(t *testing.T) {
	for program, want := range map[string]string{
		narrowMode: "x[1] = 1.5, x[2] = 1.5, x[3] = 1.5 has 70 % of the posterior mass but 0 % of the draws",
		`parameters { vector[6] x; } model {
			real corners = 0;
			for (i in 1:6) corners += log_mix(0.5, normal_lpdf(x[i] | -3, 0.5), normal_lpdf(x[i] | 3, 0.5));
			target += log_mix(0.3, corners, normal_lpdf(x | 0, 0.01));
		}`: "x[1] = 0, x[2] = 0, x[3] = 0, x[4] = 0, x[5] = 0, x[6] = 0 has ",
	} {
		cfg, seed := plan.DefaultConfig(), uint64(1)
		cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", "smc", new(testseed.Shift(seed))
		short(&cfg)
		f, err := local.NewFitter(cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		d, err := f.Fit(context.Background(), func() (modeldata.Model, error) { return modeldata.Model{Model: compile(t, program, nil)}, nil })
		if err != nil {
			t.Fatal(err)
		}
		s, err := results.Summarise(d, 0.9)
		if err != nil {
			t.Fatal(err)
		}
		s.Transient = true // as refit.Each does
		if !says(s, want) || !says(s, "fit this one on its own") || math.Abs(s.Tempering.LogEvidence) > 4*s.Tempering.Error {
			t.Errorf("%+v, %q", s.Tempering.Bridge, summary.Advice(s))
		}
	}
}

// TestConstants: lp has the constants of ~ where a run reports an evidence or an ELBO, and else is CmdStan's.
func TestConstants(t *testing.T) {
	m, constant := compile(t, `parameters { real x; } model { x ~ normal(0, 3); }`, nil), logNormal(0, 9)
	fit := func(c *plan.Config) { c.Settings = c.Fitting() }
	for _, x := range []struct {
		name, kernel string
		change       func(*plan.Config)
		want         float64
	}{
		{"nuts", "nuts", short, 0}, {"smc", "smc", short, constant}, {"fit", "nuts", fit, constant},
		{"a stored run without them", "smc", func(c *plan.Config) { short(c); c.DropConstants = true }, 0},
	} {
		s, d := sample(t, m, x.kernel, 1, x.change)
		lp, err1 := d.Stat("lp", store.Sampling)
		site, err2 := d.Site("x", store.Sampling)
		if err1 != nil || err2 != nil {
			t.Fatal(err1, err2)
		}
		if got := lp.At(0, 0) + site.At(0, 0)*site.At(0, 0)/18; math.Abs(got-x.want) > 1e-12 || s.Run.Normalised != (x.want != 0) {
			t.Errorf("%s: the constant is %v, want %v; normalised: %v", x.name, got, x.want, s.Run.Normalised)
		}
		if e := s.Tempering; e != nil && math.Abs(e.LogEvidence) > 4*e.Error {
			t.Errorf("%s: log evidence %v ± %v, want 0", x.name, e.LogEvidence, e.Error)
		}
	}
}

// TestWarnings: what makes the evidence undefined, shifts it, or keeps bridge sampling from it.
func TestWarnings(t *testing.T) {
	flat, err := model.NewIn(model.F64, "flat", func(c *model.Context, _ struct{}) {
		c.Observe("y", dist.Normal(c.Sample("mu", dist.ImproperUniform(dist.Real, nil, nil)), 1), 0.5)
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	two := compile(t, `parameters { real a; real<lower=0> b; } model { a ~ normal(0, 1); b ~ normal(0, 1); }`, nil)
	for _, x := range []struct {
		m      *model.Model
		change func(*plan.Config)
		want   string
	}{
		{flat, short, "undefined with the improper flat prior of mu"},
		{compile(t, funnel, nil), func(c *plan.Config) { c.Draws, c.Population = 1000, 1000 }, "mean gradient of the log density over the draws is not 0"},
		{two, short, "the prior of b does not integrate to 1"},
		{two, func(c *plan.Config) { c.Save = []string{"a"} }, "left out the draws of b"},
		{two, func(c *plan.Config) { c.Draws = 1 }, "too few draws"},
		{compile(t, `parameters { unit_vector[3] u; } model { u[1] ~ normal(0, 1); }`, nil), short, "as with a unit vector"},
	} {
		if s, _ := sample(t, x.m, "smc", 1, short, x.change); !says(s, x.want) {
			t.Errorf("no %q in %q", x.want, summary.Advice(s))
		}
	}
}

// TestUnnormalisedPriors: what the text of a Stan program shows.
func TestUnnormalisedPriors(t *testing.T) {
	got := compile(t, `parameters {
		real flat; real<lower=0> half_flat; real<lower=0, upper=100> box; real<lower=0, upper=1> unit; simplex[3] p; simplex[3] q;
		real<lower=0> half; real<lower=0> truncated; real<lower=0> corrected; real<lower=0> rate; real<lower=1> shifted;
		ordered[2] cuts; matrix[2, 2] z;
	}
	transformed parameters { real lprior = student_t_lpdf(corrected | 3, 0, 1) - student_t_lccdf(0 | 3, 0, 1); }
	model {
		target += lprior;
		q ~ dirichlet([1, 2, 3]'); half ~ cauchy(0, 1); truncated ~ cauchy(0, 1) T[0, ]; rate ~ gamma(2, 1); shifted ~ gamma(2, 1);
		for (i in 1:2) cuts[i] ~ normal(0, 1);
		to_vector(z) ~ std_normal();
		1.5 ~ normal(flat, half_flat);
	}`, nil).Unnormalised
	if !slices.Equal(got.Improper, []string{"flat", "half_flat"}) || !slices.Equal(got.Bounded, []string{"box", "p", "half", "shifted", "cuts"}) {
		t.Errorf("%+v", got)
	}
}
