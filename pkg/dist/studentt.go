package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// StudentTDist is Student's t distribution with DF degrees of freedom, shifted by Loc and scaled by Scale.
type StudentTDist struct {
	shape
	DF, Loc, Scale tensor.Value
}

// StudentT returns Student's t distribution with df > 0 degrees of freedom, location loc and scale > 0.
func StudentT(df, loc, scale any) StudentTDist {
	p := newParams("StudentT")
	d := StudentTDist{DF: p.positive("df", df), Loc: p.real("loc", loc), Scale: p.positive("scale", scale)}
	d.shape = p.shape()
	return d
}

func (d StudentTDist) Support() Constraint                 { return Real }
func (d StudentTDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d StudentTDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d StudentTDist) WithLocScale(loc, scale any) Distribution {
	return widened(StudentT(d.DF, loc, scale), d.batch)
}

func (d StudentTDist) LogProb(x tensor.Value) tensor.Value {
	z := standardize(x, d.Loc, d.Scale)
	half := d.DF.Mul(0.5)
	kernel := z.Square().Div(d.DF).Log1p().Mul(half.Add(0.5))
	constant := lgammaRise(half, tensor.Lift(0.5)).Sub(d.DF.Log().Add(logPi).Mul(0.5)).Sub(d.Scale.Log())
	return d.full(constant.Sub(kernel))
}

// Sample divides a normal variable by the square root of a gamma variable with mean 1. It works on the log scale to
// avoid underflow for small df.
func (d StudentTDist) Sample(k rng.Key, sample ...int) tensor.Value {
	shape := d.whole(sample)
	half := d.DF.Mul(0.5)
	inflate := half.Log().Sub(drawLogGamma(k.Fold(1), half, shape)).Mul(0.5).Exp()
	return k.Fold(0).Normal(shape...).Mul(inflate).Mul(d.Scale).Add(d.Loc)
}

// Mean is NaN for df ≤ 1.
func (d StudentTDist) Mean() tensor.Value {
	return d.filled(tensor.Select(d.DF.Gt(1.0), d.Loc, math.NaN()))
}

// Variance is Inf for 1 < df ≤ 2, NaN for df ≤ 1.
func (d StudentTDist) Variance() tensor.Value {
	finite := d.DF.Div(d.DF.Sub(2.0)).Mul(d.Scale.Square())
	return d.filled(tensor.Select(d.DF.Gt(2.0), finite, tensor.Select(d.DF.Gt(1.0), math.Inf(1), math.NaN())))
}

// atLoc is the offset, in units of scale, that is added to a value at loc: at z = 0, a function of z² cannot give the
// derivative of the CDF.
const atLoc = 1e-18

// logs returns log P(X ≤ x) and log P(X > x). With t² = z²/df, the two tails beyond ±z have total probability
// I_1/(1+t²)(df/2, ½).
func (d StudentTDist) logs(x tensor.Value) (below, above tensor.Value) {
	z := standardize(x, d.Loc, d.Scale)
	z = tensor.Select(z.Abs().Lt(atLoc), z.Add(atLoc), z)
	t := z.Square().Div(d.DF)
	inside := t.Add(1.0).Reciprocal()
	outside := tensor.Select(t.Lt(1.0), t.Mul(inside), inside.Neg().Add(1.0))
	both, _ := special.LogBetaPQ(d.DF.Mul(0.5), tensor.Lift(0.5), inside, outside)
	tail := both.Sub(log2)
	rest := tail.Exp().Neg().Log1p()
	up := z.Gt(0.0)
	return tensor.Select(up, rest, tail), tensor.Select(up, tail, rest)
}

func (d StudentTDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d StudentTDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d StudentTDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d StudentTDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile solves I_x(df/2, ½) = 2t for x = 1/(1 + z²/df), where t is the smaller tail probability. That form has no
// derivative at the median, so there it uses a linear expansion whose slope is the reciprocal density.
func (d StudentTDist) quantile(logp, logq tensor.Value) tensor.Value {
	low, tail := smallerTail(logp, logq)
	median := logp.Eq(logq)
	both := tensor.Select(median, -1.0, tail.Add(log2)).Min(0.0)
	half := d.DF.Mul(0.5)
	x, rest := special.BetaQuantile(half, tensor.Lift(0.5), both, both.Exp().Neg().Log1p())
	z := rest.Div(x).Mul(d.DF).Sqrt()
	near := logp.Sub(logq).Mul(0.25).Mul(half.Mul(2 * math.Pi).Sqrt()).Div(lgammaRise(half, tensor.Lift(0.5)).Exp())
	return d.full(tensor.Select(median, near, tensor.Select(low, z.Neg(), z)).Mul(d.Scale).Add(d.Loc))
}
