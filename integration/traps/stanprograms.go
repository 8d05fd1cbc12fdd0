package main

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/integration/exact"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file has Stan programs for the traps that are formulas or Go functions, for the route through CmdStan's
// interface. Each has its trap's posterior, and is judged by the same truths.

// withDefaultPriors is stanProblem with the standard deviation s of y, to which a formula's priors are scaled.
func withDefaultPriors(program string, data model.Data) problem {
	return stanProblem("transformed data { real s = sqrt(mean(square(y - mean(y)))); }\n"+program, data, nil)
}

func studentInterceptsInStan(y []float64, group []int) problem {
	return withDefaultPriors(`parameters { real a; real<lower=0> tau; real<lower=0> sigma; real<lower=0> nu; vector[max(g)] r_subject; }
		model {
			a ~ normal(mean(y), 2.5 * s); tau ~ normal(0, 2.5 * s); sigma ~ student_t(4, 0, s); nu ~ gamma(2, 0.1);
			r_subject ~ normal(0, tau); y ~ student_t(nu, a + r_subject[g], sigma);
		}`, model.Data{"y": y, "g": group})
}

// walkInStan is the program of walkProblem.
func walkInStan(term string, walk field, y []float64) problem {
	differences := "u[2:240] - u[1:239]"
	if len(walk.vectors) == months-2 {
		differences = "u[3:240] - 2 * u[2:239] + u[1:238]"
	}
	unit := math.Sqrt(walk.scaled().variances[0] / walk.variances[0])
	return withDefaultPriors(fmt.Sprintf(`parameters { real<lower=0> %[1]s; real<lower=0> sigma; vector[240] u; }
		model {
			%[1]s ~ student_t(4, 0, s); sigma ~ student_t(4, 0, s);
			target += normal_lpdf(%[2]s | 0, %[3]v * %[1]s); y ~ normal(u, sigma);
		}`, stanName("sd_"+term), differences, unit), model.Data{"y": y})
}

// slowScepticalPriorInStan has the branch of seemSlow.
func slowScepticalPriorInStan(y []float64) problem {
	return stanProblem(`parameters { real b; vector[11] others; }
		model {
			b ~ student_t(4, 0, 0.002); others ~ std_normal(); y[1] ~ normal(b, 0.1); y[2:] ~ normal(others, 0.1);
			if (b > 1e100) target += sum(sin(b * linspaced_vector(20000, 0, 19999)));
		}`, model.Data{"y": y}, nil)
}

// localLevelInStan is the case local_level_unknown_scales of package exact.
func localLevelInStan(c exact.Case) (problem, error) {
	m, err := c.Model(c.Data)
	if err != nil {
		return problem{}, err
	}
	return stanProblem(`parameters { real<lower=0> sigma_level; real<lower=0> sigma_obs; vector[size(y)] x; }
		model {
			sigma_level ~ std_normal(); sigma_obs ~ std_normal();
			x[1] ~ normal(0, 10); x[2:] ~ normal(x[:size(y) - 1], sigma_level); y ~ normal(x, sigma_obs);
		}`, model.Data{"y": m.Columns[0].Array().Float64s()}, nil), nil
}

// withinBetweenInStan is non-centred, as brms writes it.
func withinBetweenInStan(y, x, a, b []float64, group []int) problem {
	return withDefaultPriors(`parameters {
			real x; vector[3] beta; real<lower=0> sigma; vector<lower=0>[3] tau; cholesky_factor_corr[3] L; matrix[3, 100] z;
		}
		model {
			matrix[100, 3] u = (diag_pre_multiply(tau, L) * z)';
			x ~ normal(0, 2.5 * s / sqrt(mean(square(w)))); beta ~ normal([mean(y), 0, 0]', s * [2.5, 5, 5]');
			sigma ~ student_t(4, 0, s); tau ~ normal(0, s * [2.5, 5, 5]'); L ~ lkj_corr_cholesky(1); to_vector(z) ~ std_normal();
			y ~ normal(x * w + beta[1] + u[g, 1] + (beta[2] + u[g, 2]) .* a + (beta[3] + u[g, 3]) .* b, sigma);
		}`, model.Data{"y": y, "w": shifted(x, 0), "a": a, "b": b, "g": group})
}

func robustRegressionInStan(y, x []float64) problem {
	return withDefaultPriors(`parameters { real x; real a; real<lower=0> sigma; real<lower=0> nu; }
		model {
			x ~ normal(0, 2.5 * s / sqrt(mean(square(w)))); a ~ normal(mean(y), 2.5 * s);
			sigma ~ student_t(4, 0, s); nu ~ gamma(2, 0.1); y ~ student_t(nu, a + x * w, sigma);
		}`, model.Data{"y": y, "w": shifted(x, 0)})
}

// smoothInStan is the program of seasonalSmooth. It is non-centred, as brms writes it.
func smoothInStan(y, t []float64) problem {
	f := smoothPrior()
	basis := generate(months*len(f.vectors), func(n int) float64 {
		return math.Sqrt(f.variances[n/months]) * f.vectors[n/months][n%months]
	})
	return withDefaultPriors(`parameters { real a; real b; real<lower=0> tau; real<lower=0> sigma; vector[59] z; }
		model {
			tau ~ student_t(4, 0, 2.5 * s); sigma ~ student_t(4, 0, s); z ~ std_normal();
			y ~ normal(a + b * t / 240 + to_matrix(basis, 240, 59) * (tau * z), sigma);
		}`, model.Data{"y": y, "t": shifted(t, 0), "basis": basis})
}
