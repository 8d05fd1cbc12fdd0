package dist

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TransformedDist is the distribution of a draw from Base after Transforms are applied in order.
type TransformedDist struct {
	shape
	Base       Distribution
	Transforms []Bijector
}

// Transformed returns the distribution of t_n(… t_1(X)) for X ~ base. Vector transforms treat the last batch axes of a
// scalar base as event axes.
func Transformed(base Distribution, transforms ...Bijector) TransformedDist {
	t := Compose(transforms...)
	if lack := t.DomainDim() - len(base.Event()); lack > 0 {
		if lack > len(base.Batch()) {
			tensor.Fail("Transformed", "a transform of %d axes of a distribution with batch shape %v and event shape %v", t.DomainDim(), base.Batch(), base.Event())
		}
		base = ToEvent(base, lack)
	}
	whole := t.ConstrainedShape(slices.Concat(base.Batch(), base.Event()))
	whole = withParameters(transforms, whole)
	events := t.CodomainDim() + len(base.Event()) - t.DomainDim()
	cut := len(whole) - events
	return TransformedDist{shape{whole[:cut], whole[cut:]}, base, slices.Clone(transforms)}
}

// OffDomain returns a message if a transform that needs positive numbers or a simplex receives other values, and ""
// otherwise. In that case the density is the base's on the transform's domain only, and does not integrate to 1. A
// bound that is not known at trace time is assumed to be valid.
func (d TransformedDist) OffDomain() string {
	values := d.Base.Support()
	for _, t := range d.Transforms {
		of := values
		if i, ok := of.(independent); ok {
			of = i.base
		}
		_, anything := of.(realSet)
		b, scalar := of.(bounded)
		switch t.(type) {
		case power:
			if anything || scalar && (!b.lo.IsValid() || allStatic(b.lo, func(v float64) bool { return v < 0 })) {
				return fmt.Sprintf("PowerTransform takes positive numbers, and gets others (%s): take a base that is positive, as LogNormal is, or ExpTransform first", values)
			}
		case simplexToOrdered:
			if anything || scalar {
				return fmt.Sprintf("SimplexToOrderedTransform takes a simplex, and gets others (%s): take a Dirichlet as the base", values)
			}
		}
		values = t.Image(values)
	}
	return ""
}

// withParameters broadcasts the shape of results with the parameters of scalar transforms.
func withParameters(transforms []Bijector, shape []int) []int {
	for _, t := range transforms {
		for _, p := range parametersOf(t) {
			both, ok := tensor.BroadcastShapes(shape, p.Shape())
			if !ok {
				tensor.Fail("Transformed", "parameter %s of a transform does not broadcast with shape %v", p, shape)
			}
			shape = both
		}
	}
	return shape
}

func parametersOf(t Bijector) []tensor.Value {
	switch t := t.(type) {
	case affine:
		return []tensor.Value{t.loc, t.scale}
	case power:
		return []tensor.Value{t.exponent}
	case shiftedExp:
		return []tensor.Value{t.edge}
	case affineSigmoid:
		return []tensor.Value{t.lo, t.hi}
	case reinterpreted:
		return parametersOf(t.Bijector)
	case composed:
		var out []tensor.Value
		for _, p := range t.parts {
			out = append(out, parametersOf(p)...)
		}
		return out
	}
	return nil
}

func (d TransformedDist) bijector() Bijector { return Compose(d.Transforms...) }

// Support is the image of the base's support.
func (d TransformedDist) Support() Constraint { return d.bijector().Image(d.Base.Support()) }

// ExpandTo expands the base. Elements that shared a base draw through broadcast transform parameters become
// independent.
func (d TransformedDist) ExpandTo(batch []int) Distribution {
	return Transformed(Expand(d.Base, batch...), d.Transforms...)
}

func (d TransformedDist) LogProb(y tensor.Value) tensor.Value {
	t := d.bijector()
	support, axes := d.Support(), 0
	if i, ok := support.(independent); ok {
		support, axes = i.base, i.n
	}
	switch c := support.(type) {
	case bounded: // outside the support, the inverse and its derivative may be NaN
		in := c.Check(y)
		return d.full(within(allOver(in, axes), d.density(t, tensor.Select(in, y, t.Forward(tensor.Lift(0.5))))))
	case structured:
		if c.dim == 1 {
			return d.full(within(allOver(c.Check(y), axes), d.density(t, y)))
		}
	}
	return d.full(d.density(t, y))
}

