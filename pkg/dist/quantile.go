package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// quantiler is a distribution whose quantile function takes the logarithms of both tail probabilities, which keeps
// truncation accurate. quantile returns the x with log P(X ≤ x) = logp and log P(X > x) = logq, using the smaller of
// the two.
type quantiler interface {
	CDF
	quantile(logp, logq tensor.Value) tensor.Value
}

// quantileOf evaluates the quantile function at the probability q.
func quantileOf(d quantiler, q tensor.Value) tensor.Value {
	return d.quantile(q.Log(), q.Neg().Log1p())
}

// smallerTail returns whether the lower tail is the smaller one, and the log of the smaller tail. It avoids
// logp.Min(logq), which has no derivative at the median.
func smallerTail(logp, logq tensor.Value) (low, tail tensor.Value) {
	low = logp.Lt(logq)
	return low, tensor.Select(low, logp, logq)
}

// partly is a distribution that has a CDF only if the distributions that it wraps do.
type partly interface{ hasCDF() bool }

// hasCDF reports whether the CDF of d is known.
func hasCDF(d Distribution) bool {
	if p, ok := d.(partly); ok {
		return p.hasCDF()
	}
	_, ok := d.(CDF)
	return ok
}

// cdfOf returns d as a CDF, and fails if its CDF is not known. name is the distribution that wraps d, for the message.
func cdfOf(name string, d Distribution) CDF {
	if !hasCDF(d) {
		tensor.Fail(name, "the distribution function of %s is not known here", familyName(d))
	}
	return d.(CDF)
}

// quantilerOf returns d as a quantiler, inverting the CDF numerically if d has no quantile function. It reports false
// if the CDF is not known.
func quantilerOf(d Distribution) (quantiler, bool) {
	if !hasCDF(d) {
		return nil, false
	}
	if q, ok := d.(quantiler); ok {
		return q, true
	}
	return searched{d.(distributionWithCDF)}, true
}

type distributionWithCDF interface {
	Distribution
	CDF
}

// searched adds a numerical quantile function to a distribution that has none.
type searched struct{ distributionWithCDF }

func (d searched) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d.distributionWithCDF, logp, logq)
}

// searchQuantile finds a quantile by inverting the CDF numerically.
func searchQuantile(d distributionWithCDF, logp, logq tensor.Value) tensor.Value {
	in := logp.Gt(minusInf).And(logq.Gt(minusInf))
	p, q := tensor.Select(in, logp, -log2), tensor.Select(in, logq, -log2)
	support := d.Support()
	low, high := ends(support)
	end := tensor.Select(logp.Lt(logq), low, tensor.Select(logq.Lt(logp), high, math.NaN()))
	if !support.Discrete() {
		return tensor.Select(in, findPlace(d, p, q), end)
	}
	middle, sd := tensor.Lift(0.0), tensor.Lift(1.0)
	if mean, variance, ok := MomentsOf(d); ok {
		known := mean.IsFinite().And(variance.IsFinite())
		middle, sd = tensor.Select(known, mean, 0.0), tensor.Select(known, variance, 1.0).Sqrt()
	}
	shape, _ := tensor.BroadcastShapes(p.Shape(), d.Batch())
	k := searchCount(d, p, q, normalQuantile(p, q).Mul(sd).Add(middle).BroadcastTo(shape...), sd)
	return tensor.Select(in, k.Max(low).Min(high), end).StopGradient()
}

// ends returns the lower and upper bounds of a scalar constraint.
func ends(c Constraint) (low, high tensor.Value) {
	low, high = tensor.Lift(minusInf), tensor.Lift(math.Inf(1))
	switch c := c.(type) {
	case bounded:
		if c.lo.IsValid() {
			low = c.lo
		}
		if c.hi.IsValid() {
			high = c.hi
		}
	case integers:
		low = number(c.lo)
		if c.hi.IsValid() {
			high = number(c.hi)
		}
	}
	return low, high
}

