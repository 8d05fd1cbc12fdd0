package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// BetaBinomialDist is a Binomial(TotalCount, p) with p ~ Beta(Concentration1, Concentration0).
type BetaBinomialDist struct {
	shape
	Concentration1, Concentration0, TotalCount tensor.Value
}

// BetaBinomial returns the distribution of the number of successes in totalCount trials whose common success
// probability is Beta(concentration1, concentration0).
func BetaBinomial(concentration1, concentration0, totalCount any) BetaBinomialDist {
	p := newParams("BetaBinomial")
	d := BetaBinomialDist{
		Concentration1: p.positive("concentration1", concentration1), Concentration0: p.positive("concentration0", concentration0),
		TotalCount: p.count("total_count", totalCount),
	}
	d.shape = p.shape()
	return d
}

func (d BetaBinomialDist) Support() Constraint               { return IntegerInterval(0, d.TotalCount) }
func (d BetaBinomialDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of C(n, x) B(x+a, n-x+b)/B(a, b). It uses log rising factorials, which stay accurate for large
// concentrations.
func (d BetaBinomialDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	k := tensor.Select(in, number(x), 0.0)
	rest := d.TotalCount.Sub(k)
	a, b := d.Concentration1, d.Concentration0
	rise := lgammaRise(a, k).Add(lgammaRise(b, rest)).Sub(lgammaRise(a.Add(b), d.TotalCount))
	return d.full(rise.Add(within(in, logChoose(d.TotalCount, k))))
}

func (d BetaBinomialDist) Mean() tensor.Value {
	return d.filled(d.Concentration1.Div(d.Concentration1.Add(d.Concentration0)).Mul(d.TotalCount))
}
func (d BetaBinomialDist) Variance() tensor.Value {
	sum := d.Concentration1.Add(d.Concentration0)
	p, q := d.Concentration1.Div(sum), d.Concentration0.Div(sum)
	return d.filled(p.Mul(q).Mul(d.TotalCount).Mul(sum.Add(d.TotalCount).Div(sum.Add(1.0))))
}

// Sample draws the log odds of the beta variable, then the binomial count.
func (d BetaBinomialDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	g1, g0 := drawLogGamma(k.Fold(0), d.Concentration1, all), drawLogGamma(k.Fold(1), d.Concentration0, all)
	return BinomialDist{shape: shape{batch: all}, TotalCount: d.TotalCount, logits: g1.Sub(g0)}.Sample(k.Fold(2))
}

// BetaNegativeBinomialDist is a NegativeBinomial(N, p) with p ~ Beta(Concentration1, Concentration0).
type BetaNegativeBinomialDist struct {
	shape
	Concentration1, Concentration0, N tensor.Value
}

// BetaNegativeBinomial returns the distribution of the number of successes before n > 0 failures, in trials whose
// common success probability is Beta(concentration1, concentration0).
func BetaNegativeBinomial(concentration1, concentration0, n any) BetaNegativeBinomialDist {
	p := newParams("BetaNegativeBinomial")
	d := BetaNegativeBinomialDist{
		Concentration1: p.positive("concentration1", concentration1), Concentration0: p.positive("concentration0", concentration0),
		N: p.positive("n", n),
	}
	d.shape = p.shape()
	return d
}

func (d BetaNegativeBinomialDist) Support() Constraint               { return NonNegativeInteger }
func (d BetaNegativeBinomialDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of Γ(n+x)/(Γ(n) x!) B(a+x, b+n)/B(a, b).
func (d BetaNegativeBinomialDist) LogProb(x tensor.Value) tensor.Value {
	k, minusLogFactorial := counts(x)
	a, b := d.Concentration1, d.Concentration0
	rise := lgammaRise(d.N, k).Add(lgammaRise(a, k)).Add(lgammaRise(b, d.N)).Sub(lgammaRise(a.Add(b), d.N.Add(k)))
	return d.full(rise.Add(minusLogFactorial))
}

// Mean is Inf for concentration0 ≤ 1.
func (d BetaNegativeBinomialDist) Mean() tensor.Value {
	b := d.Concentration0.Sub(1.0)
	return d.filled(tensor.Select(b.Gt(0.0), d.N.Mul(d.Concentration1).Div(b), math.Inf(1)))
}

// Variance is Inf for concentration0 ≤ 2.
func (d BetaNegativeBinomialDist) Variance() tensor.Value {
	a, b := d.Concentration1, d.Concentration0.Sub(1.0)
	v := d.N.Mul(d.N.Add(b)).Mul(a.Mul(a.Add(b))).Div(b.Sub(1.0).Mul(b.Square()))
	return d.filled(tensor.Select(b.Gt(1.0), v, math.Inf(1)))
}

func (d BetaNegativeBinomialDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	g1, g0 := drawLogGamma(k.Fold(0), d.Concentration1, all), drawLogGamma(k.Fold(1), d.Concentration0, all)
	return NegativeBinomialDist{shape: shape{batch: all}, concentration: d.N, logits: g1.Sub(g0)}.Sample(k.Fold(2))
}

func (d BetaBinomialDist) logs(x tensor.Value) (below, above tensor.Value) { return listedLogs(d, x) }

func (d BetaBinomialDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d BetaBinomialDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d BetaBinomialDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d BetaBinomialDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d BetaBinomialDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}
