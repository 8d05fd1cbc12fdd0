package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// WaldDist is the inverse Gaussian distribution: the first-passage time of a Brownian motion with drift.
type WaldDist struct {
	shape
	Loc, Concentration tensor.Value
}

// Wald returns the inverse Gaussian distribution with mean loc > 0 and concentration > 0 (often called mu and lambda).
func Wald(loc, concentration any) WaldDist {
	p := newParams("Wald")
	d := WaldDist{Loc: p.positive("loc", loc), Concentration: p.positive("concentration", concentration)}
	d.shape = p.shape()
	return d
}

func (d WaldDist) Support() Constraint               { return Positive }
func (d WaldDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d WaldDist) LogProb(x tensor.Value) tensor.Value {
	in, logx := positiveLog(x)
	off := tensor.Select(in, x, d.Loc).Div(d.Loc).Sub(1.0)
	kernel := off.Square().Mul(d.Concentration).Div(tensor.Select(in, x, 1.0)).Mul(-0.5)
	return d.full(within(in, kernel.Sub(logx.Mul(1.5)).Add(d.Concentration.Log().Mul(0.5).Sub(halfLog2Pi))))
}

// Sample follows Michael, Schucany & Haas (1976), "Generating random variates using transformations with multiple
// roots". The smaller root is computed without a subtraction.
func (d WaldDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	w := k.Fold(0).Normal(all...).Square().Mul(d.Loc).Div(d.Concentration.Mul(2.0))
	ratio := w.Add(1.0).Add(w.Mul(w.Add(2.0)).Sqrt()) // the larger root divided by the mean; the smaller is its reciprocal
	larger := k.Fold(1).Uniform(all...).Mul(ratio.Reciprocal().Add(1.0)).Gt(1.0)
	return tensor.Select(larger, ratio, ratio.Reciprocal()).Mul(d.Loc)
}

func (d WaldDist) Mean() tensor.Value { return d.filled(d.Loc) }
func (d WaldDist) Variance() tensor.Value {
	return d.filled(d.Loc.Square().Mul(d.Loc).Div(d.Concentration))
}

func (d WaldDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d WaldDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d WaldDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d WaldDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d WaldDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}

// logs returns log P(X ≤ x) and log P(X > x). With a, b = √(λ/x)·(x/μ ∓ 1), the CDF is Φ(a) + exp(2λ/μ)·Φ(-b), where
// exp(2λ/μ) = φ(a)/φ(b). The survival function is φ(a)·(M(a) - M(b)), where M is Mills' ratio.
func (d WaldDist) logs(x tensor.Value) (below, above tensor.Value) {
	in := x.Gt(0.0).And(x.IsFinite())
	y := tensor.Select(in, x, d.Loc)
	root := d.Concentration.Div(y).Sqrt()
	a := y.Sub(d.Loc).Div(d.Loc).Mul(root)
	b := root.Mul(2.0).Add(a)
	density := a.Square().Mul(-0.5).Sub(halfLog2Pi)
	below = logNormalCDF(a).LogAddExp(density.Add(logMillsRatio(b)))
	above = special.LogMillsFall(a.Max(-1.0), root.Mul(2.0)).Add(density)
	above = tensor.Select(a.Lt(-1.0), log1mexp(tensor.Select(a.Lt(-1.0), below, -1.0).Neg()), above)
	below = tensor.Select(a.Gt(1.0), log1mexp(tensor.Select(a.Gt(1.0), above, -1.0).Neg()), below)
	low := x.Le(0.0)
	return tensor.Select(in, below, tensor.Select(low, minusInf, 0.0)), tensor.Select(in, above, tensor.Select(low, 0.0, minusInf))
}
