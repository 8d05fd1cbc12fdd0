package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Series is a Distribution of vectors or arrays in which later entries along the first event axis depend on earlier
// ones, such as the steps of an autoregressive process or a multivariate normal with one entry per row. Predictions for
// more rows than were fitted are conditioned on the fitted rows.
type Series interface {
	Distribution
	// After returns the conditional distribution of the remaining entries given x, a proper prefix of a value. The
	// batch shape of x is broadcast into the result's.
	After(x tensor.Value) Distribution
}

// Placed reports whether d is a Series whose entries are related through a covariance matrix, as by their input
// locations, rather than through their order.
func Placed(d Distribution) bool {
	switch w := d.(type) {
	case MultivariateNormalDist, LowRankMultivariateNormalDist, MultivariateStudentTDist, MatrixNormalDist, GaussianCopulaDist:
		return true
	case ExpandedDist:
		return Placed(w.Base)
	case MaskedDist:
		return Placed(w.Base)
	case TransformedDist:
		return Placed(w.Base)
	case IndependentDist:
		return Placed(w.Base)
	}
	return false
}

// Apart reports whether values of d have no continuation along an event axis, because the entries are independent or
// are meaningful only together, like the parts of a simplex. A longer value is then a fresh draw.
func Apart(d Distribution, axis int) bool {
	switch w := d.(type) {
	case DirichletDist, MultinomialDist, DirichletMultinomialDist, ZeroSumNormalDist, SortedDist, ProjectedNormalDist, VonMisesFisherDist,
		LKJDist, LKJCholeskyDist, WishartDist, DeltaDist, ImproperUniformDist, IntervalCensoredDist:
		return true
	case ExpandedDist:
		return Apart(w.Base, axis)
	case MaskedDist:
		return Apart(w.Base, axis)
	case IndependentDist:
		return axis < w.axes || Apart(w.Base, axis-w.axes)
	}
	return false
}

// GoOn returns a draw from d, under the key k, conditioned to begin with x. x has the shape of a draw, except that it
// is a prefix along one event axis. ok is false if the conditional distribution is not known.
func GoOn(d Distribution, x tensor.Value, k rng.Key) (_ tensor.Value, ok bool) {
	event := d.Event()
	for axis, n := range event {
		if x.Dim(axis-len(event)) < n {
			return goOn(d, x, k, axis)
		}
	}
	return x, true
}

// goOn is GoOn along a given event axis.
func goOn(d Distribution, x tensor.Value, k rng.Key, axis int) (tensor.Value, bool) {
	at := axis - len(d.Event())
	switch w := d.(type) {
	case Series:
		if axis > 0 {
			return tensor.Value{}, false
		}
		return tensor.Concat(at, x, w.After(x).Sample(k)), true
	case IndependentDist:
		if axis >= w.axes {
			return goOn(w.Base, x, k, axis-w.axes)
		}
		batch := x.Shape()[:x.Rank()-len(w.event)]
		rest := Expand(w, batch...).Sample(k).Slice(at, x.Dim(at), w.event[axis])
		return tensor.Concat(at, x, rest), true
	case ExpandedDist:
		return goOn(w.Base, x, k, axis)
	case MaskedDist:
		return goOn(w.Base, x, k, axis)
	case TransformedDist:
		return w.goOn(x, k, axis)
	case GaussianCopulaDist:
		return w.goOn(x, k), true
	}
	return tensor.Value{}, false
}

// goOn continues the base, if the transforms are elementwise.
func (d TransformedDist) goOn(x tensor.Value, k rng.Key, axis int) (tensor.Value, bool) {
	t := d.bijector()
	if t.DomainDim() > 0 || t.CodomainDim() > 0 {
		return tensor.Value{}, false
	}
	at := axis - len(d.event)
	base, ok := goOn(d.Base, t.Inverse(lengthened(x, at, d.event[axis])).Slice(at, 0, x.Dim(at)), k, axis)
	if !ok {
		return base, false
	}
	return tensor.Concat(at, x, t.Forward(base).Slice(at, x.Dim(at), d.event[axis])), true
}

// goOn continues the normal scores.
func (d GaussianCopulaDist) goOn(x tensor.Value, k rng.Key) tensor.Value {
	n, all := x.Dim(-1), lengthened(x, -1, d.event[0])
	scores := normalQuantile(d.marginal.LogCDF(all), d.marginal.LogSF(all)).Slice(-1, 0, n)
	z := tensor.Concat(-1, scores, MultivariateNormalTril(0, d.factor).After(scores).Sample(k))
	return tensor.Concat(-1, x, d.marginal.quantile(logNormalCDF(z), logNormalCDF(z.Neg())).Slice(-1, n, d.event[0]))
}

// lengthened pads x to length n along an axis by repeating its last element, so that it broadcasts with per-element
// parameters.
func lengthened(x tensor.Value, axis, n int) tensor.Value {
	last := x.Slice(axis, x.Dim(axis)-1, x.Dim(axis))
	shape := slices.Clone(x.Shape())
	shape[len(shape)+axis] = n - x.Dim(axis)
	return tensor.Concat(axis, x, last.BroadcastTo(shape...))
}