// place is the state of the search for a quantile in unconstrained space.
type place struct {
	Round     tensor.Value // I32[]
	Low, High tensor.Value // bracket the quantile; infinite until a bound is found
	U         tensor.Value
	Width     tensor.Value // size of the next step away from a known end
	Miss      tensor.Value // residual of the log probability at the last point
}

const (
	placeLimit = 300  // iteration limit; about 10 are typical
	placeNear  = 1e-6 // the residual from which two Newton steps reach full precision
	placeNear2 = 2e-3 // for f32
)

// findPlace returns the x at which the smaller tail of d has the given log probability. It uses Newton's method while
// that stays inside the bracket, and bisection otherwise. Two differentiable Newton steps follow, which make the
// derivatives correct up to third order.
func findPlace(d distributionWithCDF, p, q tensor.Value) tensor.Value {
	float := tensor.FloatType(d.LogCDF(p.Mul(0.0)))
	if float == tensor.Invalid {
		return eval.Constant(func(trace tensor.Value) tensor.Value { return findPlace(d, tensor.In(trace, p), q) })
	}
	bijector, err := BijectTo(d.Support())
	if err != nil {
		tensor.Fail(familyName(d), "no quantiles: %v", err)
	}
	near := placeNear
	if float == tensor.F32 {
		near = placeNear2
	}
	lower := p.Lt(q)
	target := tensor.Select(lower, p, q)
	sign := tensor.Select(lower, 1.0, -1.0)
	step := func(u tensor.Value) (miss, by tensor.Value) { // the residual and Newton step for the log tail probability
		x := bijector.Forward(u)
		tail := tensor.Select(lower, d.LogCDF(x), d.LogSF(x))
		mass := d.LogProb(x).Add(bijector.LogAbsDetJacobian(u, x))
		miss = target.Sub(tail).Mul(sign)
		return miss, miss.Mul(tail.Sub(mass).Exp())
	}
	shape, _ := tensor.BroadcastShapes(p.Shape(), d.Batch())
	zero := tensor.In(d.LogCDF(p.Mul(0.0)), tensor.Full(0.0, shape...))
	inf := zero.Add(math.Inf(1))
	init := place{Round: tensor.In(zero, 0), Low: inf.Neg(), High: inf, U: zero, Width: zero.Add(1.0), Miss: inf}
	out := tensor.While(init,
		func(s place) tensor.Value {
			open := s.Miss.Abs().Gt(near).And(s.High.Sub(s.Low).Gt(s.U.Abs().Mul(0x1p-52)))
			return open.Any().And(s.Round.Lt(placeLimit))
		},
		func(s place) place {
			miss, by := step(s.U)
			low, high := tensor.Select(miss.Gt(0.0), s.U, s.Low), tensor.Select(miss.Gt(0.0), s.High, s.U)
			next := s.U.Add(by)
			far := tensor.Select(low.IsFinite(), low.Add(s.Width), high.Sub(s.Width))
			half := tensor.Select(low.IsFinite().And(high.IsFinite()), low.Mul(0.5).Add(high.Mul(0.5)), far)
			// Reject a Newton step that leaves the bracket, is too long, or follows one that failed to halve the
			// residual.
			close := miss.Abs().Le(near)
			good := next.Gt(low).And(next.Lt(high)).And(by.Abs().Le(s.Width)).And(miss.Abs().Lt(s.Miss.Abs().Mul(0.5)))
			return place{
				Round: s.Round.Add(1), Low: low, High: high, U: tensor.Select(close, s.U, tensor.Select(good, next, half)),
				Width: s.Width.Mul(2.0), Miss: tensor.Select(miss.IsNaN(), tensor.Select(s.Round.Eq(0), 0.0, inf), miss), // NaN at the start: invalid parameter
			}
		})
	u := out.U.StopGradient()
	for range 2 {
		_, by := step(u)
		u = u.Add(by)
	}
	return bijector.Forward(u)
}
