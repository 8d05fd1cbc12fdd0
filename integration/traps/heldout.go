package main

import (
	"math"
	"math/rand/v2"

	"gonum.org/v1/gonum/floats"

	"github.com/drey-sampler/drey/pkg/model"
)

// heldOutTargets are multimodal targets of other kinds, on which the search for modes was not tuned.
func heldOutTargets() []target {
	return ofKind(heldOut,
		simulated("held-out-change-point", changePoint),
		simulated("held-out-aliasing", aliasing),
		simulated("held-out-phase", phase),
		simulated("held-out-flip-flop", flipFlop),
		simulated("held-out-cauchy-location", cauchyLocation),
		simulated("held-out-cauchy-effect", cauchyEffect),
		simulated("held-out-wrapped-effect", wrappedEffect),
		simulated("held-out-ma-root", movingAverageRoot),
		simulated("held-out-ar-sign", autoregressionSign),
		simulated("held-out-length-scale", lengthScale),
	)
}

// curve is a nonlinear regression on t with one parameter x, unit noise, and random intercepts for 200 subjects.
type curve struct {
	declaration, statements string // of x, in Stan; the statements include the likelihood
	prior                   density
	mean                    func(x, t float64) float64
}

var threeEach = blocks(200, 3)

// simulate returns the curve at x plus intercepts and noise.
func (c curve) simulate(r *rand.Rand, x float64, t []float64) []float64 {
	return withEffects(r, generate(len(t), func(i int) float64 { return c.mean(x, t[i]) + r.NormFloat64() }), threeEach, 1)
}

func (c curve) posterior(y, t []float64) density {
	d := c.prior
	d.log = func(x float64) float64 {
		errors := generate(len(y), func(i int) float64 { return y[i] - c.mean(x, t[i]) })
		means := groupMeans(errors, threeEach)
		across := stratum{float64(len(means)), 3 * floats.Dot(means, means), [3]float64{3}, 1}
		tau := scales{nil, []scalePrior{halfNormal(2)}, strata(across)}.marginal(0)
		return c.prior.log(x) - (floats.Dot(errors, errors)-across.squares)/2 + tau.logIntegral()
	}
	return d
}

func (c curve) problem(y, t []float64) problem {
	return stanProblem("parameters { "+c.declaration+" real<lower=0> tau; vector[200] u; }\n"+
		"model { tau ~ normal(0, 2); u ~ normal(0, tau); "+c.statements+" }",
		model.Data{"y": y, "t": t, "g": threeEach}, func() []truth { return c.posterior(y, t).truths("x") })
}

// uniforms returns a time between 0 and end for each row of a curve.
func uniforms(r *rand.Rand, end float64) []float64 {
	return generate(len(threeEach), func(int) float64 { return end * r.Float64() })
}

// changePoint fits one step to data that rise at 2, fall at 4 and rise again at 6. The later step has 25 %.
func changePoint(r *rand.Rand) problem {
	c := curve{
		"real<lower=0, upper=10> x;", "y ~ normal(u[g] + inv_logit(5 * (t - x)), 1);",
		density{0, 10, 100, func(float64) float64 { return 0 }},
		func(x, t float64) float64 { return 1 / (1 + math.Exp(5*(x-t))) },
	}
	t := uniforms(r, 10)
	once := c.simulate(r, 2, t)
	withDip := func(depth float64) []float64 {
		return generate(len(t), func(i int) float64 { return once[i] - depth*(c.mean(4, t[i])-c.mean(6, t[i])) })
	}
	depth := withWeight(0.25, 0.4, 1.8, func(depth float64) float64 { return c.posterior(withDip(depth), t).logOdds(4) })
	return c.problem(withDip(depth), t)
}

// aliasing observes a cosine at whole times, at which the frequencies 2 and 2π − 2 agree. The higher one has 9 %.
func aliasing(r *rand.Rand) problem {
	c := curve{
		"real<lower=0, upper=2 * pi()> x;", "x ~ exponential(1); y ~ normal(u[g] + 0.7 * cos(x * t), 1);",
		density{0, 2 * math.Pi, 100, func(x float64) float64 { return -x }},
		func(x, t float64) float64 { return 0.7 * math.Cos(x*t) },
	}
	t := generate(len(threeEach), func(i int) float64 { return float64(i%3 + 1) })
	return c.problem(c.simulate(r, 2, t), t)
}

