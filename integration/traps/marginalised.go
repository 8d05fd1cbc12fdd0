package main

import (
	"math"
	"slices"
	"sync"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat"
)

// This file has the posteriors of the simulated targets, with their local parameters integrated out.

// scales is the posterior of up to three scale parameters.
type scales struct {
	sites         []string
	priors        []scalePrior
	logLikelihood func(variances [3]float64) float64
}

// overLogScale is a density of a scale's logarithm. The range suits data whose scales are about 1.
func overLogScale(log func(u float64) float64) density { return density{-10, 6, 16, log} }

// marginal returns the density of the logarithm of scale k.
func (s scales) marginal(k int) density {
	var variances [3]float64
	var level func(depth int) density
	level = func(depth int) density {
		i := (k + depth) % len(s.priors)
		var inner density
		if depth+1 < len(s.priors) {
			inner = level(depth + 1)
		}
		return overLogScale(func(u float64) float64 {
			if variances[i] = math.Exp(2 * u); inner.log != nil {
				return s.priors[i].logDensity(u) + inner.logIntegral()
			}
			return s.priors[i].logDensity(u) + s.logLikelihood(variances)
		})
	}
	return level(0)
}

// truths returns the quantiles of the first scales, as many as have a site.
func (s scales) truths() (out []truth) {
	for k, site := range s.sites {
		out = append(out, s.marginal(k).truthsOf(site, math.Exp)...)
	}
	return out
}

// stratum is a sum of squares of independent normal contrasts of the data, as in the analysis of variance of a balanced
// design. Their variance is fixed plus a weighted sum of the unknown variances.
type stratum struct {
	df, squares float64
	weights     [3]float64
	fixed       float64
}

// strata returns the log likelihood of the variances.
func strata(all ...stratum) func([3]float64) float64 {
	return func(v [3]float64) (sum float64) {
		for _, s := range all {
			variance := s.fixed + s.weights[0]*v[0] + s.weights[1]*v[1] + s.weights[2]*v[2]
			sum -= (s.df*math.Log(variance) + s.squares/variance) / 2
		}
		return sum
	}
}

// squares returns the sum of squared deviations from the mean.
func squares(x []float64) float64 { return stat.PopVariance(x, nil) * float64(len(x)) }

// groupMeans returns the mean of y in each group. Groups count from 1.
func groupMeans(y []float64, group []int) []float64 {
	means := make([]float64, slices.Max(group))
	for i, g := range group {
		means[g-1] += y[i] * float64(len(means)) / float64(len(y))
	}
	return means
}

// between returns the stratum of the differences between equally large groups.
func between(y []float64, group []int, weights [3]float64) stratum {
	means := groupMeans(y, group)
	return stratum{df: float64(len(means) - 1), squares: squares(means) * float64(len(y)/len(means)), weights: weights}
}

// grandMean returns the stratum of the mean of y, given a normal prior on the intercept.
func grandMean(y []float64, priorMean, priorSD float64, weights [3]float64) stratum {
	n, d := float64(len(y)), stat.Mean(y, nil)-priorMean
	return stratum{1, n * d * d, weights, n * priorSD * priorSD}
}

// residual returns the stratum of the deviations from the mean that the others leave.
func residual(y []float64, weights [3]float64, others ...stratum) stratum {
	s := stratum{df: float64(len(y) - 1), squares: squares(y), weights: weights}
	for _, o := range others {
		s.df, s.squares = s.df-o.df, s.squares-o.squares
	}
	return s
}

// field is a Gaussian Markov random field with unit scale: the eigenvectors of its precision matrix, without the null
// space, and the variance along each.
type field struct {
	vectors   [][]float64
	variances []float64
}

// newField returns the field of n values whose given linear combinations, which map an index to its coefficient, are
// standard normal. nullity is the dimension of the null space.
func newField(n, nullity int, combinations []map[int]float64) (f field) {
	precision := mat.NewSymDense(n, nil)
	for _, c := range combinations {
		for i, a := range c {
			for j, b := range c {
				if i <= j {
					precision.SetSym(i, j, precision.At(i, j)+a*b)
				}
			}
		}
	}
	var eigen mat.EigenSym
	var vectors mat.Dense
	eigen.Factorize(precision, true) // VectorsTo panics if it failed
	eigen.VectorsTo(&vectors)
	for k, value := range eigen.Values(nil)[nullity:] {
		f.vectors, f.variances = append(f.vectors, mat.Col(nil, nullity+k, &vectors)), append(f.variances, 1/value)
	}
	return f
}