// density is the log density of a y in the support.
func (d TransformedDist) density(t Bijector, y tensor.Value) tensor.Value {
	x := t.Inverse(y)
	j := sumOver(t.LogAbsDetJacobian(x, y), len(d.Base.Event())-t.DomainDim())
	return d.Base.LogProb(x).Sub(j)
}

func (d TransformedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	base := d.Base
	if got := d.bijector().UnconstrainedShape(d.whole(nil)); !slices.Equal(got, slices.Concat(base.Batch(), base.Event())) {
		base = Expand(base, got[:len(got)-len(base.Event())]...)
	}
	return d.bijector().Forward(base.Sample(k, sample...))
}

// slope returns the sign of the derivative of a scalar bijector, and false for other bijectors.
func slope(t Bijector) (tensor.Value, bool) {
	switch t := t.(type) {
	case identity, exponential, sigmoid, softplus, affineSigmoid:
		return tensor.Lift(1.0), true
	case affine:
		return t.scale.Sign(), true
	case power:
		return t.exponent.Sign(), true
	case shiftedExp:
		return tensor.Lift(t.sign), true
	case composed:
		product := tensor.Lift(1.0)
		for _, part := range t.parts {
			s, ok := slope(part)
			if !ok {
				return s, false
			}
			product = product.Mul(s)
		}
		return product, true
	}
	return tensor.Value{}, false
}

func (d TransformedDist) hasCDF() bool {
	_, ok := slope(d.bijector())
	return ok && len(d.event) == 0 && hasCDF(d.Base)
}

func (d TransformedDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d TransformedDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d TransformedDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d TransformedDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// rising returns whether the scalar bijector is increasing.
func (d TransformedDist) rising() tensor.Value {
	s, ok := slope(d.bijector())
	if !ok || len(d.event) > 0 {
		tensor.Fail("Transformed", "there is a distribution function of numbers alone, by maps that rise or fall")
	}
	return s.Gt(0.0)
}

// logs returns log P(X ≤ y) and log P(X > y) from the tails of the base, swapped if the bijector is decreasing.
func (d TransformedDist) logs(y tensor.Value) (below, above tensor.Value) {
	up, t, base := d.rising(), d.bijector(), cdfOf("Transformed", d.Base)
	low, high := ends(d.Support())
	less, more := y.Le(low), y.Ge(high)
	x := t.Inverse(tensor.Select(less.Or(more), t.Forward(tensor.Lift(0.5)), y))
	p, q := base.LogCDF(x), base.LogSF(x)
	below, above = tensor.Select(up, p, q), tensor.Select(up, q, p)
	below = tensor.Select(less, minusInf, tensor.Select(more, 0.0, below))
	return below, tensor.Select(less, 0.0, tensor.Select(more, minusInf, above))
}

func (d TransformedDist) quantile(logp, logq tensor.Value) tensor.Value {
	up := d.rising()
	base, _ := quantilerOf(d.Base)
	x := base.quantile(tensor.Select(up, logp, logq), tensor.Select(up, logq, logp))
	return d.full(d.bijector().Forward(x))
}

// AsTransformed returns d as a transform of a base distribution. It recognises Transformed, LogNormal and LogitNormal,
// looking through ToEvent. ok is false for other distributions.
func AsTransformed(d Distribution) (_ TransformedDist, ok bool) {
	switch d := d.(type) {
	case TransformedDist:
		return d, true
	case LogNormalDist:
		return Transformed(d.base(), ExpTransform), true
	case LogitNormalDist:
		return Transformed(d.base(), SigmoidTransform), true
	case IndependentDist:
		if of, ok := AsTransformed(d.Base); ok {
			return Transformed(ToEvent(of.Base, d.axes), of.Transforms...), true
		}
	}
	return TransformedDist{}, false
}
