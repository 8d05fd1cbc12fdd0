package dist

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Mode returns the value at which d's density is highest, of shape Batch() + Event(). If there are several, it returns
// one of them or NaN. If d has no Mode method, it searches a finite support. It fails if neither applies.
func Mode(d Distribution) tensor.Value {
	switch w := d.(type) {
	case Modal:
		return w.Mode()
	case IndependentDist:
		return Mode(w.Base)
	case ExpandedDist:
		return Mode(w.Base).BroadcastTo(w.whole(nil)...)
	}
	if _, few := SupportSize(d); !few {
		tensor.Fail(familyName(d), "the mode is not known")
	}
	values := EnumerateSupport(d)
	if values.Dim(0) == 1 {
		return values.Squeeze(0).BroadcastTo(slices.Concat(d.Batch(), d.Event())...)
	}
	best := broadcastWith(d.LogProb(values).ArgMax(0), d.Batch())
	return values.Reshape(slices.Concat([]int{values.Dim(0)}, d.Event())...).Take(best, 0)
}

func (d NormalDist) Mode() tensor.Value        { return d.filled(d.Loc) }
func (d HalfNormalDist) Mode() tensor.Value    { return d.filled(tensor.Lift(0.0)) }
func (d CauchyDist) Mode() tensor.Value        { return d.filled(d.Loc) }
func (d HalfCauchyDist) Mode() tensor.Value    { return d.filled(tensor.Lift(0.0)) }
func (d StudentTDist) Mode() tensor.Value      { return d.filled(d.Loc) }
func (d LaplaceDist) Mode() tensor.Value       { return d.filled(d.Loc) }
func (d SoftLaplaceDist) Mode() tensor.Value   { return d.filled(d.Loc) }
func (d LogisticDist) Mode() tensor.Value      { return d.filled(d.Loc) }
func (d GumbelDist) Mode() tensor.Value        { return d.filled(d.Loc) }
func (d ExponentialDist) Mode() tensor.Value   { return d.filled(tensor.Lift(0.0)) }
func (d LogUniformDist) Mode() tensor.Value    { return d.filled(d.Low) }
func (d ParetoDist) Mode() tensor.Value        { return d.filled(d.Scale) }
func (d TriangularDist) Mode() tensor.Value    { return d.filled(d.Peak) }
func (d VonMisesDist) Mode() tensor.Value      { return d.filled(wrapped(d.Loc)) }
func (d DeltaDist) Mode() tensor.Value         { return d.V.BroadcastTo(d.whole(nil)...) }
func (d GeometricDist) Mode() tensor.Value     { return d.filled(tensor.Lift(0.0)) }
func (d ZipfDist) Mode() tensor.Value          { return d.filled(tensor.Lift(1.0)) }
func (d PoissonDist) Mode() tensor.Value       { return d.filled(d.Rate.Floor()) }
func (d ZeroSumNormalDist) Mode() tensor.Value { return d.Mean() }
func (d AsymmetricLaplaceDist) Mode() tensor.Value {
	return d.filled(d.Loc)
}
func (d MultivariateNormalDist) Mode() tensor.Value        { return d.filled(d.Loc) }
func (d LowRankMultivariateNormalDist) Mode() tensor.Value { return d.filled(d.Loc) }
func (d CirculantNormalDist) Mode() tensor.Value           { return d.filled(d.Loc) }
func (d MultivariateStudentTDist) Mode() tensor.Value      { return d.filled(d.Loc) }
func (d MatrixNormalDist) Mode() tensor.Value              { return d.filled(d.Loc) }

func (d LogNormalDist) Mode() tensor.Value {
	return d.filled(d.Loc.Sub(d.Scale.Square()).Exp())
}
func (d GammaDist) Mode() tensor.Value {
	return d.filled(d.Concentration.Sub(1.0).Max(0.0).Div(d.Rate))
}
func (d InverseGammaDist) Mode() tensor.Value {
	return d.filled(d.Rate.Div(d.Concentration.Add(1.0)))
}
func (d LevyDist) Mode() tensor.Value { return d.filled(d.Scale.Mul(1.0 / 3).Add(d.Loc)) }

// Mode is 0 or 1 if the density peaks only at that endpoint, and NaN if it peaks at both or is flat.
func (d BetaDist) Mode() tensor.Value {
	a, b := d.Concentration1.Sub(1.0), d.Concentration0.Sub(1.0)
	both := a.Gt(0.0).And(b.Gt(0.0))
	return d.filled(tensor.Select(both, a.Div(a.Add(b)), endMode(a, b)))
}

