package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LevyDist is the distribution of Loc + Scale/Z² for a standard normal Z.
type LevyDist struct {
	shape
	Loc, Scale tensor.Value
}

// Levy returns the Lévy distribution on (loc, ∞) with scale > 0.
func Levy(loc, scale any) LevyDist {
	p := newParams("Levy")
	d := LevyDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale)}
	d.shape = p.shape()
	return d
}

func (d LevyDist) Support() Constraint                 { return bounded{lo: d.Loc, openLo: true} }
func (d LevyDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d LevyDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d LevyDist) WithLocScale(loc, scale any) Distribution {
	return widened(Levy(loc, scale), d.batch)
}

// standard returns the mask x > loc, and (x - loc)/scale where it holds, 1 elsewhere.
func (d LevyDist) standard(x tensor.Value) (in, z tensor.Value) {
	in = x.Gt(d.Loc)
	return in, tensor.Select(in, standardize(x, d.Loc, d.Scale), 1.0)
}

func (d LevyDist) LogProb(x tensor.Value) tensor.Value {
	in, z := d.standard(x)
	lp := z.Log().Mul(-1.5).Sub(z.Reciprocal().Mul(0.5)).Sub(d.Scale.Log().Add(halfLog2Pi))
	return d.full(within(in, lp))
}

func (d LevyDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return k.Normal(d.whole(sample)...).Square().Reciprocal().Mul(d.Scale).Add(d.Loc)
}

func (d LevyDist) Mean() tensor.Value     { return d.filled(tensor.Lift(math.Inf(1))) }
func (d LevyDist) Variance() tensor.Value { return d.filled(tensor.Lift(math.Inf(1))) }

// CDF uses the fact that X ≤ x exactly when |Z| ≥ 1/√z, with z = (x - loc)/scale.
func (d LevyDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d LevyDist) LogCDF(x tensor.Value) tensor.Value {
	in, z := d.standard(x)
	return within(in, HalfNormal(1).LogSF(z.Rsqrt()))
}
func (d LevyDist) LogSF(x tensor.Value) tensor.Value {
	in, z := d.standard(x)
	return tensor.Select(in, HalfNormal(1).LogCDF(z.Rsqrt()), 0.0)
}
func (d LevyDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d LevyDist) quantile(logp, logq tensor.Value) tensor.Value {
	return HalfNormal(1).quantile(logq, logp).Square().Reciprocal().Mul(d.Scale).Add(d.Loc)
}
