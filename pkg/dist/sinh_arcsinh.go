package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SinhArcsinhDist is the distribution of Loc + Scale·m·sinh((asinh Z + Skewness)·Tailweight) for a standard normal Z.
// The factor m is chosen so that, without skewness, P(|X - Loc| ≤ 2·Scale) equals that of a normal variable.
type SinhArcsinhDist struct {
	shape
	Loc, Scale, Skewness, Tailweight tensor.Value
}

// SinhArcsinh returns the sinh-arcsinh distribution. With skewness 0 and tailweight 1 it is Normal(loc, scale);
// skewness > 0 skews it to the right, and tailweight > 1 gives heavier tails.
func SinhArcsinh(loc, scale, skewness, tailweight any) SinhArcsinhDist {
	p := newParams("SinhArcsinh")
	d := SinhArcsinhDist{
		Loc: p.real("loc", loc), Scale: p.positive("scale", scale),
		Skewness: p.real("skewness", skewness), Tailweight: p.positive("tailweight", tailweight),
	}
	d.shape = p.shape()
	return d
}

func (d SinhArcsinhDist) Support() Constraint                 { return Real }
func (d SinhArcsinhDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d SinhArcsinhDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d SinhArcsinhDist) WithLocScale(loc, scale any) Distribution {
	return widened(SinhArcsinh(loc, scale, d.Skewness, d.Tailweight), d.batch)
}

const arsinhOf2 = 1.4436354751788103424933

// unit returns Scale·m.
func (d SinhArcsinhDist) unit() tensor.Value {
	return d.Scale.Mul(2.0).Div(sinh(d.Tailweight.Mul(arsinhOf2)))
}

// normal returns (x - loc)/unit, and asinh of the standard normal variable that corresponds to x.
func (d SinhArcsinhDist) normal(x tensor.Value) (y, w tensor.Value) {
	y = standardize(x, d.Loc, d.unit())
	return y, arsinh(y).Div(d.Tailweight).Sub(d.Skewness)
}

func (d SinhArcsinhDist) LogProb(x tensor.Value) tensor.Value {
	y, w := d.normal(x)
	logCosh := w.Mul(2.0).Softplus().Sub(w).Sub(log2)
	constant := d.Tailweight.Log().Add(d.unit().Log()).Add(halfLog2Pi)
	return d.full(logCosh.Sub(sinh(w).Square().Add(log1pSquare(y)).Mul(0.5)).Sub(constant))
}

func (d SinhArcsinhDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.of(k.Normal(d.whole(sample)...))
}

// of transforms a standard normal variable z to this distribution.
func (d SinhArcsinhDist) of(z tensor.Value) tensor.Value {
	return sinh(arsinh(z).Add(d.Skewness).Mul(d.Tailweight)).Mul(d.unit()).Add(d.Loc)
}

// Mean has no simple closed form and is computed by quadrature, as is Variance.
func (d SinhArcsinhDist) Mean() tensor.Value {
	mean, _ := integrate(d, d.batch)
	return d.filled(mean)
}
func (d SinhArcsinhDist) Variance() tensor.Value {
	_, variance := integrate(d, d.batch)
	return d.filled(variance)
}

func (d SinhArcsinhDist) CDF(x tensor.Value) tensor.Value {
	_, w := d.normal(x)
	return normalCDF(sinh(w))
}
func (d SinhArcsinhDist) LogCDF(x tensor.Value) tensor.Value {
	_, w := d.normal(x)
	return logNormalCDF(sinh(w))
}
func (d SinhArcsinhDist) LogSF(x tensor.Value) tensor.Value {
	_, w := d.normal(x)
	return logNormalCDF(sinh(w).Neg())
}
func (d SinhArcsinhDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d SinhArcsinhDist) quantile(logp, logq tensor.Value) tensor.Value {
	return d.of(normalQuantile(logp, logq))
}
