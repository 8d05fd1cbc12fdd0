package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Particles holds the N particles of SMC with their log densities and gradients. Without the leading axis it is a
// single particle.
type Particles struct {
	Position, Gradient, LogDensity tensor.Value
	Ancestor                       tensor.Value // i32[N], index of the reference draw that each descends from
}

// Stage is the current tempered density of SMC, with the parameters and counters of its HMC moves.
type Stage struct {
	Beta        tensor.Value // f[]
	LogEvidence tensor.Value // f[], log of the integral of the density
	Number      tensor.Value // i32[]
	Step        tensor.Value // f[], step size
	Factor      tensor.Value // of the metric
	Sweeps      tensor.Value // i32[], sweeps over the particles in all stages
	Began       tensor.Value // i32[], sweeps before this stage
	Accepted    tensor.Value // f[], sum of the acceptance rates of this sweep
	Jumped      tensor.Value // f[], sum of the squared jumps in this stage, per dimension
}

const (
	// targetESS is the ESS, as a fraction of the particles, that each stage's weights leave. BlackJAX's examples and
	// PyMC use the same value.
	targetESS = 0.5
	// finalESS is sufficient for the stage that reaches the target, since an extra stage would cost as much as any
	// other for little progress.
	finalESS = 0.3
	// bisections is enough to find the log increment of β, which exceeds -maxLogSpan, to within 0.001.
	bisections = 17
	// maxStages stops a population that makes no progress. A posterior 1,000 reference standard deviations away needs
	// fewer.
	maxStages = 2000
	// The metric is dense if there are particlesForDense particles per dimension and at most maxDenseDim dimensions,
	// where multiplying by it is cheaper than most gradients.
	particlesForDense, maxDenseDim = 10, 100
	// meanLogNormal is E[log |z|] for a standard normal z: -(γ + log 2) / 2.
	meanLogNormal = -0.6351814227307391
)

// firstStage returns the stage with β = 0. position supplies the shape.
func (c SMC) firstStage(position tensor.Value) Stage {
	dim, zero, count := position.Dim(0), tensor.In(position, 0.0), tensor.In(position, int32(0))
	r := c.referenceOf(position)
	factor := r.sd
	if dim > 1 && dim <= maxDenseDim && particlesForDense*dim <= c.Particles {
		factor = factor.Diag()
	}
	return Stage{Beta: zero, LogEvidence: r.logNormalizer(), Number: count, Step: zero.Add(0.5), Factor: factor, Sweeps: count, Began: count, Accepted: zero, Jumped: zero}
}

// nextStage raises β, then reweights and resamples the particles. u is uniform.
func (c SMC) nextStage(cloud Particles, x Stage, u tensor.Value) (Particles, Stage) {
	r := c.referenceOf(cloud.Position)
	ratios := cloud.LogDensity.Add(r.squares(cloud.Position).Sum(1).Mul(0.5)) // log ratio of target to reference
	ratios = tensor.Select(ratios.IsFinite(), ratios, math.Inf(-1))
	top, rest := ratios.MaxOver(), x.Beta.Neg().Add(1.0)
	x.Number = x.Number.Add(1)
	lost := top.IsFinite().Not() // the target is zero at every reference draw
	x.Number = tensor.Select(lost, maxStages, x.Number)
	ratios = tensor.Select(lost, 0.0, ratios.Sub(top))
	rise := tensor.Select(x.Number.Ge(maxStages), rest, nextIncrement(ratios, rest))
	weights := ratios.Mul(rise).Exp()
	x.Beta = tensor.Select(rise.Ge(rest), 1.0, x.Beta.Add(rise))
	x.LogEvidence = x.LogEvidence.Add(weights.Mean().Log()).Add(top.Mul(rise))
	chosen := systematicResample(weights, u)
	cloud = treeMap(cloud, func(_ int, v tensor.Value) tensor.Value { return v.Take(chosen, 0) })
	if c.inGibbs {
		x.Factor = c.fitMetric(cloud.Position, cloud.Gradient, x)
	}
	x.Began, x.Jumped = x.Sweeps, tensor.ZerosLike(x.Jumped)
	return cloud, x
}

