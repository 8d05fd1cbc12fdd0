package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// OrderedDist is the distribution of an ordinal outcome in 0 … K-1. The outcome is k if the latent variable Predictor +
// Z lies between cutpoints k-1 and k, along the last axis of Cutpoints. Z is logistic or normal.
type OrderedDist struct {
	shape
	Predictor, Cutpoints tensor.Value
	noise                interface {
		CDF
		Distribution
	}
}

// OrderedLogistic returns the distribution of an ordinal outcome with a logistic latent variable: P(X ≤ k) =
// sigmoid(cutpoints[k] - predictor). The last axis of cutpoints holds the K-1 cutpoints in increasing order.
func OrderedLogistic(predictor, cutpoints any) OrderedDist {
	d := orderedOutcome("OrderedLogistic", predictor, cutpoints)
	d.noise = Logistic(0, 1)
	return d
}

// OrderedProbit is OrderedLogistic with a normal latent variable: P(X ≤ k) = Φ(cutpoints[k] - predictor).
func OrderedProbit(predictor, cutpoints any) OrderedDist {
	d := orderedOutcome("OrderedProbit", predictor, cutpoints)
	d.noise = Normal(0, 1)
	return d
}

func orderedOutcome(name string, predictor, cutpoints any) OrderedDist {
	p := newParams(name)
	d := OrderedDist{Predictor: p.real("predictor", predictor), Cutpoints: p.take("cutpoints", cutpoints, 1, "a finite number", isFinite)}
	d.shape = p.shape()
	if elements, ok := tensor.Static(d.Cutpoints); ok {
		n := d.Cutpoints.Dim(-1)
		for i := 1; i < len(elements); i++ {
			if i%n != 0 && !(elements[i-1] < elements[i]) {
				tensor.Fail(name, "cutpoints %v, %v are not in increasing order", elements[i-1], elements[i])
			}
		}
	}
	return d
}

// Name returns the name of d's constructor, for messages.
func (d OrderedDist) Name() string {
	if _, ok := d.noise.(LogisticDist); ok {
		return "OrderedLogistic"
	}
	return "OrderedProbit"
}

func (d OrderedDist) Support() Constraint               { return IntegerInterval(0, d.Cutpoints.Dim(-1)) }
func (d OrderedDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// Defined implements Integral.
func (d OrderedDist) Defined() tensor.Value {
	return d.Predictor.IsFinite().And(d.Cutpoints.IsFinite().All(-1))
}

// elementOf gathers from the last axis of v at each I32 index in i.
func elementOf(v, i tensor.Value) tensor.Value {
	if v.Rank() == 1 {
		return v.Take(i, 0)
	}
	return v.TakeAlong(i)
}

// LogProb is the log of a difference of CDFs.
func (d OrderedDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	if x.DType() != tensor.I32 {
		x = x.Convert(tensor.I32)
	}
	last := d.Cutpoints.Dim(-1)
	first, end := x.Le(0), x.Ge(last)
	above := elementOf(d.Cutpoints, x.Min(last-1)).Sub(d.Predictor)
	if last == 1 {
		return d.full(within(in, tensor.Select(first, d.noise.LogCDF(above), d.noise.LogSF(above))))
	}
	below := elementOf(d.Cutpoints, x.Sub(1).Clamp(0, last-1)).Sub(d.Predictor)
	if _, logistic := d.noise.(LogisticDist); logistic {
		// s(b) - s(a) = s(b)·s(-a)·(1 - exp(a-b)), where the last factor depends only on the cutpoints.
		edge := zeros(resized(d.Cutpoints.Shape(), 1))
		gap := elementOf(tensor.Concat(-1, edge, log1mexp(steps(d.Cutpoints)), edge), x.Clamp(0, last))
		up, down := tensor.Select(end, 0.0, above.Neg().Softplus()), tensor.Select(first, 0.0, below.Softplus())
		return d.full(within(in, gap.Sub(up).Sub(down)))
	}
	// In the first and last categories both indices select the same cutpoint. A dummy lower one keeps the difference
	// positive.
	inner := logBetween(d.noise, tensor.Select(first.Or(end), above.Sub(1.0), below), above)
	edge := zeros(resized(d.Cutpoints.Shape(), 1)).Add(1.0)
	width := elementOf(tensor.Concat(-1, edge, steps(d.Cutpoints), edge), x.Clamp(0, last)) // from the cutpoints only, to keep precision
	inner = narrowNormal(above.Add(below).Mul(0.5), width, inner)
	return d.full(within(in, tensor.Select(first, d.noise.LogCDF(above), tensor.Select(end, d.noise.LogSF(below), inner))))
}

// Sample counts the cutpoints below the latent variable.
func (d OrderedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	latent := Expand(d.noise, d.batch...).Sample(k, sample...).Add(d.Predictor)
	return latent.ExpandDims(-1).Gt(d.Cutpoints).Convert(tensor.I32).Sum(-1)
}

func (d OrderedDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d OrderedDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d OrderedDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d OrderedDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d OrderedDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}

// logs returns log P(X ≤ x) and log P(X > x), the tails of the latent variable at the cutpoint above x.
func (d OrderedDist) logs(x tensor.Value) (below, above tensor.Value) {
	k, last := number(x).Floor(), d.Cutpoints.Dim(-1)
	in := k.Ge(0.0).And(k.Lt(float64(last)))
	at := elementOf(d.Cutpoints, tensor.Select(in, k, 0.0).Convert(tensor.I32)).Sub(d.Predictor)
	less := k.Lt(0.0)
	return tensor.Select(in, d.noise.LogCDF(at), tensor.Select(less, minusInf, 0.0)), tensor.Select(in, d.noise.LogSF(at), tensor.Select(less, 0.0, minusInf))
}
