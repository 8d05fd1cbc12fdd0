package main

import (
	"fmt"
	"math"
	"math/rand/v2"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// reportedTargets are those on which a released drey was silently wrong, because of a detail that has no bearing on the
// posterior. The detail is in the model, or in the target's routes. No run of theirs may be silently wrong.
func reportedTargets() []target {
	return ofKind(reported,
		simulated("within-between", withinBetween),
		simulated("robust-regression", robustRegression),
		target{name: "surrogate-wrong-mode", simulate: largeMixture, routes: "mixed,short"},
		simulated("tail-check-skipped", wideAmongMany),
		target{name: "smooth-minor-mode", simulate: seasonalSmooth, routes: "default,chains-16"},
		simulated("narrow-length-scale", narrowLengthScale),
		simulated("occupancy-plateau", occupancyPlateau),
		simulated("three-clusters", threeClusters),
		simulated("spectral-peak", spectralPeak),
		spike("spike-at-the-centre", 2, 0.9, 0, 0.001),
		withNuisance("spike-and-slab", "target += log_mix(0.5, normal_lpdf(x | 0, 0.001), normal_lpdf(x | 0, 1));", func(x float64) float64 {
			return math.Log(math.Exp(logNormal(x, 0.001)) + math.Exp(logNormal(x, 1)))
		}),
		simulated("rare-cell", rareCell(300_000, [2]float64{1, 1}, "interaction")),
		simulated("rare-reference-cell", rareCell(40_000, [2]float64{0, 0}, "intercept")),
	)
}

// withinBetween has a predictor whose slope is 1 between groups and 0 within them, beside correlated random slopes.
// Seven variance parameters are too many for quadrature, so its truth is only that all the mass is in the mode near 0.
func withinBetween(r *rand.Rand) problem {
	group := blocks(100, 4)
	var x, a, b, y []float64
	for range 100 {
		level, u := 20*r.NormFloat64(), 0.5*r.NormFloat64()
		slopeA, slopeB := 0.5+0.3*r.NormFloat64(), 0.3*r.NormFloat64()
		for i := range 4 {
			ai, bi := float64(i%2)-0.5, float64(i/2)-0.5
			a, b = append(a, ai), append(b, bi)
			x = append(x, level+4*r.NormFloat64())
			y = append(y, level+u+slopeA*ai+slopeB*bi+r.NormFloat64())
		}
	}
	return problem{
		formula: "y ~ x + a + b + (1 + a + b | g)",
		data:    model.Data{"y": y, "x": x, "a": a, "b": b, "g": levels(group)},
		inStan:  func() problem { return withinBetweenInStan(y, x, a, b, group) },
		truths: func() []truth {
			const reach = 0.15 // ten posterior standard deviations
			return surelyNear("x", slopeOfContrasts(y, x).quantiles()[len(probabilities)/2], reach)()
		},
	}
}

// slopeOfContrasts is the marginal posterior of withinBetween's slope under Jeffreys priors. Of the four contrasts of a
// group's residuals, three have a free mean and covariance, and the last is noise. The model's own priors change the
// log odds of the modes by a few units, of more than 100.
func slopeOfContrasts(y, x []float64) density {
	groups := len(y) / 4
	design := mat.NewDense(4, 4, []float64{1, -1, -1, 1, 1, 1, -1, -1, 1, -1, 1, -1, 1, 1, 1, 1})
	return density{-1, 2, 60, func(slope float64) float64 {
		var contrasts mat.Dense
		var covariance mat.SymDense
		contrasts.Mul(mat.NewDense(groups, 4, floats.AddScaledTo(make([]float64, len(y)), y, -slope, x)), design)
		stat.CovarianceMatrix(&covariance, contrasts.Slice(0, groups, 0, 3), nil)
		noise := mat.Col(nil, 3, &contrasts)
		return -(float64(groups-1)*math.Log(mat.Det(&covariance)) + float64(groups)*math.Log(floats.Dot(noise, noise))) / 2
	}}
}

// robustRegression is a Student t regression in which three of 103 predictors are ten times too large. The flat line
// through them is a negligible mode.
func robustRegression(r *rand.Rand) problem {
	x := generate(100, func(int) float64 { return 10 + 2*r.NormFloat64() })
	y := generate(len(x), func(i int) float64 { return 10 + 2*x[i] + r.NormFloat64() })
	centreX, centreY := stat.Mean(x, nil), stat.Mean(y, nil)
	x, y = append(x, 100, 101, 102), append(y, 30, 31, 32)
	return problem{
		formula: "y ~ x; family student",
		data:    model.Data{"y": y, "x": x},
		inStan:  func() problem { return robustRegressionInStan(y, x) },
		truths:  func() []truth { return studentSlope(y, x, centreY, centreX).truths("x") },
	}
}

// studentSlope is the marginal posterior of the slope of y ~ x with Student t noise and the default priors. The
// trapezoidal rule integrates over the line's distance from the given centre, log ν, and log s with s = σ√ν. In these
// coordinates the sum over the rows does not depend on ν. The step is about one posterior standard deviation.
func studentSlope(y, x []float64, centreY, centreX float64) density {
	const step, points = 0.12, 50
	mean, scale := defaultPriors(y)
	meanX, sdX := stat.PopMeanStdDev(x, nil)
	sigma := defaultScalePrior(y)
	s := generate(points, func(i int) float64 { return math.Exp(step*float64(i) - 1.5) })
	nu := generate(points, func(k int) float64 { return math.Exp(step*float64(k) - 1) })
	constants := generate(points*points, func(n int) float64 {
		s, nu := s[n/points], nu[n%points]
		above, _ := math.Lgamma((nu + 1) / 2)
		under, _ := math.Lgamma(nu / 2)
		priors := sigma.logDensity(math.Log(s/math.Sqrt(nu))) + gamma(2, 0.1).logDensity(math.Log(nu))
		return priors + float64(len(y))*(above-under-math.Log(s))
	})
	return density{-0.5, 3, 35, func(slope float64) float64 {
		var terms []float64
		peak := math.Inf(-1)
		for h := -10; h <= 10; h++ {
			intercept := centreY + step*float64(h) - slope*centreX
			prior := logNormal(slope, scale/sdX) + logNormal(intercept+slope*meanX-mean, scale)
			for i, s := range s {
				product := 1.0 // it overflows only where the density is negligible
				for row := range y {
					z := (y[row] - intercept - slope*x[row]) / s
					product *= 1 + z*z
				}
				sum := math.Log(product)
				for k, nu := range nu {
					if term := prior + constants[i*points+k] - (nu+1)/2*sum; term > peak-negligible {
						terms = append(terms, term)
						peak = max(peak, term)
					}
				}
			}
		}
		return floats.LogSumExp(terms)
	}}
}

// largeMixture has 110,000 rows of 0.3 N(5, 1) + 0.7 N(1, 1). The weights are known, so the mode with the means
// exchanged is lower by tens of thousands in log density.
func largeMixture(r *rand.Rand) problem {
	y := generate(110_000, func(int) float64 { return 1 + 4*below(0.3)(r.Float64()) + r.NormFloat64() })
	p := stanProblem(`parameters { real a; real b; }
		model {
			a ~ normal(0, 5); b ~ normal(0, 5);
			for (n in 1:110000) target += log_mix(0.3, normal_lpdf(y[n] | a, 1), normal_lpdf(y[n] | b, 1));
		}`, model.Data{"y": y}, func() []truth {
		a := firstMixtureMean(y)
		return quantileTruths("a", generate(len(probabilities), func(k int) float64 { return a.Quantile(probabilities[k]) }))
	})
	type columns struct {
		Y tensor.Value `drey:"y"`
	}
	p.table = &part{model.FunctionOf(func(c *model.Context, d columns) {
		first := dist.Normal(c.Sample("a", dist.Normal(0, 5)), 1).LogProb(d.Y).Add(math.Log(0.3))
		second := dist.Normal(c.Sample("b", dist.Normal(0, 5)), 1).LogProb(d.Y).Add(math.Log(0.7))
		c.Plate("row", d.Y.Dim(0)).Factor("y", first.LogAddExp(second))
	}), p.data}
	return p
}

// firstMixtureMean returns the normal approximation to largeMixture's a, by Newton's method. Its error is of the order
// of 1/√rows standard deviations, a fifth of the Monte Carlo error of 4,000 independent draws.
func firstMixtureMean(y []float64) distuv.Normal {
	a, b, variance := 5.0, 1.0, 0.0
	for range 3 {
		scoreA, scoreB := -a/25, -b/25
		aa, ab, bb := 1.0/25, 0.0, 1.0/25 // the observed information
		for _, y := range y {
			da, db := y-a, y-b
			w := 1 / (1 + 0.7/0.3*math.Exp((da*da-db*db)/2))
			scoreA += w * da
			scoreB += (1 - w) * db
			aa += w - w*(1-w)*da*da
			ab += w * (1 - w) * da * db
			bb += 1 - w - w*(1-w)*db*db
		}
		determinant := aa*bb - ab*ab
		a += (bb*scoreA - ab*scoreB) / determinant
		b += (aa*scoreB - ab*scoreA) / determinant
		variance = bb / determinant
	}
	return distuv.Normal{Mu: a, Sigma: math.Sqrt(variance)}
}

// wideAmongMany has a parameter with 5 % of its mass in a wide component, and 100 unrelated parameters.
func wideAmongMany(r *rand.Rand) problem {
	y := normals(r, 101, 1)
	x := marginal{logDensity: func(x float64) float64 {
		return math.Log(0.05*math.Exp(logNormal(x-y[0], 1000)) + 0.95*math.Exp(logNormal(x-y[0], 1)))
	}}
	return stanProblem(`parameters { real x; vector[100] z; }
		model { target += log_mix(0.05, normal_lpdf(x | y[1], 1000), normal_lpdf(x | y[1], 1)); z ~ normal(y[2:], 1); }`,
		model.Data{"y": y}, func() []truth { return quantileTruths("x", x.quantiles(probabilities)) })
}

// seasonalSmooth is a large smooth through monthly data with a yearly cycle. The mode that takes the cycle for noise is
// negligible.
func seasonalSmooth(r *rand.Rand) problem {
	t := generate(months, func(i int) float64 { return float64(i) })
	y := generate(months, func(i int) float64 { return math.Sin(t[i]/40) + 0.6*math.Sin(2*math.Pi*t[i]/12) + 0.2*r.NormFloat64() })
	return problem{
		formula: fmt.Sprintf("y ~ s(t, k = %d)", splineSize),
		data:    model.Data{"y": y, "t": t},
		inStan:  func() problem { return smoothInStan(y, t) },
		truths: func() []truth {
			_, scale := defaultPriors(y)
			wiggles := scalePrior{logDensity: func(u float64) float64 { return u + logStudent(math.Exp(u)/scale, 4) }}
			noise, logLikelihood := defaultScalePrior(y), splineLikelihood(y, t)
			sigma := density{-3, 1, 32, func(u float64) float64 {
				return noise.logDensity(u) + density{-6, 10, 32, func(v float64) float64 {
					return wiggles.logDensity(v) + logLikelihood([3]float64{math.Exp(2 * v), math.Exp(2 * u)})
				}}.logIntegral()
			}}
			return sigma.truthsOf("sigma", math.Exp)
		},
	}
}
