package main

import (
	"math"
	"math/rand/v2"

	"github.com/drey-sampler/drey/pkg/model"
)

// This file has ordinary models with a plateau or a narrow mode, of kinds that no other target has. They were written after
// the profiles of the search for modes had been tuned. Like the reserved targets, they run only if they are named.

var ordinaryModels = []bimodalModel{
	{"zero-inflation", zeroInflation},
	{"overdispersion", overdispersion},
	{"michaelis-menten", michaelisMenten},
	{"degrees-of-freedom", degreesOfFreedom},
	{"cure-rate", cureRate},
	{"fast-decay", fastDecay},
	{"carrying-capacity", carryingCapacity},
	{"period", unknownPeriod},
	{"emission-line", emissionLine},
	{"resonance", resonance},
}

// plateauWeight is the mass that the first seven have on their plateau, beyond split.
const plateauWeight = 0.05

// vague is the grid of a parameter with a plateau, under a normal prior with a standard deviation of 10.
var vague = density{lo: -4, hi: 50, cells: 108}

func unitUniforms(r *rand.Rand, n int) []float64 {
	return generate(n, func(int) float64 { return r.Float64() })
}

func logGamma(x float64) float64 {
	y, _ := math.Lgamma(x)
	return y
}

// countsAt returns the quantiles of a distribution of counts, and how often each count occurs among them.
func countsAt(u []float64, logMass func(n float64) float64) (counts []int, frequencies []float64) {
	counts = generate(len(u), func(i int) (n int) {
		for left := u[i] - math.Exp(logMass(0)); left > 0; left -= math.Exp(logMass(float64(n))) {
			n++
		}
		frequencies = append(frequencies, make([]float64, max(0, n+1-len(frequencies)))...)
		frequencies[n]++
		return n
	})
	return counts, frequencies
}

// ofCounts returns the simulation of independent counts, whose setting is theta. Both parameters have vague priors.
func ofCounts(u []float64, other float64, logMass func(n, theta, other float64) float64) func(float64) (model.Data, density) {
	return func(theta float64) (model.Data, density) {
		y, frequencies := countsAt(u, func(n float64) float64 { return logMass(n, theta, other) })
		return model.Data{"y": y}, marginalOf(vague, density{lo: other - 2, hi: other + 2, cells: 16}, func(theta, other float64) float64 {
			sum := logNormal(theta, 10) + logNormal(other, 10)
			for n, frequency := range frequencies {
				sum += frequency * logMass(float64(n), theta, other)
			}
			return sum
		})
	}
}

// zeroInflation has a plateau where no zero is structural.
func zeroInflation(r *rand.Rand) bimodal {
	return bimodal{
		program: `parameters { real theta; real b; }
			model {
				theta ~ normal(0, 10); b ~ normal(0, 10);
				for (n in y) {
					real counted = log_inv_logit(theta) + poisson_log_lpmf(n | b);
					target += n > 0 ? counted : log_sum_exp(counted, log1m_inv_logit(theta));
				}
			}`,
		from: 0, to: 4, split: 4.5, weight: plateauWeight,
		simulate: ofCounts(unitUniforms(r, 200), 0.4, func(n, theta, b float64) float64 {
			return math.Log(logistic(theta)*math.Exp(n*b-math.Exp(b)-logGamma(n+1)) + below(1)(n)*logistic(-theta))
		}),
	}
}

// overdispersion is a negative binomial model, with a plateau where it is a Poisson model.
func overdispersion(r *rand.Rand) bimodal {
	return bimodal{
		program: `parameters { real theta; real b; }
			model { theta ~ normal(0, 10); b ~ normal(0, 10); y ~ neg_binomial_2_log(b, exp(theta)); }`,
		from: 0, to: 4, split: 5, weight: plateauWeight,
		simulate: ofCounts(unitUniforms(r, 100), 1.4, func(n, theta, b float64) float64 {
			phi := math.Exp(theta)
			sum := n*b - logGamma(n+1) - (n+phi)*math.Log1p(math.Exp(b-theta))
			for j := range int(n) {
				sum += math.Log1p(float64(j) / phi)
			}
			return sum
		}),
	}
}