// phase has an unconstrained angle, with modes at 2.5 and 2.5 − 2π. The second has 27 %.
func phase(r *rand.Rand) problem {
	c := curve{
		"real x;", "x ~ normal(0, 2); y ~ normal(u[g] + cos(t - x), 1);",
		density{-12, 12, 100, func(x float64) float64 { return logNormal(x, 2) }},
		func(x, t float64) float64 { return math.Cos(t - x) },
	}
	t := uniforms(r, 2*math.Pi)
	return c.problem(c.simulate(r, 2.5, t), t)
}

// flipFlop is a one-compartment model whose log rates of absorption and elimination can be exchanged. One is far below
// 0 and one far above.
func flipFlop(r *rand.Rand) problem {
	t := uniforms(r, 6)
	y := generate(len(t), func(i int) float64 { return 10*(math.Exp(-0.3*t[i])-math.Exp(-3*t[i]))/2.7 + 0.3*r.NormFloat64() })
	return stanProblem(`parameters { vector[2] x; real<lower=0> tau; vector[200] u; }
		model {
			vector[2] k = exp(x);
			x ~ normal(0, 1.5); tau ~ normal(0, 2); u ~ normal(0, tau);
			y ~ normal(u[g] + 10 * (exp(-k[1] * t) - exp(-k[2] * t)) / (k[2] - k[1]), 0.3);
		}`, model.Data{"y": withEffects(r, y, threeEach, 0.4), "t": t, "g": threeEach}, symmetric("x"))
}

// cauchyLocation has a baseline that two laboratories measured three times each, with Cauchy errors, and disagree
// about. The intercept absorbs it in the other data, but for its prior, which leaves about 15 % to the lower mode.
func cauchyLocation(r *rand.Rand) problem {
	direct := []float64{-1.55, -1.5, -1.45, 1.45, 1.5, 1.55}
	y := shifted(withEffects(r, normals(r, len(threeEach), 1), threeEach, 1), 2.3)
	posterior := density{-6, 6, 60, func(x float64) (sum float64) {
		for _, d := range direct {
			sum += logStudent((d-x)/0.1, 1)
		}
		rest := scales{nil, []scalePrior{halfNormal(2), halfNormal(2)}, oneWay(y, threeEach, x, 2)}
		return sum + logNormal(x, 5) + rest.marginal(0).logIntegral()
	}}
	return stanProblem(`parameters { real x; real a; real<lower=0> tau; real<lower=0> sigma; vector[200] u; }
		model {
			x ~ normal(0, 5); a ~ normal(0, 2); tau ~ normal(0, 2); sigma ~ normal(0, 2); u ~ normal(0, tau);
			direct ~ cauchy(x, 0.1); y ~ normal(x + a + u[g], sigma);
		}`, model.Data{"y": y, "g": threeEach, "direct": direct}, func() []truth { return posterior.truths("x") })
}

// cauchyEffect measures each effect with a normal error, and the first also three times with Cauchy errors. Those three
// are either right or outliers.
func cauchyEffect(r *rand.Rand) problem {
	y, again := normals(r, 220, math.Hypot(1, 0.6)), []float64{3.15, 3.2, 3.25}
	y[0] = 0
	e := normalEffects(halfNormal(2), len(y), func(j int, u float64) (sum float64) {
		for _, a := range again {
			if j == 0 {
				sum += logStudent((a-u)/0.15, 1)
			}
		}
		return sum + logNormal(y[j]-u, 0.6)
	})
	return stanProblem(`parameters { real<lower=0> tau; vector[220] u; }
		model { tau ~ normal(0, 2); u ~ normal(0, tau); y ~ normal(u, 0.6); again ~ cauchy(u[1], 0.15); }`,
		model.Data{"y": y, "again": again}, func() []truth { return e.truths("u", "tau", math.Exp) })
}

// wrappedEffect has normal effects that are observed as angles. The first is nearly opposite the mean, and may have
// gone round either way.
func wrappedEffect(r *rand.Rand) problem {
	y := normals(r, 220, 0.8)
	y[0] = 3
	e := normalEffects(halfNormal(1), len(y), func(j int, u float64) float64 { return 20 * math.Cos(y[j]-u) })
	e.hyperprior.hi = 0.5 // as in the program: wider effects would leave the grid
	return stanProblem(`parameters { real<lower=0, upper=exp(0.5)> tau; vector[220] u; }
		model { tau ~ normal(0, 1); u ~ normal(0, tau); target += 20 * cos(y - u); }`,
		model.Data{"y": y}, func() []truth { return e.truths("u", "tau", math.Exp) })
}

