package convert_test

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// CountsData is the data, with one field per variable.
type CountsData struct {
	Town  tensor.Value `drey:"town"`
	Size  tensor.Value `drey:"size"`
	Price tensor.Value `drey:"price"`
	Sold  tensor.Value `drey:"sold,optional"`
}

// Counts is the model of counts.stan.
func Counts(c *model.Context, d CountsData) {
	z := d.Price.Sub(d.Price.Mean()).Div(d.Price.Sub(d.Price.Mean()).Square().Sum().Div(float64(d.Price.Size() - 1)).Sqrt())
	scale := c.Sample("scale", dist.Exponential(1))
	tau := c.Sample("tau", dist.ImproperUniform(dist.Positive, nil, nil))
	raw := c.Plate("J", d.Size.Dim(0)).Sample("raw", dist.Normal(0, 1))
	b := c.Sample("b", dist.Uniform(-1, 2))
	cuts := c.Sample("cuts", dist.ImproperUniform(dist.Ordered, nil, []int{2}))
	phi := c.Sample("phi", dist.ImproperUniform(dist.Positive, nil, nil))
	a := tau.Mul(raw).Add(d.Size.Div(2))
	c.Deterministic("a", a)
	c.Factor("line 24", dist.Normal(1, scale).LogProb(tau))
	c.Factor("line 27", dist.Normal(0, tensor.Add(1, tensor.Lift(1.0).Div(2))).LogProb(cuts))
	eta := a.At(d.Town.Sub(1).Convert(tensor.I32)).Sub(b.Mul(z.Pow(2)))
	eta = eta.Add(cuts.At(1).Sub(cuts.At(0)).Add(tensor.Mul(0.1, tensor.Iota(tensor.I32, 0, d.Town.Dim(0)).Add(1).Float())))
	c.Plate("N", d.Town.Dim(0)).Observe("sold", dist.NegativeBinomial2(eta.Exp(), phi), d.Sold)
	c.Factor("line 33", phi.Neg().Div(d.Town.Dim(0)))
	c.Factor("line 34", stanLbeta(tensor.Mul(1e+15, phi), tensor.Lift(2.5)).Add(stanLchoose(tensor.Mul(1e+15, tau), tensor.Lift(3.0))).Add(stanLbeta(tensor.Lift(2.0), tensor.Lift(float64(d.Town.Dim(0))))))
	ratio := b.Exp()
	c.Deterministic("ratio", ratio)
}

// stanLchoose returns the log binomial coefficient.
func stanLchoose(n, k tensor.Value) tensor.Value {
	log := stanLbeta(n.Sub(k).Add(1.0), k.Add(1.0)).Add(n.Log1p()).Neg()
	isZero := k.Eq(0.0).Or(k.Eq(n)) // exactly, but with the derivatives of log
	return log.Sub(tensor.Select(isZero, log.StopGradient(), 0.0))
}

// stanLbeta returns log B(x, y). The log Γ of a large argument would cancel against that of the sum, so their
// difference comes from Stirling's series.
func stanLbeta(x, y tensor.Value) tensor.Value {
	ordered := x.Lt(y)
	low, high := tensor.Select(ordered, x, y), tensor.Select(ordered, y, x)
	sum := x.Add(y)
	logX, logY := x.Lgamma(), y.Lgamma()
	rise := high.Sub(0.5).Mul(low.Div(high).Log1p()).Add(low.Mul(sum.Log().Sub(1.0)))
	rise = rise.Add(special.StirlingError(sum).Sub(special.StirlingError(high)))
	large := high.Ge(special.StirlingFrom).And(low.Gt(0.0))
	return tensor.Select(large, tensor.Select(ordered, logX, logY).Sub(rise), logX.Add(logY).Sub(sum.Lgamma()))
}
