package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/solve"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// tails is a distribution function that is made of its two logarithms.
type tails struct {
	below, above func(y tensor.Value) tensor.Value
}

func (t tails) CDF(y tensor.Value) tensor.Value    { return t.below(y).Exp() }
func (t tails) LogCDF(y tensor.Value) tensor.Value { return t.below(y) }
func (t tails) LogSF(y tensor.Value) tensor.Value  { return t.above(y) }

// withCDF returns the distribution function of d. a are the arguments that d was made of, as far as they are known.
func withCDF(s *lanes.Space, f *Family, d dist.Distribution, a []*lanes.Value) dist.CDF {
	each := func(x tensor.Value) tensor.Value { return x.ExpandDims(x.Rank()) }
	switch d := d.(type) {
	case dist.VonMisesDist: // from -π on, wherever its middle is
		between := func(low, high any) tensor.Value {
			zero := tensor.In(s.Trace, d.Loc).Add(d.Concentration).Add(low).Add(high).Mul(0.0).StopGradient()
			density := func(x, _ tensor.Value) tensor.Value {
				return dist.VonMises(each(d.Loc), each(d.Concentration)).LogProb(x).Exp()
			}
			return solve.Integral(s.Trace, density, zero.Add(low), zero.Add(high), 1e-8).Log()
		}
		return tails{func(y tensor.Value) tensor.Value { return between(-math.Pi, y) }, func(y tensor.Value) tensor.Value { return between(y, math.Pi) }}
	case dist.BetaNegativeBinomialDist:
		below := listedTails(dist.BetaNegativeBinomial(each(d.Concentration1), each(d.Concentration0), each(d.N)), f, a[0]).below
		return tails{below, func(y tensor.Value) tensor.Value { return special.Log1mExp(below(y).Neg()) }}
	case dist.BetaBinomialDist:
		return listedTails(dist.BetaBinomial(each(d.Concentration1), each(d.Concentration0), each(d.TotalCount)), f, a[1])
	case dist.CDF:
		return d
	}
	lanes.Fail("Stan has no distribution function of %s", f.Name)
	return nil
}

// listedTails adds up the probabilities of all counts from 0 to the largest of some. d has a last axis for them.
func listedTails(d dist.Distribution, f *Family, largest *lanes.Value) tails {
	if !largest.Known() {
		lanes.Fail("the distribution function of %s takes counts that depend on no parameters", f.Name)
	}
	n := 1 + int(slices.Max(append(slices.DeleteFunc(slices.Clone(largest.Numbers), math.IsNaN), 0)))
	sum := func(counts func(k, y tensor.Value) tensor.Value) func(y tensor.Value) tensor.Value {
		return func(y tensor.Value) tensor.Value {
			k := tensor.Iota(tensor.I32, 0, n).Float()
			return tensor.Select(counts(k, y.ExpandDims(y.Rank())), d.LogProb(k), math.Inf(-1)).LogSumExp(-1)
		}
	}
	return tails{sum(func(k, y tensor.Value) tensor.Value { return k.Le(y) }), sum(func(k, y tensor.Value) tensor.Value { return k.Gt(y) })}
}
