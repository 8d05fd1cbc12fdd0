package main

import (
	"math"
	"slices"
	"sort"
)

// marginal is the exact marginal posterior of one scalar parameter.
type marginal struct {
	site string
	// logDensity is known up to a constant. For a positive parameter it is the density of the logarithm, Jacobian
	// included, so that mass near zero stays within reach of the grid.
	logDensity func(x float64) float64
	positive   bool
}

// The grid is sinh(u) for equally spaced u. Its spacing is 1e-4 near zero, for spikes, and it reaches ±1e7, beyond
// which a Cauchy distribution has 6e-8 of its mass.
const (
	gridReach = 17.0
	gridCells = 340_000
)

// quantiles returns the quantiles at the given probabilities, by the midpoint rule.
func (m marginal) quantiles(probabilities []float64) []float64 {
	const width = 2 * gridReach / gridCells
	mass := make([]float64, gridCells)
	for i := range mass {
		u := -gridReach + (float64(i)+0.5)*width
		if mass[i] = m.logDensity(math.Sinh(u)) + math.Log(math.Cosh(u)); math.IsNaN(mass[i]) {
			mass[i] = math.Inf(-1) // overflow, far out in a tail
		}
	}
	peak, total := slices.Max(mass), 0.0
	for i, logMass := range mass {
		total += math.Exp(logMass - peak)
		mass[i] = total
	}
	out := make([]float64, len(probabilities))
	for k, p := range probabilities {
		i := sort.SearchFloat64s(mass, p*total)
		within := (p*total - mass[i-1]) / (mass[i] - mass[i-1])
		if out[k] = math.Sinh(-gridReach + (float64(i)+within)*width); m.positive {
			out[k] = math.Exp(out[k])
		}
	}
	return out
}

// logNormal is the log density of a normal distribution with mean zero, without its constant.
func logNormal(x, sd float64) float64 { return -0.5*(x/sd)*(x/sd) - math.Log(sd) }

// logStudent is the log density of a standard Student t distribution, without its constant.
func logStudent(x, df float64) float64 { return -(df + 1) / 2 * math.Log1p(x*x/df) }

// logGroups is the marginal likelihood of observations y[j] ~ normal(mu, sqrt(variance)) with mu ~ normal(0, 5)
// integrated out, without its constant (Gelman et al. 2013, Bayesian Data Analysis, section 5.4).
func logGroups(y []float64, variance float64) float64 {
	n, mean, squares := float64(len(y)), 0.0, 0.0
	for _, x := range y {
		mean += x / n
	}
	for _, x := range y {
		squares += (x - mean) * (x - mean)
	}
	return -(n-1)/2*math.Log(variance) - squares/(2*variance) + logNormal(mean, math.Sqrt(25+variance/n))
}
