package model_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

func softplus(u float64) float64 { return math.Max(u, 0) + math.Log1p(math.Exp(-math.Abs(u))) }

func logBeta(a, b float64) float64 {
	x, _ := math.Lgamma(a)
	y, _ := math.Lgamma(b)
	z, _ := math.Lgamma(a + b)
	return x + y - z
}

// TestDensitiesWhereValuesRound checks log densities and their slopes where the float of a latent value is 0 or 1, or near:
// want is the log density by log x = -softplus(-u) and log(1-x) = -softplus(u), or by log x = u, Jacobian included.
func TestDensitiesWhereValuesRound(t *testing.T) {
	beta := func(a, b float64) func(u float64) float64 {
		return func(u float64) float64 { return -a*softplus(-u) - b*softplus(u) - logBeta(a, b) }
	}
	plus := func(f, g func(u float64) float64) func(u float64) float64 {
		return func(u float64) float64 { return f(u) + g(u) }
	}
	unit := func(likelihood func(c *model.Context, p tensor.Value)) func(*model.Context, struct{}) {
		return func(c *model.Context, _ struct{}) { likelihood(c, c.Sample("p", dist.Beta(0.05, 0.1))) }
	}
	prior := beta(0.05, 0.1)
	for _, c := range []struct {
		name  string
		until float64
		fn    func(*model.Context, struct{})
		want  func(u float64) float64
	}{
		{"Beta", 2000, unit(func(*model.Context, tensor.Value) {}), prior},
		{"Bernoulli", 2000, unit(func(c *model.Context, p tensor.Value) { c.Observe("y", dist.Bernoulli(p), []int{1, 0, 1}) }),
			plus(prior, func(u float64) float64 { return -2*softplus(-u) - softplus(u) })},
		{"Binomial", 2000, unit(func(c *model.Context, p tensor.Value) { c.Observe("y", dist.Binomial(5, p), 5) }),
			plus(prior, func(u float64) float64 { return -5 * softplus(-u) })},
		{"Categorical", 2000, unit(func(c *model.Context, p tensor.Value) {
			c.Observe("y", dist.Categorical(tensor.Stack(0, p, p.Neg().Add(1.0))), []int{0, 1, 1})
		}), plus(prior, func(u float64) float64 { return -softplus(-u) - 2*softplus(u) })},
		{"formulas", 2000, unit(func(c *model.Context, p tensor.Value) {
			both := tensor.Stack(0, p, tensor.Lift(1.0).Sub(p))
			c.Factor("f", both.Log().Sum().Add(p.Mul(0.5).Log()).Sub(both.At(1).Neg().Log1p()))
		}), plus(prior, func(u float64) float64 { return -softplus(u) - softplus(-u) - math.Ln2 })},
		{"sigmoid", 2000, func(c *model.Context, _ struct{}) {
			p := c.Sample("u", dist.Laplace(0, 1)).Sigmoid()
			c.Observe("y", dist.Bernoulli(p), 0)
		}, func(u float64) float64 { return -math.Abs(u) - math.Ln2 - softplus(u) }},
		{"Dirichlet", 700, func(c *model.Context, _ struct{}) {
			w := c.Sample("w", dist.Dirichlet([]float64{0.05, 0.1}))
			c.Observe("y", dist.Categorical(w), []int{0, 1})
			c.Observe("z", dist.Bernoulli(w.At(0)), 0)
		}, plus(prior, func(u float64) float64 { return -softplus(-u) - 2*softplus(u) })},
		{"Gamma", 40, func(c *model.Context, _ struct{}) { c.Sample("x", dist.Gamma(0.001, 1)) },
			func(u float64) float64 { g, _ := math.Lgamma(0.001); return 0.001*u - math.Exp(u) - g }},
	} {
		m, b := compile(t, c.fn, nil)
		for _, u := range []float64{-2000, -700, -40, -3, 0.5, 3, 40, 600, 2000} {
			if u > c.until {
				continue
			}
			out := run(t, m, b.LogDensity, []*tensor.Array{f64s(u)})
			if got, want := out[0].Float64s()[0], c.want(u); !near(got, want, 1e-12) {
				t.Errorf("%s: log density %v at %v, want %v", c.name, got, u, want)
			}
			const h = 1e-4
			slope := (c.want(u+h) - c.want(u-h)) / (2 * h)
			if got := out[1].Float64s()[0]; !near(got, slope, 1e-7) {
				t.Errorf("%s: slope %v at %v, want %v", c.name, got, u, slope)
			}
		}
	}
}

