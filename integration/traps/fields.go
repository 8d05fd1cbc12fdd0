package main

import (
	"math"
	"math/rand/v2"
	"sync"

	"gonum.org/v1/gonum/floats"

	"github.com/drey-sampler/drey/pkg/model"
)

// fieldTargets are ordinary time-series and spatial models.
func fieldTargets() []target {
	targets := ofKind(healthyLarge,
		simulated("rw1-formula", func(r *rand.Rand) problem { return walkProblem("rw1(month)", firstOrderWalk, localLevel(r)) }),
		simulated("rw2-formula", func(r *rand.Rand) problem {
			return walkProblem("rw2(month)", secondOrderWalk, seasonal(normals(r, months, 0.3), 0))
		}),
		simulated("local-level-centred", centredLevel),
		simulated("ar1-formula", autoregression),
		simulated("icar-centred", spatial),
	)
	for i := range targets {
		targets[i].needsMap = true
	}
	return targets
}

// localLevel returns a random walk with noise.
func localLevel(r *rand.Rand) []float64 {
	y := floats.CumSum(make([]float64, months), normals(r, months, 0.3))
	floats.Add(y, normals(r, months, 0.6))
	return y
}

// intrinsicField returns the truths of a field's scale tau and of the noise's scale sigma, which has the given prior.
func intrinsicField(f func() field, y []float64, sigma scalePrior) func() []truth {
	return func() []truth {
		return scales{[]string{"tau", "sigma"}, []scalePrior{halfNormal(2), sigma}, f().observedWithNoise(y)}.truths()
	}
}

func centredLevel(r *rand.Rand) problem {
	y := localLevel(r)
	return stanProblem(`parameters { real<lower=0> tau; real<lower=0> sigma; vector[240] u; }
		model { tau ~ normal(0, 2); sigma ~ normal(0, 2); u[2:240] ~ normal(u[1:239], tau); y ~ normal(u, sigma); }`,
		model.Data{"y": y}, intrinsicField(firstOrderWalk, y, halfNormal(2)))
}

// logAR1 is the log likelihood of a stationary autoregression with the given marginal variance, observed with noise of
// a given variance, by the Kalman filter.
func logAR1(y []float64, phi, variance, noise float64) (sum float64) {
	mean, p := 0.0, variance
	for _, y := range y {
		sum += logNormal(y-mean, math.Sqrt(p+noise))
		gain := p / (p + noise)
		mean, p = phi*(mean+gain*(y-mean)), phi*phi*p*(1-gain)+variance*(1-phi*phi)
	}
	return sum
}

// autoregression is a latent AR(1) series with known noise.
func autoregression(r *rand.Rand) problem {
	u := r.NormFloat64()
	y := generate(months, func(int) float64 {
		u = 0.7*u + math.Sqrt(1-0.7*0.7)*r.NormFloat64()
		return u + 0.5*r.NormFloat64()
	})
	prior := halfNormal(2)
	posterior := density{-0.999, 0.999, 16, func(phi float64) float64 {
		return overLogScale(func(u float64) float64 { return prior.logDensity(u) + logAR1(y, phi, math.Exp(2*u), 0.25) }).logIntegral()
	}}
	return problem{
		formula: "y ~ 0 + ar1(month); prior sigma ~ constant(0.5); prior sd_ar1(month) ~ HalfNormal(2)",
		data:    model.Data{"y": y, "month": generate(months, func(t int) float64 { return float64(t + 1) })},
		truths:  func() []truth { return posterior.truths("phi_ar1(month)") },
	}
}

// side is the number of areas along each edge of the square lattice.
const side = 15

// neighbours returns the pairs of adjacent areas, from 1.
func neighbours() (a, b []int) {
	for i := 1; i <= side*side; i++ {
		if i%side != 0 {
			a, b = append(a, i), append(b, i+1)
		}
		if i+side <= side*side {
			a, b = append(a, i), append(b, i+side)
		}
	}
	return a, b
}

var lattice = sync.OnceValue(func() field {
	a, b := neighbours()
	return newField(side*side, 1, generate(len(a), func(k int) map[int]float64 { return map[int]float64{a[k] - 1: 1, b[k] - 1: -1} }))
})

// spatial is an intrinsic conditional autoregression on the lattice. The prior on sigma keeps it from 0, which the
// data alone don't.
func spatial(r *rand.Rand) problem {
	f, y := lattice(), normals(r, side*side, 0.7)
	for k, vector := range f.vectors {
		floats.AddScaled(y, math.Sqrt(f.variances[k])*r.NormFloat64(), vector)
	}
	a, b := neighbours()
	return stanProblem(`parameters { real<lower=0> tau; real<lower=0> sigma; vector[225] u; }
		model {
			tau ~ normal(0, 2); sigma ~ gamma(20, 30); y ~ normal(u, sigma);
			target += -224 * log(tau) - dot_self(u[a] - u[b]) / (2 * square(tau));
		}`, model.Data{"y": y, "a": a, "b": b}, intrinsicField(lattice, y, gamma(20, 30)))
}

// smooths are ordinary smooths of 300 rows. They have few parameters and no exact answers: only warnings are checked.
func smooths() []target {
	return ofKind(smooth,
		simulated("smooth-s", smoothOf("y ~ s(x)", 0.3, func(x, _, _ float64) float64 { return math.Sin(6 * x) })),
		simulated("smooth-additive", smoothOf("y ~ s(x) + s(z)", 0.5, func(x, z, _ float64) float64 { return math.Sin(6*x) + z/500 })),
		simulated("smooth-te", smoothOf("y ~ te(x, z)", 0.3, func(x, z, _ float64) float64 { return math.Sin(3*x) * z / 400 })),
		simulated("smooth-cyclic", smoothOf(`y ~ s(month, bs = "cc", k = 6, knots = c(0.5, 12.5))`, 0.5,
			func(_, _, month float64) float64 { return 2 * math.Cos(math.Pi*(month-3)/6) })),
	)
}

func smoothOf(formula string, sigma float64, mean func(x, z, month float64) float64) simulator {
	return func(r *rand.Rand) problem {
		x := generate(300, func(int) float64 { return r.Float64() })
		z := generate(len(x), func(int) float64 { return 1000 * r.Float64() })
		month := generate(len(x), func(int) float64 { return float64(1 + r.IntN(12)) })
		y := generate(len(x), func(i int) float64 { return mean(x[i], z[i], month[i]) + sigma*r.NormFloat64() })
		return problem{formula: formula, data: model.Data{"y": y, "x": x, "z": z, "month": month}}
	}
}
