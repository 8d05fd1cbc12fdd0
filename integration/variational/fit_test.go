package variational

import (
	"context"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	seed = 39
	// errors is how many standard errors an estimate may be off: some hundred are compared.
	errors = 4.5
)

func fitting(f settings.Fit) plan.Config {
	cfg := localtest.Config(testseed.Shift(seed))
	cfg.Settings = cfg.Fitting()
	cfg.Fit = f
	return cfg
}

func run(t *testing.T, cfg plan.Config, m *model.Model) *results.Summary {
	t.Helper()
	r, err := local.Run(context.Background(), cfg, modeldata.Model{Model: m}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// expect compares the mean and the standard deviation of a parameter's draws with those of a posterior.
func expect(t *testing.T, s *results.Summary, i int, mean, sd float64) {
	t.Helper()
	if p := s.Parameters[i]; !(math.Abs(p.Mean-mean) < errors*p.MCSEMean && math.Abs(p.SD-sd) < errors*p.MCSESD) {
		t.Errorf("%s is %.5g ± %.5g, want %.5g ± %.5g (errors %.2g and %.2g)", p.Name, p.Mean, p.SD, mean, sd, p.MCSEMean, p.MCSESD)
	}
}

func advises(t *testing.T, s *results.Summary, want string) {
	t.Helper()
	if got := strings.Join(summary.Advice(s), " "); !strings.Contains(got, want) {
		t.Errorf("the advice is %q, want %q in it", got, want)
	}
}

type points struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

// line is a conjugate regression with its posterior and evidence.
type line struct {
	data                  model.Data
	mean, sd              [2]float64
	correlation, evidence float64
}

const (
	lineRows = 40
	priorSD  = 10.0
)

// lineAround returns one whose predictor has a mean: the further from 0, the more correlated are level and slope.
func lineAround(centre float64) (l line) {
	var x, y []float64
	var sx, sxx, sy, sxy float64
	for i := range lineRows {
		a := centre + float64(i)/10 - 1.95
		b := 1 + 0.5*a + math.Sin(float64(i*i))
		x, y = append(x, a), append(y, b)
		sx, sxx, sy, sxy = sx+a, sxx+a*a, sy+b, sxy+a*b
	}
	a, c := lineRows+1/(priorSD*priorSD), sxx+1/(priorSD*priorSD)
	det := a*c - sx*sx
	l.data, l.mean = model.Data{"x": x, "y": y}, [2]float64{(c*sy - sx*sxy) / det, (a*sxy - sx*sy) / det}
	l.sd, l.correlation = [2]float64{math.Sqrt(c / det), math.Sqrt(a / det)}, -sx/math.Sqrt(a*c)
	squares := (l.mean[0]*l.mean[0] + l.mean[1]*l.mean[1]) / (priorSD * priorSD)
	for i := range x {
		squares += math.Pow(y[i]-l.mean[0]-l.mean[1]*x[i], 2)
	}
	l.evidence = -lineRows*math.Log(2*math.Pi)/2 - 2*math.Log(priorSD) - math.Log(det)/2 - squares/2
	return l
}

func (l line) model(t *testing.T, options ...model.PlateOption) *model.Model {
	return localtest.Bind(t, func(c *model.Context, d points) {
		a, b := c.Sample("a", dist.Normal(0, priorSD)), c.Sample("b", dist.Normal(0, priorSD))
		row := c.Plate("row", d.X.Dim(0), options...)
		row.Observe("obs", dist.Normal(a.Add(b.Mul(row.Rows(d.X))), 1), row.Rows(d.Y))
	}, l.data)
}

// reaches compares a fit's ELBO with the best that there is. A fit ends when a window gains less than 0.005: it may lack a few of those.
func reaches(t *testing.T, f *results.Fit, best float64) {
	t.Helper()
	if gap, noise := best+float64(f.Loss), errors*float64(f.LossError)+1e-6; !(gap > -noise && gap < noise+0.02) || !f.Converged {
		t.Errorf("ELBO %.7f ± %.7f, want %.7f; settled: %v after %d steps", -f.Loss, f.LossError, best, f.Converged, f.Steps)
	}
}

// TestConjugate: guides whose families have the posterior find it, and their ELBO is the evidence.
func TestConjugate(t *testing.T) {
	for name, c := range map[string]struct {
		fit    settings.Fit
		centre float64
	}{
		"normal":         {settings.Fit{}, 0},
		"multivariate":   {settings.Fit{Guide: "multivariate"}, 2000},
		"low-rank":       {settings.Fit{Guide: "low-rank"}, 3},
		"laplace":        {settings.Fit{Guide: "laplace"}, 2000},
		"pathfinder":     {settings.Fit{Guide: "pathfinder"}, 3},
		"iaf":            {settings.Fit{Guide: "iaf", Flows: 1}, 1},
		"bnaf":           {settings.Fit{Guide: "bnaf", Hidden: 2}, 1},
		"coupling":       {settings.Fit{Guide: "coupling"}, 2000},
		"dais":           {settings.Fit{Guide: "dais"}, 0},
		"from the start": {settings.Fit{Guide: "multivariate", GuideStart: "init", Loss: "trace", Particles: 8, Steps: 5000, Clip: 100}, 1},
		"renyi":          {settings.Fit{Loss: "renyi", Alpha: 0.5, Particles: 8, Optimiser: "rmsprop", Schedule: "exponential", Steps: 20000}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := lineAround(c.centre)
			s := run(t, fitting(c.fit), l.model(t))
			expect(t, s, 0, l.mean[0], l.sd[0])
			expect(t, s, 1, l.mean[1], l.sd[1])
			reaches(t, s.Fit, l.evidence)
		})
	}
}

// TestMeanField: where the posterior has a correlation ρ the best independent guide is narrower by √(1 − ρ²), the summary tells, and importance mends what can be.
func TestMeanField(t *testing.T) {
	l := lineAround(5)
	s, narrower := run(t, fitting(settings.Fit{}), l.model(t)), math.Sqrt(1-l.correlation*l.correlation)
	reaches(t, s.Fit, l.evidence+math.Log(narrower))
	advises(t, s, "don't trust its intervals")
	l = lineAround(0.7)
	s = run(t, fitting(settings.Fit{Importance: 20}), l.model(t))
	expect(t, s, 0, l.mean[0], l.sd[0])
	advises(t, s, "resampling has corrected")
}

// TestOutside: with rows outside of the program there is no second derivative, and differences do.
func TestOutside(t *testing.T) {
	l := lineAround(3)
	for _, guide := range []string{"laplace", "multivariate"} {
		cfg := fitting(settings.Fit{Guide: guide})
		cfg.ShareRows, cfg.Reduce, cfg.Draws = plan.Yes, false, 200
		reaches(t, run(t, cfg, l.model(t)).Fit, l.evidence)
	}
}

func TestSubsampled(t *testing.T) {
	l := lineAround(0)
	s := run(t, fitting(settings.Fit{Steps: 200_000}), l.model(t, model.Subsample(7)))
	expect(t, s, 0, l.mean[0], l.sd[0])
	expect(t, s, 1, l.mean[1], l.sd[1])
	reaches(t, s.Fit, l.evidence)
	advises(t, s, "can't be estimated from subsamples")
}

// TestManyRows: where 5,000 steps read the rows once, a fit that ends by itself has read them often enough to be near the posterior. Its last window reads
// them four times, which leaves an error of half a standard deviation. One with too few steps says so.
func TestManyRows(t *testing.T) {
	const n = 50_000
	y, sum := make([]float64, n), 0.0
	for i := range y {
		y[i] = 1 + math.Sqrt2*math.Sin(float64(i*i))
		sum += y[i]
	}
	m := localtest.Bind(t, func(c *model.Context, d points) {
		row := c.Plate("row", n, model.Subsample(10))
		row.Observe("obs", dist.Normal(c.Sample("a", dist.Normal(0, priorSD)), 1), row.Rows(d.Y))
	}, model.Data{"x": y, "y": y})
	sd := 1 / math.Sqrt(n)
	if p := run(t, fitting(settings.Fit{}), m).Parameters[0]; !(math.Abs(p.Mean-sum/n) < errors*sd/2 && p.SD > sd/2 && p.SD < 2*sd) {
		t.Errorf("%.5f ± %.5f, want %.5f ± %.5f", p.Mean, p.SD, sum/n, sd)
	}
	notes := ""
	if _, err := prepared.New(fitting(settings.Fit{Steps: 200}), modeldata.Model{Model: m, Notice: func(line string) { notes += line }}); err != nil || !strings.Contains(notes, "reads 4 % of the rows") {
		t.Errorf("notices %q: %v", notes, err)
	}
}

// TestWideFlow: a flow of many coordinates is fitted at the default rate. At a rate at which it diverges, the advice is about that alone.
func TestWideFlow(t *testing.T) {
	m := localtest.Bind(t, func(c *model.Context, _ struct{}) { c.Plate("i", 90).Sample("x", dist.Normal(1, 2)) }, nil)
	cfg := fitting(settings.Fit{Guide: "iaf", Hidden: 8, Steps: 2000})
	cfg.Draws = 200
	if f := run(t, cfg, m).Fit; !(f.Loss < 9) || f.Skipped > 0 { // the evidence is 1
		t.Errorf("the loss is %.3g after %d steps were left out, want less than 0.1 a coordinate", f.Loss, f.Skipped)
	}
	cfg.LearningRate, cfg.Steps = 5, 200
	if got := summary.Advice(run(t, cfg, m)); len(got) != 1 || !strings.Contains(got[0], "has diverged") || !strings.Contains(got[0], "--learning-rate 1.") {
		t.Errorf("the advice is %q", got)
	}
}

func gamma(c *model.Context, _ struct{}) { c.Sample("x", dist.Gamma(5, 2)) }

// TestModes: the mode of Gamma(5, 2) is 2. That of its logarithm is log 2.5, with a curvature of 5.
func TestModes(t *testing.T) {
	m := localtest.Bind(t, gamma, nil)
	for f, within := range map[settings.Fit]float64{{Guide: "delta"}: 1e-6, {Guide: "delta", Optimiser: "adam"}: 1e-3} {
		if s := run(t, fitting(f), m); !(math.Abs(s.Parameters[0].Mean-2) < within) || !s.Fit.Converged {
			t.Errorf("%+v: mode %v, want 2", f, s.Parameters[0].Mean)
		}
	}
	mean := 2.5 * math.Exp(0.1)
	expect(t, run(t, fitting(settings.Fit{Guide: "laplace"}), m), 0, mean, mean*math.Sqrt(math.Expm1(0.2)))
	expect(t, run(t, fitting(settings.Fit{Guide: "laplace", Importance: 10}), m), 0, 2.5, math.Sqrt(5)/2)
	schools := localtest.Bind(t, localtest.EightSchools, localtest.SchoolsData())
	for _, guide := range []string{"delta", "laplace"} {
		advises(t, run(t, fitting(settings.Fit{Guide: guide}), schools), "--guide pathfinder")
	}
}

// TestPaths: several paths find both of two modes, and importance gives them their weights.
func TestPaths(t *testing.T) {
	m := localtest.Bind(t, func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 1))
		c.Factor("two", dist.Normal(-1.5, 0.2).LogProb(x).LogAddExp(dist.Normal(1.5, 0.2).LogProb(x).Add(math.Log(3))))
	}, nil)
	mode, variance := 1.5/1.04, 0.04/1.04
	expect(t, run(t, fitting(settings.Fit{Guide: "pathfinder", Paths: 12}), m), 0, mode/2, math.Sqrt(0.75*mode*mode+variance))
}