// TestMassNearOne takes posterior means by the trapezoidal rule on unconstrained space, which is exact to 1e-8 for steps of 1
// (sigmoid's poles are π off the line). Most of the mass lies where the float of p is 1.
func TestMassNearOne(t *testing.T) {
	for _, c := range []struct {
		name       string
		fn         func(*model.Context, struct{})
		from, to   float64 // beyond which less than 1e-9 of the mass lies
		mean, mass float64
	}{
		{"prior", func(c *model.Context, _ struct{}) { c.Sample("p", dist.Beta(0.05, 0.05)) }, -500, 500, 0.5, 1},
		{"all successes", func(c *model.Context, _ struct{}) { // Beta(10.01, 0.01)
			c.Observe("y", dist.Binomial(10, c.Sample("p", dist.Beta(0.01, 0.01))), 10)
		}, -10, 2500, 10.01 / 10.02, math.Exp(logBeta(10.01, 0.01) - logBeta(0.01, 0.01))},
	} {
		_, b := compile(t, c.fn, nil)
		p, err := eval.Compile(b.LogDensity)
		if err != nil {
			t.Fatal(err)
		}
		mass, mean := 0.0, 0.0
		for u := c.from; u <= c.to; u++ {
			out, err := p.Run([]*tensor.Array{f64s(u)})
			if err != nil {
				t.Fatal(err)
			}
			w := math.Exp(out[0].Float64s()[0])
			mass += w
			mean += w / (1 + math.Exp(-u))
		}
		if mean /= mass; !near(mass, c.mass, 1e-7) || !near(mean, c.mean, 1e-7) {
			t.Errorf("%s: mean %v and mass %v, want %v and %v", c.name, mean, mass, c.mean, c.mass)
		}
	}
}

// TestComplementaryLogLog: the probability that something happens at the rate exp(u) keeps its digits at both ends, however a model writes it.
func TestComplementaryLogLog(t *testing.T) {
	for name, happens := range map[string]func(rate tensor.Value) tensor.Value{
		"1 - exp":   func(rate tensor.Value) tensor.Value { return tensor.Sub(1, rate.Neg().Exp()) },
		"-exp + 1":  func(rate tensor.Value) tensor.Value { return rate.Neg().Exp().Neg().Add(1) },
		"its expm1": func(rate tensor.Value) tensor.Value { return rate.Neg().Expm1().Neg() },
	} {
		m, b := compile(t, func(c *model.Context, _ struct{}) {
			c.Observe("y", dist.Bernoulli(happens(c.Sample("u", dist.Normal(0, 1)).Exp())), []int{0, 1})
		}, nil)
		for _, u := range []float64{-600, -40, -25, 0.5, 3.4, 6} {
			rate := math.Exp(u)
			want, slope := normal(u, 0, 1)-rate+math.Log(-math.Expm1(-rate)), -u-rate+rate/math.Expm1(rate)
			out := run(t, m, b.LogDensity, []*tensor.Array{f64s(u)})
			if got := out[0].Float64s()[0]; !near(got, want, 1e-12) {
				t.Errorf("%s: log density %v at %v, want %v", name, got, u, want)
			}
			if got := out[1].Float64s()[0]; !near(got, slope, 1e-9) {
				t.Errorf("%s: slope %v at %v, want %v", name, got, u, slope)
			}
		}
	}
}
