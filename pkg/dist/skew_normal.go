package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// SkewNormalDist is the skew-normal distribution. Its longer tail is on the side given by the sign of Skewness.
type SkewNormalDist struct {
	shape
	Loc, Scale, Skewness tensor.Value
}

// SkewNormal returns the skew-normal distribution, whose skewness parameter is often called alpha. With skewness 0 it
// is Normal(loc, scale).
func SkewNormal(loc, scale, skewness any) SkewNormalDist {
	p := newParams("SkewNormal")
	d := SkewNormalDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale), Skewness: p.real("skewness", skewness)}
	d.shape = p.shape()
	return d
}

func (d SkewNormalDist) Support() Constraint                 { return Real }
func (d SkewNormalDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d SkewNormalDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d SkewNormalDist) WithLocScale(loc, scale any) Distribution {
	return widened(SkewNormal(loc, scale, d.Skewness), d.batch)
}

func (d SkewNormalDist) LogProb(x tensor.Value) tensor.Value {
	z := standardize(x, d.Loc, d.Scale)
	lp := z.Square().Mul(-0.5).Add(logNormalCDF(d.Skewness.Mul(z)))
	return d.full(lp.Sub(d.Scale.Log().Add(halfLog2Pi - log2)))
}

// root returns √(1 + skewness²).
func (d SkewNormalDist) root() tensor.Value { return d.Skewness.Square().Add(1.0).Sqrt() }

// Sample draws a weighted sum of a half-normal and a normal variable (Azzalini 1986).
func (d SkewNormalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	z := k.Fold(0).Normal(all...).Abs().Mul(d.Skewness).Add(k.Fold(1).Normal(all...)).Div(d.root())
	return z.Mul(d.Scale).Add(d.Loc)
}

func (d SkewNormalDist) Mean() tensor.Value {
	return d.filled(d.Skewness.Div(d.root()).Mul(0.79788456080286535588).Mul(d.Scale).Add(d.Loc)) // √(2/π)
}
func (d SkewNormalDist) Variance() tensor.Value {
	return d.filled(d.Skewness.Div(d.root()).Square().Mul(-2 / math.Pi).Add(1.0).Mul(d.Scale.Square()))
}

func (d SkewNormalDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d SkewNormalDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d SkewNormalDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}

// logs returns log P(X ≤ x) and log P(X > x). With h = |z|, Q = 1-Φ(h) and Owen's T function, the tail beyond x is G =
// Q - 2T(h, |skewness|) on the short side and 2Q - G on the long side.
func (d SkewNormalDist) logs(x tensor.Value) (below, above tensor.Value) {
	z := standardize(x, d.Loc, d.Scale)
	up, right := z.Ge(0.0), d.Skewness.Ge(0.0)
	h, a := tensor.Select(up, z, z.Neg()), tensor.Select(right, d.Skewness, d.Skewness.Neg())
	q := logNormalCDF(h.Neg())
	short := logShortTail(h, a, q)
	inner := h.Mul(math.Sqrt2 / 2).Erf() // 1 - 2Q
	long := q.Add(short.Sub(q).Expm1().Neg().Log1p())
	isLong := up.Eq(right)
	tail := tensor.Select(isLong, long, short)
	rest := tensor.Select(isLong, inner.Add(short.Exp()).Log(), log1mexp(short.Neg()))
	return tensor.Select(up, rest, tail), tensor.Select(up, tail, rest)
}

// logShortTail returns log(Q - 2T(h, a)) for h, a ≥ 0 and q = log Q, without cancellation.
func logShortTail(h, a, q tensor.Value) tensor.Value {
	ha := h.Mul(a)
	far, steep := ha.Gt(0.5), a.Gt(1.0)
	rest := special.LogOwenRest(tensor.Select(far, h, 1.0), tensor.Select(far, a, 1.0))
	flat := steep.Not().And(far.Not())
	b := tensor.Select(flat, a, 0.5)
	share := special.LogOwenSlope(h, b).Sub(q).Exp().Mul(b).Mul(2.0)
	gentle := q.Add(share.Neg().Log1p())
	inverse := tensor.Select(steep, a, 2.0).Reciprocal()
	slope := special.LogOwenSlope(tensor.Select(far, 0.5, ha), inverse).Exp().Mul(inverse).Mul(2.0)
	near := slope.Sub(normalCDF(ha.Neg()).Mul(h.Mul(math.Sqrt2 / 2).Erf())).Log() // T(h, a) from T(ah, 1/a)
	return tensor.Select(far, rest, tensor.Select(steep, near, gentle))
}

func (d SkewNormalDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d SkewNormalDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}
