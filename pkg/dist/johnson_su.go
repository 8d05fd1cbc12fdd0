package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// JohnsonSUDist is the distribution of Loc + Scale·sinh((Z - Skewness)/Tailweight) for a standard normal Z.
type JohnsonSUDist struct {
	shape
	Skewness, Tailweight, Loc, Scale tensor.Value
}

// JohnsonSU returns Johnson's SU (unbounded) distribution. skewness > 0 skews it to the left, and a smaller tailweight
// > 0 gives heavier tails.
func JohnsonSU(skewness, tailweight, loc, scale any) JohnsonSUDist {
	p := newParams("JohnsonSU")
	d := JohnsonSUDist{
		Skewness: p.real("skewness", skewness), Tailweight: p.positive("tailweight", tailweight),
		Loc: p.real("loc", loc), Scale: p.positive("scale", scale),
	}
	d.shape = p.shape()
	return d
}

func (d JohnsonSUDist) Support() Constraint                 { return Real }
func (d JohnsonSUDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d JohnsonSUDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d JohnsonSUDist) WithLocScale(loc, scale any) Distribution {
	return widened(JohnsonSU(d.Skewness, d.Tailweight, loc, scale), d.batch)
}

// normal returns (x - loc)/scale and the standard normal variable that corresponds to x.
func (d JohnsonSUDist) normal(x tensor.Value) (y, z tensor.Value) {
	y = standardize(x, d.Loc, d.Scale)
	return y, arsinh(y).Mul(d.Tailweight).Add(d.Skewness)
}

func (d JohnsonSUDist) LogProb(x tensor.Value) tensor.Value {
	y, z := d.normal(x)
	constant := d.Tailweight.Log().Sub(d.Scale.Log()).Sub(halfLog2Pi)
	return d.full(constant.Sub(log1pSquare(y).Add(z.Square()).Mul(0.5)))
}

func (d JohnsonSUDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.of(k.Normal(d.whole(sample)...))
}

// of transforms a standard normal variable z to this distribution.
func (d JohnsonSUDist) of(z tensor.Value) tensor.Value {
	return sinh(z.Sub(d.Skewness).Div(d.Tailweight)).Mul(d.Scale).Add(d.Loc)
}

func (d JohnsonSUDist) Mean() tensor.Value {
	grown := d.Tailweight.Square().Reciprocal().Mul(0.5).Exp()
	return d.filled(sinh(d.Skewness.Div(d.Tailweight)).Mul(grown).Mul(d.Scale).Neg().Add(d.Loc))
}

// Variance is scale²/2·(w - 1)(w·cosh(2·skewness/tailweight) + 1) with w = exp(1/tailweight²).
func (d JohnsonSUDist) Variance() tensor.Value {
	exponent := d.Tailweight.Square().Reciprocal()
	turn := d.Skewness.Div(d.Tailweight).Mul(2.0)
	cosh := turn.Exp().Add(turn.Neg().Exp()).Mul(0.5)
	return d.filled(exponent.Expm1().Mul(exponent.Exp().Mul(cosh).Add(1.0)).Mul(d.Scale.Square()).Mul(0.5))
}

func (d JohnsonSUDist) CDF(x tensor.Value) tensor.Value {
	_, z := d.normal(x)
	return normalCDF(z)
}
func (d JohnsonSUDist) LogCDF(x tensor.Value) tensor.Value {
	_, z := d.normal(x)
	return logNormalCDF(z)
}
func (d JohnsonSUDist) LogSF(x tensor.Value) tensor.Value {
	_, z := d.normal(x)
	return logNormalCDF(z.Neg())
}
func (d JohnsonSUDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d JohnsonSUDist) quantile(logp, logq tensor.Value) tensor.Value {
	return d.of(normalQuantile(logp, logq))
}

// arsinh returns the inverse of sinh.
func arsinh(x tensor.Value) tensor.Value {
	up := x.Ge(0.0) // not x.Abs(), which has no derivative at 0
	a := tensor.Select(up, x, x.Neg())
	root := a.Square().Add(1.0).Sqrt()
	y := a.Add(a.Square().Div(root.Add(1.0))).Log1p()
	return tensor.Select(up, y, y.Neg())
}

// sinh returns the hyperbolic sine.
func sinh(x tensor.Value) tensor.Value { return x.Expm1().Sub(x.Neg().Expm1()).Mul(0.5) }
