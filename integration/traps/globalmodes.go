package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// globalModes are targets in which a location or a frequency has several modes.
func globalModes() []target {
	return ofKind(globalMode,
		simulated("sceptical-prior-minor", scepticalPrior(0.07)),
		simulated("sceptical-prior-equal", scepticalPrior(0.5)),
		simulated("sceptical-prior-narrow-minor", scepticalPrior(0.85)),
		simulated("sceptical-prior-slow-gradient", slowScepticalPrior),
		simulated("frequency", rhythm(1.96)),
		simulated("frequency-low", rhythm(0.35)),
	)
}

// symmetricModes are targets whose likelihood is unchanged by a change of signs or labels.
func symmetricModes() []target {
	return ofKind(symmetry,
		simulated("sign-table-wide", signTable(10)),
		simulated("sign-table-narrow", signTable(1)),
		simulated("sign-loadings", signLoadings),
		simulated("sign-loading-minor", signLoading),
		simulated("labels-effects", labelledEffects),
		simulated("labels-slopes", labelledSlopes),
	)
}

// shifted returns x plus a constant, so that it has the given mean.
func shifted(x []float64, mean float64) []float64 {
	x = slices.Clone(x)
	floats.AddConst(mean-stat.Mean(x, nil), x)
	return x
}

// scepticalPrior has a narrow, heavy-tailed prior on the mean of 300 effects. One mode is at 0, and one with the given
// weight is near the data.
func scepticalPrior(weight float64) simulator {
	return func(r *rand.Rand) problem {
		noise := normals(r, 300, 1.5)
		n, deviations := float64(len(noise)), squares(noise)
		posterior := func(mean float64) density {
			return density{-2, 2, 64, func(mu float64) float64 {
				all := strata(stratum{n, deviations + n*(mean-mu)*(mean-mu), [3]float64{1}, 1})
				return logStudent(mu/0.0005, 4) + scales{nil, []scalePrior{halfNormal(2)}, all}.marginal(0).logIntegral()
			}}
		}
		mean := withWeight(weight, 0.4, 0.9, func(mean float64) float64 { return posterior(mean).logOdds(0.125) })
		return stanProblem(`parameters { real mu; real<lower=0> tau; vector[300] u; }
			model { mu ~ student_t(4, 0, 0.0005); tau ~ normal(0, 2); u ~ normal(mu, tau); y ~ normal(u, 1); }`,
			model.Data{"y": shifted(noise, mean)}, func() []truth { return posterior(mean).truths("mu") })
	}
}

// slowScepticalPrior has that prior on the first of 12 means, and no local parameters. The mode at 0 has 15 %.
func slowScepticalPrior(r *rand.Rand) problem {
	posterior := func(y float64) density {
		return density{-2, 2, 64, func(b float64) float64 { return logStudent(b/0.002, 4) + logNormal(y-b, 0.1) }}
	}
	y := normals(r, 12, 1)
	y[0] = withWeight(0.85, 0.4, 0.9, func(y float64) float64 { return posterior(y).logOdds(0.125) })
	inStan := func() problem { return slowScepticalPriorInStan(y) }
	return problem{inStan: inStan, function: func(c *model.Context, _ struct{}) {
		b, others := c.Sample("b", dist.StudentT(4, 0, 0.002)), c.Plate("means", len(y)-1)
		c.Observe("first", dist.Normal(b, 0.1), y[0])
		others.Observe("y", dist.Normal(others.Sample("others", dist.Normal(0, 1)), 0.1), y[1:])
		seemSlow(c, b)
	}, truths: func() []truth { return posterior(y[0]).truths("b") }}
}

// rhythm has a sinusoid of unknown frequency in 200 subjects, each measured three times. The likelihood has a local
// optimum about every 0.13, and all but one are negligible.
func rhythm(frequency float64) simulator {
	return func(r *rand.Rand) problem {
		group := blocks(200, 3)
		t := generate(len(group), func(int) float64 { return 50 * r.Float64() })
		y := withEffects(r, generate(len(t), func(i int) float64 { return 0.8*math.Sin(frequency*t[i]) + r.NormFloat64() }), group, 1)
		posterior := density{0.02, 8.02, 200, func(w float64) float64 {
			sin := generate(len(t), func(i int) float64 { return math.Sin(w * t[i]) })
			cos := generate(len(t), func(i int) float64 { return math.Cos(w * t[i]) })
			rest := scales{nil, []scalePrior{halfNormal(2), halfNormal(2)}, twoPredictors([3][]float64{sin, cos, y}, group)}
			return logNormal(math.Log(w), 1) - math.Log(w) + rest.marginal(0).logIntegral()
		}}
		return stanProblem(`parameters { real a; real b; real<lower=0> w; real<lower=0> tau; real<lower=0> sigma; vector[200] u; }
			model {
				a ~ normal(0, 1); b ~ normal(0, 1); w ~ lognormal(0, 1); tau ~ normal(0, 2); sigma ~ normal(0, 2);
				u ~ normal(0, tau); y ~ normal(u[g] + a * sin(w * t) + b * cos(w * t), sigma);
			}`, model.Data{"y": y, "t": t, "g": group}, func() []truth { return posterior.truths("w") })
	}
}

