package model_test

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The models of docs/gallery/numpyro-examples.md, as they stand there.

type States struct {
	Marriage, Age, Divorce tensor.Value `drey:",standardise"`
}

func Divorce(c *model.Context, d States) {
	a := c.Sample("a", dist.Normal(0, 0.2))
	bMarriage := c.Sample("b_marriage", dist.Normal(0, 0.5))
	bAge := c.Sample("b_age", dist.Normal(0, 0.5))
	sigma := c.Sample("sigma", dist.Exponential(1))
	mean := tensor.Add(a, bMarriage.Mul(d.Marriage), bAge.Mul(d.Age))
	c.Observe("divorce", dist.Normal(mean, sigma), d.Divorce)
}

type Passengers struct {
	Pclass, Title, Sex model.Groups
	Age                model.Partial
	Survived           tensor.Value
}

func Titanic(c *model.Context, d Passengers) {
	a := c.Sample("a", dist.Normal(0, 1))
	bAge := c.Sample("b_age", dist.Normal(0, 1))
	pclass := c.SampleBy("b_pclass", dist.Normal(0, 1), d.Pclass)
	title := c.SampleBy("b_title", dist.Normal(0, 1), d.Title)
	sex := c.SampleBy("b_sex", dist.Normal(0, 1), d.Sex)
	mean := c.SampleBy("mean", dist.Normal(0, 1), d.Title)
	sd := c.SampleBy("sd", dist.HalfNormal(1), d.Title)
	age := c.Impute("age", dist.Normal(mean, sd), d.Age)
	logits := tensor.Add(a, pclass, title, sex, bAge.Mul(age))
	c.Observe("survived", dist.BernoulliLogits(logits), d.Survived)
}

type Visits struct {
	Patient    model.Groups
	Weeks, FVC tensor.Value
}

func Decline(c *model.Context, d Visits) {
	meanA := c.Sample("mean_a", dist.Normal(0, 500))
	sdA := c.Sample("sd_a", dist.HalfNormal(100))
	meanB := c.Sample("mean_b", dist.Normal(0, 3))
	sdB := c.Sample("sd_b", dist.HalfNormal(3))
	sigma := c.Sample("sigma", dist.HalfNormal(100))
	a := c.SampleBy("a", dist.Normal(meanA, sdA), d.Patient)
	b := c.SampleBy("b", dist.Normal(meanB, sdB), d.Patient)
	c.Observe("fvc", dist.Normal(a.Add(b.Mul(d.Weeks)), sigma), d.FVC)
}

type Admissions struct {
	Dept                      model.Groups
	Male, Applications, Admit tensor.Value
}

func Admitted(c *model.Context, d Admissions) {
	mean := c.Sample("mean", dist.Normal(0, []float64{4, 1}))
	sigma := c.Sample("sigma", dist.HalfNormal([]float64{1, 1}))
	L := c.Sample("L", dist.LKJCholesky(2, 2))
	z := c.SampleBy("z", dist.ToEvent(dist.Normal([]float64{0, 0}, 1), 1), d.Dept)
	v := z.MatMul(sigma.ExpandDims(1).Mul(L).SwapAxes(0, 1)).Add(mean)
	logits := v.Take(0, 1).Add(v.Take(1, 1).Mul(d.Male))
	c.Observe("admit", dist.BinomialLogits(d.Applications, logits), d.Admit)
}

type Players struct{ AtBats, Hits tensor.Value }

func Batting(c *model.Context, d Players) {
	m := c.Sample("m", dist.Uniform(0, 1))
	kappa := c.Sample("kappa", dist.Pareto(1, 1.5))
	player := c.Plate("player", d.AtBats.Dim(0))
	phi := player.Sample("phi", dist.Beta(m.Mul(kappa), tensor.Sub(1, m).Mul(kappa)))
	player.Observe("hits", dist.Binomial(d.AtBats, phi), d.Hits)
}

type Predictors struct{ X, Y tensor.Value }

func Horseshoe(c *model.Context, d Predictors) {
	tau := c.Sample("tau", dist.HalfCauchy(1))
	predictor := c.Plate("predictor", d.X.Dim(1))
	local := predictor.Sample("local", dist.HalfCauchy(1))
	z := predictor.Sample("z", dist.Normal(0, 1))
	beta := c.Deterministic("beta", tensor.Mul(tau, local, z))
	precision := c.Sample("precision", dist.Gamma(3, 1))
	c.Observe("y", dist.Normal(d.X.Dot(beta), precision.Rsqrt()), d.Y)
}

type Trips struct{ X, Fish tensor.Value }

func Fishing(c *model.Context, d Trips) {
	predictor := c.Plate("predictor", d.X.Dim(1))
	b1 := predictor.Sample("b1", dist.Normal(0, 1))
	b2 := predictor.Sample("b2", dist.Normal(0, 1))
	gate, rate := d.X.Dot(b1).Sigmoid(), d.X.Dot(b2).Exp()
	c.Observe("fish", dist.ZeroInflatedPoisson(gate, rate), d.Fish)
}

type Points struct{ X, Y tensor.Value }

