package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// FoldedDist is the distribution of the absolute value of a draw from Base.
type FoldedDist struct {
	shape
	Base Distribution
}

// Folded returns the distribution of |X| for X ~ base, a scalar distribution on the real line.
func Folded(base Distribution) FoldedDist {
	if _, ok := base.Support().(realSet); !ok || len(base.Event()) > 0 {
		tensor.Fail("Folded", "%s is not a distribution of real numbers", familyName(base))
	}
	return FoldedDist{shape{batch: base.Batch()}, base}
}

func (d FoldedDist) Support() Constraint { return NonNegative }

// ExpandTo expands the base.
func (d FoldedDist) ExpandTo(batch []int) Distribution { return Folded(Expand(d.Base, batch...)) }

func (d FoldedDist) LogProb(x tensor.Value) tensor.Value {
	return d.full(within(x.Ge(0.0), d.Base.LogProb(x).LogAddExp(d.Base.LogProb(x.Neg()))))
}

func (d FoldedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.Base.Sample(k, sample...).Abs()
}

func (d FoldedDist) hasCDF() bool     { return hasCDF(d.Base) }
func (d FoldedDist) hasMoments() bool { return hasCDF(d.Base) && hasMoments(d.Base) }

// Mean fails if the base's mean is not known; Variance does likewise.
func (d FoldedDist) Mean() tensor.Value {
	mean, _ := integrate(d, d.batch)
	return d.filled(tensor.Select(Mean(d.Base).IsFinite(), mean, math.Inf(1)))
}
func (d FoldedDist) Variance() tensor.Value {
	_, variance := integrate(d, d.batch)
	return d.filled(tensor.Select(Variance(d.Base).IsFinite(), variance, math.Inf(1)))
}

func (d FoldedDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d FoldedDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d FoldedDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d FoldedDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d FoldedDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}

// logs returns log P(X ≤ x) and log P(X > x). The CDF is the difference of the base's CDF, or survival function, at x
// and -x. Where that difference would cancel, it integrates the density instead.
func (d FoldedDist) logs(x tensor.Value) (below, above tensor.Value) {
	base := cdfOf("Folded", d.Base)
	in := x.Gt(0.0)
	y := tensor.Select(in, x, 1.0)
	toHigh, fromLow := base.LogCDF(y), base.LogSF(y.Neg())
	toLow, fromHigh := base.LogCDF(y.Neg()), base.LogSF(y)
	above = fromHigh.LogAddExp(toLow)
	lower := toHigh.Lt(fromLow)
	large, small := tensor.Select(lower, toHigh, fromLow), tensor.Select(lower, toLow, fromHigh)
	same := large.Sub(small).Lt(0.5)
	below = logSubExp(tensor.Select(same, 0.0, large), tensor.Select(same, -1.0, small))
	narrow := tensor.Select(same, y, 1e-3)
	end := d.LogProb(narrow)
	whole := tensor.Full(1.0, ones(max(y.Rank(), len(d.batch)))...)
	sum := special.Integral(whole, func(share tensor.Value) tensor.Value { return d.LogProb(share.Mul(narrow)).Sub(end) })
	below = tensor.Select(same, sum.Log().Add(narrow.Log()).Add(end), below)
	return tensor.Select(in, below, minusInf), tensor.Select(in, above, 0.0)
}
