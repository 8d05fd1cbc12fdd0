package main

import (
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// multilevelTargets are ordinary multilevel models, which a user would not expect a warning about.
func multilevelTargets() []target {
	return ofKind(healthyLarge,
		simulated("intercepts-formula", interceptsFormula(1)),
		simulated("intercepts-formula-weak", interceptsFormula(0.4)),
		simulated("intercepts-centred", interceptsStan(1, "u ~ normal(mu, tau); y ~ normal(u[g], sigma);")),
		simulated("intercepts-non-centred", interceptsStan(0.5, "u ~ std_normal(); y ~ normal(mu + tau * u[g], sigma);")),
		simulated("crossed-formula", crossedFormula),
		simulated("nested-formula", nestedFormula),
		simulated("slopes-non-centred", randomSlopes),
		simulated("poisson-formula", poissonFormula),
		simulated("binomial-non-centred", binomialEffects),
		simulated("student-concordant", studentEffects(0.3, 0.4, 0.5, 0.5, 0.6, 0.7)),
		simulated("measurement-error", measurementError),
		simulated("factor-model", factorModel),
		simulated("means-slow-gradient", slowMeans),
	)
}

// oneWay returns the log likelihood of the variances of the random intercepts and of the noise.
func oneWay(y []float64, group []int, priorMean, priorSD float64) func([3]float64) float64 {
	means := between(y, group, [3]float64{float64(len(y) / group[len(y)-1]), 1})
	return strata(means, grandMean(y, priorMean, priorSD, means.weights), residual(y, [3]float64{0, 1}, means))
}

// defaultPriors returns the mean and scale of a formula's prior for the intercept. The scale is also that of the
// half-normal prior for a random intercept's standard deviation.
func defaultPriors(y []float64) (mean, scale float64) {
	return stat.Mean(y, nil), 2.5 * stat.PopStdDev(y, nil)
}

func interceptsFormula(tau float64) simulator {
	return func(r *rand.Rand) problem {
		group := blocks(220, 4)
		y := withEffects(r, normals(r, len(group), 1), group, tau)
		mean, scale := defaultPriors(y)
		posterior := scales{[]string{"sd_g", "sigma"}, []scalePrior{halfNormal(scale), defaultScalePrior(y)}, oneWay(y, group, mean, scale)}
		return problem{formula: "y ~ 1 + (1 | g)", data: model.Data{"y": y, "g": levels(group)}, truths: posterior.truths}
	}
}

func interceptsStan(tau float64, statements string) simulator {
	return func(r *rand.Rand) problem {
		group := blocks(250, 3)
		y := withEffects(r, normals(r, len(group), 1), group, tau)
		posterior := scales{[]string{"tau", "sigma"}, []scalePrior{halfNormal(2), halfNormal(2)}, oneWay(y, group, 0, 5)}
		return stanProblem(`parameters { real mu; real<lower=0> tau; real<lower=0> sigma; vector[250] u; }
			model { mu ~ normal(0, 5); tau ~ normal(0, 2); sigma ~ normal(0, 2); `+statements+` }`,
			model.Data{"y": y, "g": group}, posterior.truths)
	}
}

// twoFactors is the formula with random intercepts for a and b, given the strata of their differences.
func twoFactors(y []float64, a, b []int, ofA, ofB stratum) problem {
	mean, scale := defaultPriors(y)
	overall := grandMean(y, mean, scale, [3]float64{ofA.weights[0], ofB.weights[1], 1})
	posterior := scales{
		[]string{"sd_a"}, []scalePrior{halfNormal(scale), halfNormal(scale), defaultScalePrior(y)},
		strata(ofA, ofB, overall, residual(y, [3]float64{0, 0, 1}, ofA, ofB)),
	}
	return problem{formula: "y ~ 1 + (1 | a) + (1 | b)", data: model.Data{"y": y, "a": levels(a), "b": levels(b)}, truths: posterior.truths}
}

// crossedFormula has 10 items, each answered by 200 subjects.
func crossedFormula(r *rand.Rand) problem {
	a, b := cycles(200, 10), blocks(200, 10)
	y := withEffects(r, withEffects(r, normals(r, len(a), 1), a, 0.7), b, 0.7)
	return twoFactors(y, a, b, between(y, a, [3]float64{200, 0, 1}), between(y, b, [3]float64{0, 10, 1}))
}

// nestedFormula has 50 schools with 4 classes of 3 pupils.
func nestedFormula(r *rand.Rand) problem {
	a, b := blocks(50, 12), blocks(200, 3)
	y := withEffects(r, withEffects(r, normals(r, len(a), 1), a, 1), b, 0.8)
	schools, classes := between(y, a, [3]float64{12, 3, 1}), between(y, b, [3]float64{0, 3, 1})
	classes.df, classes.squares = classes.df-schools.df, classes.squares-schools.squares
	return twoFactors(y, a, b, schools, classes)
}

// randomSlopes has independent intercepts and slopes for 120 subjects, each measured at four centred times.
func randomSlopes(r *rand.Rand) problem {
	group, slopes := blocks(120, 4), normals(r, 120, 0.6)
	x := generate(len(group), func(i int) float64 { return float64(i%4) - 1.5 }) // its squares sum to 5 in each group
	y := withEffects(r, generate(len(x), func(i int) float64 { return slopes[group[i]-1]*x[i] + 0.7*r.NormFloat64() }), group, 1)
	trends := generate(len(slopes), func(j int) float64 { return floats.Dot(x[:4], y[4*j:4*j+4]) / math.Sqrt(5) })
	ofSlopes := stratum{df: float64(len(trends)), squares: floats.Dot(trends, trends), weights: [3]float64{5, 0, 1}}
	means := between(y, group, [3]float64{0, 4, 1})
	posterior := scales{
		[]string{"omega"}, []scalePrior{halfNormal(2), halfNormal(2), halfNormal(2)},
		strata(ofSlopes, means, grandMean(y, 0, 5, means.weights), residual(y, [3]float64{0, 0, 1}, ofSlopes, means)),
	}
	return stanProblem(`parameters { real mu; real<lower=0> omega; real<lower=0> tau; real<lower=0> sigma; vector[120] u; vector[120] v; }
		model {
			mu ~ normal(0, 5); omega ~ normal(0, 2); tau ~ normal(0, 2); sigma ~ normal(0, 2); u ~ std_normal(); v ~ std_normal();
			y ~ normal(mu + tau * u[g] + omega * v[g] .* x, sigma);
		}`, model.Data{"y": y, "x": x, "g": group}, posterior.truths)
}

// poissonFormula has overdispersed counts around a known rate.
func poissonFormula(r *rand.Rand) problem {
	y := generate(240, func(int) float64 { return distuv.Poisson{Lambda: math.Exp(1.5 + 0.6*r.NormFloat64()), Src: r}.Rand() })
	e := normalEffects(halfNormal(1), len(y), func(j int, u float64) float64 {
		return distuv.Poisson{Lambda: math.Exp(1.5 + u)}.LogProb(y[j])
	})
	return problem{
		formula: "y ~ 0 + offset(base) + (1 | g); family poisson; prior sd ~ HalfNormal(1)",
		data:    model.Data{"y": y, "base": generate(len(y), func(int) float64 { return 1.5 }), "g": levels(blocks(len(y), 1))},
		truths:  func() []truth { return e.truths("r_g", "sd_g", math.Exp) },
	}
}

// binomialEffects has 10 trials in each of 240 groups.
func binomialEffects(r *rand.Rand) problem {
	trials := func(u float64) distuv.Binomial { return distuv.Binomial{N: 10, P: 1 / (1 + math.Exp(1-u)), Src: r} }
	y := generate(240, func(int) int { return int(trials(r.NormFloat64()).Rand()) })
	e := normalEffects(halfNormal(2), len(y), func(j int, u float64) float64 { return trials(u).LogProb(float64(y[j])) })
	return stanProblem(`parameters { real<lower=0> tau; vector[240] z; } transformed parameters { vector[240] u = tau * z; }
		model { tau ~ normal(0, 2); z ~ std_normal(); y ~ binomial_logit(10, u - 1); }`,
		model.Data{"y": y}, func() []truth { return e.truths("u", "tau", math.Exp) })
}

// measurementError is a regression on a noisy predictor. Given its measurement w, the predictor has the mean 0.8 w and
// the variance 0.2.
func measurementError(r *rand.Rand) problem {
	x := normals(r, 250, 1)
	w := generate(len(x), func(i int) float64 { return x[i] + 0.5*r.NormFloat64() })
	y := generate(len(x), func(i int) float64 { return 0.8*x[i] + r.NormFloat64() })
	posterior := density{-4, 4, 16, func(b float64) float64 {
		errors := floats.AddScaledTo(make([]float64, len(y)), y, -0.8*b, w)
		all := strata(stratum{float64(len(y)), floats.Dot(errors, errors), [3]float64{1}, 0.2 * b * b})
		return logNormal(b, 2) + scales{nil, []scalePrior{halfNormal(2)}, all}.marginal(0).logIntegral()
	}}
	return stanProblem(`parameters { real b; real<lower=0> sigma; vector[250] x; }
		model { b ~ normal(0, 2); sigma ~ normal(0, 2); x ~ std_normal(); w ~ normal(x, 0.5); y ~ normal(b * x, sigma); }`,
		model.Data{"y": y, "w": w}, func() []truth { return posterior.truths("b") })
}

// factorModel is a confirmatory factor analysis with three correlated factors. Its loadings are positive, so its other
// optima are negligible. It has no exact answer.
func factorModel(r *rand.Rand) problem {
	const subjects = 200
	scores := withEffects(r, normals(r, 3*subjects, 0.8), cycles(3, subjects), 0.6)
	loadings := generate(12, func(int) float64 { return 0.5 + 0.5*r.Float64() })
	y := generate(12*subjects, func(i int) float64 {
		item := i / subjects
		return loadings[item]*scores[item/4*subjects+i%subjects] + 0.6*r.NormFloat64()
	})
	return stanProblem(`transformed data { matrix[200, 12] Y = to_matrix(y, 200, 12); }
		parameters { vector[12] nu; vector<lower=0>[12] lambda; vector<lower=0>[12] psi; cholesky_factor_corr[3] L; matrix[200, 3] z; }
		model {
			matrix[200, 3] eta = z * L';
			to_vector(z) ~ std_normal(); nu ~ normal(0, 5); lambda ~ normal(0, 2); psi ~ normal(0, 2); L ~ lkj_corr_cholesky(1);
			for (j in 1:12) Y[, j] ~ normal(nu[j] + lambda[j] * eta[, f[j]], psi[j]);
		}`, model.Data{"y": y, "f": blocks(3, 4)}, nil)
}

// slowMeans has 12 means with 10 observations each and a common scale, and no local parameters.
func slowMeans(r *rand.Rand) problem {
	group := cycles(10, 12)
	y := withEffects(r, normals(r, len(group), 1), group, 1)
	means := between(y, group, [3]float64{1})
	means.fixed = 10 * 2 * 2
	overall := grandMean(y, 0, 2/math.Sqrt(12), means.weights)
	posterior := scales{[]string{"sigma"}, []scalePrior{halfNormal(2)}, strata(means, overall, residual(y, means.weights, means))}
	return problem{function: func(c *model.Context, _ struct{}) {
		b, sigma := c.Plate("means", 12).Sample("b", dist.Normal(0, 2)), c.Sample("sigma", dist.HalfNormal(2))
		c.Observe("y", dist.ToEvent(dist.Expand(dist.Normal(b, sigma), 10, 12), 2), slices.Collect(slices.Chunk(y, 12)))
		seemSlow(c, sigma)
	}, truths: posterior.truths}
}