func TestUnsettled(t *testing.T) {
	advises(t, run(t, fitting(settings.Fit{GuideStart: "init", Steps: 100, Schedule: "constant", LearningRate: 0.01, Particles: 10}), lineAround(20).model(t)), "still decreasing after 100 steps")
}

// TestGoingOn: a fit has the same draws when it goes on from its directory, and when chains are in packs.
func TestGoingOn(t *testing.T) {
	for _, guide := range []string{"low-rank", "pathfinder", "coupling"} {
		var digests []string
		for _, more := range []int{0, 30} {
			cfg := fitting(settings.Fit{Guide: guide})
			cfg.Chains, cfg.Draws, cfg.Batch = 2, 50-more, 1+more/30
			dir := localtest.Run(t, cfg)
			r, err := local.Continue(context.Background(), dir, local.ContinueOptions{Draws: more}, localtest.Schools(t), nil)
			if err != nil {
				t.Fatal(err)
			}
			digest, err := r.Draws.(interface {
				Digest(store.Phase) (string, error)
			}).Digest(store.Sampling)
			if r.Draws.Close(); err != nil {
				t.Fatal(err)
			}
			digests = append(digests, digest)
		}
		if digests[0] != digests[1] {
			t.Errorf("%s: the draws differ", guide)
		}
	}
}

