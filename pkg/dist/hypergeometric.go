package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// HyperGeometricDist is the distribution of the number of successes in Draws draws from a population, without
// replacement.
type HyperGeometricDist struct {
	shape
	Population, Successes, Draws tensor.Value // as floats
}

// HyperGeometric returns the hypergeometric distribution: the number of successes in a sample of size draws, taken
// without replacement from a population that contains the given number of successes.
func HyperGeometric(population, successes, draws any) HyperGeometricDist {
	p := newParams("HyperGeometric")
	d := HyperGeometricDist{
		Population: p.count("population", population),
		Successes:  p.count("successes", successes),
		Draws:      p.count("draws", draws),
	}
	d.shape = p.shape()
	n, ok := tensor.Static(d.Population)
	for _, part := range []tensor.Value{d.Successes, d.Draws} {
		if k, known := tensor.Static(part); ok && known && len(n) == 1 && len(k) == 1 && k[0] > n[0] {
			tensor.Fail("HyperGeometric", "successes and draws are at most the population, which is %v; one is %v", n[0], k[0])
		}
	}
	return d
}

func (d HyperGeometricDist) ends() (low, high tensor.Value) {
	return d.Draws.Add(d.Successes).Sub(d.Population).Max(0.0), d.Draws.Min(d.Successes)
}

func (d HyperGeometricDist) Support() Constraint {
	low, high := d.ends()
	return IntegerInterval(low, high)
}
func (d HyperGeometricDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d HyperGeometricDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	low, _ := d.ends()
	k := tensor.Select(in, number(x), low)
	// Loader (2000), "Fast and accurate computation of binomial probabilities", section 4: for any sampling probability
	// p, the mass is the binomial probability of k successes times that of draws-k failures, divided by that of the
	// total number of draws.
	p := d.Draws.Add(0.5).Div(d.Population.Add(1.0))
	q := d.Population.Sub(d.Draws).Add(0.5).Div(d.Population.Add(1.0))
	binomial := func(n, k tensor.Value) tensor.Value {
		return special.LogBetaMass(k.Add(1.0), n.Sub(k).Add(1.0), p, q).Sub(n.Add(1.0).Mul(p).Mul(q).Log())
	}
	both := binomial(d.Successes, k).Add(binomial(d.Population.Sub(d.Successes), d.Draws.Sub(k)))
	return d.full(within(in, both.Sub(binomial(d.Population, d.Draws))))
}

func (d HyperGeometricDist) Mean() tensor.Value {
	return d.filled(d.Draws.Mul(d.Successes.Div(d.Population)))
}
func (d HyperGeometricDist) Variance() tensor.Value {
	p := d.Successes.Div(d.Population)
	rest := d.Population.Sub(d.Draws).Div(d.Population.Sub(1.0).Max(1.0))
	return d.filled(d.Draws.Mul(p).Mul(p.Neg().Add(1.0)).Mul(rest))
}

func (d HyperGeometricDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d HyperGeometricDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d HyperGeometricDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}

// logs returns log P(X ≤ x) and log P(X > x), summing the smaller tail outwards from x.
func (d HyperGeometricDist) logs(x tensor.Value) (below, above tensor.Value) {
	low, high := d.ends()
	k := number(x).Floor()
	in := k.Ge(low).And(k.Lt(high))
	k = tensor.Select(in, k, low)
	down := k.Lt(d.Mean())
	first := tensor.Select(down, k, k.Add(1.0).Min(high))
	tail := d.LogProb(first).Add(d.sum(first, down).Log())
	rest := log1mexp(tail.Neg())
	v := number(x)
	below = tensor.Select(in, tensor.Select(down, tail, rest), tensor.Select(v.Lt(low), minusInf, v.Min(0.0).Max(0.0)))
	above = tensor.Select(in, tensor.Select(down, rest, tail), tensor.Select(v.Lt(low), 0.0, v.Min(0.0).Max(0.0).Add(minusInf)))
	return below, above
}

// tailSum is the state of a sum of probabilities, relative to the first term.
type tailSum struct{ K, Term, Sum tensor.Value }

// sum adds the probabilities from first, downwards or upwards and relative to the first term, until they become
// negligible.
func (d HyperGeometricDist) sum(first, down tensor.Value) tensor.Value {
	if tensor.FloatType(first) == tensor.Invalid {
		return eval.Constant(func(trace tensor.Value) tensor.Value { return d.sum(tensor.In(trace, first), down) })
	}
	others := d.Population.Sub(d.Successes).Sub(d.Draws)
	ones := first.Mul(0.0).Add(1.0)
	out := tensor.While(tailSum{K: first, Term: ones, Sum: ones},
		func(s tailSum) tensor.Value { return s.Term.Gt(s.Sum.Mul(0x1p-60)).Any() },
		func(s tailSum) tailSum {
			top := tensor.Select(down, s.K, s.K.Add(1.0)) // the larger of two adjacent counts
			up := d.Successes.Sub(top).Add(1.0).Mul(d.Draws.Sub(top).Add(1.0))
			back := top.Mul(others.Add(top))
			ratio := tensor.Select(down, back.Div(up), up.Div(back))
			term := s.Term.Mul(ratio)
			return tailSum{K: tensor.Select(down, s.K.Sub(1.0), s.K.Add(1.0)), Term: term, Sum: s.Sum.Add(term)}
		})
	return out.Sum.StopGradient()
}

func (d HyperGeometricDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d HyperGeometricDist) quantile(logp, logq tensor.Value) tensor.Value {
	low, high := d.ends()
	in := logp.Gt(minusInf).And(logq.Gt(minusInf))
	p, q := tensor.Select(in, logp, -log2), tensor.Select(in, logq, -log2)
	sd := d.Variance().Sqrt()
	k := searchCount(d, p, q, normalQuantile(p, q).Mul(sd).Add(d.Mean()), sd)
	end := tensor.Select(logp.Lt(logq), low, tensor.Select(logq.Lt(logp), high, math.NaN()))
	return d.full(tensor.Select(in, k.Max(low).Min(high), end).StopGradient())
}

func (d HyperGeometricDist) Sample(k rng.Key, sample ...int) tensor.Value {
	u := k.Uniform(d.whole(sample)...)
	return d.quantile(u.Log(), u.Neg().Log1p())
}
