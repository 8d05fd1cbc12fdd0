package regress

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// inflated is a distribution on (0, 1) with point masses at 0 and, optionally, at 1.
type inflated struct {
	univariate
	between  dist.Distribution
	end, one tensor.Value // log odds of {0, 1} against (0, 1), and of 1 against 0; one is unset for zero inflation
}

// ZeroInflated returns the distribution that is 0 with log odds zero, and otherwise follows between, on (0, 1).
func ZeroInflated(between dist.Distribution, zero tensor.Value) dist.Distribution {
	return inflated{univariate: univariateOf(dist.Mean(between), zero), between: between, end: zero}
}

// ZeroOneInflated returns the distribution that is 0 or 1 with log odds end, and otherwise follows between, on (0, 1).
// one is the log odds of 1 against 0.
func ZeroOneInflated(between dist.Distribution, end, one tensor.Value) dist.Distribution {
	return inflated{univariateOf(dist.Mean(between), end, one), between, end, one}
}

func (d inflated) Support() dist.Constraint               { return dist.Interval(0.0, 1.0) }
func (d inflated) ExpandTo(batch []int) dist.Distribution { d.batch = batch; return d }

// ones returns the probability of 1, given 0 or 1.
func (d inflated) ones() tensor.Value {
	if !d.one.IsValid() {
		return tensor.ZerosLike(d.end)
	}
	return d.one.Sigmoid()
}

func (d inflated) LogProb(x tensor.Value) tensor.Value {
	atEnd, which := x.Eq(0.0), d.end.Neg().Softplus()
	if d.one.IsValid() {
		atEnd, which = atEnd.Or(x.Eq(1.0)), which.Add(tensor.Select(atEnd, d.one, d.one.Neg()).Softplus())
	}
	return tensor.Select(atEnd, which.Neg(), d.between.LogProb(tensor.Select(atEnd, 0.5, x)).Sub(d.end.Softplus()))
}

func (d inflated) IsMass(x tensor.Value) tensor.Value {
	return x.Eq(0.0).Or(x.Eq(1.0).And(d.one.IsValid()))
}

func (d inflated) Mean() tensor.Value {
	return d.end.Sigmoid().Mul(d.ones()).Add(d.end.Neg().Sigmoid().Mul(dist.Mean(d.between))).BroadcastTo(d.batch...)
}

func (d inflated) Sample(k rng.Key, sample ...int) tensor.Value {
	shape := slices.Concat(sample, d.batch)
	end := k.Fold(1).Uniform(shape...).Lt(d.ones()).Float()
	return tensor.Select(k.Fold(2).Uniform(shape...).Lt(d.end.Sigmoid()), end,
		dist.Expand(d.between, d.batch...).Sample(k.Fold(0), sample...))
}

// extended is a beta distribution that is stretched beyond [0, 1] and censored at both ends.
type extended struct {
	univariate
	mean, precision, beyond tensor.Value
}

// ExtendedBeta returns the extended-support beta distribution (Kosmidis & Zeileis 2024), brms's xbeta: a beta
// distribution on [-beyond, 1 + beyond], censored at 0 and 1. mean is that of the beta distribution before stretching.
func ExtendedBeta(mean, precision, beyond tensor.Value) dist.Distribution {
	return extended{univariateOf(mean, precision, beyond), mean, precision, beyond}
}

func (d extended) Support() dist.Constraint               { return dist.Interval(0.0, 1.0) }
func (d extended) ExpandTo(batch []int) dist.Distribution { d.batch = batch; return d }

func (extended) IsMass(x tensor.Value) tensor.Value { return x.Eq(0.0).Or(x.Eq(1.0)) }

func (d extended) width() tensor.Value { return d.beyond.Mul(2.0).Add(1.0) }

func (d extended) concentrations() (a, b tensor.Value) {
	return d.mean.Mul(d.precision), tensor.Sub(1.0, d.mean).Mul(d.precision)
}

func (d extended) LogProb(x tensor.Value) tensor.Value {
	a, b := d.concentrations()
	one := x.Eq(1.0) // 1 is the 0 of the mirrored distribution, so one CDF serves both ends
	atEnd := dist.Beta(tensor.Select(one, b, a), tensor.Select(one, a, b)).LogCDF(d.beyond.Div(d.width()))
	return tensor.Select(one.Or(x.Eq(0.0)), atEnd,
		dist.Beta(a, b).LogProb(x.Add(d.beyond).Div(d.width())).Sub(d.width().Log()))
}

// Mean returns the mean of the stretched distribution, corrected for the censoring at 0 and 1.
func (d extended) Mean() tensor.Value {
	a, b := d.concentrations()
	end := d.beyond.Div(d.width())
	short := func(a, b tensor.Value) tensor.Value { // E max(0, end - B)
		return end.Mul(dist.Beta(a, b).CDF(end)).Sub(a.Div(d.precision).Mul(dist.Beta(a.Add(1.0), b).CDF(end)))
	}
	return d.mean.Add(short(a, b)).Sub(short(b, a)).Mul(d.width()).Sub(d.beyond).BroadcastTo(d.batch...)
}

func (d extended) Sample(k rng.Key, sample ...int) tensor.Value {
	return dist.Expand(dist.Beta(d.concentrations()), d.batch...).Sample(k,
		sample...).Mul(d.width()).Sub(d.beyond).Max(0.0).Min(1.0)
}