func funnel(c *model.Context, _ struct{}) {
	v := c.Sample("v", dist.Normal(0, 3))
	c.Plate("i", 3).Sample("x", dist.Normal(0, v.Div(2).Exp()))
}

// TestTransport: in the coordinates of any guide the draws are the posterior's, and in those of a flow a funnel has no neck.
func TestTransport(t *testing.T) {
	skewed := localtest.Bind(t, gamma, nil)
	for guide, c := range map[string]struct {
		m        *model.Model
		mean, sd float64
	}{"iaf": {localtest.Bind(t, funnel, nil), 0, 3}, "bnaf": {skewed, 2.5, math.Sqrt(5) / 2}, "pathfinder": {skewed, 2.5, math.Sqrt(5) / 2}} {
		fit, cfg := fitting(settings.Fit{Guide: guide}), localtest.Config(testseed.Shift(seed))
		fit.Dir, cfg.Dir = filepath.Join(t.TempDir(), "fit"), filepath.Join(t.TempDir(), "run")
		run(t, fit, c.m)
		var err error
		if cfg.Transport, err = prepared.ReadTransport(fit.Dir); err != nil {
			t.Fatal(err)
		}
		s := run(t, cfg, c.m)
		if expect(t, s, 0, c.mean, c.sd); s.Parameters[0].ESSBulk < 1000 {
			t.Errorf("%s: %.0f effective draws", guide, s.Parameters[0].ESSBulk)
		}
		r, err := local.Extend(context.Background(), cfg.Dir, 10, modeldata.Model{Model: c.m}, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Draws.Close()
		if _, err := prepared.New(cfg, localtest.Schools(t)); err == nil || !strings.Contains(err.Error(), "with other parameters") {
			t.Errorf("%s for another model: %v", guide, err)
		}
	}
}

// TestGuideSites: a covariance for the two sites that are correlated, with another between them, is all that the posterior needs.
func TestGuideSites(t *testing.T) {
	l := lineAround(3)
	s := run(t, fitting(settings.Fit{Guide: "multivariate", GuideSites: "b,a"}), localtest.Bind(t, func(c *model.Context, d points) {
		a := c.Sample("a", dist.Normal(0, priorSD))
		c.Plate("other", 2).Sample("x", dist.Normal(5, 3))
		c.Plate("row", d.X.Dim(0)).Observe("obs", dist.Normal(a.Add(c.Sample("b", dist.Normal(0, priorSD)).Mul(d.X)), 1), d.Y)
	}, l.data))
	expect(t, s, 1, 5, 3)
	expect(t, s, 3, l.mean[1], l.sd[1])
	reaches(t, s.Fit, l.evidence)
}

// TestLatentRows: each row of a subsampled plate has a positive site of its own, whose logarithm is Normal(y/2, √½) given y.
func TestLatentRows(t *testing.T) {
	y, evidence := []float64{-2, 0, 1, 3, 0.5}, 0.0
	s := run(t, fitting(settings.Fit{Steps: 300_000, LearningRate: 0.01}), localtest.Bind(t, func(c *model.Context, d points) {
		row := c.Plate("row", d.Y.Dim(0), model.Subsample(2))
		row.Observe("obs", dist.Normal(row.Sample("z", dist.LogNormal(0, 1)).Log(), 1), row.Rows(d.Y))
	}, model.Data{"x": y, "y": y}))
	for i, y := range y {
		mean := math.Exp(y/2 + 0.25)
		expect(t, s, i, mean, mean*math.Sqrt(math.Expm1(0.5)))
		evidence -= y*y/4 + math.Log(4*math.Pi)/2
	}
	reaches(t, s.Fit, evidence)
}

// TestNoFlow: a run that is to learn a flow takes none where a matrix fits.
func TestNoFlow(t *testing.T) {
	cfg, notes := localtest.Config(testseed.Shift(seed)), ""
	cfg.Transport, _ = prepared.ReadTransport(plan.Learn)
	cfg, err := local.LearnTransport(context.Background(), cfg, modeldata.Model{Model: lineAround(3).model(t), Notice: func(line string) { notes += line }})
	if err != nil || cfg.Transport.Text != nil || !strings.Contains(notes, "a mass matrix fits as well") {
		t.Errorf("a transport of %d bytes after %q: %v", len(cfg.Transport.Text), notes, err)
	}
}
