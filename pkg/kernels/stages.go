package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Cloud is the N particles of SMC with what the target is at their places; without the leading axis it is one of them.
type Cloud struct {
	Position, Gradient, LogDensity tensor.Value
	Ancestor                       tensor.Value // i32[N], the draw of the reference that each descends from
}

// Stage is the density that the particles of SMC have come to, and how they move under it.
type Stage struct {
	Beta        tensor.Value // f[]
	LogEvidence tensor.Value // f[], log of the integral of the density
	Number      tensor.Value // i32[]
	Step        tensor.Value // f[], step size
	Factor      tensor.Value // of the metric
	Sweeps      tensor.Value // i32[], over all particles, in all stages
	Began       tensor.Value // i32[], those before this stage
	Accepted    tensor.Value // f[], sum of the acceptance rates of this sweep
	Jumped      tensor.Value // f[], sum of the squared jumps of this stage, for each dimension
}

const (
	// keptShare is the effective share of the particles that the weights of a stage leave: BlackJAX's examples and PyMC have this one.
	keptShare = 0.5
	// lastShare is enough for the stage that comes to the target: one more would cost as much as any, to go a short way.
	lastShare = 0.3
	// bisections find the logarithm of the rise of β, which is above -mostSpan, to a thousandth.
	bisections = 17
	// mostStages ends particles that get nowhere: a posterior a thousand standard deviations of the reference away takes fewer.
	mostStages = 2000
	// The metric knows correlations where there are so many particles for each dimension, and its products cost less than most gradients.
	particlesForDense, mostForDense = 10, 100
	// meanLogNormal is the mean of log |z| of a standard normal z: -(γ + log 2) / 2.
	meanLogNormal = -0.6351814227307391
)

// firstStage returns that of the reference, for positions like one.
func (c SMC) firstStage(position tensor.Value) Stage {
	dim, zero, count := position.Dim(0), tensor.In(position, 0.0), tensor.In(position, int32(0))
	r := c.referenceOf(position)
	factor := r.sd
	if dim > 1 && dim <= mostForDense && particlesForDense*dim <= c.Particles {
		factor = factor.Diag()
	}
	return Stage{Beta: zero, LogEvidence: r.logIntegral(), Number: count, Step: zero.Add(0.5), Factor: factor, Sweeps: count, Began: count, Accepted: zero, Jumped: zero}
}

// colder returns the next stage and its particles. u is uniform.
func (c SMC) colder(cloud Cloud, x Stage, u tensor.Value) (Cloud, Stage) {
	r := c.referenceOf(cloud.Position)
	ratios := cloud.LogDensity.Add(r.squares(cloud.Position).Sum(1).Mul(0.5)) // of the target to the reference
	ratios = tensor.Select(ratios.IsFinite(), ratios, math.Inf(-1))
	top, rest := ratios.MaxOver(), x.Beta.Neg().Add(1.0)
	x.Number = x.Number.Add(1)
	lost := top.IsFinite().Not() // the target is zero at all draws of the reference
	x.Number = tensor.Select(lost, mostStages, x.Number)
	ratios = tensor.Select(lost, 0.0, ratios.Sub(top))
	rise := tensor.Select(x.Number.Ge(mostStages), rest, riseOf(ratios, rest))
	weights := ratios.Mul(rise).Exp()
	x.Beta = tensor.Select(rise.Ge(rest), 1.0, x.Beta.Add(rise))
	x.LogEvidence = x.LogEvidence.Add(weights.Mean().Log()).Add(top.Mul(rise))
	chosen := systematic(weights, u)
	cloud = each(cloud, func(_ int, v tensor.Value) tensor.Value { return v.Take(chosen, 0) })
	if c.inGibbs {
		x.Factor = c.fitted(cloud.Position, cloud.Gradient, x)
	}
	x.Began, x.Jumped = x.Sweeps, tensor.ZerosLike(x.Jumped)
	return cloud, x
}

// crossFitted returns the metric for the particles that move next, in batches of some size: each half of them has the metric
// of the other half. One fitted to the particles that it moves doesn't leave their distribution invariant, which biases the
// log evidence by about D²/N a stage. Relatives are neighbours, so the halves share one family at most.
// Source: Foreman-Mackey, Hogg, Lang & Goodman (2013), "emcee", algorithm 3, for the split.
func (c SMC) crossFitted(s SMCState, batch int) tensor.Value {
	x, half := s.Stage, c.Particles/2/batch*batch
	if half == 0 { // one batch has most of the particles
		half = c.Particles
	}
	first := tensor.Select(s.Particle.Eq(0), c.Particles-half, tensor.ZerosLike(s.Particle))
	return tensor.Cond(x.Sweeps.Gt(0).And(s.Particle.Eq(0).Or(s.Particle.Eq(half))),
		func() tensor.Value {
			others := func(v tensor.Value) tensor.Value { return v.DynamicSlice([]any{first, 0}, half, v.Dim(1)) }
			return c.fitted(others(s.Cloud.Position), others(s.Cloud.Gradient), x)
		},
		func() tensor.Value { return x.Factor })
}