// ofCurve returns the simulation of a curve with normal noise, whose setting is theta. The other parameter is 1, and
// integrated over [0, 2]; logPrior is in those coordinates.
func ofCurve(x, noise []float64, sd float64, curve func(x, theta, other float64) float64, logPrior func(theta, other float64) float64) func(float64) (model.Data, density) {
	return func(theta float64) (model.Data, density) {
		y := generate(len(x), func(i int) float64 { return curve(x[i], theta, 1) + sd*noise[i] })
		return model.Data{"y": y, "x": x}, marginalOf(vague, density{lo: 0, hi: 2, cells: 12}, func(theta, other float64) float64 {
			sum := logPrior(theta, other)
			for i := range x {
				z := (y[i] - curve(x[i], theta, other)) / sd
				sum -= z * z / 2
			}
			return sum
		})
	}
}

// michaelisMenten has a ridge where the curve is a straight line. Its other parameter is 1 + the log of the height at 1.
func michaelisMenten(r *rand.Rand) bimodal {
	logMaximum := func(theta, other float64) float64 { return other - 1 + math.Log1p(math.Exp(theta)) }
	return bimodal{
		program: `parameters { real theta; real b; }
			model { theta ~ normal(0, 10); b ~ normal(0, 10); y ~ normal(exp(b) * x ./ (exp(theta) + x), 0.1); }`,
		from: -1.5, to: 3, split: 3.5, weight: plateauWeight,
		simulate: ofCurve(jittered(r, 30, 0, 1), normals(r, 30, 1), 0.1,
			func(x, theta, other float64) float64 {
				return math.Exp(logMaximum(theta, other)) * x / (math.Exp(theta) + x)
			},
			func(theta, other float64) float64 {
				return logNormal(theta, 10) + logNormal(logMaximum(theta, other), 10)
			}),
	}
}

// degreesOfFreedom has a plateau where Student's t distribution is normal.
func degreesOfFreedom(r *rand.Rand) bimodal {
	z, w := normals(r, 150, 1), normals(r, 150, 1)
	return bimodal{
		program: `parameters { real theta; real<lower=0> sigma; }
			model { theta ~ normal(0, 5); sigma ~ normal(0, 2); y ~ student_t(exp(theta), 0, sigma); }`,
		from: 1, to: 0, split: 4.5, weight: plateauWeight,
		simulate: func(spread float64) (model.Data, density) {
			y := generate(len(z), func(i int) float64 { return z[i] * math.Exp(spread*w[i]) })
			return model.Data{"y": y}, marginalOf(density{lo: -2, hi: 22, cells: 48}, density{lo: -2, hi: 2, cells: 12}, func(theta, u float64) float64 {
				nu, sigma := math.Exp(theta), math.Exp(u)
				sum := logNormal(theta, 5) + halfNormal(2).logDensity(u) + float64(len(y))*(logGamma((nu+1)/2)-logGamma(nu/2)-theta/2-u)
				for _, y := range y {
					sum += logStudent(y/sigma, nu)
				}
				return sum
			})
		},
	}
}

// cureRate has exponential event times that are censored at 2, and a plateau where nobody is cured.
func cureRate(r *rand.Rand) bimodal {
	u, times := unitUniforms(r, 200), generate(200, func(int) float64 { return r.ExpFloat64() })
	return bimodal{
		program: `parameters { real theta; real b; }
			model {
				theta ~ normal(0, 10); b ~ normal(0, 10); y ~ exponential(exp(b));
				target += size(y) * log_inv_logit(theta) + (200 - size(y)) * log_mix(inv_logit(theta), -2 * exp(b), 0);
			}`,
		from: -1.5, to: 4, split: 4, weight: plateauWeight,
		simulate: func(theta float64) (model.Data, density) {
			var y []float64
			total := 0.0
			for i, t := range times {
				if u[i] < logistic(theta) && t < 2 {
					y, total = append(y, t), total+t
				}
			}
			events := float64(len(y))
			return model.Data{"y": y}, marginalOf(vague, density{lo: -5, hi: 2, cells: 28}, func(theta, b float64) float64 {
				censored := logistic(theta)*math.Exp(-2*math.Exp(b)) + logistic(-theta)
				likelihood := events*(math.Log(logistic(theta))+b) - total*math.Exp(b) + (200-events)*math.Log(censored)
				return logNormal(theta, 10) + logNormal(b, 10) + likelihood
			})
		},
	}
}

// fastDecay has a plateau where a concentration has vanished before its second measurement.
func fastDecay(r *rand.Rand) bimodal {
	return bimodal{
		program: `parameters { real theta; real b; }
			model { theta ~ normal(0, 10); b ~ normal(0, 5); y ~ normal(b * exp(-exp(theta) * x), 0.1); }`,
		from: -0.5, to: 2.5, split: 3, weight: plateauWeight,
		simulate: ofCurve(generate(24, func(i int) float64 { return float64(i/3) / 2 }), normals(r, 24, 1), 0.1,
			func(x, theta, b float64) float64 { return b * math.Exp(-math.Exp(theta)*x) },
			func(theta, b float64) float64 { return logNormal(theta, 10) + logNormal(b, 5) }),
	}
}

