package main

import (
	"math"
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat/distmv"
	"gonum.org/v1/gonum/stat/distuv"
)

// quadratureError is the allowed error of a probability: a tenth of the Monte Carlo standard error of 4,000 independent
// draws at the probability 0.01.
const quadratureError = 1.6e-4

// TestAdaptiveQuadrature compares with gonum's closed forms, for modes that are far narrower than the first grid.
func TestAdaptiveQuadrature(t *testing.T) {
	spike, bulk := distuv.StudentsT{Mu: 0.01, Sigma: 0.0005, Nu: 4}, distuv.Normal{Mu: 0.6, Sigma: 0.01}
	skewed := distuv.Gamma{Alpha: 2, Beta: 3}
	logGamma := overLogScale(func(u float64) float64 { return u + skewed.LogProb(math.Exp(u)) })
	mixture := density{-2, 2, 64, func(x float64) float64 { return math.Log(0.07*spike.Prob(x) + 0.93*bulk.Prob(x)) }}
	for name, c := range map[string]struct {
		density density
		cdf     func(float64) float64
	}{
		"mixture":   {mixture, func(x float64) float64 { return 0.07*spike.CDF(x) + 0.93*bulk.CDF(x) }},
		"log-gamma": {logGamma, func(u float64) float64 { return skewed.CDF(math.Exp(u)) }},
	} {
		if got := c.density.logIntegral(); math.Abs(got) > 2e-3 {
			t.Errorf("%s: log mass %v", name, got)
		}
		for i, q := range c.density.quantiles() {
			if got := c.cdf(q); math.Abs(got-probabilities[i]) > quadratureError {
				t.Errorf("%s: the quantile at %v has probability %v", name, probabilities[i], got)
			}
		}
	}
	if got := mixture.logOdds(0.3); math.Abs(got-math.Log(0.93/0.07)) > 4e-3 {
		t.Errorf("log odds %v", got)
	}
}

// TestMarginalLikelihoods compares each with a multivariate normal density whose covariance matrix is written out.
func TestMarginalLikelihoods(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	y, a, b, group := normals(r, months, 1), normals(r, months, 1), normals(r, months, 1), blocks(months/3, 3)
	same := func(i, j int) float64 { return below(0.5)(math.Abs(float64(i - j))) }
	for name, c := range map[string]struct {
		logLikelihood func([3]float64) float64
		covariance    func(i, j int, variance float64) float64 // without the noise
	}{
		"one way": {oneWay(y, group, 0, 5), func(i, j int, v float64) float64 { return 25 + v*same(group[i], group[j]) }},
		"two predictors": {twoPredictors([3][]float64{a, b, y}, group),
			func(i, j int, v float64) float64 { return a[i]*a[j] + b[i]*b[j] + v*same(group[i], group[j]) }},
		"random walk": {firstOrderWalk().observedWithNoise(y), func(i, j int, v float64) float64 { return 1e6 + v*float64(min(i, j)) }},
		"autoregression": {func(v [3]float64) float64 { return logAR1(y, 0.6, v[0], v[1]) },
			func(i, j int, v float64) float64 { return v * math.Pow(0.6, math.Abs(float64(i-j))) }},
	} {
		difference := func(v [3]float64) float64 {
			covariance := mat.NewSymDense(months, nil)
			for i := range months {
				for j := range i + 1 {
					covariance.SetSym(i, j, c.covariance(i, j, v[0])+v[1]*same(i, j))
				}
			}
			normal, _ := distmv.NewNormal(make([]float64, months), covariance, nil)
			return normal.LogProb(y) - c.logLikelihood(v)
		}
		if first, second := difference([3]float64{0.3, 1.2}), difference([3]float64{2, 0.4}); math.Abs(first-second) > 1e-4 {
			t.Errorf("%s: the constant is %v at one point and %v at another", name, first, second)
		}
	}
}

// TestEffects: for normal effects observed with unit noise, the scale's posterior is known up to one integral, which
// the fixed grid computes, and the first effect is a mixture of normals over it.
func TestEffects(t *testing.T) {
	y := normals(rand.New(rand.NewPCG(1, 2)), 100, 1.8)
	first, hyper := normalEffects(halfNormal(2), len(y), func(j int, u float64) float64 { return logNormal(y[j]-u, 1) }).marginals()
	exact := marginal{logDensity: func(u float64) float64 {
		variance := 1 + math.Exp(2*u)
		return halfNormal(2).logDensity(u) - (float64(len(y))*math.Log(variance)+floats.Dot(y, y)/variance)/2
	}}
	if got, want := hyper.quantiles(), exact.quantiles(probabilities); !floats.EqualApprox(got, want, 2e-4) {
		t.Errorf("quantiles of the log scale %v, want %v", got, want)
	}
	logScales := exact.quantiles(generate(2000, func(i int) float64 { return (float64(i) + 0.5) / 2000 }))
	for i, q := range first.quantiles() {
		got := 0.0
		for _, u := range logScales {
			shrunk := 1 / (1 + math.Exp(-2*u))
			got += distuv.Normal{Mu: shrunk * y[0], Sigma: math.Sqrt(shrunk)}.CDF(q) / float64(len(logScales))
		}
		if math.Abs(got-probabilities[i]) > quadratureError {
			t.Errorf("the first effect's quantile at %v has probability %v", probabilities[i], got)
		}
	}
}

// TestSeasonalModes: the seasonal data sets have a second mode, which treats the cycle as noise and is negligible.
func TestSeasonalModes(t *testing.T) {
	for seed := range uint64(3) {
		y := named(t, "rw2-seasonal").problem(101 + seed).data["y"].([]float64)
		d := walkPosterior("", secondOrderWalk(), y).marginal(0)
		if smooth, between := d.log(math.Log(2)), d.log(math.Log(6)); smooth < between+3 || d.logOdds(math.Log(6)) < 10 {
			t.Errorf("seed %d: log density %v at a scale of 2 and %v at 6, log odds %v", seed, smooth, between, d.logOdds(math.Log(6)))
		}
	}
}
