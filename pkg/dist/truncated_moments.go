package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Moments without a closed form, including those of truncated distributions, are integrals of the quantile function
// over (0, 1). They use double exponential (tanh-sinh) quadrature (Takahasi & Mori 1974): q = 1/(1 + exp(-π sinh t)),
// with t from -quadratureEnd to quadratureEnd in steps of quadratureStep. Endpoint singularities do not affect its
// accuracy. At quadratureEnd the tail probability is about 1e-300.
const (
	quadratureStep = 1.0 / 32
	quadratureEnd  = 6.0625
)

// nodes returns the quadrature nodes as log q and log(1-q), and weights that sum to 1, along a new first axis before
// rank batch axes.
func nodes(rank int) (logp, logq, weight tensor.Value) {
	half := int(quadratureEnd / quadratureStep)
	shape := append([]int{2*half + 1}, ones(rank)...)
	t := tensor.Iota(tensor.I32, 0, shape...).Sub(half).Float().Mul(quadratureStep)
	up, down := t.Exp(), t.Neg().Exp()
	s := up.Sub(down).Mul(math.Pi / 2) // π sinh t
	logp, logq = s.Neg().Softplus().Neg(), s.Softplus().Neg()
	weight = logp.Add(logq).Exp().Mul(up.Add(down)).Mul(math.Pi / 2 * quadratureStep) // q(1-q)·π cosh t·step
	return logp, logq, weight.Div(weight.Sum())
}

// Mean is not finite if a heavy tail of the base remains. It is then NaN or infinite, as the base's mean is.
func (d TruncatedDist) Mean() tensor.Value {
	mean, _ := d.integrate()
	return d.filled(d.ifExists(1, mean, Mean))
}

// Variance is not finite if a heavy tail of the base remains. It is then NaN or infinite, as the base's variance is.
func (d TruncatedDist) Variance() tensor.Value {
	_, variance := d.integrate()
	return d.filled(d.ifExists(2, variance, Variance))
}

// ifExists returns the quadrature result if the moment of the given order exists, and otherwise the base's moment.
// Quadrature alone gives a finite number for a divergent integral.
func (d TruncatedDist) ifExists(order float64, integral tensor.Value, moment func(Distribution) tensor.Value) tensor.Value {
	t := tailsOf(d)
	index := heavier(t.lower, t.upper)
	if !index.IsValid() {
		return integral
	}
	return tensor.Select(index.Gt(order), integral, moment(d.Base))
}

// split divides the quadrature rule at a probability, given its log (below) and the log of its complement (above). The
// result has a full set of nodes on each side, for an integrand that is not smooth there.
func split(logp, logq, weight, below, above tensor.Value) (p, q, w tensor.Value) {
	p = tensor.Concat(0, logp.Add(below), logp.Add(above).LogAddExp(below))
	q = tensor.Concat(0, logq.Add(below).LogAddExp(above), logq.Add(above))
	return p, q, tensor.Concat(0, weight.Mul(below.Exp()), weight.Mul(above.Exp()))
}

func (d TruncatedDist) integrate() (mean, variance tensor.Value) {
	if base, ok := d.Base.(count); ok {
		return d.sum(base)
	}
	if d.Base.Support().Discrete() {
		tensor.Fail("Truncated", "the moments of a truncated %s are not known", familyName(d.Base))
	}
	if base, ok := d.Base.(interface{ kink() tensor.Value }); ok {
		return integrateAround(d, d.batch, d.filled(base.kink()))
	}
	return integrate(d, d.batch)
}

// integrate returns the mean and variance of a distribution whose quantile function is smooth.
func integrate(d quantiler, batch []int) (mean, variance tensor.Value) {
	logp, logq, weight := nodes(len(batch))
	return averages(d, logp, logq, weight)
}

// integrateAround returns the mean and variance of a distribution whose quantile function is smooth except at the value
// at.
func integrateAround(d quantiler, batch []int, at tensor.Value) (mean, variance tensor.Value) {
	logp, logq, weight := nodes(len(batch))
	logp, logq, weight = split(logp, logq, weight, d.LogCDF(at), d.LogSF(at))
	return averages(d, logp, logq, weight)
}

func averages(d quantiler, logp, logq, weight tensor.Value) (mean, variance tensor.Value) {
	x := tensor.Select(weight.Gt(0.0), d.quantile(logp, logq), 0.0) // in f32 a weight may be 0 and a quantile infinite
	mean = x.Mul(weight).Sum(0)
	return mean, x.Sub(mean).Square().Mul(weight).Sum(0)
}

// sum returns the mean and variance of a truncated count from the factorial moments E(X) and E(X(X-1)), which are
// multiples of interval probabilities under the size-biased distributions.
func (d TruncatedDist) sum(base count) (mean, variance tensor.Value) {
	share := func(y count, off float64) tensor.Value { // y's mass between the bounds minus off, relative to Base's
		low, high := d.edge, d.High
		if low.IsValid() {
			low = low.Sub(off)
		}
		if high.IsValid() {
			high = high.Sub(off)
		}
		mass := logBetween(y, low, high).Sub(d.logMass).Exp()
		if high.IsValid() {
			mass = tensor.Select(high.Lt(0.0), 0.0, mass)
		}
		return mass
	}
	factor, next := base.biased()
	second, afterNext := next.biased()
	mean = factor.Mul(share(next, 1))
	pairs := factor.Mul(second).Mul(share(afterNext, 2))
	return mean, pairs.Add(mean).Sub(mean.Square())
}