// lead returns the batch shape of x broadcast with the distribution's batch shape.
func (s shape) lead(name string, x tensor.Value) []int {
	lead, ok := tensor.BroadcastShapes(x.Shape()[:x.Rank()-len(s.event)], s.batch)
	if !ok {
		tensor.Fail(name, "value %s does not broadcast with batch shape %v", x, s.batch)
	}
	return lead
}

// After continues from the last values of x, one per coefficient.
func (d ARDist) After(x tensor.Value) Distribution {
	lead, n, order := d.lead("AR", x), x.Dim(-1), d.Coefficients.Dim(-1)
	all := tensor.Concat(-1, d.Initial.BroadcastTo(append(slices.Clone(lead), order)...), x.BroadcastTo(append(slices.Clone(lead), n)...))
	d.Initial = all.Slice(-1, n, n+order)
	d.shape = shape{lead, []int{d.event[0] - n}}
	return d
}

// After returns an AR(1) process with coefficient 1 that starts from the last value of x.
func (d GaussianRandomWalkDist) After(x tensor.Value) Distribution {
	n := x.Dim(-1)
	return Expand(AR(d.event[0]-n, 0, []float64{1}, d.Scale, x.Slice(-1, n-1, n)), d.lead("GaussianRandomWalk", x)...)
}

// After continues from the last vector of x.
func (d GaussianStateSpaceDist) After(x tensor.Value) Distribution {
	lead, n := d.lead("GaussianStateSpace", x), x.Dim(-2)
	d.Initial = x.Take(n-1, -2).BroadcastTo(append(slices.Clone(lead), d.event[1])...)
	d.shape = shape{lead, []int{d.event[0] - n, d.event[1]}}
	return d
}

// After continues from the last value of x.
func (d EulerMaruyamaDist) After(x tensor.Value) Distribution {
	lead, n := d.lead("EulerMaruyama", x), x.Dim(-1)
	d.from = x.Take(n-1, -1).BroadcastTo(lead...)
	d.Times = d.Times.Slice(0, d.Times.Dim(0)-d.event[0]+n-1, d.Times.Dim(0))
	d.shape = shape{lead, []int{d.event[0] - n}}
	return d
}

// After returns the conditional distribution of the remaining entries. With the blocks L₁₁, L₂₁ and L₂₂ of the Cholesky
// factor, its mean is μ₂ + L₂₁·L₁₁⁻¹·(x - μ₁) and its Cholesky factor is L₂₂.
func (d MultivariateNormalDist) After(x tensor.Value) Distribution {
	factor := d.factor
	if d.precision {
		factor = d.CovarianceMatrix().Cholesky()
	}
	loc, rest, _ := afterFirst(d.Loc, factor, x)
	return MultivariateNormalTril(loc, rest)
}

// After conditions the dense multivariate normal with the same covariance.
func (d LowRankMultivariateNormalDist) After(x tensor.Value) Distribution {
	return d.normal().After(x)
}

func (d LowRankMultivariateNormalDist) normal() MultivariateNormalDist {
	return MultivariateNormal(d.Loc, d.Factor.MatMul(d.Factor.SwapAxes(-1, -2)).Add(d.Diagonal.Diag()))
}

// After adds one degree of freedom per known entry, and rescales by the Mahalanobis distance of those entries (Ding
// 2016, The American Statistician 70, 293).
func (d MultivariateStudentTDist) After(x tensor.Value) Distribution {
	loc, rest, square := afterFirst(d.Loc, d.ScaleTril, x)
	df := d.DF.Add(float64(x.Dim(-1)))
	return MultivariateStudentT(df, loc, rest.Mul(d.DF.Add(square).Div(df).Sqrt().ExpandDims(-1).ExpandDims(-1)))
}

// After conditions on the first rows through the row covariance, in the same way for every column.
func (d MatrixNormalDist) After(x tensor.Value) Distribution {
	n, all := x.Dim(-2), d.event[0]
	off := solveMatrix(d.RowTril.Slice(-1, 0, n).Slice(-2, 0, n), x.Sub(d.Loc.Slice(-2, 0, n)))
	loc := d.Loc.Slice(-2, n, all).Add(d.RowTril.Slice(-1, 0, n).Slice(-2, n, all).MatMul(off))
	return MatrixNormal(loc, d.RowTril.Slice(-1, n, all).Slice(-2, n, all), d.ColumnTril)
}

// afterFirst conditions vectors with location loc and Cholesky factor factor on their first entries x. It returns the
// location and factor of the remaining entries, and the squared Mahalanobis distance of x.
func afterFirst(loc, factor, x tensor.Value) (rest, of, square tensor.Value) {
	n, all := x.Dim(-1), loc.Dim(-1)
	z := solveFactor(factor.Slice(-1, 0, n).Slice(-2, 0, n), x.Sub(loc.Slice(-1, 0, n)), false)
	told := factor.Slice(-1, 0, n).Slice(-2, n, all).Mul(z.ExpandDims(-2)).Sum(-1)
	return loc.Slice(-1, n, all).Add(told), factor.Slice(-1, n, all).Slice(-2, n, all), z.Square().Sum(-1)
}
