package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// PoissonDist is the Poisson distribution with mean Rate.
type PoissonDist struct {
	shape
	Rate tensor.Value
}

// Poisson returns the Poisson distribution with the given rate ≥ 0.
func Poisson(rate any) PoissonDist {
	p := newParams("Poisson")
	d := PoissonDist{Rate: p.nonNegative("rate", rate)}
	d.shape = p.shape()
	return d
}

func (d PoissonDist) Support() Constraint               { return NonNegativeInteger }
func (d PoissonDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb keeps log x! in a term that depends only on the data.
func (d PoissonDist) LogProb(x tensor.Value) tensor.Value {
	if d.Rate.Rank() == 0 {
		return d.full(d.logProbOfMany(x))
	}
	return d.logProbOfEach(x)
}

// logProbOfEach is LogProb computed for each count independently of the others.
func (d PoissonDist) logProbOfEach(x tensor.Value) tensor.Value {
	k, minusLogFactorial := counts(x)
	return d.full(xlogy(k, d.Rate).Sub(d.Rate).Add(minusLogFactorial))
}

// logProbOfMany is LogProb for a scalar rate, in a form that is accurate for large counts. The terms k·log rate, rate
// and log k! are replaced by their offsets from their values at the counts' reference point m. Both rate terms use the
// same quotient rate/m, so that its rounding error cancels.
func (d PoissonDist) logProbOfMany(x tensor.Value) tensor.Value {
	in := NonNegativeInteger.Check(x)
	k := tensor.Select(in, number(x), 0.0)
	atLeastOne := k.Max(1.0)
	m := middleOf(atLeastOne, 0, moderate)
	left := atLeastOne.Sub(m.at).Sub(k.Mul(m.logs)).Sub(atLeastOne.Log()).Sub(lgammaRest(atLeastOne))
	ratio := d.Rate.Div(m.at)
	product := timesLog(k, d.Rate.Eq(0.0), func(safe func(tensor.Value) tensor.Value) tensor.Value {
		return tensor.Select(m.near, logNearOne(tensor.Select(m.near, ratio, 1.0)), safe(d.Rate).Log())
	})
	return product.Sub(m.at.Mul(ratio.Sub(1.0))).Add(within(in, left))
}

// counts returns x as floats, and -log x!. Where x is not a non-negative integer they are 0 and -Inf.
func counts(x tensor.Value) (k, minusLogFactorial tensor.Value) {
	in := NonNegativeInteger.Check(x)
	k = tensor.Select(in, number(x), 0.0)
	return k, within(in, k.Add(1.0).Lgamma().Neg())
}

func (d PoissonDist) Mean() tensor.Value     { return d.filled(d.Rate) }
func (d PoissonDist) Variance() tensor.Value { return d.filled(d.Rate) }

func (d PoissonDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return drawPoisson(k, d.Rate, d.whole(sample))
}

// logs returns the log CDF and log survival function, from P(X ≤ k) = Q(k+1, rate).
func (d PoissonDist) logs(k tensor.Value) (below, above tensor.Value) {
	above, below = special.LogGammaPQ(k.Add(1.0), d.Rate)
	return below, above
}

func (d PoissonDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d PoissonDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := countLogs(x, tensor.Value{}, d.logs)
	return d.full(below)
}
func (d PoissonDist) LogSF(x tensor.Value) tensor.Value {
	_, above := countLogs(x, tensor.Value{}, d.logs)
	return d.full(above)
}
func (d PoissonDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d PoissonDist) quantile(logp, logq tensor.Value) tensor.Value {
	return leastCount(d, logp, logq, tensor.Value{})
}

func (d PoissonDist) biased() (factor tensor.Value, y count) { return d.Rate, d }

// drawPoisson uses inversion for small rates and rejection sampling for large ones. Draws are floats, because those of
// large rates overflow every integer type. They are NaN for a negative, infinite or NaN rate.
func drawPoisson(k rng.Key, rate tensor.Value, shape []int) tensor.Value {
	few, many := rate.Ge(0.0).And(rate.Lt(searchBelow)), rate.Ge(searchBelow).And(rate.IsFinite())
	small := tensor.Select(few, rate, 0.0)
	x := invert(k.Fold(0), shape, small.Neg().Exp(), func(p, at tensor.Value) tensor.Value { return p.Mul(small.Div(at)) })
	y := ptrs(k.Fold(1), shape, many, tensor.Select(many, rate, 2.0*searchBelow))
	return tensor.Select(few, x, tensor.Select(many, y, math.NaN()))
}

// ptrs draws from Poisson(rate) with rate ≥ 10 by transformed rejection, Hörmann (1993), "The transformed rejection method
// for generating Poisson random variables", algorithm PTRS.
func ptrs(k rng.Key, shape []int, use, rate tensor.Value) tensor.Value {
	b := rate.Sqrt().Mul(2.53).Add(0.931)
	a := b.Mul(0.02483).Add(-0.059)
	logInvAlpha := b.Sub(3.4).Reciprocal().Mul(1.1328).Add(1.1239).Log()
	quick := b.Sub(2.0).Reciprocal().Mul(-3.6224).Add(0.9277)
	us, vs := k.Fold(0), k.Fold(1)
	return reject(k, shape, use.Not(), func(round tensor.Value) (x, accept tensor.Value) {
		u, v := us.At(round).Uniform(shape...).Sub(0.5), vs.At(round).Uniform(shape...)
		edge := u.Abs().Neg().Add(0.5)
		x = a.Mul(2.0).Div(edge).Add(b).Mul(u).Add(rate).Add(0.43).Floor()
		inside := x.Ge(0.0)
		y := tensor.Select(inside, x, 0.0)
		slow := v.Log().Add(logInvAlpha).Sub(a.Div(edge.Square()).Add(b).Log()).Le(logPoisson(y, rate, y.Sub(rate)))
		return x, inside.And(slow.Or(edge.Ge(0.07).And(v.Le(quick))))
	})
}

// logPoisson returns the log probability of the integer k ≥ 0 under Poisson(rate), where off = k - rate, for use in
// samplers. Its terms have the magnitude of the result, whereas k·log(rate) - rate - log k! loses all precision for
// large rates. It is the saddle-point expansion of Loader (2000), "Fast and accurate computation of binomial
// probabilities". The remainder of Stirling's formula is the continued fraction 6.1.48 of Abramowitz & Stegun, with an
// error of 1e-4 at k = 1 and 1e-8 for k ≥ 5, which is negligible for rates of 10 or more.
func logPoisson(k, rate, off tensor.Value) tensor.Value {
	none := k.Lt(1.0)
	n := tensor.Select(none, 1.0, k)
	t := tensor.Select(none, 0.0, off.Div(rate))
	stirling := n.Add(n.Add(n.Reciprocal().Mul(53.0 / 210)).Reciprocal().Mul(1.0 / 30)).Reciprocal().Mul(1.0 / 12)
	deviance := t.Add(1.0).Mul(t.Log1p()).Sub(t).Mul(rate)
	return tensor.Select(none, rate.Neg(), n.Mul(2*math.Pi).Log().Mul(-0.5).Sub(stirling).Sub(deviance))
}

// NegativeBinomialDist is the negative binomial distribution: the number of successes before concentration failures, or
// a Poisson count whose rate is gamma distributed with that concentration. Its other parameter is the success
// probability, its logits or the mean.
type NegativeBinomialDist struct {
	shape
	concentration       tensor.Value
	probs, logits, mean tensor.Value // exactly one is set
}

// NegativeBinomial returns the distribution of the number of successes before totalCount > 0 failures, with success
// probability probs. Its mean is totalCount·probs/(1-probs).
func NegativeBinomial(totalCount, probs any) NegativeBinomialDist {
	p := newParams("NegativeBinomial")
	d := NegativeBinomialDist{concentration: p.positive("total_count", totalCount), probs: p.unit("probs", probs)}
	d.shape = p.shape()
	return d
}

// NegativeBinomialLogits is NegativeBinomial with success probability sigmoid(logits).
func NegativeBinomialLogits(totalCount, logits any) NegativeBinomialDist {
	p := newParams("NegativeBinomialLogits")
	d := NegativeBinomialDist{concentration: p.positive("total_count", totalCount), logits: p.real("logits", logits)}
	d.shape = p.shape()
	return d
}

// NegativeBinomial2 returns the negative binomial distribution with the given mean > 0 and concentration > 0; its variance
// is mean + mean²/concentration.
func NegativeBinomial2(mean, concentration any) NegativeBinomialDist {
	p := newParams("NegativeBinomial2")
	d := NegativeBinomialDist{mean: p.positive("mean", mean), concentration: p.positive("concentration", concentration)}
	d.shape = p.shape()
	return d
}

func (d NegativeBinomialDist) Support() Constraint               { return NonNegativeInteger }
func (d NegativeBinomialDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of Γ(x+r)/(Γ(r) x!) (1-p)^r p^x, where r is the concentration.
func (d NegativeBinomialDist) LogProb(x tensor.Value) tensor.Value {
	k, minusLogFactorial := counts(x)
	lp := lgammaRise(d.concentration, k).Add(minusLogFactorial)
	switch {
	case d.probs.IsValid():
		lp = lp.Add(d.concentration.Mul(d.probs.Neg().Log1p())).Add(xlogy(k, d.probs))
	case d.logits.IsValid():
		lp = lp.Sub(d.concentration.Mul(d.logits.Softplus())).Sub(k.Mul(d.logits.Neg().Softplus()))
	default:
		ratio := d.mean.Div(d.concentration)
		lp = lp.Sub(d.concentration.Mul(ratio.Log1p())).Sub(k.Mul(ratio.Reciprocal().Log1p()))
	}
	return d.full(lp)
}

// odds returns mean/concentration = p/(1-p).
func (d NegativeBinomialDist) odds() tensor.Value {
	switch {
	case d.probs.IsValid():
		return d.probs.Div(d.probs.Neg().Add(1.0))
	case d.logits.IsValid():
		return d.logits.Exp()
	}
	return d.mean.Div(d.concentration)
}

func (d NegativeBinomialDist) Sample(k rng.Key, sample ...int) tensor.Value {
	shape := d.whole(sample)
	rate := drawLogGamma(k.Fold(0), d.concentration, shape).Exp().Mul(d.odds())
	return drawPoisson(k.Fold(1), rate, shape)
}

func (d NegativeBinomialDist) Mean() tensor.Value {
	return d.filled(d.odds().Mul(d.concentration))
}
func (d NegativeBinomialDist) Variance() tensor.Value {
	odds := d.odds()
	return d.filled(odds.Add(1.0).Mul(odds).Mul(d.concentration))
}

// logs returns the log CDF and log survival function, from P(X ≤ k) = I_1-p(concentration, k+1).
func (d NegativeBinomialDist) logs(k tensor.Value) (below, above tensor.Value) {
	var p, q tensor.Value
	switch {
	case d.probs.IsValid():
		p, q = d.probs, d.probs.Neg().Add(1.0)
	case d.logits.IsValid():
		p, q = d.logits.Sigmoid(), d.logits.Neg().Sigmoid()
	default:
		sum := d.mean.Add(d.concentration)
		p, q = d.mean.Div(sum), d.concentration.Div(sum)
	}
	return special.LogBetaPQ(d.concentration, k.Add(1.0), q, p)
}

func (d NegativeBinomialDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d NegativeBinomialDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := countLogs(x, tensor.Value{}, d.logs)
	return d.full(below)
}
func (d NegativeBinomialDist) LogSF(x tensor.Value) tensor.Value {
	_, above := countLogs(x, tensor.Value{}, d.logs)
	return d.full(above)
}
func (d NegativeBinomialDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d NegativeBinomialDist) quantile(logp, logq tensor.Value) tensor.Value {
	return leastCount(d, logp, logq, tensor.Value{})
}

func (d NegativeBinomialDist) biased() (factor tensor.Value, y count) {
	factor = d.odds().Mul(d.concentration)
	next := d
	next.concentration = d.concentration.Add(1.0)
	if d.mean.IsValid() {
		next.mean = d.odds().Mul(next.concentration)
	}
	return factor, next
}
