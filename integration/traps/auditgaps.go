package main

import (
	"math"
	"math/rand/v2"

	"github.com/drey-sampler/drey/pkg/model"
)

// This file has the reported targets whose mass an earlier search for modes overlooked.

// narrowLengthScale is a Gaussian process in its own eigenbasis, with a trend and a band of higher frequencies. The mode that
// takes the band for noise is usually negligible. The other is narrow in the length scale, and lies behind a deep valley.
func narrowLengthScale(r *rand.Rand) problem {
	band := 150 + 60*r.Float64()
	k := generate(500, func(i int) float64 { return float64(i + 1) })
	y := generate(len(k), func(i int) float64 {
		return (0.5 + 3*below(6)(k[i]) + 2.6*below(24)(math.Abs(k[i]-band))) * r.NormFloat64()
	})
	return stanProblem(`parameters { real<lower=0> l; real<lower=0> sigma; vector[500] z; }
		model {
			l ~ lognormal(-3, 1); sigma ~ normal(0, 2); z ~ std_normal();
			y ~ normal(3 * exp(-square(l * k) / 2) .* z, sigma);
		}`, model.Data{"y": y, "k": k}, func() []truth {
		sigma := marginalOf(density{lo: -2, hi: 1, cells: 24}, density{lo: -7, hi: 0, cells: 28}, func(logSigma, logL float64) float64 {
			sum := logNormal(logL+3, 1) + halfNormal(2).logDensity(logSigma)
			l, noise := math.Exp(logL), math.Exp(2*logSigma)
			for i := range y {
				sum += logNormal(y[i], math.Sqrt(9*math.Exp(-l*k[i]*l*k[i])+noise))
			}
			return sum
		})
		return sigma.truthsOf("sigma", math.Exp)
	})
}

// marginalOf integrates the second variable out of a log density. Of the two densities, only the grids count.
func marginalOf(first, second density, log func(x, y float64) float64) density {
	first.log = func(x float64) float64 {
		second.log = func(y float64) float64 { return log(x, y) }
		return second.logIntegral()
	}
	return first
}

func logistic(x float64) float64 { return 1 / (1 + math.Exp(-x)) }

// occupancyPlateau is an occupancy model with vague priors on its logits. Between 2 % and 15 % of the mass lies on a plateau
// where every site is occupied.
func occupancyPlateau(r *rand.Rand) problem {
	const sites, visits = 300, 4
	u := unitUniforms(r, sites*(1+visits))
	return bimodal{
		program: `parameters { real theta; real b; }
			model {
				theta ~ normal(0, 10); b ~ normal(0, 10);
				for (n in y) {
					real present = log_inv_logit(theta) + binomial_logit_lpmf(n | 4, b);
					target += n > 0 ? present : log_sum_exp(present, log1m_inv_logit(theta));
				}
			}`,
		from: 0.4, to: 1, split: 4, weight: 0.02 + 0.13*r.Float64(),
		simulate: func(occupied float64) (model.Data, density) {
			var counts [1 + visits]float64
			y := generate(sites, func(i int) (detections int) {
				for _, visit := range u[sites+i*visits:][:visits] {
					detections += int(below(occupied)(u[i]) * below(0.2)(visit))
				}
				counts[detections]++
				return detections
			})
			return model.Data{"y": y}, marginalOf(density{lo: -3, hi: 50, cells: 106}, density{lo: -4, hi: 1, cells: 20}, func(a, b float64) float64 {
				sum, psi, p := logNormal(a, 10)+logNormal(b, 10), logistic(a), logistic(b)
				for n, count := range counts {
					detected := psi * math.Pow(p, float64(n)) * math.Pow(1-p, float64(visits-n))
					sum += count * math.Log(detected+below(1)(float64(n))*(1-psi))
				}
				return sum
			})
		},
	}.problem()
}

// rareCell is a robust regression on two common indicators, one combination of which has only twelve rows. These lie
// symmetrically in two clusters, so the coefficient at site has two modes of equal mass.
func rareCell(rows int, cell [2]float64, site string) simulator {
	return func(r *rand.Rand) problem {
		var a, b, y []float64
		offsets := normals(r, 6, 0.6)
		for len(y) < rows {
			ai, bi := float64(r.IntN(2)), float64(r.IntN(2))
			if [2]float64{ai, bi} != cell {
				a, b, y = append(a, ai), append(b, bi), append(y, student4(r))
			}
		}
		for i, row := range r.Perm(rows)[:2*len(offsets)] {
			a[row], b[row], y[row] = cell[0], cell[1], float64(2*(i%2)-1)*(8+offsets[i/2])
		}
		return stanProblem(`parameters { real intercept; real slope_a; real slope_b; real interaction; real<lower=0> sigma; }
			model {
				intercept ~ normal(0, 10); slope_a ~ normal(0, 10); slope_b ~ normal(0, 10); interaction ~ normal(0, 10);
				sigma ~ normal(0, 2);
				y ~ student_t(4, intercept + slope_a * a + slope_b * b + interaction * a .* b, sigma);
			}`, model.Data{"y": y, "a": a, "b": b}, symmetric(site))
	}
}
