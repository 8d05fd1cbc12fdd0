package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// BetaDist is the beta distribution: density ∝ x^(Concentration1-1) (1-x)^(Concentration0-1).
type BetaDist struct {
	shape
	Concentration1, Concentration0 tensor.Value
}

// Beta returns the beta distribution with shape parameters concentration1 > 0 and concentration0 > 0, often called
// alpha and beta.
func Beta(concentration1, concentration0 any) BetaDist {
	p := newParams("Beta")
	d := BetaDist{Concentration1: p.positive("concentration1", concentration1), Concentration0: p.positive("concentration0", concentration0)}
	d.shape = p.shape()
	return d
}

func (d BetaDist) Support() Constraint               { return UnitInterval }
func (d BetaDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d BetaDist) LogProb(x tensor.Value) tensor.Value {
	in := UnitInterval.Check(x)
	y := tensor.Select(in, x, 0.5)
	a, b := d.Concentration1, d.Concentration0
	if areModerate(a) || areModerate(b) || havePerRow(x, 0, a, b) {
		lp := xlogy(a.Sub(1.0), y).Add(xlog1my(b.Sub(1.0), y))
		return d.full(within(in, lp.Sub(lbeta(a, b))))
	}
	zero, one := y.Eq(0.0), y.Eq(1.0)
	y = tensor.Select(zero.Or(one), 0.5, y)
	sum := a.Add(b)
	rest := y.Neg().Add(1.0)
	lp := peaked(a, y, sum.Div(a), 0).Add(peaked(b, rest, sum.Div(b), 0))
	lp = lp.Add(lgammaRest(sum).Sub(lgammaRest(a)).Sub(lgammaRest(b)))
	ends := tensor.Select(zero, timesLogZero(a.Sub(1.0)), timesLogZero(b.Sub(1.0)))
	return d.full(within(in, tensor.Select(zero.Or(one), ends, lp)))
}

// Draws of a probability are clamped between the smallest normal float and the largest float below 1, because densities
// with small concentrations are infinite at 0 and 1.
const (
	probFloor   = 0x1p-1022
	probCeil    = 1 - 0x1p-53
	probFloor32 = 0x1p-126
	probCeil32  = 1 - 0x1p-24
)

// inside clamps draws of a probability away from 0 and 1.
func inside(x tensor.Value) tensor.Value {
	if x.DType() == tensor.F32 {
		return x.Clamp(probFloor32, probCeil32)
	}
	return x.Clamp(probFloor, probCeil)
}

// Sample draws G1/(G1+G0) for two gamma variables, computed on the log scale.
func (d BetaDist) Sample(k rng.Key, sample ...int) tensor.Value {
	shape := d.whole(sample)
	g1 := drawLogGamma(k.Fold(0), d.Concentration1, shape)
	g0 := drawLogGamma(k.Fold(1), d.Concentration0, shape)
	return inside(g1.Sub(g0).Sigmoid())
}

func (d BetaDist) Mean() tensor.Value {
	return d.filled(d.Concentration1.Div(d.Concentration1.Add(d.Concentration0)))
}
func (d BetaDist) Variance() tensor.Value {
	sum := d.Concentration1.Add(d.Concentration0)
	return d.filled(d.Concentration1.Div(sum).Mul(d.Concentration0.Div(sum)).Div(sum.Add(1.0)))
}

func (d BetaDist) logs(x tensor.Value) (below, above tensor.Value) {
	return special.LogBetaPQ(d.Concentration1, d.Concentration0, x, x.Neg().Add(1.0))
}

func (d BetaDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d BetaDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d BetaDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d BetaDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d BetaDist) quantile(logp, logq tensor.Value) tensor.Value {
	x, _ := special.BetaQuantile(d.Concentration1, d.Concentration0, logp, logq)
	return d.full(x)
}

// BetaProportionDist is the beta distribution parameterised by its mean.
type BetaProportionDist struct {
	BetaDist
	Proportion, Concentration tensor.Value
}

// BetaProportion returns the beta distribution with the given mean in (0, 1) and concentration > 0, the sum of Beta's
// two concentrations.
func BetaProportion(mean, concentration any) BetaProportionDist {
	p := newParams("BetaProportion")
	d := BetaProportionDist{
		Proportion:    p.take("mean", mean, 0, "in (0, 1)", func(v float64) bool { return v > 0 && v < 1 }),
		Concentration: p.positive("concentration", concentration),
	}
	// A mean of ±Inf gives infinities of both signs, whose derivatives are NaN even in masked rows.
	defined := d.Proportion.Gt(0.0).And(d.Proportion.Lt(1.0)).And(d.Concentration.IsFinite())
	share := tensor.Select(defined, d.Proportion, 0.5)
	part := func(share tensor.Value) tensor.Value {
		return tensor.Select(defined, share.Mul(d.Concentration), math.NaN())
	}
	d.BetaDist = BetaDist{p.shape(), part(share), part(share.Neg().Add(1.0))}
	return d
}

// ExpandTo returns d with a wider batch shape.
func (d BetaProportionDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// DirichletDist is the Dirichlet distribution over simplexes, whose length is that of the last axis of Concentration.
type DirichletDist struct {
	shape
	Concentration tensor.Value
}

// Dirichlet returns the Dirichlet distribution with concentration > 0, whose last axis is the event axis.
func Dirichlet(concentration any) DirichletDist {
	p := newParams("Dirichlet")
	d := DirichletDist{Concentration: p.take("concentration", concentration, 1, "> 0", func(v float64) bool { return v > 0 && isFinite(v) })}
	d.shape = p.shape(d.Concentration.Dim(-1))
	return d
}

func (d DirichletDist) Support() Constraint               { return Simplex }
func (d DirichletDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is -Inf where an entry is negative; it does not check that the entries sum to 1.
func (d DirichletDist) LogProb(x tensor.Value) tensor.Value {
	in := x.Ge(0.0)
	a := d.Concentration
	y := tensor.Select(in, x, 1.0)
	sum := a.Sum(-1)
	if areModerate(a) || havePerRow(x, 1, a) {
		lp := xlogy(a.Sub(1.0), y).Sum(-1)
		return d.full(within(in.All(-1), lp.Add(sum.Lgamma().Sub(a.Lgamma().Sum(-1)))))
	}
	zero := y.Eq(0.0)
	y = tensor.Select(zero, 1.0, y)
	lp := peaked(a, y, sum.ExpandDims(-1).Div(a), 1)
	lp = tensor.Select(zero, timesLogZero(a.Sub(1.0)), lp).Sum(-1)
	return d.full(within(in.All(-1), lp.Add(lgammaRest(sum).Sub(lgammaRest(a).Sum(-1)))))
}

// Sample normalises gamma variables on the log scale.
func (d DirichletDist) Sample(k rng.Key, sample ...int) tensor.Value {
	g := drawLogGamma(k, d.Concentration, d.whole(sample))
	return inside(g.Sub(g.LogSumExp(-1).ExpandDims(-1)).Exp())
}

func (d DirichletDist) proportions() (p, sum tensor.Value) {
	sum = d.Concentration.Sum(-1).ExpandDims(-1)
	return d.Concentration.Div(sum), sum
}

func (d DirichletDist) Mean() tensor.Value {
	p, _ := d.proportions()
	return d.filled(p)
}
func (d DirichletDist) Variance() tensor.Value {
	p, sum := d.proportions()
	return d.filled(p.Mul(p.Neg().Add(1.0)).Div(sum.Add(1.0)))
}
