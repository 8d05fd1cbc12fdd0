package regress

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// Frechet returns the Fréchet distribution parameterised by its mean and a shape above 1, as in brms.
func Frechet(mean, shape tensor.Value) dist.Distribution {
	scale := mean.Div(tensor.Sub(1.0, shape.Reciprocal()).Lgamma().Exp())
	return dist.GeneralizedExtremeValue(scale, scale.Div(shape), shape.Reciprocal())
}

// ShiftedLogNormal returns the distribution of wait plus a log-normal time.
func ShiftedLogNormal(loc, scale, wait tensor.Value) dist.Distribution {
	return dist.Transformed(dist.LogNormal(loc, scale), dist.AffineTransform(wait, 1.0))
}

// univariate implements the shape methods of a univariate distribution.
type univariate struct{ batch []int }

func univariateOf(parameters ...tensor.Value) (n univariate) {
	for _, p := range parameters {
		batch, ok := tensor.BroadcastShapes(n.batch, p.Shape())
		if !ok {
			tensor.Fail("regress", "a parameter %s does not broadcast with others of shape %v", p, n.batch)
		}
		n.batch = batch
	}
	return n
}

func (n univariate) Batch() []int { return n.batch }
func (univariate) Event() []int   { return nil }

// bisect solves f(x) = level elementwise for a function that increases on [low, high].
func bisect(f func(tensor.Value) tensor.Value, level tensor.Value, low, high float64) tensor.Value {
	const halvings = 40
	type bracket struct{ Low, Width, Count tensor.Value }
	end := tensor.While(bracket{tensor.ZerosLike(level).Add(low), tensor.In(level, high-low), tensor.In(level, int32(0))},
		func(b bracket) tensor.Value { return b.Count.Lt(halvings) },
		func(b bracket) bracket {
			half := b.Width.Mul(0.5)
			return bracket{tensor.Select(f(b.Low.Add(half)).Lt(level), b.Low.Add(half), b.Low), half, b.Count.Add(1)}
		})
	return end.Low.Add(end.Width.Mul(0.5))
}

// cox is a proportional hazards distribution.
type cox struct {
	univariate
	ratio, shares tensor.Value
	knots         []float64
}

// Cox returns the distribution of a survival time whose hazard is ratio times a baseline hazard. As in brms (Brilleman
// et al. 2020), the baseline is a sum of len(knots) + 2 cubic M-splines whose weights, shares, sum to 1. The hazard is
// 0 before the first knot. After the last knot the baseline equals its mean between the knots.
func Cox(ratio, shares tensor.Value, knots []float64) dist.Distribution {
	return cox{univariateOf(ratio), ratio, shares, knots}
}

func (d cox) Support() dist.Constraint               { return dist.GreaterThanEq(d.knots[0]) }
func (d cox) ExpandTo(batch []int) dist.Distribution { d.batch = batch; return d }
func (d cox) ends() (first, last float64)            { return d.knots[0], d.knots[len(d.knots)-1] }

// spline evaluates a spline at times of any shape, which are clamped to the boundary knots.
func (d cox) spline(t tensor.Value, degree int, weights tensor.Value) tensor.Value {
	return BSpline(t.Clamp(d.ends()).Reshape(t.Size()), degree, d.knots).MatMul(weights).Reshape(t.Shape()...)
}

// cumulativeHazard returns the integral of the baseline hazard up to t. The integral of an M-spline is the sum of the
// later B-splines of the next higher degree.
func (d cox) cumulativeHazard(t tensor.Value) tensor.Value {
	first, last := d.ends()
	return d.spline(t, 4, Treatment(d.shares.Cumsum(0), 0, 0)).Add(t.Sub(last).Max(0.0).Div(last - first))
}