// carryingCapacity is logistic growth on the log scale, with a plateau where it is exponential.
func carryingCapacity(r *rand.Rand) bimodal {
	return bimodal{
		program: `parameters { real theta; real b; }
			model { theta ~ normal(0, 10); b ~ normal(0, 5); y ~ normal(b * x - log1p_exp(b * x - theta), 0.2); }`,
		from: 3, to: 8, split: 8.5, weight: plateauWeight,
		simulate: ofCurve(jittered(r, 30, 0, 5), normals(r, 30, 1), 0.2,
			func(x, theta, b float64) float64 { return b*x - math.Log1p(math.Exp(b*x-theta)) },
			func(theta, b float64) float64 { return logNormal(theta, 10) + logNormal(b, 5) }),
	}
}

// ofTwoSignals returns the simulation of a regression on shape(x, theta), whose data have that shape at both first and second.
// The setting is the second's height.
func ofTwoSignals(x, noise []float64, first, second float64, grid density, shape func(x, theta float64) float64) func(float64) (model.Data, density) {
	column := func(theta float64) []float64 {
		return generate(len(x), func(i int) float64 { return shape(x[i], theta) })
	}
	logPrior := grid.log
	return func(height float64) (model.Data, density) {
		y := plus(plus(noise, 2, column(first)), height, column(second))
		grid.log = func(theta float64) float64 {
			return logPrior(theta) + linearEvidence(y, 5, column(theta))
		}
		return model.Data{"y": y, "x": x}, grid
	}
}

// unknownPeriod has a slow and a fast cycle. The fast one's mode is narrow.
func unknownPeriod(r *rand.Rand) bimodal {
	prior := func(theta float64) float64 { return logNormal(math.Log(theta)-2, 1) - math.Log(theta) }
	return bimodal{
		program: `parameters { real<lower=0> theta; real b; real<lower=0> sigma; }
			model { theta ~ lognormal(2, 1); b ~ normal(0, 5); sigma ~ normal(0, 2); y ~ normal(b * sin(2 * pi() * x / theta), sigma); }`,
		from: 3, to: 1, split: 5, weight: 0.3,
		simulate: ofTwoSignals(jittered(r, 80, 0, 12), normals(r, 80, 0.5), 12, 1.7, density{1, 20, 400, prior},
			func(x, theta float64) float64 { return math.Sin(2 * math.Pi * x / theta) }),
	}
}

// emissionLine fits one narrow line to a spectrum with two.
func emissionLine(r *rand.Rand) bimodal {
	prior := func(theta float64) float64 { return logNormal(theta, 5) }
	return bimodal{
		program: `parameters { real theta; real b; real<lower=0> sigma; }
			model { theta ~ normal(0, 5); b ~ normal(0, 5); sigma ~ normal(0, 2); y ~ normal(b * exp(-square(x - theta) / 0.08), sigma); }`,
		from: 1, to: 3, split: 2, weight: 0.6,
		simulate: ofTwoSignals(jittered(r, 150, -3, 6), normals(r, 150, 0.3), 0.3, 3.7, density{-3, 6, 90, prior},
			func(x, theta float64) float64 { return math.Exp(-(x - theta) * (x - theta) / 0.08) }),
	}
}

// resonance fits one sharp resonance to a frequency response with two.
func resonance(r *rand.Rand) bimodal {
	prior := func(theta float64) float64 { return logNormal(math.Log(theta), 2) - math.Log(theta) }
	logFrequencies := jittered(r, 150, -1, 3.5)
	frequencies := generate(len(logFrequencies), func(i int) float64 { return math.Exp(logFrequencies[i]) })
	return bimodal{
		program: `parameters { real<lower=0> theta; real b; real<lower=0> sigma; }
			model {
				theta ~ lognormal(0, 2); b ~ normal(0, 5); sigma ~ normal(0, 2);
				y ~ normal(b ./ (1 + square(5 * (x / theta - theta ./ x))), sigma);
			}`,
		from: 1, to: 3, split: 4, weight: 0.6,
		simulate: ofTwoSignals(frequencies, normals(r, 150, 0.3), 1.2, 15, density{0.4, 30, 200, prior},
			func(x, theta float64) float64 { return 1 / (1 + math.Pow(5*(x/theta-theta/x), 2)) }),
	}
}
