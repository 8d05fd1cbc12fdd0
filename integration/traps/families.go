package main

import (
	"fmt"
	"math"
	"strings"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/pkg/model"
)

// stanTarget returns the target of a Stan program without data, one of whose marginals is known.
func stanTarget(name, program string, m marginal) target {
	truths := func() []truth { return quantileTruths(m.site, m.quantiles(probabilities)) }
	return target{name: name, fixed: problem{stan: program, data: model.Data{}, truths: truths}}
}

// scalePrior is the prior of a positive parameter: its text in Stan, and the log density of the parameter's logarithm.
type scalePrior struct {
	text       string
	logDensity func(logScale float64) float64
}

func gamma(shape, rate float64) scalePrior {
	return scalePrior{fmt.Sprintf("gamma(%v, %v)", shape, rate), func(u float64) float64 { return shape*u - rate*math.Exp(u) }}
}

func halfCauchy(scale float64) scalePrior {
	return scalePrior{fmt.Sprintf("cauchy(0, %v)", scale), func(u float64) float64 { return u + logStudent(math.Exp(u)/scale, 1) }}
}

func halfNormal(scale float64) scalePrior {
	return scalePrior{fmt.Sprintf("normal(0, %v)", scale), func(u float64) float64 { return u + logNormal(math.Exp(u), scale) }}
}

func lognormal(sd float64) scalePrior {
	return scalePrior{fmt.Sprintf("lognormal(0, %v)", sd), func(u float64) float64 { return logNormal(u, sd) }}
}

// spread returns n observations with about the given standard deviation: normal scores around 1.
func spread(n int, sd float64) []float64 {
	y := make([]float64, n)
	for i := range y {
		y[i] = 1 + math.Round(100*sd*distuv.UnitNormal.Quantile((float64(i)+0.5)/float64(n)))/100
	}
	return y
}

// observed declares the vector y in Stan.
func observed(y []float64) string {
	list := strings.Trim(strings.ReplaceAll(fmt.Sprintf("%.2f", y), " ", ", "), "[]")
	return fmt.Sprintf("transformed data { int J = %d; vector[J] y = [%s]'; }\n", len(y), list)
}

// Parameterisations of the hierarchical model.
const (
	centred    = "th ~ normal(mu, tau); y ~ normal(th, 1);"
	nonCentred = "th ~ std_normal(); y ~ normal(mu + tau * th, 1);"
)

// hierarchical is the one-way normal model with unit noise. The group means and mu integrate out.
func hierarchical(name, form string, y []float64, prior scalePrior) target {
	program := observed(y) + "parameters { real mu; real<lower=0> tau; vector[J] th; }\n" +
		"model { mu ~ normal(0, 5); tau ~ " + prior.text + "; " + form + " }"
	return stanTarget(name, program, marginal{"tau", func(u float64) float64 {
		return prior.logDensity(u) + logGroups(y, 1+math.Exp(2*u))
	}, true})
}

// centredSchools is the eight schools model of Rubin (1981) in its centred form. The effects and mu integrate out.
func centredSchools() target {
	y, sigma := []float64{28, 8, -3, 7, -1, 1, 18, 12}, []float64{15, 10, 16, 11, 9, 11, 10, 18}
	program := observed(y) + "parameters { real mu; real<lower=0> tau; vector[J] th; }\n" +
		"model { mu ~ normal(0, 5); tau ~ cauchy(0, 5); th ~ normal(mu, tau); y ~ normal(th, [15, 10, 16, 11, 9, 11, 10, 18]'); }"
	return stanTarget("centred-eight-schools", program, marginal{"tau", func(u float64) float64 {
		sum, precision, weighted := halfCauchy(5).logDensity(u), 1.0/25, 0.0
		for j, x := range y {
			variance := sigma[j]*sigma[j] + math.Exp(2*u)
			sum, precision, weighted = sum+logNormal(x, math.Sqrt(variance)), precision+1/variance, weighted+x/variance
		}
		return sum + weighted*weighted/precision/2 - math.Log(precision)/2
	}, true})
}

