package variational

import (
	"context"
	"math"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type measured struct {
	Y tensor.Value `drey:"y,optional"`
	N int          `drey:"n"`
}

// The mean of these is 3 and their variance 5. With y ~ Normal(level + scale·z, 1) the evidence is largest at a level of 3 and a scale of 2, and then
// z ~ Normal(2(y − 3)/5, √(1/5)).
var (
	measurements     = []float64{0, 2, 4, 6, 0, 2, 4, 6}
	measuredData     = model.Data{"y": measurements, "n": len(measurements)}
	measuredEvidence = -4 * (1 + math.Log(2*math.Pi*5))
)

func factor(rows int) func(*model.Context, measured) {
	return func(c *model.Context, d measured) {
		level, scale := c.Param("level", 1, dist.Real), c.Param("scale", 1, dist.Positive)
		row := c.Plate("row", d.N, model.Subsample(min(rows, d.N)))
		row.Observe("obs", dist.Normal(level.Add(row.Sample("z", dist.Normal(0, 1)).Mul(scale)), 1), row.Rows(d.Y))
	}
}

// encoder has no parameter for any row, and takes the level from the model.
func encoder(rows int) func(*model.Context, measured) {
	return func(c *model.Context, d measured) {
		row := c.Plate("row", d.N, model.Subsample(rows))
		row.Sample("z", dist.Normal(row.Rows(d.Y).Sub(c.Param("level", 1, dist.Real)).Mul(c.Param("weight", 0, dist.Real)), c.Param("sd", 1, dist.Positive)))
	}
}

// TestParams: a fit finds the parameters that make the evidence largest, and the posterior given them.
func TestParams(t *testing.T) {
	for name, c := range map[string]struct {
		fit  settings.Fit
		rows int
	}{
		"normal":    {settings.Fit{}, 8},
		"scouted":   {settings.Fit{Guide: "multivariate", GuideStart: "pathfinder", Steps: 20_000}, 8},
		"own":       {settings.Fit{Guide: "own", Steps: 50_000, LearningRate: 0.01}, 8},
		"amortised": {settings.Fit{Guide: "own", Loss: "mean-field", Steps: 100_000, LearningRate: 0.01}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := model.FunctionOf(factor(c.rows)).WithGuide(model.FunctionOf(encoder(c.rows))).New(model.F64, "factor", measuredData)
			if err != nil {
				t.Fatal(err)
			}
			s := run(t, fitting(c.fit), m)
			// An ELBO that is 0.02 short leaves a parameter a fifth of its standard error, which is below 1.
			if level, scale := s.Parameters[0], s.Parameters[1]; !(math.Abs(level.Mean-3) < 0.2 && math.Abs(scale.Mean-2) < 0.2 && scale.SD < 1e-9) {
				t.Errorf("level %v and scale %v ± %v, want 3 and 2", level.Mean, scale.Mean, scale.SD)
			}
			expect(t, s, 2, -1.2, math.Sqrt(0.2))
			reaches(t, s.Fit, measuredEvidence)
		})
	}
}

// TestLaplaceGivenParams: at the mode x = 1 and level = 2, and given that level x has the variance 1/2.
func TestLaplaceGivenParams(t *testing.T) {
	m := localtest.Bind(t, func(c *model.Context, _ struct{}) {
		c.Observe("y", dist.Normal(c.Sample("x", dist.Normal(1, 1)).Add(c.Param("level", 1, dist.Positive)), 1), 3.0)
	}, nil)
	s := run(t, fitting(settings.Fit{Guide: "laplace"}), m)
	expect(t, s, 0, 1, math.Sqrt(0.5))
	if p := s.Parameters[1]; !(math.Abs(p.Mean-2) < 1e-5 && p.SD < 1e-9) {
		t.Errorf("level %v ± %v, want 2", p.Mean, p.SD)
	}
	reaches(t, s.Fit, -math.Log(4*math.Pi)/2)

	cfg := fitting(settings.Fit{Guide: "laplace", Params: "fixed"})
	cfg.Dir = filepath.Join(t.TempDir(), "fit")
	expect(t, run(t, cfg, m), 0, 1.5, math.Sqrt(0.5))
	r, err := local.Extend(context.Background(), cfg.Dir, 10, modeldata.Model{Model: m}, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
}

// TestPredictionsOfParams: predictions and the log likelihood take what was fitted.
func TestPredictionsOfParams(t *testing.T) {
	ctx := context.Background()
	fn := func(c *model.Context, d measured) {
		c.Plate("row", d.N).Observe("obs", dist.Normal(c.Param("level", 0, dist.Real), c.Param("scale", 1, dist.Positive)), d.Y)
	}
	fit, err := drey.Fit(ctx, fn, measuredData, drey.Guide("delta"), drey.Seed(testseed.Shift(seed)), drey.Draws(1000))
	if err != nil {
		t.Fatal(err)
	}
	same, err := fit.Predict(ctx)
	if err != nil {
		t.Fatal(err)
	}
	other, err := fit.PredictRows(ctx, model.Data{"n": 2, "y": []float64{0, 0}})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range []*drey.Posterior{same, other} {
		if got := p.Summary().Parameters[0]; !(math.Abs(got.Mean-3) < errors*math.Sqrt(5.0/1000) && math.Abs(got.SD-math.Sqrt(5)) < errors*math.Sqrt(2.5/1000)) {
			t.Errorf("%s is %v ± %v, want 3 ± √5", got.Name, got.Mean, got.SD)
		}
	}
	each, err := fit.LogLikelihood(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := each.Summary().Parameters[0].Mean, -0.9-math.Log(10*math.Pi)/2; !(math.Abs(got-want) < 1e-5) {
		t.Errorf("the first log likelihood is %v, want %v", got, want)
	}
}

// TestDiscreteGuides: the run has the guide's draws of a discrete site, which are the posterior's. A coin of 0.3 has made y = 2 ~ Normal(2·coin, 1) and
// y = 0, and a count is Poisson(3) given nothing.
func TestDiscreteGuides(t *testing.T) {
	m := guided(t, func(c *model.Context, _ struct{}) {
		row := c.Plate("row", 2)
		row.Observe("y", dist.Normal(row.Sample("coin", dist.Bernoulli(0.3)).Float().Mul(2), 1), []float64{2, 0})
		c.Sample("count", dist.Poisson(3))
	}, func(c *model.Context, _ struct{}) {
		c.Plate("row", 2).Sample("coin", dist.BernoulliLogits(c.Param("logit", []float64{0, 0}, dist.Real)))
		c.Sample("count", dist.Poisson(c.Param("rate", 1, dist.Positive)))
	})
	far := math.Exp(-2)
	for _, loss := range []string{"", "enum"} {
		s := run(t, fitting(settings.Fit{Guide: "own", Loss: loss, Steps: 100_000, LearningRate: 0.01}), m)
		for i, want := range []float64{0.3 / (0.3 + 0.7*far), 0.3 * far / (0.3*far + 0.7), 3} {
			if p := s.Parameters[i]; !(math.Abs(p.Mean-want) < errors*p.MCSEMean) {
				t.Errorf("loss %q: %s is %v on average, want %v", loss, p.Name, p.Mean, want)
			}
		}
		reaches(t, s.Fit, math.Log((0.3+0.7*far)*(0.3*far+0.7)/(2*math.Pi)))
	}
}
