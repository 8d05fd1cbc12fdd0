package dist

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Likelihood views a distribution as a function of its one parameter that has a conjugate prior, so that the posterior
// is in the prior's family. Source of the updates: Gelman et al. (2013), Bayesian Data Analysis, 3rd edition, sections
// 2.4 to 2.6 and 3.4.
type Likelihood struct {
	Parameter tensor.Value
	// With returns the distribution with the parameter replaced.
	With func(parameter tensor.Value) Distribution

	// evidence returns the sufficient statistics that an observation y adds to the prior's parameters, where Parameter
	// is slope·x + rest and x is the prior's variable.
	evidence func(y, slope, rest tensor.Value) (first, second tensor.Value)
	scales   bool // slope need not be 1
	shifts   bool // rest need not be 0
	family   func(prior Distribution) bool
}

// LikelihoodOf returns d as a likelihood with a conjugate prior: for the probability of Bernoulli and Binomial (Beta
// prior), the rate of Poisson (Gamma), the probabilities of Categorical and Multinomial (Dirichlet), and the mean of
// Normal (Normal). ok is false for other distributions.
func LikelihoodOf(d Distribution) (l Likelihood, ok bool) {
	switch d := d.(type) {
	case BernoulliDist:
		l = Likelihood{Parameter: d.probs, With: func(p tensor.Value) Distribution { return Bernoulli(p) }, evidence: successes(tensor.Lift(1.0)), family: isA[BetaDist]}
	case BinomialDist:
		l = Likelihood{Parameter: d.probs, With: func(p tensor.Value) Distribution { return Binomial(d.TotalCount, p) }, evidence: successes(d.TotalCount), family: isA[BetaDist]}
	case PoissonDist:
		l = Likelihood{Parameter: d.Rate, With: func(p tensor.Value) Distribution { return Poisson(p) }, scales: true, family: isA[GammaDist],
			evidence: func(y, slope, _ tensor.Value) (tensor.Value, tensor.Value) { return number(y), slope }}
	case CategoricalDist:
		l = Likelihood{Parameter: d.probs, With: func(p tensor.Value) Distribution { return Categorical(p) }, family: isA[DirichletDist],
			evidence: func(y, _, _ tensor.Value) (tensor.Value, tensor.Value) {
				categories := tensor.Iota(tensor.I32, 0, d.probs.Dim(-1))
				return y.Convert(tensor.I32).ExpandDims(-1).Eq(categories).Float(), tensor.Value{}
			}}
	case MultinomialDist:
		l = Likelihood{Parameter: d.category.probs, With: func(p tensor.Value) Distribution { return Multinomial(d.TotalCount, p) }, family: isA[DirichletDist],
			evidence: func(y, _, _ tensor.Value) (tensor.Value, tensor.Value) { return number(y), tensor.Value{} }}
	case NormalDist:
		l = Likelihood{Parameter: d.Loc, With: func(p tensor.Value) Distribution { return Normal(p, d.Scale) }, scales: true, shifts: true, family: isA[NormalDist],
			evidence: func(y, slope, rest tensor.Value) (tensor.Value, tensor.Value) {
				weight := slope.Div(d.Scale.Square())
				return y.Sub(rest).Mul(weight), slope.Mul(weight)
			}}
	}
	return l, l.Parameter.IsValid()
}

func isA[D Distribution](d Distribution) bool { _, ok := d.(D); return ok }

// successes returns the evidence function for y successes in n trials.
func successes(n tensor.Value) func(y, _, _ tensor.Value) (tensor.Value, tensor.Value) {
	return func(y, _, _ tensor.Value) (tensor.Value, tensor.Value) { return number(y), n.Sub(number(y)) }
}

// Evidence returns the sufficient statistics that each observation y adds to the parameters of a conjugate prior on x,
// where the likelihood's parameter is slope·x + rest. An absent slope is 1 and an absent rest is 0. ok is false if
// prior is not conjugate to such a likelihood.
func (l Likelihood) Evidence(prior Distribution, y, slope, rest tensor.Value) (first, second tensor.Value, ok bool) {
	if !l.family(prior) || slope.IsValid() && !l.scales || rest.IsValid() && !l.shifts {
		return first, second, false
	}
	if !slope.IsValid() {
		slope = tensor.Lift(1.0)
	}
	if !rest.IsValid() {
		rest = tensor.Lift(0.0)
	}
	first, second = l.evidence(y, slope, rest)
	return first, second, true
}

// Posterior returns the posterior and its mean, given a conjugate prior and the sums of the statistics from Evidence.
// An absent sum is 0.
func Posterior(prior Distribution, first, second tensor.Value) (posterior Distribution, mean tensor.Value) {
	plus := func(a, b tensor.Value) tensor.Value {
		if !b.IsValid() {
			return a
		}
		return a.Add(b)
	}
	switch d := prior.(type) {
	case BetaDist:
		a, b := plus(d.Concentration1, first), plus(d.Concentration0, second)
		return Beta(a, b), a.Div(a.Add(b))
	case GammaDist:
		a, b := plus(d.Concentration, first), plus(d.Rate, second)
		return Gamma(a, b), a.Div(b)
	case DirichletDist:
		a := plus(d.Concentration, first)
		return Dirichlet(a), a.Div(a.Sum(-1).ExpandDims(-1))
	case NormalDist:
		precision := d.Scale.Square().Reciprocal()
		total := plus(precision, second)
		mean := plus(d.Loc.Mul(precision), first).Div(total)
		return Normal(mean, total.Rsqrt()), mean
	}
	tensor.Fail("posterior", "%T is no conjugate prior", prior)
	return nil, tensor.Value{}
}
