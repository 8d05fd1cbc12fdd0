package main

import (
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/stat"

	"github.com/drey-sampler/drey/pkg/model"
)

// localModes are targets in which one or a few of some hundred effects have two modes.
func localModes() []target {
	return ofKind(localMode,
		simulated("student-discordant", mirroredSubjects),
		simulated("student-discordant-minor", studentEffects(-2.7, -2.6, -2.5, 1.3, 1.4, 1.5)),  // 10 % at -2.6
		simulated("student-discordant-far", studentEffects(-0.1, 0, 0.1, 3.45, 3.5, 3.5, 3.55)), // 99 % at 3.5
		simulated("missing-quadratic", mirroredQuadratic),
		simulated("missing-quadratic-minor", shiftedQuadratic),
		simulated("mixture-effects", mixtureEffects(0.2, 1.5)), // 20 % in the upper component
		simulated("mixture-effects-noisy", mixtureEffects(0.8, 1.8)),
	)
}

// subjects returns six measurements of each of n subjects, with Student t noise.
func subjects(r *rand.Rand, n int) [][]float64 {
	return generate(n, func(int) []float64 {
		level := r.NormFloat64()
		return generate(6, func(int) float64 { return level + 0.2*student4(r) })
	})
}

// flatten returns all measurements, and the subject of each.
func flatten(rows [][]float64) (y []float64, group []int) {
	for j, row := range rows {
		y, group = append(y, row...), append(group, slices.Repeat([]int{j + 1}, len(row))...)
	}
	return y, group
}

// asymmetry is the centre of mirrored data. At 0 a search could stay at the saddle between the modes, as it would not
// with real data.
const asymmetry = 0.05

// nearlySymmetric returns the truth of an effect whose likelihood has equal modes at asymmetry ± distance, and whose
// prior is normal with mean zero. Its odds differ from 1 by about 20 %, so that an error of a few percent in the
// distance or the variance changes the probability by about 0.001, an eighth of a Monte Carlo standard error.
func nearlySymmetric(site string, distance, variance float64) func() []truth {
	return negative(site, 1/(1+math.Exp(-2*asymmetry*distance/variance)))
}

// mirroredSubjects has a first subject whose rows form two clusters. Every other subject has a mirror image.
func mirroredSubjects(r *rand.Rand) problem {
	rows := [][]float64{shifted([]float64{-2.1, -2, -1.9, 1.9, 2, 2.1}, asymmetry)}
	for _, row := range subjects(r, 110) {
		rows = append(rows, row, generate(len(row), func(i int) float64 { return -row[i] }))
	}
	y, group := flatten(rows)
	variance := stat.Variance(groupMeans(y, group), nil)
	return problem{
		formula: "y ~ 1 + (1 | subject); family student",
		data:    model.Data{"y": y, "subject": levels(group)}, truths: nearlySymmetric("r_subject", 2, variance),
		inStan: func() problem { return studentInterceptsInStan(y, group) },
	}
}

// studentEffects has Student t noise of a known scale, and a first subject with the given measurements.
func studentEffects(first ...float64) simulator {
	return func(r *rand.Rand) problem {
		rows := append([][]float64{first}, subjects(r, 199)...)
		y, group := flatten(rows)
		return stanProblem(`parameters { real<lower=0> tau; vector[200] u; }
			model { tau ~ normal(0, 2); u ~ normal(0, tau); y ~ student_t(4, u[g], 0.2); }`,
			model.Data{"y": y, "g": group}, func() []truth {
				return normalEffects(halfNormal(2), len(rows), func(j int, u float64) (sum float64) {
					for _, y := range rows[j] {
						sum += logStudent((y-u)/0.2, 4)
					}
					return sum
				}).truths("u", "tau", math.Exp)
			})
	}
}

// mirroredQuadratic is a quadratic regression on a noisy predictor, three of whose values are missing. The other rows
// come in pairs with opposite predictors.
func mirroredQuadratic(r *rand.Rand) problem {
	response := func(x float64) float64 { return 1 + x*x + 0.3*r.NormFloat64() }
	y, w := []float64{response(1.5), response(-1.3), response(1.6)}, []float64{}
	for _, x := range normals(r, 120, 1) {
		measured, outcome := x+0.1*r.NormFloat64(), response(x)
		y, w = append(y, outcome, outcome), append(w, asymmetry+measured, asymmetry-measured)
	}
	return stanProblem(`parameters { real a; real b; real c; real<lower=0> sigma; vector[243] x; }
		model {
			a ~ normal(0, 5); b ~ normal(0, 5); c ~ normal(0, 5); sigma ~ normal(0, 1); x ~ std_normal();
			w ~ normal(x[4:243], 0.1); y ~ normal(a + b * x + c * square(x), sigma);
		}`, model.Data{"y": y, "w": w}, nearlySymmetric("x", math.Sqrt(y[0]-1), 1))
}

// shiftedQuadratic has known coefficients and one missing predictor. The predictors' mean of 0.6 leaves about 10 % to
// the negative root.
func shiftedQuadratic(r *rand.Rand) problem {
	x := generate(220, func(int) float64 { return 0.6 + r.NormFloat64() })
	x[0] = 1.8
	y := generate(len(x), func(i int) float64 { return x[i]*x[i] + 0.5*r.NormFloat64() })
	w := generate(len(x)-1, func(i int) float64 { return x[i+1] + 0.1*r.NormFloat64() })
	e := effects{
		hyperprior: density{-2, 2, 16, func(mu float64) float64 { return logNormal(mu, 5) }},
		logPrior:   func(x, mu float64) float64 { return logNormal(x-mu, 1) },
		count:      len(x),
		logLikelihood: func(j int, x float64) float64 {
			if j == 0 {
				return logNormal(y[0]-x*x, 0.5)
			}
			return logNormal(y[j]-x*x, 0.5) + logNormal(w[j-1]-x, 0.1)
		},
	}
	return stanProblem(`parameters { real mu; vector[220] x; }
		model { mu ~ normal(0, 5); x ~ normal(mu, 1); w ~ normal(x[2:220], 0.1); y ~ normal(square(x), 0.5); }`,
		model.Data{"y": y, "w": w}, func() []truth { return e.truths("x", "mu", func(mu float64) float64 { return mu }) })
}

// mixtureEffects has effects from two narrow components with an unknown weight, each measured once with the standard
// error se. The first has a standard error of 1, and the given measurement between the components.
func mixtureEffects(se, first float64) simulator {
	return func(r *rand.Rand) problem {
		errors := slices.Repeat([]float64{se}, 200)
		y := generate(len(errors), func(int) float64 {
			return 3*below(0.2)(r.Float64()) + math.Hypot(0.3, se)*r.NormFloat64()
		})
		y[0], errors[0] = first, 1
		e := effects{
			hyperprior: density{0.01, 0.99, 16, func(float64) float64 { return 0 }},
			logPrior: func(u, p float64) float64 {
				return math.Log(p*math.Exp(logNormal(u-3, 0.3)) + (1-p)*math.Exp(logNormal(u, 0.3)))
			},
			count:         len(y),
			logLikelihood: func(j int, u float64) float64 { return logNormal(y[j]-u, errors[j]) },
		}
		return stanProblem(`parameters { real<lower=0, upper=1> p; vector[200] u; }
			model {
				for (j in 1:200) target += log_mix(p, normal_lpdf(u[j] | 3, 0.3), normal_lpdf(u[j] | 0, 0.3));
				y ~ normal(u, se);
			}`, model.Data{"y": y, "se": errors}, func() []truth { return e.truths("u", "p", func(p float64) float64 { return p }) })
	}
}