func Curve(c *model.Context, d Points) {
	variance := c.Sample("variance", dist.LogNormal(0, 10))
	length := c.Sample("length", dist.LogNormal(0, 10))
	noise := c.Sample("noise", dist.LogNormal(0, 10))
	distance := d.X.ExpandDims(1).Sub(d.X).Div(length)
	kernel := variance.Mul(distance.Square().Mul(-0.5).Exp())
	nugget := noise.Add(1e-6).Mul(tensor.Eye(d.X.Dim(0)))
	c.Observe("y", dist.MultivariateNormal(0, kernel.Add(nugget)), d.Y)
}

type Answers struct {
	Sugar tensor.Value
	Taste model.Groups `drey:",levels=bad|fair|good"`
}

func Taste(c *model.Context, d Answers) {
	b := c.Sample("b", dist.Normal(0, 5))
	shares := dist.Dirichlet([]float64{1, 1, 1})
	prior := dist.Transformed(shares, dist.SimplexToOrderedTransform(0))
	cutpoints := c.Sample("cutpoints", prior)
	c.Observe("taste", dist.OrderedLogistic(b.Mul(d.Sugar), cutpoints), d.Taste)
}

type Measured struct{ High, X tensor.Value }

func Truncated(c *model.Context, d Measured) {
	loc := c.Sample("loc", dist.Normal(0, 1))
	scale := c.Sample("scale", dist.LogNormal(0, 1))
	c.Observe("x", dist.Truncated(dist.Normal(loc, scale), nil, d.High), d.X)
}

type Patients struct{ Drug, Alive, Time tensor.Value }

func Survival(c *model.Context, d Patients) {
	a := c.Sample("a", dist.Normal(0, 2))
	b := c.Sample("b", dist.Normal(0, 1))
	shape := c.Sample("shape", dist.HalfNormal(2))
	life := dist.Weibull(a.Add(b.Mul(d.Drug)).Exp(), shape)
	c.Observe("time", dist.RightCensored(life, d.Alive), d.Time)
}

type Returns struct{ R tensor.Value }

func Volatility(c *model.Context, d Returns) {
	step := c.Sample("step", dist.Exponential(50))
	s := c.Sample("s", dist.GaussianRandomWalk(step, d.R.Dim(0)))
	nu := c.Sample("nu", dist.Exponential(0.1))
	c.Observe("r", dist.StudentT(nu, 0, s.Exp()), d.R)
}

// numpyroPair is a model of NumPyro with small data, values of its latent sites, and the sum of all log densities, without Jacobians. testdata/pairs.py
// computes them.
type numpyroPair struct {
	Data       model.Data
	Values     map[string]any
	LogDensity float64 `json:"log_density"`
}

// TestNumPyroPairs: the models of the page have the densities that NumPyro finds for those beside them.
func TestNumPyroPairs(t *testing.T) {
	text, err := os.ReadFile("testdata/pairs.json")
	if err != nil {
		t.Fatal(err)
	}
	var pairs map[string]numpyroPair
	if err := json.Unmarshal(text, &pairs); err != nil {
		t.Fatal(err)
	}
	samePair(t, pairs, "divorce", Divorce)
	samePair(t, pairs, "titanic", Titanic)
	samePair(t, pairs, "decline", Decline)
	samePair(t, pairs, "admissions", Admitted)
	samePair(t, pairs, "batting", Batting)
	samePair(t, pairs, "horseshoe", Horseshoe)
	samePair(t, pairs, "fishing", Fishing)
	samePair(t, pairs, "curve", Curve)
	samePair(t, pairs, "taste", Taste)
	samePair(t, pairs, "truncated", Truncated)
	samePair(t, pairs, "survival", Survival)
	samePair(t, pairs, "volatility", Volatility)
	if len(pairs) > 0 {
		t.Errorf("%d pairs without a model in Go", len(pairs))
	}
}

func samePair[D any](t *testing.T, pairs map[string]numpyroPair, name string, fn func(*model.Context, D)) {
	t.Run(name, func(t *testing.T) {
		p := pairs[name]
		delete(pairs, name)
		m, b := compile(t, fn, p.Data)
		var values []*tensor.Array
		for _, s := range b.Manifest.Sites {
			if s.Kind == model.Latent {
				values = append(values, tensor.ArrayOf(tensor.F64, s.Shape, numbersIn(p.Values[s.Name])))
				delete(p.Values, s.Name)
			}
		}
		if len(p.Values) > 0 {
			t.Errorf("sites that Go's model lacks: %v", p.Values)
		}
		sum := 0.0
		for _, site := range run(t, m, b.SiteLogDensity, run(t, m, b.Unconstrain, values)) {
			for _, x := range site.Float64s() {
				sum += x
			}
		}
		if !near(sum, p.LogDensity, 1e-11) { // rounding, also that of values on their way to unconstrained numbers and back
			t.Errorf("log density %.17g, NumPyro has %.17g", sum, p.LogDensity)
		}
	})
}

// numbersIn returns the numbers in nested slices as JSON has them.
func numbersIn(x any) []float64 {
	rows, ok := x.([]any)
	if !ok {
		return []float64{x.(float64)}
	}
	var out []float64
	for _, row := range rows {
		out = append(out, numbersIn(row)...)
	}
	return out
}