// endMode returns the endpoint of [0, 1] at which a density ∝ x^a (1-x)^b without an interior mode is highest, or NaN
// if there is no single such endpoint.
func endMode(a, b tensor.Value) tensor.Value {
	low, high := a.Le(0.0).And(b.Ge(0.0)), a.Ge(0.0).And(b.Le(0.0))
	return tensor.Select(low.And(high), math.NaN(), tensor.Select(low, 0.0, tensor.Select(high, 1.0, math.NaN())))
}

// Mode treats the endpoints as Beta's Mode does.
func (d KumaraswamyDist) Mode() tensor.Value {
	a, b := d.Concentration1, d.Concentration0
	both := a.Gt(1.0).And(b.Gt(1.0))
	safe := tensor.Select(both, a, 2.0)
	inner := safe.Sub(1.0).Div(safe.Mul(tensor.Select(both, b, 2.0)).Sub(1.0)).Pow(safe.Reciprocal())
	return d.filled(tensor.Select(both, inner, endMode(a.Sub(1.0), b.Sub(1.0))))
}

func (d WeibullDist) Mode() tensor.Value {
	peak := d.Concentration.Gt(1.0)
	c := tensor.Select(peak, d.Concentration, 2.0)
	return d.filled(tensor.Select(peak, c.Reciprocal().Neg().Log1p().Div(c).Exp().Mul(d.Scale), 0.0))
}

func (d DagumDist) Mode() tensor.Value {
	rise := d.Concentration.Mul(d.Sharpness).Sub(1.0)
	peak := rise.Gt(0.0)
	ratio := tensor.Select(peak, rise, 1.0).Div(d.Sharpness.Add(1.0))
	return d.filled(tensor.Select(peak, ratio.Pow(d.Sharpness.Reciprocal()).Mul(d.Scale), 0.0))
}

func (d GompertzDist) Mode() tensor.Value {
	return d.filled(d.Concentration.Log().Neg().Max(0.0).Div(d.Rate))
}

func (d DoublyTruncatedPowerLawDist) Mode() tensor.Value {
	return d.filled(tensor.Select(d.Alpha.Gt(0.0), d.High, d.Low))
}

// Mode uses a form that avoids subtracting two terms in loc/concentration, both of which may be large.
func (d WaldDist) Mode() tensor.Value {
	h := d.Loc.Div(d.Concentration).Mul(1.5)
	return d.filled(d.Loc.Div(h.Square().Add(1.0).Sqrt().Add(h)))
}

// Mode is NaN for concentration ≤ -1, where the density is highest at the upper bound (infinite below -1).
func (d GeneralizedExtremeValueDist) Mode() tensor.Value {
	in := d.Concentration.Gt(-1.0)
	c := tensor.Select(in, d.Concentration, 0.0)
	log := c.Log1p()
	return d.filled(tensor.Select(in, d.Loc.Sub(expRatio(c.Mul(log).Neg()).Mul(log).Mul(d.Scale)), math.NaN()))
}

// Mode is NaN for concentration < -1, where the density is infinite at the upper bound.
func (d GeneralizedParetoDist) Mode() tensor.Value {
	return d.filled(tensor.Select(d.Concentration.Ge(-1.0), d.Loc, math.NaN()))
}

func (d BinomialDist) Mode() tensor.Value {
	return d.filled(d.TotalCount.Add(1.0).Mul(d.Probs()).Floor().Min(d.TotalCount))
}

func (d HyperGeometricDist) Mode() tensor.Value {
	return d.filled(d.Draws.Add(1.0).Mul(d.Successes.Add(1.0)).Div(d.Population.Add(2.0)).Floor())
}

func (d NegativeBinomialDist) Mode() tensor.Value {
	return d.filled(d.concentration.Sub(1.0).Max(0.0).Mul(d.odds()).Floor())
}

func (d GammaPoissonDist) Mode() tensor.Value {
	return d.filled(d.Concentration.Sub(1.0).Max(0.0).Div(d.Rate).Floor())
}

// Mode is the direction of Concentration.
func (d ProjectedNormalDist) Mode() tensor.Value {
	return d.filled(d.Concentration.Div(d.Concentration.Square().Sum(-1).Sqrt().ExpandDims(-1)))
}

// Mode fails for the Cholesky forms.
func (d WishartDist) Mode() tensor.Value {
	scale, _ := d.moments()
	v := d.Concentration.ExpandDims(-1).ExpandDims(-1)
	size := float64(d.event[0] + 1)
	if d.inverse {
		return d.filled(scale.Div(v.Add(size)))
	}
	return d.filled(tensor.Select(v.Ge(size), scale.Mul(v.Sub(size)), math.NaN()))
}
