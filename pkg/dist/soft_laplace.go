package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SoftLaplaceDist is the hyperbolic secant distribution: it has Laplace tails and a smooth peak at Loc.
type SoftLaplaceDist struct {
	shape
	Loc, Scale tensor.Value
}

// SoftLaplace returns the distribution with density ∝ 1/cosh((x-loc)/scale), scale > 0.
func SoftLaplace(loc, scale any) SoftLaplaceDist {
	p := newParams("SoftLaplace")
	d := SoftLaplaceDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale)}
	d.shape = p.shape()
	return d
}

func (d SoftLaplaceDist) Support() Constraint                 { return Real }
func (d SoftLaplaceDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d SoftLaplaceDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d SoftLaplaceDist) WithLocScale(loc, scale any) Distribution {
	return widened(SoftLaplace(loc, scale), d.batch)
}

// LogProb uses log(exp z + exp -z) = softplus(2z) - z.
func (d SoftLaplaceDist) LogProb(x tensor.Value) tensor.Value {
	z := standardize(x, d.Loc, d.Scale)
	return d.full(z.Sub(z.Mul(2.0).Softplus()).Sub(d.Scale.Log().Add(logPi - log2)))
}

func (d SoftLaplaceDist) Sample(k rng.Key, sample ...int) tensor.Value {
	u := k.Uniform(d.whole(sample)...)
	return d.quantile(u.Log(), u.Neg().Log1p())
}

func (d SoftLaplaceDist) Mean() tensor.Value { return d.filled(d.Loc) }
func (d SoftLaplaceDist) Variance() tensor.Value {
	return d.filled(d.Scale.Square().Mul(math.Pi * math.Pi / 4))
}

func (d SoftLaplaceDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d SoftLaplaceDist) LogCDF(x tensor.Value) tensor.Value {
	return logLowerSecant(standardize(x, d.Loc, d.Scale))
}
func (d SoftLaplaceDist) LogSF(x tensor.Value) tensor.Value {
	return logLowerSecant(standardize(x, d.Loc, d.Scale).Neg())
}
func (d SoftLaplaceDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// secantTail is the z below which atan(exp z) equals exp z in double precision.
const secantTail = -19

// logLowerSecant returns log P(Z ≤ z) = log(2/π·atan(exp z)), computed from the smaller tail.
func logLowerSecant(z tensor.Value) tensor.Value {
	far, up := z.Lt(secantTail), z.Gt(0.0)
	tail := tensor.Select(up, z.Neg(), z.Max(secantTail)).Exp().Atan2(tensor.Lift(1.0)).Mul(2 / math.Pi)
	return tensor.Select(far, z.Add(log2-logPi), tensor.Select(up, tail.Neg().Log1p(), tail.Log()))
}

// quantile uses z = ±log tan(πt/2), where t is the smaller tail probability.
func (d SoftLaplaceDist) quantile(logp, logq tensor.Value) tensor.Value {
	low, tail := smallerTail(logp, logq)
	far := tail.Lt(tinyLog)
	z := tensor.Select(far, tail.Add(logPi-log2), tensor.Select(far, 0.0, tail).Exp().Mul(math.Pi/2).Tan().Log())
	return tensor.Select(low, z, z.Neg()).Mul(d.Scale).Add(d.Loc)
}
