package main

import (
	"fmt"
	"math"
	"math/rand/v2"

	"gonum.org/v1/gonum/floats"

	"github.com/drey-sampler/drey/pkg/model"
)

// scaleModes are targets whose modes disagree about what is signal and what is noise.
func scaleModes() []target {
	dominant := simulated("rw2-seasonal", dominantSeason)
	dominant.alwaysRight = true
	return ofKind(scaleMode,
		dominant,
		simulated("rw2-seasonal-equal", weakSeason(0.5)),
		simulated("rw2-seasonal-minor", weakSeason(0.1)),
		simulated("signal-or-noise", signalOrNoise(0.5)),
		simulated("signal-or-noise-minor", signalOrNoise(0.1)),
		simulated("sceptical-scale", scepticalScale),
	)
}

// seasonal returns noise plus a slow trend and a yearly cycle.
func seasonal(noise []float64, amplitude float64) []float64 {
	return generate(months, func(t int) float64 {
		return 2*math.Sin(float64(t)/25) + amplitude*math.Sin(2*math.Pi*float64(t)/12) + noise[t]
	})
}

// walkPosterior is the posterior of y ~ rw1(month) or y ~ rw2(month), with the default priors.
func walkPosterior(term string, walk field, y []float64) scales {
	prior := defaultScalePrior(y)
	return scales{[]string{"sd_" + term, "sigma"}, []scalePrior{prior, prior}, walk.scaled().observedWithNoise(y)}
}

// walkProblem is the formula with that posterior.
func walkProblem(term string, walk func() field, y []float64) problem {
	month := generate(months, func(t int) float64 { return float64(t + 1) })
	return problem{
		formula: "y ~ " + term, data: model.Data{"y": y, "month": month},
		inStan: func() problem { return walkInStan(term, walk(), y) },
		truths: func() []truth { return walkPosterior(term, walk(), y).truths() },
	}
}

// dominantSeason has a cycle that the walk follows in the dominant mode. The mode that treats it as noise is
// negligible, but it is the one that a search from small scales finds.
func dominantSeason(r *rand.Rand) problem {
	return walkProblem("rw2(month)", secondOrderWalk, seasonal(normals(r, months, 0.2), 0.6))
}

// weakSeason has a cycle so weak that the mode which follows it, where the walk's scale is above 7, has the given weight.
func weakSeason(weight float64) simulator {
	return func(r *rand.Rand) problem {
		noise := normals(r, months, 0.2)
		amplitude := withWeight(weight, 0.15, 0.6, func(amplitude float64) float64 {
			return walkPosterior("", secondOrderWalk(), seasonal(noise, amplitude)).marginal(0).logOdds(math.Log(7))
		})
		return walkProblem("rw2(month)", secondOrderWalk, seasonal(noise, amplitude))
	}
}

// signalOrNoise has one observation of each effect, and priors by which both scales are small. The data's variance then
// goes to one of them: to the effects' with the given probability.
func signalOrNoise(weight float64) simulator {
	return func(r *rand.Rand) problem {
		y := normals(r, 200, 2)
		around := func(median float64) scalePrior {
			return scalePrior{fmt.Sprintf("lognormal(%v, 0.35)", math.Log(median)), func(u float64) float64 {
				return logNormal(u-math.Log(median), 0.35)
			}}
		}
		posterior := func(median float64) scales {
			all := strata(stratum{df: float64(len(y)), squares: floats.Dot(y, y), weights: [3]float64{1, 1}})
			return scales{[]string{"tau"}, []scalePrior{around(median), around(0.2)}, all}
		}
		median := withWeight(weight, 0.1, 0.3, func(median float64) float64 { return posterior(median).marginal(0).logOdds(0.3) })
		return stanProblem(`parameters { real<lower=0> tau; real<lower=0> sigma; vector[200] u; }
			model { tau ~ `+around(median).text+`; sigma ~ `+around(0.2).text+`; u ~ normal(0, tau); y ~ normal(u, sigma); }`,
			model.Data{"y": y}, posterior(median).truths)
	}
}

// scepticalScale has a narrow, heavy-tailed prior on the logarithm of the effects' scale, at 0.14. The mode near the
// data has 85 %.
func scepticalScale(r *rand.Rand) problem {
	z := normals(r, 250, 1)
	posterior := func(sd float64) density {
		all := strata(stratum{float64(len(z)), sd * sd * floats.Dot(z, z), [3]float64{1}, 1})
		return density{-6, 2, 64, func(u float64) float64 { return logStudent((u+2)/0.02, 4) + all([3]float64{math.Exp(2 * u)}) }}
	}
	sd := withWeight(0.85, 1, 1.6, func(sd float64) float64 { return posterior(sd).logOdds(-1.5) })
	return stanProblem(`parameters { real log_tau; vector[250] z; }
		model { log_tau ~ student_t(4, -2, 0.02); z ~ std_normal(); y ~ normal(exp(log_tau) * z, 1); }`,
		model.Data{"y": generate(len(z), func(i int) float64 { return sd * z[i] })},
		func() []truth { return posterior(sd).truths("log_tau") })
}
