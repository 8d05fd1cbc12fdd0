package regress

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MultinomialLogit returns the distribution of unordered categories, given the log odds of each later category against
// the first.
func MultinomialLogit(odds ...tensor.Value) dist.CategoricalDist {
	var shape []int
	for _, x := range odds {
		shape, _ = tensor.BroadcastShapes(shape, x.Shape())
	}
	all := []any{tensor.In(odds[0], 0.0).BroadcastTo(shape...)}
	for _, x := range odds {
		all = append(all, x.BroadcastTo(shape...))
	}
	return dist.CategoricalLogits(tensor.Stack(-1, all...))
}

// Cumulative returns the cumulative ordinal distribution. The last axis of odds holds the log odds of y ≤ k for every
// category k but the last.
func Cumulative(odds tensor.Value) dist.Distribution { return dist.OrderedLogistic(0.0, odds) }

// HurdleCumulative is Cumulative with an extra lowest category, whose log odds are first.
func HurdleCumulative(odds, first tensor.Value) dist.Distribution {
	first = first.ExpandDims(-1)
	odds = first.Add(odds.Softplus()).LogAddExp(odds)
	return Cumulative(tensor.Concat(-1, first.BroadcastTo(append(slices.Clone(odds.Shape()[:odds.Rank()-1]), 1)...), odds))
}

// StoppingRatio returns the sequential ordinal distribution (Tutz 1990). The last axis of odds holds the log odds of y
// = k given y ≥ k, for every category k but the last.
func StoppingRatio(odds tensor.Value) dist.Distribution {
	last := odds.Rank() - 1
	reached := Treatment(odds.Softplus().Cumsum(last), last, 0)
	return dist.CategoricalLogits(reached.Add(Treatment(odds.Neg().Softplus(), last, odds.Dim(last))).Neg())
}

// AdjacentCategory returns the adjacent-category ordinal distribution. The last axis of odds holds the log odds of each
// later category against the one before it.
func AdjacentCategory(odds tensor.Value) dist.Distribution {
	last := odds.Rank() - 1
	return dist.CategoricalLogits(Treatment(odds.Cumsum(last), last, 0))
}

// SkewNormal returns the skew-normal distribution parameterised by its mean and standard deviation, as in brms.
func SkewNormal(mean, sd, skewness tensor.Value) dist.Distribution {
	lean := skewness.Div(skewness.Square().Add(1.0).Sqrt()).Mul(math.Sqrt(2 / math.Pi))
	scale := sd.Div(tensor.Sub(1.0, lean.Square()).Sqrt())
	return dist.SkewNormal(mean.Sub(scale.Mul(lean)), scale, skewness)
}

// Autoregressive returns the distribution of a series of the given length whose residuals follow an AR(p) process that
// starts at 0: brms's ar().
func Autoregressive(rows int, mean, coefficients, sd tensor.Value) dist.Distribution {
	return dist.Transformed(dist.AR(rows, 0.0, coefficients, sd, nil), dist.AffineTransform(mean, 1.0))
}
