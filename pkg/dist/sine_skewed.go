package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SineSkewedDist is a skewed version of a distribution of angle vectors that is symmetric about its mean.
type SineSkewedDist struct {
	shape
	Base     Distribution
	Skewness tensor.Value

	mean tensor.Value
}

// SineSkewed returns base with its density multiplied by 1 + Σ skewness_i sin(x_i - mean_i). base is a distribution of
// angle vectors, such as ToEvent(VonMises(loc, concentration), 1). The sum of the absolute values of skewness must not
// exceed 1. Source: Ameijeiras-Alonso & Ley (2022).
func SineSkewed(base Distribution, skewness any) SineSkewedDist {
	mean, _, ok := MomentsOf(base)
	if !ok || len(base.Event()) != 1 {
		tensor.Fail("SineSkewed", "%s with event shape %v is not a distribution of vectors with a known mean", familyName(base), base.Event())
	}
	p := newParams("SineSkewed")
	d := SineSkewedDist{Base: base, mean: mean, Skewness: p.take("skewness", skewness, 1, "in [-1, 1]", func(v float64) bool { return v >= -1 && v <= 1 })}
	if e, known := tensor.Static(d.Skewness); known && d.Skewness.Rank() == 1 {
		sum := 0.0
		for _, x := range e {
			sum += max(x, -x)
		}
		if sum > 1+sumTolerance {
			tensor.Fail("SineSkewed", "the absolute values of skewness add up to %v, want 1 at most", sum)
		}
	}
	batch, ok := tensor.BroadcastShapes(base.Batch(), p.shape().batch)
	if !ok || d.Skewness.Dim(-1) != base.Event()[0] {
		tensor.Fail("SineSkewed", "skewness %s does not suit batch shape %v and event shape %v of the base", d.Skewness, base.Batch(), base.Event())
	}
	d.shape = shape{batch, base.Event()}
	return d
}

func (d SineSkewedDist) Support() Constraint               { return d.Base.Support() }
func (d SineSkewedDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// tilt returns Σ skewness_i sin(x_i - mean_i).
func (d SineSkewedDist) tilt(x tensor.Value) tensor.Value {
	return x.Sub(d.mean).Sin().Mul(d.Skewness).Sum(-1)
}

func (d SineSkewedDist) LogProb(x tensor.Value) tensor.Value {
	return d.full(d.Base.LogProb(x).Add(d.tilt(x).Log1p()))
}

// Sample reflects a draw x from the base about the mean with probability (1 - tilt(x))/2.
func (d SineSkewedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	x := Expand(d.Base, d.batch...).Sample(k.Fold(0), sample...)
	u := k.Fold(1).Uniform(x.Shape()[:x.Rank()-1]...)
	stay := u.Mul(2.0).Sub(1.0).Le(d.tilt(x)).ExpandDims(-1)
	return tensor.Select(stay, x, wrapped(d.mean.Mul(2.0).Sub(x)))
}
