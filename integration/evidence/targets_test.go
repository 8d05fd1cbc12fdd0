package evidence

import (
	"encoding/csv"
	"math"
	"os"
	"strconv"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// target is a Stan program with its exact log evidence: 0 where all its statements are normalised priors.
type target struct {
	name    string
	quick   bool // make test has it
	exact   float64
	program string
	data    model.Data
}

const narrowMode = `parameters { vector[5] x; }
model { target += log_mix(0.3, normal_lpdf(x | -1.5, 0.5), normal_lpdf(x | 1.5, 0.1)); }`

const funnel = `parameters { real v; vector[4] x; } model { v ~ normal(0, 1.5); x ~ normal(0, exp(v / 2)); }`

// logNormal returns the log density of Normal(0, √variance).
func logNormal(x, variance float64) float64 {
	return -(x*x/variance + math.Log(2*math.Pi*variance)) / 2
}

// targets have 1 to 50 parameters. The evidences of eight schools, sblrc and arK are from quadrature over their one scale
// parameter, given which the others are normal.
func targets(t *testing.T) []target {
	regression, series := table(t, "sblrc"), table(t, "arK")
	return []target{
		{"tilde-narrow", true, logNormal(2.24, 2), `parameters { real m; } model { m ~ normal(0, 1); 2.24 ~ normal(m, 1); }`, nil},
		{"lupdf-wide", true, logNormal(2.24, 10001), `functions { real prior_lpdf(real m) { return normal_lupdf(m | 0, 100); } }
			parameters { real m; } model { m ~ prior(); target += normal_lupdf(2.24 | m, 1); }`, nil},
		// The beta-binomial distribution with a uniform prior is uniform.
		{"binomial", false, -math.Log(41), `parameters { real<lower=0, upper=1> p; } model { 3 ~ binomial(40, p); }`, nil},
		{"far-1", true, 0, `parameters { real x; } model { x ~ normal(500, 2); }`, nil},
		{"cauchy-2", false, 0, `parameters { vector[2] x; } model { x ~ cauchy(1, 2); }`, nil},
		{"banana-2", false, 0, `parameters { real x; real y; } model { x ~ normal(0, 2); y ~ normal(square(x) / 2, 0.5); }`, nil},
		{"laplace-5", false, 0, `parameters { vector[5] x; } model { x ~ double_exponential(3, 0.2); }`, nil},
		{"funnel-5", false, 0, funnel, nil},
		{"narrow-mode-5", false, 0, narrowMode, nil},
		{"three-modes-4", true, 0, `parameters { vector[4] x; } model { target += log_sum_exp({
			log(0.2) + student_t_lpdf(x | 5, [4, -2, 0, 1]', 0.7), log(0.5) + logistic_lpdf(x | [-3, 1, 3, -1]', 0.1),
			log(0.3) + gumbel_lpdf(x | [0, 5, -4, 2]', 0.4)}); }`, nil},
		{"sblrc-6", true, -194.9675885934797, `data { matrix[100, 6] d; } parameters { vector[5] beta; real<lower=0> sigma; }
			model { beta ~ normal(0, 10); sigma ~ normal(0, 10) T[0, ]; d[:, 1] ~ normal(d[:, 2:6] * beta, sigma); }`, regression},
		{"arK-7", false, 58.58759392226505, `data { matrix[200, 1] d; } parameters { real alpha; vector[5] beta; real<lower=0> sigma; }
			model {
				vector[195] mu = rep_vector(alpha, 195);
				for (k in 1:5) mu += beta[k] * d[6 - k:200 - k, 1];
				alpha ~ normal(0, 10); beta ~ normal(0, 10); sigma ~ cauchy(0, 2.5) T[0, ]; d[6:200, 1] ~ normal(mu, sigma);
			}`, series},
		{"schools-10", false, -31.311347352292785, `parameters { real mu; real<lower=0> tau; vector[8] z; } model {
			mu ~ normal(0, 5); tau ~ cauchy(0, 5) T[0, ]; z ~ std_normal();
			[28, 8, -3, 7, -1, 1, 18, 12]' ~ normal(mu + tau * z, [15, 10, 16, 11, 9, 11, 10, 18]'); }`, nil},
		{"constrained-13", false, 0, `parameters { simplex[8] p; cholesky_factor_corr[4] L; }
			model { p ~ dirichlet(rep_vector(0.8, 8)); L ~ lkj_corr_cholesky(2); }`, nil},
		{"normal-20", false, 0, `parameters { vector[20] x; } model { x ~ normal(0, 1); }`, nil},
		{"gamma-30", true, 0, `parameters { vector<lower=0>[30] x; } model { x ~ gamma(2, 5); }`, nil},
		{"student-40", false, 0, `parameters { vector[40] x; } model { x ~ student_t(4, 2, 0.5); }`, nil},
		{"ar1-50", false, 0, `parameters { vector[50] x; } model { x[1] ~ normal(0, 1); x[2:50] ~ normal(0.9 * x[1:49], 0.3); }`, nil},
	}
}

// table returns a data set of posteriordb as the matrix d.
func table(t *testing.T, name string) model.Data {
	t.Helper()
	f, err := os.Open("../posteriors/testdata/data/" + name + ".csv")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r := csv.NewReader(f)
	r.Comment = '#'
	rows, err := r.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	d := model.Array{Shape: []int{len(rows) - 1, len(rows[0])}}
	for _, row := range rows[1:] {
		for _, cell := range row {
			x, err := strconv.ParseFloat(cell, 64)
			if err != nil {
				t.Fatal(err)
			}
			d.F64 = append(d.F64, x)
		}
	}
	return model.Data{"d": d}
}
