package dist

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// MomentsOf returns the mean and variance of d, looking through Expand, ToEvent and Mask. ok is false if they are not
// known.
func MomentsOf(d Distribution) (mean, variance tensor.Value, ok bool) {
	whole := slices.Concat(d.Batch(), d.Event())
	var base Distribution
	if w, ok := d.(interface{ hasMoments() bool }); ok && !w.hasMoments() {
		return mean, variance, false
	}
	switch w := d.(type) {
	case Moments:
		return w.Mean(), w.Variance(), true
	case IndependentDist:
		base = w.Base
	case MaskedDist:
		base = w.Base
	case ExpandedDist:
		base = w.Base
	default:
		return mean, variance, false
	}
	if mean, variance, ok = MomentsOf(base); !ok {
		return mean, variance, false
	}
	return mean.BroadcastTo(whole...), variance.BroadcastTo(whole...), true
}

// Some distributions have known moments only if the distributions that they wrap do.

func hasMoments(d Distribution) bool {
	switch w := d.(type) {
	case interface{ hasMoments() bool }:
		return w.hasMoments()
	case IndependentDist:
		return hasMoments(w.Base)
	case MaskedDist:
		return hasMoments(w.Base)
	case ExpandedDist:
		return hasMoments(w.Base)
	}
	_, ok := d.(Moments)
	return ok
}

func (d ZeroInflatedDist) hasMoments() bool   { return hasMoments(d.Base) }
func (d HurdleDist) hasMoments() bool         { return hasMoments(d.Base) }
func (d MixtureDist) hasMoments() bool        { return hasMoments(d.Component) }
func (d GaussianCopulaDist) hasMoments() bool { return hasMoments(d.Marginal) }
func (d WishartDist) hasMoments() bool        { return !d.cholesky || !d.inverse }
func (d MixtureGeneralDist) hasMoments() bool {
	return !slices.ContainsFunc(d.Components, func(c Distribution) bool { return !hasMoments(c) })
}

// Mean returns the mean of d, of shape Batch() + Event(); for angles and directions it is the mean direction. If d has
// no Mean method, it sums over a finite support or integrates over a bounded interval. It fails if none of these
// applies.
func Mean(d Distribution) tensor.Value {
	if w, ok := d.(interface{ Mean() tensor.Value }); ok {
		return w.Mean()
	}
	if w, ok := d.(TransformedDist); ok && !slices.ContainsFunc(w.Transforms, func(t Bijector) bool { _, is := t.(affine); return !is }) {
		return w.bijector().Forward(Mean(w.Base)).BroadcastTo(slices.Concat(d.Batch(), d.Event())...)
	}
	mean, _ := momentsBySum(d, "mean")
	return mean
}

// Variance returns the variance of d, of shape Batch() + Event(), with the same fallbacks as Mean.
func Variance(d Distribution) tensor.Value {
	if w, ok := d.(interface{ Variance() tensor.Value }); ok {
		return w.Variance()
	}
	_, variance := momentsBySum(d, "variance")
	return variance
}

// momentsBySum computes moments for which d has no method, by summation or quadrature.
func momentsBySum(d Distribution, what string) (mean, variance tensor.Value) {
	mean, variance, ok := MomentsOf(d)
	if ok {
		return mean, variance
	}
	whole := slices.Concat(d.Batch(), d.Event())
	if _, few := SupportSize(d); few {
		x := EnumerateSupport(d)
		p := d.LogProb(x).Exp()
		p = p.Reshape(slices.Concat(p.Shape(), ones(len(d.Event())))...)
		mean = number(x).Mul(p).Sum(0)
		return mean.BroadcastTo(whole...), number(x).Sub(mean).Square().Mul(p).Sum(0).BroadcastTo(whole...)
	}
	low, high := ends(d.Support())
	infinite := func(v tensor.Value) bool { return allStatic(v, func(x float64) bool { return math.IsInf(x, 0) }) }
	q, known := quantilerOf(d)
	if !known || infinite(low) || infinite(high) {
		tensor.Fail(familyName(d), "the %s is not known", what)
	}
	mean, variance = integrate(q, d.Batch())
	return mean.BroadcastTo(whole...), variance.BroadcastTo(whole...)
}

func (d CARDist) Mean() tensor.Value { return d.filled(d.Loc) }

// Variance returns the marginal variance of each area.
func (d CARDist) Variance() tensor.Value {
	n := d.event[0]
	root := solveMatrix(d.factor(), unitMatrix(n))
	return d.filled(root.Square().Sum(-2).Div(d.ConditionalPrecision.ExpandDims(-1)))
}

// Mean returns the means of the marginals, and fails if they are not known; Variance does likewise.
func (d GaussianCopulaDist) Mean() tensor.Value     { return d.filled(Mean(d.Marginal)) }
func (d GaussianCopulaDist) Variance() tensor.Value { return d.filled(Variance(d.Marginal)) }

// Mean is the direction of Concentration.
func (d ProjectedNormalDist) Mean() tensor.Value { return d.Mode() }

// Mean returns the two mean directions.
func (d SineBivariateVonMisesDist) Mean() tensor.Value {
	return d.filled(wrapped(tensor.Stack(-1, d.PhiLoc.BroadcastTo(d.batch...), d.PsiLoc.BroadcastTo(d.batch...))))
}

// Mean returns the mean of the base, around which the density is skewed.
func (d SineSkewedDist) Mean() tensor.Value { return d.filled(d.mean) }

// Mean propagates the mean along the path, step by step.
func (d GaussianStateSpaceDist) Mean() tensor.Value {
	at, path := d.Initial.ExpandDims(-1), make([]any, d.event[0])
	for i := range path {
		at = d.Transition.MatMul(at)
		path[i] = at.Squeeze(-1).Add(d.Noise.Loc)
		at = path[i].(tensor.Value).ExpandDims(-1)
	}
	return d.filled(tensor.Stack(-2, path...))
}

// Variance returns the marginal variance of each entry, propagating the covariance step by step.
func (d GaussianStateSpaceDist) Variance() tensor.Value {
	own := d.Noise.CovarianceMatrix()
	covariance, path := own, make([]any, d.event[0])
	for i := range path {
		if i > 0 {
			covariance = d.Transition.MatMul(covariance).MatMul(d.Transition.SwapAxes(-1, -2)).Add(own)
		}
		path[i] = covariance.Diagonal()
	}
	return d.filled(tensor.Stack(-2, path...))
}