// scaled returns the field whose marginal variances have the geometric mean 1, as in formulas (Sørbye & Rue 2014).
func (f field) scaled() field {
	marginal := make([]float64, len(f.vectors[0]))
	for k, vector := range f.vectors {
		for i, x := range vector {
			marginal[i] += f.variances[k] * x * x
		}
	}
	f.variances = floats.ScaleTo(make([]float64, len(f.variances)), 1/stat.GeometricMean(marginal, nil), f.variances)
	return f
}

// months is the length of every series.
const months = 240

// randomWalk returns a function that returns the intrinsic random walk whose differences have the given coefficients.
func randomWalk(difference ...float64) func() field {
	return sync.OnceValue(func() field {
		steps := make([]map[int]float64, months-len(difference)+1)
		for t := range steps {
			steps[t] = map[int]float64{}
			for lag, c := range difference {
				steps[t][t+lag] = c
			}
		}
		return newField(months, len(difference)-1, steps)
	})
}

var firstOrderWalk, secondOrderWalk = randomWalk(-1, 1), randomWalk(1, -2, 1)

// observedWithNoise returns the log likelihood of the variances of the field and of the noise in y. The null space is
// left out, as if it had a flat prior. A formula's priors there change the result by about 1e-4.
func (f field) observedWithNoise(y []float64) func([3]float64) float64 {
	return f.withContrasts(generate(len(f.vectors), func(k int) float64 { return floats.Dot(f.vectors[k], y) }))
}

// withContrasts is observedWithNoise for the coordinates of y along the eigenvectors.
func (f field) withContrasts(contrasts []float64) func([3]float64) float64 {
	return func(v [3]float64) float64 {
		sum, product := 0.0, 1.0
		for k, z := range contrasts {
			variance := v[0]*f.variances[k] + v[1]
			sum, product = sum+z*z/variance, product*variance
			if k%16 == 15 { // one logarithm for as many factors as can't overflow
				sum, product = sum+math.Log(product), 1
			}
		}
		return -(sum + math.Log(product)) / 2
	}
}

// effects is the posterior of scalar effects that are independent given one hyperparameter h.
type effects struct {
	hyperprior    density
	logPrior      func(u, h float64) float64 // its constant must not depend on h
	count         int
	logLikelihood func(j int, u float64) float64
}

// Effects are integrated by the trapezoidal rule, which is exact to rounding for normal densities wider than the step.
const (
	effectStep   = 0.04
	effectPoints = 401
)

// marginals returns the densities of the first effect and of the hyperparameter.
func (e effects) marginals() (first, hyper density) {
	tabulate := func(log func(u float64) float64) []float64 {
		return generate(effectPoints, func(i int) float64 { return math.Exp(log(effectStep * float64(i-effectPoints/2))) })
	}
	likelihoods := generate(e.count, func(j int) []float64 {
		return tabulate(func(u float64) float64 { return e.logLikelihood(j, u) })
	})
	logEvidence := func(h float64, likelihoods [][]float64) (sum float64) {
		prior := tabulate(func(u float64) float64 { return e.logPrior(u, h) })
		for _, l := range likelihoods {
			sum += math.Log(floats.Dot(prior, l))
		}
		return sum
	}
	hyper, others := e.hyperprior, map[float64]float64{}
	hyper.log = func(h float64) float64 { return e.hyperprior.log(h) + logEvidence(h, likelihoods) }
	return density{-8, 8, 160, func(u float64) float64 {
		joint := e.hyperprior
		joint.log = func(h float64) float64 {
			if _, known := others[h]; !known {
				others[h] = e.hyperprior.log(h) + logEvidence(h, likelihoods[1:])
			}
			return others[h] + e.logPrior(u, h)
		}
		return e.logLikelihood(0, u) + joint.logIntegral()
	}}, hyper
}

// truths returns the quantiles of the first effect, and of the site that is an increasing function of h.
func (e effects) truths(effect, site string, of func(h float64) float64) []truth {
	first, hyper := e.marginals()
	return append(first.truths(effect), hyper.truthsOf(site, of)...)
}

// normalEffects are normal with mean zero, and h is the logarithm of their scale, which is known to exceed 0.1.
func normalEffects(prior scalePrior, count int, logLikelihood func(j int, u float64) float64) effects {
	logPrior := func(u, h float64) float64 { return logNormal(u, math.Exp(h)) }
	return effects{density{-2.3, 1.7, 16, prior.logDensity}, logPrior, count, logLikelihood}
}