// fitted returns the metric of a stage for some particles, given the target's gradients at them.
func (c SMC) fitted(positions, gradients tensor.Value, x Stage) tensor.Value {
	return factorOf(positions, gradients.Mul(x.Beta).Sub(c.referenceOf(positions).pull(positions).Mul(x.Beta.Neg().Add(1.0))), x.Factor)
}

// riseOf returns the largest rise of β, at most rest, whose weights leave enough of the particles that have any. ratios, f[N], are at most 0.
// Source: Jasra, Stephens, Doucet & Tsagaris (2011), "Inference for Lévy-driven stochastic volatility models via adaptive sequential Monte Carlo".
func riseOf(ratios, rest tensor.Value) tensor.Value {
	all := ratios.IsFinite().Convert(rest.DType()).Sum()
	keeps := func(rise tensor.Value, share float64) tensor.Value {
		w := ratios.Mul(rise).Exp()
		return w.Sum().Square().Ge(w.Square().Sum().Mul(all).Mul(share))
	}
	type interval struct{ Low, High, Left tensor.Value }
	found := tensor.While(interval{tensor.In(rest, -mostSpan), rest.Log(), tensor.In(rest, int32(bisections))},
		func(i interval) tensor.Value { return i.Left.Gt(0) },
		func(i interval) interval {
			middle := i.Low.Add(i.High).Mul(0.5)
			ok := keeps(middle.Exp(), keptShare)
			return interval{tensor.Select(ok, middle, i.Low), tensor.Select(ok, i.High, middle), i.Left.Sub(1)}
		})
	return tensor.Select(keeps(rest, lastShare), rest, found.Low.Exp())
}

// systematic returns N particles, i32[N] in rising order, each as often as its share of N weights says, rounded up or down by a uniform number.
// Source: Kitagawa (1996), "Monte Carlo filter and smoother for non-Gaussian nonlinear state space models".
func systematic(weights, u tensor.Value) tensor.Value {
	n, sums := weights.Dim(0), weights.Cumsum(0)
	// The first place that is a later particle's. Of the last ones with any weight it is n, whatever is rounded.
	ends := tensor.Select(sums.Ge(sums.At(n-1)), float64(n), sums.Div(sums.At(n-1)).Mul(n).Add(u).Floor().Min(n)).Convert(tensor.I32)
	none := tensor.In(u, tensor.Zeros(tensor.I32, n+1))
	return none.ScatterAdd(0, ends, tensor.ZerosLike(ends).Add(1)).Slice(0, 0, n).Cumsum(0)
}

// factorOf returns a metric of the shape of an old one under which gradients, f[N, D], have unit covariances. Like modes have the same one, however far
// they are apart. On the way from the reference some gradients are larger than most by powers of ten: hence geometric means, and a bound on each row.
func factorOf(positions, gradients, old tensor.Value) tensor.Value {
	scale := gradients.Abs().Max(leastScale).Log().Mean(0).Neg().Add(meanLogNormal).Exp()
	spread := positions.Sub(positions.Mean(0)).Square().Mean(0).Sqrt()
	factor := tensor.Select(spread.Gt(0.0), scale.Min(spread.Mul(2.0)), scale).Clamp(leastScale, mostScale) // where the density is flat
	if old.Rank() == 2 {
		z := gradients.Mul(scale)
		z = z.Div(z.Square().Mean(1).Sqrt().Mul(0.5).Max(1.0).ExpandDims(1))
		ridge := 1e-9
		if z.DType() == tensor.F32 {
			ridge = 1e-4
		}
		products := z.Transpose(1, 0).MatMul(z)
		norms, unit := products.Diagonal().Rsqrt(), tensor.ZerosLike(scale).Add(1.0).Diag()
		lower := products.Mul(norms.Outer(norms)).Add(unit.Mul(ridge)).Cholesky()
		factor = lower.TriangularSolve(unit, true, true).Mul(factor.ExpandDims(1))
	}
	return tensor.Select(factor.IsFinite().All(), factor, old)
}