// twoPredictors returns the log likelihood of the variances of the random intercepts and of the noise, in a regression
// of the third column on the first two with standard normal coefficients. The groups are equally large.
func twoPredictors(columns [3][]float64, group []int) func([3]float64) float64 {
	rows, groups := float64(len(group)), float64(slices.Max(group))
	means := generate(3, func(k int) []float64 { return groupMeans(columns[k], group) })
	var within, across [3][3]float64
	for i := range 3 {
		for j := range 3 {
			across[i][j] = rows / groups * floats.Dot(means[i], means[j])
			within[i][j] = floats.Dot(columns[i], columns[j]) - across[i][j]
		}
	}
	return func(v [3]float64) float64 {
		ofMeans := rows/groups*v[0] + v[1]
		gram := func(i, j int) float64 { return within[i][j]/v[1] + across[i][j]/ofMeans }
		a, b, c, p, q := 1+gram(0, 0), gram(0, 1), 1+gram(1, 1), gram(0, 2), gram(1, 2)
		determinant := a*c - b*b
		explained := (c*p*p - 2*b*p*q + a*q*q) / determinant
		return -((rows-groups)*math.Log(v[1]) + groups*math.Log(ofMeans) + math.Log(determinant) + gram(2, 2) - explained) / 2
	}
}

// signTable is a two-way table with one multiplicative interaction, whose factors b and k can both change sign. width
// is the prior scale of the main effects.
func signTable(width float64) simulator {
	return func(r *rand.Rand) problem {
		const rows, columns = 20, 24
		i, j, b, k := blocks(rows, columns), cycles(rows, columns), normals(r, rows, 0.03), normals(r, columns, 1)
		k[0] = 2.2
		y := generate(len(i), func(n int) float64 { return b[i[n]-1]*k[j[n]-1] + 0.03*r.NormFloat64() })
		return stanProblem(fmt.Sprintf(`parameters { vector[%[1]d] a; vector[%[2]d] c; vector[%[1]d] b; vector[%[2]d] k; real<lower=0> sigma; }
			model {
				a ~ normal(0, %[3]v); c ~ normal(0, %[3]v); b ~ normal(0, 0.03); k ~ std_normal(); sigma ~ normal(0, 1);
				y ~ normal(a[i] + c[j] + b[i] .* k[j], sigma);
			}`, rows, columns, width), model.Data{"y": withEffects(r, withEffects(r, y, i, 1), j, 1), "i": i, "j": j}, symmetric("k"))
	}
}

// signLoadings is a factor model whose four loadings and 200 scores can all change sign.
func signLoadings(r *rand.Rand) problem {
	group, item, scores := blocks(200, 4), cycles(200, 4), normals(r, 200, 1)
	y := generate(len(group), func(i int) float64 { return (1.1-0.1*float64(item[i]))*scores[group[i]-1] + 0.6*r.NormFloat64() })
	return stanProblem(`parameters { vector[4] lambda; real<lower=0> sigma; vector[200] z; }
		model { lambda ~ normal(0, 2); sigma ~ normal(0, 2); z ~ std_normal(); y ~ normal(lambda[item] .* z[g], sigma); }`,
		model.Data{"y": y, "g": group, "item": item}, symmetric("lambda"))
}

// signLoading has one loading, whose prior leaves about 12 % to the negative sign.
func signLoading(r *rand.Rand) problem {
	group := blocks(200, 3)
	y := withEffects(r, normals(r, len(group), 0.7), group, 1)
	means := between(y, group, [3]float64{3, 1})
	logLikelihood := strata(means, grandMean(y, 0, 0, means.weights), residual(y, [3]float64{0, 1}, means))
	posterior := density{-4, 4, 32, func(lambda float64) float64 {
		return logNormal(lambda-1, 1) + overLogScale(func(u float64) float64 {
			return halfNormal(2).logDensity(u) + logLikelihood([3]float64{lambda * lambda, math.Exp(2 * u)})
		}).logIntegral()
	}}
	return stanProblem(`parameters { real lambda; real<lower=0> sigma; vector[200] z; }
		model { lambda ~ normal(1, 1); sigma ~ normal(0, 2); z ~ std_normal(); y ~ normal(lambda * z[g], sigma); }`,
		model.Data{"y": y, "g": group}, func() []truth { return posterior.truths("lambda") })
}

// randomSign returns -1 or 1.
func randomSign(r *rand.Rand) float64 { return float64(2*r.IntN(2) - 1) }

// labelledEffects has effects from two components with exchangeable means, one of which is far below 0 and one far above.
func labelledEffects(r *rand.Rand) problem {
	y := generate(200, func(int) float64 { return 2*randomSign(r) + math.Hypot(0.8, 0.3)*r.NormFloat64() })
	return stanProblem(`parameters { vector[2] m; real<lower=0> tau; vector[200] u; }
		model {
			m ~ normal(0, 3); tau ~ normal(0, 2); y ~ normal(u, 0.3);
			for (j in 1:200) target += log_mix(0.5, normal_lpdf(u[j] | m[1], tau), normal_lpdf(u[j] | m[2], tau));
		}`, model.Data{"y": y}, symmetric("m"))
}

// labelledSlopes is a mixture of two regressions with common random intercepts. One slope is far below 0 and one far
// above.
func labelledSlopes(r *rand.Rand) problem {
	group := blocks(200, 3)
	x := normals(r, len(group), 1)
	y := withEffects(r, generate(len(x), func(i int) float64 { return 0.7*randomSign(r)*x[i] + 0.6*r.NormFloat64() }), group, 0.6)
	return stanProblem(`parameters { vector[2] b; real<lower=0> tau; vector[200] u; }
		model {
			b ~ normal(0, 2); tau ~ normal(0, 2); u ~ normal(0, tau);
			for (i in 1:600)
				target += log_mix(0.5, normal_lpdf(y[i] | u[g[i]] + b[1] * x[i], 0.6), normal_lpdf(y[i] | u[g[i]] + b[2] * x[i], 0.6));
		}`, model.Data{"y": y, "x": x, "g": group}, symmetric("b"))
}
