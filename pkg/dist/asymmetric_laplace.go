package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// AsymmetricLaplaceDist is the asymmetric Laplace distribution: it has an exponential tail on each side of its mode
// Loc, with means Scale·left and Scale·right.
type AsymmetricLaplaceDist struct {
	shape
	Loc, Scale  tensor.Value
	left, right tensor.Value
}

// AsymmetricLaplace returns the asymmetric Laplace distribution with mode loc and scale > 0. Its left tail has mean
// scale·asymmetry and its right tail has mean scale/asymmetry.
func AsymmetricLaplace(loc, scale, asymmetry any) AsymmetricLaplaceDist {
	p := newParams("AsymmetricLaplace")
	d := AsymmetricLaplaceDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale), left: p.positive("asymmetry", asymmetry)}
	d.right = d.left.Reciprocal()
	d.shape = p.shape()
	return d
}

// AsymmetricLaplaceQuantile is AsymmetricLaplace parameterised for quantile regression: loc is the given quantile, in
// (0, 1). The left tail has mean scale/(1-quantile) and the right tail has mean scale/quantile.
func AsymmetricLaplaceQuantile(loc, scale, quantile any) AsymmetricLaplaceDist {
	p := newParams("AsymmetricLaplaceQuantile")
	d := AsymmetricLaplaceDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale)}
	q := p.take("quantile", quantile, 0, "in (0, 1)", func(v float64) bool { return v > 0 && v < 1 })
	d.left, d.right = q.Neg().Add(1.0).Reciprocal(), q.Reciprocal()
	d.shape = p.shape()
	return d
}

func (d AsymmetricLaplaceDist) Support() Constraint                 { return Real }
func (d AsymmetricLaplaceDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d AsymmetricLaplaceDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d AsymmetricLaplaceDist) WithLocScale(loc, scale any) Distribution {
	p := newParams("AsymmetricLaplace")
	d.Loc, d.Scale = p.real("loc", loc), p.positive("scale", scale)
	batch, ok := tensor.BroadcastShapes(p.shape().batch, d.batch)
	if !ok {
		tensor.Fail("AsymmetricLaplace", "loc and scale of batch shape %v do not broadcast with %v", p.shape().batch, d.batch)
	}
	d.batch = batch
	return d
}

// distance returns whether x is below loc, and its distance from loc in units of that tail's mean.
func (d AsymmetricLaplaceDist) distance(x tensor.Value) (below, z tensor.Value) {
	z = standardize(x, d.Loc, d.Scale)
	below = z.Lt(0.0)
	return below, tensor.Select(below, z.Neg().Div(d.left), z.Div(d.right))
}

// logSides returns the log probabilities below and above loc.
func (d AsymmetricLaplaceDist) logSides() (below, above tensor.Value) {
	sum := d.left.Add(d.right).Log()
	return d.left.Log().Sub(sum), d.right.Log().Sub(sum)
}

func (d AsymmetricLaplaceDist) LogProb(x tensor.Value) tensor.Value {
	_, z := d.distance(x)
	return d.full(z.Neg().Sub(d.Scale.Log().Add(d.left.Add(d.right).Log())))
}

// Sample draws the difference of two exponential variables.
func (d AsymmetricLaplaceDist) Sample(k rng.Key, sample ...int) tensor.Value {
	up := k.Fold(0).Uniform(d.whole(sample)...).Log().Mul(d.right)
	down := k.Fold(1).Uniform(d.whole(sample)...).Log().Mul(d.left)
	return down.Sub(up).Mul(d.Scale).Add(d.Loc)
}

func (d AsymmetricLaplaceDist) Mean() tensor.Value {
	return d.filled(d.right.Sub(d.left).Mul(d.Scale).Add(d.Loc))
}
func (d AsymmetricLaplaceDist) Variance() tensor.Value {
	return d.filled(d.right.Square().Add(d.left.Square()).Mul(d.Scale.Square()))
}

func (d AsymmetricLaplaceDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d AsymmetricLaplaceDist) LogCDF(x tensor.Value) tensor.Value {
	below, z := d.distance(x)
	low, high := d.logSides()
	return tensor.Select(below, low.Sub(z), high.Sub(z).Exp().Neg().Log1p())
}
func (d AsymmetricLaplaceDist) LogSF(x tensor.Value) tensor.Value {
	below, z := d.distance(x)
	low, high := d.logSides()
	return tensor.Select(below, low.Sub(z).Exp().Neg().Log1p(), high.Sub(z))
}
func (d AsymmetricLaplaceDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// kink returns the point at which the quantile function is not smooth.
func (d AsymmetricLaplaceDist) kink() tensor.Value { return d.Loc }

func (d AsymmetricLaplaceDist) quantile(logp, logq tensor.Value) tensor.Value {
	low, high := d.logSides()
	z := tensor.Select(logp.Lt(low), logp.Sub(low).Mul(d.left), high.Sub(logq).Mul(d.right))
	return z.Mul(d.Scale).Add(d.Loc)
}