// withScale returns the marginal density of x, given its joint log density with a half-normal scale.
func withScale(x density, logLikelihood func(x, variance float64) float64) density {
	prior := x.log
	x.log = func(x float64) float64 {
		given := func(v [3]float64) float64 { return logLikelihood(x, v[0]) }
		return prior(x) + scales{nil, []scalePrior{halfNormal(2)}, given}.marginal(0).logIntegral()
	}
	return x
}

// movingAverageRoot is an MA(1) series with latent innovations and noise. The coefficients x and 1/x fit equally well.
func movingAverageRoot(r *rand.Rand) problem {
	e := normals(r, months+1, 1)
	y := generate(months, func(t int) float64 { return e[t+1] + 0.4*e[t] + 0.3*r.NormFloat64() })
	prior := density{-12, 12, 96, func(x float64) float64 { return logNormal(x, 2) }}
	posterior := withScale(prior, func(x, variance float64) (sum float64) { // by the innovations algorithm
		p, innovation := math.Inf(1), 0.0
		for _, y := range y {
			gain := x * variance / p
			p, innovation = variance*(1+x*x)+0.09-gain*x*variance, y-gain*innovation
			sum += logNormal(innovation, math.Sqrt(p))
		}
		return sum
	})
	return stanProblem(`parameters { real x; real<lower=0> tau; vector[241] e; }
		model { x ~ normal(0, 2); tau ~ normal(0, 2); e ~ normal(0, tau); y ~ normal(e[2:241] + x * e[1:240], 0.3); }`,
		model.Data{"y": y}, func() []truth { return posterior.truths("x") })
}

// autoregressionSign is a latent AR(1) series that is observed at every other step, which hides the coefficient's sign.
// The prior leaves about 15 % to the negative one.
func autoregressionSign(r *rand.Rand) problem {
	u := r.NormFloat64()
	y := generate(120, func(int) float64 {
		u = 0.7*u + math.Sqrt(1-0.7*0.7)*r.NormFloat64()
		return u + 0.3*r.NormFloat64()
	})
	prior := density{-0.9999, 0.9999, 32, func(x float64) float64 { return logNormal(x-1, 1) }}
	posterior := withScale(prior, func(x, variance float64) float64 { return logAR1(y, x*x, variance, 0.09) })
	return stanProblem(`parameters { real<lower=-1, upper=1> x; real<lower=0> tau; vector[240] u; }
		model {
			x ~ normal(1, 1); tau ~ normal(0, 2); u[1] ~ normal(0, tau);
			u[2:240] ~ normal(x * u[1:239], tau * sqrt(1 - square(x))); y ~ normal(u[t], 0.3);
		}`, model.Data{"y": y, "t": generate(len(y), func(i int) int { return 2*i + 1 })}, func() []truth { return posterior.truths("x") })
}

// lengthScale is a Gaussian process in the frequency domain, whose log length scale is x. The data have power at the
// lowest frequencies and in a higher band, which a short length scale explains, and a long one (30 %) takes for noise.
func lengthScale(r *rand.Rand) problem {
	z, k := normals(r, 200, 1), generate(200, func(i int) float64 { return float64(i + 1) })
	data := func(band float64) []float64 {
		return generate(len(z), func(i int) float64 { return z[i] * (0.5 + 3*below(6)(k[i]) + band*below(8)(math.Abs(k[i]-60))) })
	}
	posterior := func(y []float64) density {
		return density{-7, 1, 32, func(x float64) float64 {
			signal := field{variances: generate(len(k), func(i int) float64 { return 9 * math.Exp(-math.Exp(2*x)*k[i]*k[i]) })}
			logLikelihood := signal.withContrasts(y)
			given := func(v [3]float64) float64 { return logLikelihood([3]float64{1, v[0]}) }
			return logNormal(x+3, 1) + scales{nil, []scalePrior{halfNormal(2)}, given}.marginal(0).logIntegral()
		}}
	}
	y := data(withWeight(0.7, 0.3, 6, func(band float64) float64 { return -posterior(data(band)).logOdds(-3) }))
	return stanProblem(`parameters { real x; real<lower=0> sigma; vector[200] z; }
		model { x ~ normal(-3, 1); sigma ~ normal(0, 2); z ~ std_normal(); y ~ normal(3 * exp(-exp(2 * x) * square(k) / 2) .* z, sigma); }`,
		model.Data{"y": y, "k": k}, func() []truth { return posterior(y).truths("x") })
}
