package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// ExGaussianDist is the exponentially modified Gaussian distribution: the sum of a normal and an exponential variable.
type ExGaussianDist struct {
	shape
	Loc, Scale, Rate tensor.Value
}

// ExGaussian returns the distribution of the sum of Normal(loc, scale) and Exponential(rate), a common model of
// response times.
func ExGaussian(loc, scale, rate any) ExGaussianDist {
	p := newParams("ExGaussian")
	d := ExGaussianDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale), Rate: p.positive("rate", rate)}
	d.shape = p.shape()
	return d
}

func (d ExGaussianDist) Support() Constraint               { return Real }
func (d ExGaussianDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is log rate + l²/2 - l·u + log Φ(u - l) with u = (x - loc)/scale and l = rate·scale. Where Φ is small the
// squares are cancelled analytically, which leaves -u²/2 + log Φ(w)/φ(w) with w = u - l.
func (d ExGaussianDist) LogProb(x tensor.Value) tensor.Value {
	u := standardize(x, d.Loc, d.Scale)
	l := d.Rate.Mul(d.Scale)
	w := u.Sub(l)
	far := w.Lt(tailFrom)
	tail := logMills(tensor.Select(far, w, tailFrom)).Sub(u.Square().Mul(0.5))
	near := l.Mul(l.Mul(0.5).Sub(u)).Add(logNormalCDF(tensor.Select(far, 0.0, w)))
	return d.full(tensor.Select(far, tail, near).Add(d.Rate.Log()))
}

func (d ExGaussianDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	wait := k.Fold(1).Uniform(all...).Log().Div(d.Rate)
	return k.Fold(0).Normal(all...).Mul(d.Scale).Add(d.Loc).Sub(wait)
}

func (d ExGaussianDist) Mean() tensor.Value { return d.filled(d.Rate.Reciprocal().Add(d.Loc)) }
func (d ExGaussianDist) Variance() tensor.Value {
	return d.filled(d.Rate.Square().Reciprocal().Add(d.Scale.Square()))
}

func (d ExGaussianDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d ExGaussianDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d ExGaussianDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d ExGaussianDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d ExGaussianDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}

// logs returns log P(X ≤ x) and log P(X > x). With u, l and w as in LogProb, the CDF is Φ(u) - exp(l²/2 - l·u)·Φ(w),
// which cancels badly for small u or l. For u ≤ 1 it is therefore computed as φ(u)·(M(-u) - M(-w)), where M is Mills'
// ratio. For u > 1 and small l it is the sum of Φ(u) - Φ(w), by quadrature, and Φ(w)·(1 - exp(l²/2 - l·u)).
func (d ExGaussianDist) logs(x tensor.Value) (below, above tensor.Value) {
	u := standardize(x, d.Loc, d.Scale)
	l := d.Rate.Mul(d.Scale)
	high, slow := u.Gt(1.0), l.Lt(1.0)
	near := tensor.Select(high, 0.0, u)
	lower := special.LogMillsFall(near.Neg(), l).Sub(near.Square().Mul(0.5).Add(halfLog2Pi))
	above = logNormalCDF(u.Neg()).LogAddExp(d.LogProb(x).Sub(d.Rate.Log()))
	above = tensor.Select(u.Lt(-1.0), log1mexp(lower.Neg()), above)

	far, rate := tensor.Select(high.And(slow), u, 2.0), tensor.Select(slow, l, 0.5)
	w := far.Sub(rate)
	passed := rate.Mul(rate.Mul(0.5).Sub(far)).Expm1().Neg().Mul(normalCDF(w))
	whole := tensor.Full(1.0, ones(max(far.Rank(), rate.Rank()))...)
	last := special.Integral(whole, func(share tensor.Value) tensor.Value {
		return far.Sub(rate.Mul(share)).Square().Mul(-0.5).Sub(halfLog2Pi)
	})
	sum := last.Mul(rate).Add(passed).Log()
	rest := log1mexp(tensor.Select(high, above, -1.0).Neg())
	return tensor.Select(high, tensor.Select(slow, sum, rest), lower), above
}
