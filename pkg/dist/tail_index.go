package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// tailIndices holds, for each tail of a distribution, the index α with which its probability decays as |x|^-α. Only
// moments of order below α exist. An absent Value stands for a tail that is bounded, or lighter than any power.
type tailIndices struct{ lower, upper tensor.Value }

// tailsOf returns the tail indices of a continuous scalar distribution. Those of a Transformed one are not known, and
// count as light.
func tailsOf(d Distribution) (t tailIndices) {
	one := tensor.Lift(1.0)
	switch d := d.(type) {
	case CauchyDist:
		return tailIndices{one, one}
	case StudentTDist:
		return tailIndices{d.DF, d.DF}
	case HalfCauchyDist:
		t.upper = one
	case LevyDist:
		t.upper = tensor.Lift(0.5)
	case ParetoDist:
		t.upper = d.Alpha
	case InverseGammaDist:
		t.upper = d.Concentration
	case DagumDist:
		t.upper = d.Sharpness
	case GeneralizedParetoDist:
		t.upper = extremeValueIndex(d.Concentration)
	case GeneralizedExtremeValueDist:
		t.upper = extremeValueIndex(d.Concentration)
	default:
		return tailsOfComposite(d)
	}
	return t
}

// tailsOfComposite is tailsOf for the distributions that are built from others.
func tailsOfComposite(d Distribution) (t tailIndices) {
	switch d := d.(type) {
	case ExpandedDist:
		return tailsOf(d.Base)
	case HurdleDist:
		return tailsOf(d.Base)
	case FoldedDist:
		base := tailsOf(d.Base)
		t.upper = heavier(base.lower, base.upper)
	case TruncatedDist:
		base := tailsOf(d.Base)
		return tailIndices{unlessBounded(base.lower, d.Low), unlessBounded(base.upper, d.High)}
	case MixtureGeneralDist:
		for _, c := range d.Components {
			part := tailsOf(c)
			t = tailIndices{heavier(t.lower, part.lower), heavier(t.upper, part.upper)}
		}
	case MixtureDist:
		t = tailsOf(d.Component)
		for _, index := range []*tensor.Value{&t.lower, &t.upper} {
			if index.IsValid() && index.Rank() > 0 {
				*index = index.MinOver(-1)
			}
		}
	}
	return t
}

// extremeValueIndex converts the shape parameter ξ of extreme value theory to a tail index.
func extremeValueIndex(xi tensor.Value) tensor.Value {
	return tensor.Select(xi.Gt(0.0), xi.Reciprocal(), math.Inf(1))
}

// heavier returns the smaller of two tail indices, either of which may be absent.
func heavier(a, b tensor.Value) tensor.Value {
	switch {
	case !a.IsValid():
		return b
	case !b.IsValid():
		return a
	}
	return a.Min(b)
}

// unlessBounded returns the index of a tail after truncation at bound, which may be absent or have infinite elements.
func unlessBounded(index, bound tensor.Value) tensor.Value {
	switch {
	case !index.IsValid() || !bound.IsValid():
		return index
	case allStatic(bound, isFinite):
		return tensor.Value{}
	}
	return tensor.Select(bound.IsFinite(), math.Inf(1), index)
}