func (d cox) LogProb(t tensor.Value) tensor.Value {
	n := len(d.knots)
	heights := make([]float64, n+2)
	for j := range heights {
		heights[j] = 4 / (d.knots[min(j+1, n-1)] - d.knots[max(j-3, 0)])
	}
	first, last := d.ends()
	baseline := tensor.Select(t.Gt(last), 1/(last-first), d.spline(t, 3, d.shares.Mul(heights)))
	return tensor.Select(t.Ge(first), baseline.Log().Add(d.ratio.Log()).Add(d.LogSF(t)), math.Inf(-1))
}

func (d cox) LogSF(t tensor.Value) tensor.Value  { return d.cumulativeHazard(t).Mul(d.ratio).Neg() }
func (d cox) LogCDF(t tensor.Value) tensor.Value { return special.Log1mExp(d.LogSF(t).Neg()) }
func (d cox) CDF(t tensor.Value) tensor.Value    { return d.LogSF(t).Expm1().Neg() }

func (d cox) Sample(k rng.Key, sample ...int) tensor.Value {
	first, last := d.ends()
	risk := k.Uniform(slices.Concat(sample, d.batch)...).Log().Neg().Div(d.ratio)
	return tensor.Select(risk.Lt(1.0), bisect(d.cumulativeHazard, risk, first, last),
		risk.Sub(1.0).Mul(last-first).Add(last))
}

// wiener is a diffusion, reflected so that it ends at the upper boundary. It starts a fraction w of the separation
// below that boundary.
type wiener struct {
	univariate
	drift, apart, wait, w tensor.Value
}

// Wiener returns the first-passage time distribution of the drift-diffusion model (Ratcliff 1978). apart is the
// boundary separation, wait the non-decision time, and bias the starting point as a fraction of the separation from the
// lower boundary. upper is 1 where the upper boundary was hit, and otherwise 0. The density is that of the time and the
// boundary jointly; draws are times conditional on the boundary.
func Wiener(upper, drift, apart, wait, bias tensor.Value) dist.Distribution {
	up := upper.Gt(0.0)
	return wiener{univariateOf(upper, drift, apart, wait, bias), tensor.Select(up, drift, drift.Neg()), apart, wait,
		tensor.Select(up, tensor.Sub(1.0, bias), bias)}
}

func (d wiener) Support() dist.Constraint               { return dist.Positive }
func (d wiener) ExpandTo(batch []int) dist.Distribution { d.batch = batch; return d }

func (d wiener) LogProb(t tensor.Value) tensor.Value {
	after := t.Gt(d.wait)
	return tensor.Select(after, special.LogFirstPassage(tensor.Select(after, t.Sub(d.wait), 1.0), d.apart, d.w, d.drift),
		math.Inf(-1))
}

// Sample inverts the distribution function of Blurton, Kesselmeier & Gondan (2012), for a separation of 1.
func (d wiener) Sample(k rng.Key, sample ...int) tensor.Value {
	const longest, reflections = 5.0, 14 // the tail beyond longest, and later terms, are below 10⁻¹⁰
	v, normal := d.drift.Mul(d.apart).Abs(), dist.Normal(0.0, 1.0)
	passed := func(x tensor.Value) tensor.Value { // the CDF, up to a factor
		sum, root := tensor.ZerosLike(x), x.Sqrt()
		for j := range reflections {
			far, sign := d.w.Add(float64(j)), 1.0
			if j%2 == 1 {
				far, sign = tensor.Sub(float64(j+1), d.w), -1
			}
			near := normal.LogCDF(v.Mul(x).Sub(far).Div(root)).Sub(v.Mul(far))
			back := normal.LogSF(v.Mul(x).Add(far).Div(root)).Add(v.Mul(far))
			sum = sum.Add(near.LogAddExp(back).Add(v.Mul(d.w)).Exp().Mul(sign))
		}
		return sum
	}
	u := k.Uniform(slices.Concat(sample, d.batch)...)
	level := u.Mul(passed(tensor.ZerosLike(u).Add(longest)))
	return bisect(passed, level, 0, longest).Mul(d.apart.Square()).Add(d.wait)
}
