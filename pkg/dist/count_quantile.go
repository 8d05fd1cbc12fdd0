package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// count is a distribution on 0, 1, … with a CDF.
type count interface {
	quantiler
	Moments

	// biased returns the size-biased form: factor and the distribution of Y such that E(X f(X)) = factor·E(f(Y+1)).
	biased() (factor tensor.Value, y count)
}

// countLogs returns log P(X ≤ x) and log P(X > x) for any x. logs computes them for integers k with 0 ≤ k < last, where
// last is the largest value of the support and may be absent.
func countLogs(x, last tensor.Value, logs func(k tensor.Value) (below, above tensor.Value)) (below, above tensor.Value) {
	k := number(x).Floor()
	in := k.Ge(0.0).And(k.IsFinite())
	if last.IsValid() {
		in = in.And(k.Lt(last))
	}
	below, above = logs(tensor.Select(in, k, 0.0))
	none, past := k.Lt(0.0), k.Min(0.0) // propagates NaN
	return tensor.Select(in, below, tensor.Select(none, minusInf, past)), tensor.Select(in, above, tensor.Select(none, 0.0, past.Add(minusInf)))
}

// bracket is the state of a search for an integer quantile: the largest count known to be too small, and the smallest
// known to be large enough.
type bracket struct {
	Round       tensor.Value // I32[]
	Small, High tensor.Value // -Inf and +Inf until one is found
	Width       tensor.Value // size of the next step away from a known end
}

// bracketLimit is the iteration limit of the search: the width doubles and then halves, each at most across the 1,024
// powers of two of a float.
const bracketLimit = 2200

// leastCount returns the smallest k with P(X ≤ k) ≥ q, up to rounding, where logp = log q and logq = log(1-q). It
// returns 0 for q = 0, and the largest value (last or +Inf) for q = 1.
func leastCount(d count, logp, logq, last tensor.Value) tensor.Value {
	in := logp.Gt(minusInf).And(logq.Gt(minusInf))
	p, q := tensor.Select(in, logp, -log2), tensor.Select(in, logq, -log2)
	sd := d.Variance().Sqrt()
	guess := normalQuantile(p, q).Mul(sd).Add(d.Mean())
	k := searchCount(d, p, q, guess, sd)
	top := tensor.Lift(math.Inf(1))
	if last.IsValid() {
		top = last
	}
	k = k.Max(0.0).Min(top)
	return tensor.Select(in, k, tensor.Select(logp.Lt(logq), 0.0, tensor.Select(logq.Lt(logp), top, math.NaN()))).StopGradient()
}

// searchCount steps away from the guess until it has bracketed the quantile, then bisects.
func searchCount(d CDF, logp, logq, guess, sd tensor.Value) tensor.Value {
	float := tensor.FloatType(guess)
	if float == tensor.Invalid {
		return eval.Constant(func(trace tensor.Value) tensor.Value { return searchCount(d, logp, logq, tensor.In(trace, guess), sd) })
	}
	slack := 0x1p-48
	if float == tensor.F32 {
		slack = 0x1p-19
	}
	lower := logp.Lt(logq)
	least := logp.Sub(logp.Abs().Add(1.0).Mul(slack))
	most := logq.Add(logq.Abs().Add(1.0).Mul(slack))
	guess = guess.Max(0.0).Floor()
	zero := guess.Mul(0.0)
	middle := func(s bracket) tensor.Value { return s.Small.Add(s.High).Mul(0.5).Floor() }
	defined := guess.IsFinite()
	open := func(s bracket) tensor.Value { // the bracket still contains an untried count
		at := middle(s)
		tried := s.Small.IsFinite().And(s.High.IsFinite()).And(at.Eq(s.Small).Or(at.Eq(s.High)))
		return tried.Not().And(defined)
	}
	init := bracket{
		Round: tensor.In(guess, 0),
		Small: zero.Add(minusInf),
		High:  zero.Add(math.Inf(1)),
		Width: sd.Mul(0.1).Add(zero).Ceil().Max(1.0),
	}
	out := tensor.While(init,
		func(s bracket) tensor.Value { return open(s).Any().And(s.Round.Lt(bracketLimit)) },
		func(s bracket) bracket {
			hasSmall, hasHigh := s.Small.IsFinite(), s.High.IsFinite()
			away := tensor.Select(hasSmall, s.Small.Add(s.Width), tensor.Select(hasHigh, s.High.Sub(s.Width), guess))
			at := tensor.Select(hasSmall.And(hasHigh), middle(s), away)
			enough := tensor.Select(lower, d.LogCDF(at).Ge(least), d.LogSF(at).Le(most))
			return bracket{
				Round: s.Round.Add(1),
				Small: tensor.Select(enough, s.Small, at),
				High:  tensor.Select(enough, at, s.High),
				Width: s.Width.Mul(2.0),
			}
		})
	return out.High.Add(zero).StopGradient()
}