// unknownScale is a normal sample with unknown mean and scale: a shallow funnel where it has few observations.
func unknownScale(name string, y []float64, prior scalePrior) target {
	program := observed(y) + "parameters { real mu; real<lower=0> sigma; }\n" +
		"model { mu ~ normal(0, 5); sigma ~ " + prior.text + "; y ~ normal(mu, sigma); }"
	return stanTarget(name, program, marginal{"sigma", func(u float64) float64 {
		return prior.logDensity(u) + logGroups(y, math.Exp(2*u))
	}, true})
}

// funnel is the funnel of Neal (2003), "Slice sampling", section 8, with n coordinates and v ~ normal(0, sd).
func funnel(name string, n int, sd float64) target {
	program := fmt.Sprintf("parameters { real v; vector[%d] x; } model { v ~ normal(0, %v); x ~ normal(0, exp(v / 2)); }", n, sd)
	return stanTarget(name, program, marginal{"v", func(v float64) float64 { return logNormal(v, sd) }, false})
}

// shrinkage is one centred coefficient with a local scale, as in the horseshoe, observed once with unit noise.
func shrinkage(name string, y float64, prior scalePrior) target {
	program := fmt.Sprintf("parameters { real<lower=0> lambda; real b; }\n"+
		"model { lambda ~ %s; b ~ normal(0, lambda); %v ~ normal(b, 1); }", prior.text, y)
	return stanTarget(name, program, marginal{"lambda", func(u float64) float64 {
		return prior.logDensity(u) + logNormal(y, math.Sqrt(1+math.Exp(2*u)))
	}, true})
}

// spike is a standard normal in n dimensions, mixed with a narrow one that has the given weight, centre and width.
func spike(name string, n int, weight, centre, sd float64) target {
	program := fmt.Sprintf("parameters { vector[%d] x; }\n"+
		"model { target += log_mix(%v, normal_lpdf(x | %v, %v), normal_lpdf(x | 0, 1)); }", n, weight, centre, sd)
	return stanTarget(name, program, marginal{"x", func(x float64) float64 {
		return math.Log(weight*math.Exp(logNormal(x-centre, sd)) + (1-weight)*math.Exp(logNormal(x, 1)))
	}, false})
}

// withNuisance has a real x with the given statement, and independent of it three standard normal parameters.
func withNuisance(name, statement string, logDensity func(float64) float64) target {
	program := "parameters { real x; vector[3] z; } model { z ~ std_normal(); " + statement + " }"
	return stanTarget(name, program, marginal{"x", logDensity, false})
}

// positive has a single positive parameter.
func positive(name string, prior scalePrior) target {
	return stanTarget(name, "parameters { real<lower=0> x; } model { x ~ "+prior.text+"; }", marginal{"x", prior.logDensity, true})
}

// ridge has a standard normal x, and y within sd of a curve in x.
func ridge(name, curve string, sd float64) target {
	program := fmt.Sprintf("parameters { real x; real y; } model { x ~ std_normal(); y ~ normal(%s, %v); }", curve, sd)
	return stanTarget(name, program, marginal{"x", func(x float64) float64 { return logNormal(x, 1) }, false})
}

// product observes a·b once, with standard normal priors: a hyperbolic ridge that narrows as a grows. b integrates out.
func product(name string, y, sd float64) target {
	program := fmt.Sprintf("parameters { real<lower=0> a; real b; }\n"+
		"model { a ~ std_normal(); b ~ std_normal(); %v ~ normal(a * b, %v); }", y, sd)
	return stanTarget(name, program, marginal{"a", func(u float64) float64 {
		return halfNormal(1).logDensity(u) + logNormal(y, math.Hypot(sd, math.Exp(u)))
	}, true})
}
