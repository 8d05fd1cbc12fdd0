package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// SkellamDist is the difference of two independent Poisson variables with means Rate1 and Rate2.
type SkellamDist struct {
	shape
	Rate1, Rate2 tensor.Value
}

// Skellam returns the distribution of Poisson(rate1) minus Poisson(rate2), with rates > 0: a goal difference, for
// example.
func Skellam(rate1, rate2 any) SkellamDist {
	p := newParams("Skellam")
	d := SkellamDist{Rate1: p.positive("rate1", rate1), Rate2: p.positive("rate2", rate2)}
	d.shape = p.shape()
	return d
}

func (d SkellamDist) Support() Constraint {
	return integers{lo: tensor.Lift(minusInf), name: "an integer"}
}
func (d SkellamDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of (r1/r2)^(x/2) I_|x|(z) e^(-r1-r2) with z = 2√(r1 r2). The power of z in I is combined with the
// first factor, which leaves a power of one rate.
func (d SkellamDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	k := tensor.Select(in, number(x), 0.0)
	root1, root2 := d.Rate1.Sqrt(), d.Rate2.Sqrt()
	bessel := special.LogBesselIe(k.Abs().StopGradient(), root1.Mul(root2).Mul(2.0))
	power := k.Abs().Mul(tensor.Select(k.Lt(0.0), d.Rate2, d.Rate1).Log())
	return d.full(within(in, power.Add(bessel).Sub(root1.Sub(root2).Square())))
}

func (d SkellamDist) Mean() tensor.Value     { return d.filled(d.Rate1.Sub(d.Rate2)) }
func (d SkellamDist) Variance() tensor.Value { return d.filled(d.Rate1.Add(d.Rate2)) }

func (d SkellamDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	return drawPoisson(k.Fold(0), d.Rate1, all).Sub(drawPoisson(k.Fold(1), d.Rate2, all))
}

func (d SkellamDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d SkellamDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d SkellamDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d SkellamDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d SkellamDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}

// logs returns log P(X ≤ x) and log P(X > x). For negative x it swaps the rates and the tails.
func (d SkellamDist) logs(x tensor.Value) (below, above tensor.Value) {
	k := number(x).Floor()
	in, less := k.IsFinite(), k.Lt(0.0)
	k = tensor.Select(in, tensor.Select(less, k.Neg().Sub(1.0), k), 0.0)
	p, q := special.LogSkellamPQ(k, tensor.Select(less, d.Rate2, d.Rate1), tensor.Select(less, d.Rate1, d.Rate2))
	below, above = tensor.Select(less, q, p), tensor.Select(less, p, q)
	return tensor.Select(in, below, tensor.Select(less, minusInf, 0.0)), tensor.Select(in, above, tensor.Select(less, 0.0, minusInf))
}
