package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/solve"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// cdfFunc returns the CDF of d. a holds the arguments that d was built from, the variate first, before tracing.
type cdfFunc func(s *values.State, name string, d dist.Distribution, a []*values.Value) dist.CDF

// cdfOf returns the CDF of c, which is the distribution applied to the arguments a.
func (d *Distribution) cdfOf(s *values.State, c dist.Distribution, a []*values.Value) dist.CDF {
	if d.cdf != nil {
		return d.cdf(s, d.Name, c, a)
	}
	cdf, ok := c.(dist.CDF)
	if !ok {
		values.Fail("Stan has no distribution function of %s", d.Name)
	}
	return cdf
}

// logTails is a CDF given by the log probabilities of its two tails.
type logTails struct {
	below, above func(y tensor.Value) tensor.Value
}

func (t logTails) CDF(y tensor.Value) tensor.Value    { return t.below(y).Exp() }
func (t logTails) LogCDF(y tensor.Value) tensor.Value { return t.below(y) }
func (t logTails) LogSF(y tensor.Value) tensor.Value  { return t.above(y) }

func addAxis(x tensor.Value) tensor.Value { return x.ExpandDims(x.Rank()) }

// vonMisesCDF integrates the density from -π, whatever the location is.
func vonMisesCDF(s *values.State, _ string, c dist.Distribution, _ []*values.Value) dist.CDF {
	d := c.(dist.VonMisesDist)
	between := func(low, high any) tensor.Value {
		zero := tensor.In(s.Trace, d.Loc).Add(d.Concentration).Add(low).Add(high).Mul(0.0).StopGradient()
		density := func(x, _ tensor.Value) tensor.Value {
			return dist.VonMises(addAxis(d.Loc), addAxis(d.Concentration)).LogProb(x).Exp()
		}
		return solve.Integral(s.Trace, density, zero.Add(low), zero.Add(high), 1e-8).Log()
	}
	return logTails{
		func(y tensor.Value) tensor.Value { return between(-math.Pi, y) },
		func(y tensor.Value) tensor.Value { return between(y, math.Pi) },
	}
}

func betaNegBinomialCDF(_ *values.State, name string, c dist.Distribution, a []*values.Value) dist.CDF {
	d := c.(dist.BetaNegativeBinomialDist)
	d = dist.BetaNegativeBinomial(addAxis(d.Concentration1), addAxis(d.Concentration0), addAxis(d.N))
	below := enumeratedTails(d, name, a[0]).below
	return logTails{below, func(y tensor.Value) tensor.Value { return special.Log1mExp(below(y).Neg()) }}
}

func betaBinomialCDF(_ *values.State, name string, c dist.Distribution, a []*values.Value) dist.CDF {
	d := c.(dist.BetaBinomialDist)
	d = dist.BetaBinomial(addAxis(d.Concentration1), addAxis(d.Concentration0), addAxis(d.TotalCount))
	return enumeratedTails(d, name, a[1])
}

// enumeratedTails sums the probabilities of the counts from 0 to max(largest). The last axis of d is for the counts.
func enumeratedTails(d dist.Distribution, name string, largest *values.Value) logTails {
	if !largest.Known() {
		values.Fail("the distribution function of %s takes counts that depend on no parameters", name)
	}
	n := 1 + int(slices.Max(append(slices.DeleteFunc(slices.Clone(largest.Numbers), math.IsNaN), 0)))
	sum := func(inTail func(k tensor.Value, y any) tensor.Value) func(y tensor.Value) tensor.Value {
		return func(y tensor.Value) tensor.Value {
			k := tensor.Iota(tensor.I32, 0, n).Float()
			return tensor.Select(inTail(k, addAxis(y)), d.LogProb(k), math.Inf(-1)).LogSumExp(-1)
		}
	}
	return logTails{sum(tensor.Value.Le), sum(tensor.Value.Gt)}
}
