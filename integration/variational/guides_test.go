package variational

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestBatched: each row has two sites with a correlation of its own, and a site outside of the plate has none.
func TestBatched(t *testing.T) {
	slopes := []float64{-1, 0.5, 2}
	m := localtest.Bind(t, func(c *model.Context, _ struct{}) {
		row := c.Plate("row", len(slopes))
		x := row.Sample("x", dist.Normal(1, 1))
		c.Sample("apart", dist.Normal(3, 2))
		row.Sample("y", dist.Normal(x.Mul(slopes), 1))
	}, nil)
	for _, guide := range []string{"batched-multivariate", "batched-low-rank"} {
		s := run(t, fitting(settings.Fit{Guide: guide}), m)
		expect(t, s, 3, 3, 2)
		for i, slope := range slopes {
			expect(t, s, 4+i, slope, math.Hypot(slope, 1))
		}
		reaches(t, s.Fit, 0)
	}
}

// TestList: two groups of correlated sites, the mode of Gamma(5, 2) without its Jacobian, and a site that the list leaves out.
func TestList(t *testing.T) {
	l := lineAround(3)
	s := run(t, fitting(settings.Fit{Guide: "list", GuideSites: "multivariate: b a, delta: x, low-rank: u v"}), localtest.Bind(t, func(c *model.Context, d points) {
		a, u := c.Sample("a", dist.Normal(0, priorSD)), c.Sample("u", dist.Normal(0, 1))
		gamma(c, struct{}{})
		c.Sample("other", dist.Normal(5, 3))
		c.Plate("row", d.X.Dim(0)).Observe("obs", dist.Normal(a.Add(c.Sample("b", dist.Normal(0, priorSD)).Mul(d.X)), 1), d.Y)
		c.Sample("v", dist.Normal(u, 1))
	}, l.data))
	if got := s.Parameters[2].Mean; !(math.Abs(got-2) < 1e-2) {
		t.Errorf("mode %v, want 2", got)
	}
	expect(t, s, 3, 5, 3)
	expect(t, s, 4, l.mean[1], l.sd[1])
	expect(t, s, 5, 0, math.Sqrt2)
	reaches(t, s.Fit, l.evidence+math.Log(512.0/24)-4)
}

// TestDAIS: where the best independent guide is far off, annealing closes more than half of the gap, and its weights are right: importance finds the
// posterior.
func TestDAIS(t *testing.T) {
	l := lineAround(2)
	gap := -math.Log(1-l.correlation*l.correlation) / 2
	for name, c := range map[string]struct {
		fit  settings.Fit
		rows int
	}{"all rows": {settings.Fit{Guide: "dais", Annealing: 8, Importance: 20}, lineRows}, "surrogate": {settings.Fit{Guide: "surrogate-dais", Annealing: 8, Steps: 40_000, LearningRate: 0.01}, 20}} {
		cfg := fitting(c.fit)
		if c.rows < lineRows {
			cfg.Draws = 20_000 // the loss has the noise of subsamples
		}
		s := run(t, cfg, l.model(t, model.Subsample(c.rows)))
		if left := l.evidence + float64(s.Fit.Loss); !(left > -errors*float64(s.Fit.LossError) && left < gap/2) {
			t.Errorf("%s: %.3f ± %.3f are left of a gap of %.3f", name, left, s.Fit.LossError, gap)
		}
		if c.fit.Importance > 1 {
			expect(t, s, 0, l.mean[0], l.sd[0])
			expect(t, s, 1, l.mean[1], l.sd[1])
		}
	}
}

// TestSemiDAIS: each row has a site that follows one of all rows. The best independent guide is log(8)/2 short of the evidence.
func TestSemiDAIS(t *testing.T) {
	cfg := fitting(settings.Fit{Guide: "semi-dais", Annealing: 8, Steps: 40_000, LearningRate: 0.01})
	cfg.Draws = 20_000
	s := run(t, cfg, localtest.Bind(t, func(c *model.Context, _ struct{}) {
		level := c.Sample("level", dist.Normal(2, 1))
		c.Plate("row", 7, model.Subsample(4)).Sample("z", dist.Normal(level, 1))
	}, nil))
	if gap, left := math.Log(8)/2, float64(s.Fit.Loss); !(left > -errors*float64(s.Fit.LossError) && left < gap/2) {
		t.Errorf("%.3f ± %.3f are left of a gap of %.3f", left, s.Fit.LossError, gap)
	}
}