// crossFitted returns the metric for the next batch of particles. Each half of the population uses the metric fitted to
// the other half. A metric fitted to the particles that it moves does not leave their distribution invariant, and
// biases the log evidence by about D²/N per stage. Particles with a common ancestor are adjacent, so the halves share
// at most one family. The split is from Foreman-Mackey, Hogg, Lang & Goodman (2013), "emcee", algorithm 3.
func (c SMC) crossFitted(s SMCState, batch int) tensor.Value {
	x, half := s.Stage, c.Particles/2/batch*batch
	if half == 0 { // one batch holds most of the particles
		half = c.Particles
	}
	first := tensor.Select(s.Particle.Eq(0), c.Particles-half, tensor.ZerosLike(s.Particle))
	return tensor.Cond(x.Sweeps.Gt(0).And(s.Particle.Eq(0).Or(s.Particle.Eq(half))),
		func() tensor.Value {
			others := func(v tensor.Value) tensor.Value { return v.DynamicSlice([]any{first, 0}, half, v.Dim(1)) }
			return c.fitMetric(others(s.Cloud.Position), others(s.Cloud.Gradient), x)
		},
		func() tensor.Value { return x.Factor })
}

// fitMetric fits a stage's metric to some particles, given the target's gradients at them.
func (c SMC) fitMetric(positions, gradients tensor.Value, x Stage) tensor.Value {
	return factorFromGradients(positions, gradients.Mul(x.Beta).Sub(c.referenceOf(positions).negGradient(positions).Mul(x.Beta.Neg().Add(1.0))), x.Factor)
}

// nextIncrement returns the largest increment of β, at most rest, that keeps the ESS above its target fraction of the
// particles with non-zero weight. ratios, f[N], are at most 0. Source: Jasra, Stephens, Doucet & Tsagaris (2011),
// "Inference for Lévy-driven stochastic volatility models via adaptive sequential Monte Carlo".
func nextIncrement(ratios, rest tensor.Value) tensor.Value {
	all := ratios.IsFinite().Convert(rest.DType()).Sum()
	keeps := func(rise tensor.Value, share float64) tensor.Value {
		w := ratios.Mul(rise).Exp()
		return w.Sum().Square().Ge(w.Square().Sum().Mul(all).Mul(share))
	}
	type interval struct{ Low, High, Left tensor.Value }
	found := tensor.While(interval{tensor.In(rest, -maxLogSpan), rest.Log(), tensor.In(rest, int32(bisections))},
		func(i interval) tensor.Value { return i.Left.Gt(0) },
		func(i interval) interval {
			middle := i.Low.Add(i.High).Mul(0.5)
			ok := keeps(middle.Exp(), targetESS)
			return interval{tensor.Select(ok, middle, i.Low), tensor.Select(ok, i.High, middle), i.Left.Sub(1)}
		})
	return tensor.Select(keeps(rest, finalESS), rest, found.Low.Exp())
}

// systematicResample returns N sorted particle indices, i32[N], by systematic resampling with the uniform number u.
// Source: Kitagawa (1996), "Monte Carlo filter and smoother for non-Gaussian nonlinear state space models".
func systematicResample(weights, u tensor.Value) tensor.Value {
	n, sums := weights.Dim(0), weights.Cumsum(0)
	// ends[i] is the first slot after particle i's copies. For the last particle with any weight it is n, regardless of
	// rounding.
	ends := tensor.Select(sums.Ge(sums.At(n-1)), float64(n), sums.Div(sums.At(n-1)).Mul(n).Add(u).Floor().Min(n)).Convert(tensor.I32)
	none := tensor.In(u, tensor.Zeros(tensor.I32, n+1))
	return none.ScatterAdd(0, ends, tensor.ZerosLike(ends).Add(1)).Slice(0, 0, n).Cumsum(0)
}

// factorFromGradients returns a metric factor, shaped like old, that whitens the gradients f[N, D]. Modes of the same
// shape get the same metric, however far apart they are. At small β some gradients are orders of magnitude larger than
// the rest, hence the geometric means and the bound on each row.
func factorFromGradients(positions, gradients, old tensor.Value) tensor.Value {
	scale := gradients.Abs().Max(minScale).Log().Mean(0).Neg().Add(meanLogNormal).Exp()
	spread := positions.Sub(positions.Mean(0)).Square().Mean(0).Sqrt()
	factor := tensor.Select(spread.Gt(0.0), scale.Min(spread.Mul(2.0)), scale).Clamp(minScale, maxScale) // in case the density is flat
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