// TestStein: a mixture covers two modes, where one normal guide is short by log 2. Points that repel each other have about a normal distribution's spread:
// without that they would meet.
func TestStein(t *testing.T) {
	two := localtest.Bind(t, func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 1))
		c.Factor("two", dist.Normal(-1, 0.3).LogProb(x).LogAddExp(dist.Normal(1, 0.3).LogProb(x)))
	}, nil)
	cfg := fitting(settings.Fit{Guide: "stein", GuideStart: "init"})
	cfg.InitStrategy = string(model.InitFeasible)
	s := run(t, cfg, two)
	evidence := math.Log(2) - 1/(2*1.09) - math.Log(2*math.Pi*1.09)/2
	if left := evidence + float64(s.Fit.Loss); !(left > -errors*float64(s.Fit.LossError) && left < math.Ln2/4) {
		t.Errorf("the ELBO is %.3f ± %.3f short", left, s.Fit.LossError)
	}
	l := lineAround(0)
	reaches(t, run(t, fitting(settings.Fit{Guide: "stein"}), l.model(t)).Fit, l.evidence)
	l = lineAround(1)
	s = run(t, fitting(settings.Fit{Guide: "svgd", Steps: 500}), l.model(t))
	for i, p := range s.Parameters {
		if within := l.sd[i] / math.Sqrt(50); !(math.Abs(p.Mean-l.mean[i]) < within && math.Abs(p.SD-l.sd[i]) < within) { // what as many draws would be off by
			t.Errorf("%s is %.4g ± %.4g, want %.4g ± %.4g", p.Name, p.Mean, p.SD, l.mean[i], l.sd[i])
		}
	}
	// The mean log density of a normal posterior is its log evidence less its entropy. A spread that is off by 1/√50 changes it by twice that.
	if want := l.evidence - math.Log(2*math.Pi*math.E*l.sd[0]*l.sd[1]*math.Sqrt(1-l.correlation*l.correlation)); !(math.Abs(want+float64(s.Fit.Loss)) < 2/math.Sqrt(50)) {
		t.Errorf("the points' log density is %.2f, want %.2f", -s.Fit.Loss, want)
	}
	advises(t, s, "repeat 50 particles")
}

// TestASVGD: points that begin in one of two modes stay there, unless cycles of annealing let them spread.
func TestASVGD(t *testing.T) {
	two := localtest.Bind(t, func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 10))
		c.Factor("two", dist.Normal(-4, 1).LogProb(x).LogAddExp(dist.Normal(4, 1).LogProb(x)))
	}, nil)
	for guide, both := range map[string]bool{"svgd": false, "asvgd": true} {
		s := run(t, fitting(settings.Fit{Guide: guide, Particles: 20}), two)
		if sd := s.Parameters[0].SD; (sd > 2.5) != both || sd > 5 || !s.Fit.Converged { // it is 1 in a mode, and 4.1 in both
			t.Errorf("%s: the standard deviation is %.2f; settled: %v", guide, sd, s.Fit.Converged)
		}
	}
}

// TestSteinKernels: each gives points the spread of a normal posterior, and normal guides its evidence.
func TestSteinKernels(t *testing.T) {
	l := lineAround(0)
	for _, kernel := range []string{"probability-product", "graphical"} {
		reaches(t, run(t, fitting(settings.Fit{Guide: "stein", Stein: kernel}), l.model(t)).Fit, l.evidence)
	}
	// Points that repel each other site by site don't keep a correlation.
	for kernel, centre := range map[string]float64{"imq": 1, "linear": 1, "random-feature": 1, "graphical": 0, "gauss-newton": 1, "rbf=2,linear=0.5": 1} {
		l := lineAround(centre)
		for i, p := range run(t, fitting(settings.Fit{Guide: "svgd", Stein: kernel, Steps: 500}), l.model(t)).Parameters {
			if within := l.sd[i] / math.Sqrt(50); !(math.Abs(p.Mean-l.mean[i]) < within && math.Abs(p.SD-l.sd[i]) < within) {
				t.Errorf("%s: %s is %.4g ± %.4g, want %.4g ± %.4g", kernel, p.Name, p.Mean, p.SD, l.mean[i], l.sd[i])
			}
		}
	}
}

// TestOwnStein: particles of a guide of one's own that begin between two modes go to both. One guide alone has one of them.
func TestOwnStein(t *testing.T) {
	m := guided(t, func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 1))
		c.Factor("two", dist.Normal(-1, 0.3).LogProb(x).LogAddExp(dist.Normal(1, 0.3).LogProb(x)))
	}, func(c *model.Context, _ struct{}) {
		c.Sample("x", dist.Normal(c.Param("loc", 0.0, dist.Real), c.Param("scale", 0.1, dist.Positive)))
	})
	// A particle stays on the side where it starts, so the share p of a mode is random. The mean square is 0.92 for any
	// p, and the variance is 0.083 + 3.37·p·(1 − p), which is 0.39 for one particle in ten.
	for kernel, want := range map[string][2]float64{"rbf": {0.3, 1.1}, "graphical": {0.3, 1.1}, "": {0.06, 0.11}} {
		x := run(t, fitting(settings.Fit{Guide: "own", Stein: kernel, Steps: 2000}), m).Parameters[0]
		variance := x.SD * x.SD
		if !(want[0] < variance && variance < want[1]) {
			t.Errorf("--stein %q: the variance is %.3f, want %v", kernel, variance, want)
		}
		if square := variance + x.Mean*x.Mean; !(0.7 < square && square < 1.1) {
			t.Errorf("--stein %q: the mean square is %.3f, want 0.92", kernel, square)
		}
	}
}
