package kernels

import (
	"math"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// particleBatch is a batch of L SMC particles that move together in SIMD lanes. The particle axis comes last: positions
// are f[D, L].
type particleBatch struct {
	t     Target
	e     bundle.Env
	size  int
	from  reference
	lanes *tensor.Func // the target vectorised over L lanes; nil: evaluate one particle at a time
}

const (
	// A batch has up to maxBatch particles if no array of the target exceeds smallArray elements, so that all lanes fit
	// in the L1 cache. Larger targets fill the SIMD registers by themselves and use minBatch, which keeps a tick short.
	minBatch, maxBatch, smallArray = 8, 64, 128
)

// newParticleBatch chooses the batch for a number of particles, which is at least minBatch.
func newParticleBatch(t Target, e bundle.Env, particles int, from reference) particleBatch {
	f := particleBatch{t: t, e: e, size: minBatch, from: from.forBatch()}
	whole, ok := t.(bundle.Target)
	if !ok || whole.Outside() || e.Held.IsValid() || !vectorizable(whole.LogDensity.Body) {
		return f
	}
	spare := func(size int) int { return (size - particles%size) % size }
	for size := f.size; size <= min(maxBatch, particles); size += 4 {
		if size <= maxBatch/2 || spare(size) <= spare(f.size) {
			f.size = size
		}
	}
	batched := make([]bool, len(whole.LogDensity.In))
	batched[0] = true
	lanes, err := vmap.Of(whole.LogDensity, f.size, batched)
	if err != nil {
		tensor.Fail("smc", "%v", err)
	}
	f.lanes = lanes
	return f
}

// vectorizable reports whether a program has only small arrays, no control flow in which lanes would idle, and no
// matrix factorisations or sorts.
func vectorizable(r *tensor.Region) bool {
	for _, n := range r.Nodes {
		switch n.Op {
		case tensor.OpWhile, tensor.OpCond, tensor.OpScan, tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve, tensor.OpSort, tensor.OpArgsort:
			return false
		case tensor.OpCall:
			if !vectorizable(n.Regions[0]) {
				return false
			}
		}
		for _, v := range n.In {
			if v.Size() > smallArray {
				return false
			}
		}
	}
	return true
}

// at evaluates the target at positions. The result has no ancestors.
func (f particleBatch) at(positions tensor.Value) Particles {
	if f.lanes != nil {
		out := f.e.Apply(f.lanes, positions)
		return Particles{Position: positions, Gradient: out[1], LogDensity: out[0]}
	}
	_, at := tensor.Scan(tensor.In(positions, false), positions.Transpose(1, 0), func(c, position tensor.Value) (tensor.Value, Particles) {
		logDensity, gradient := f.t.At(f.e, position)
		return c, Particles{Gradient: gradient, LogDensity: logDensity}
	})
	return Particles{Position: positions, Gradient: at.Gradient.Transpose(1, 0), LogDensity: at.LogDensity}
}

// of returns the batch of particles that starts at index first, i32[].
func (f particleBatch) of(c Particles, first tensor.Value) Particles {
	return treeMap(c, func(_ int, v tensor.Value) tensor.Value {
		if v.Rank() == 1 {
			return v.DynamicSlice([]any{first}, f.size)
		}
		return v.DynamicSlice([]any{first, 0}, f.size, v.Dim(1)).Transpose(1, 0)
	})
}

// into returns the particles with that batch replaced.
func (f particleBatch) into(c Particles, first tensor.Value, by Particles) Particles {
	values := tensor.Flatten(by)
	return treeMap(c, func(i int, v tensor.Value) tensor.Value {
		if v.Rank() == 1 {
			return v.DynamicUpdate(values[i], first)
		}
		return v.DynamicUpdate(values[i].Transpose(1, 0), first, 0)
	})
}

// batchProposal is a proposal for each particle of a batch.
type batchProposal struct {
	End           Particles    // without ancestors
	Accept, Takes tensor.Value // f[L], acceptance probabilities, and bool[L], decisions
	Time, Steps   tensor.Value // f[] and i32[], the same for all trajectories
}

// proposeFromReference turns standard normal numbers z into draws from the reference. A draw with a non-finite gradient
// gets zero weight.
func (f particleBatch) proposeFromReference(z tensor.Value) batchProposal {
	end := f.at(z.Mul(f.from.sd).Add(f.from.mean))
	end.LogDensity = tensor.Select(end.Gradient.Square().Sum(0).Add(end.LogDensity).IsFinite(), end.LogDensity, math.Inf(-1))
	none := tensor.ZerosLike(end.LogDensity)
	return batchProposal{end, none, none.Eq(0.0), tensor.In(z, 0.0), tensor.In(z, int32(1))}
}

// proposeHMC runs HMC trajectories on a stage's tempered density, from whitened momenta u. All have the same number of
// leapfrog steps.
func (f particleBatch) proposeHMC(r rng.Series, u tensor.Value, x Stage, from Particles) batchProposal {
	left := f.from
	left.precision = left.precision.Mul(x.Beta.Neg().Add(1.0))
	velocity := x.Factor.Mul(x.Step)
	whiten := velocity
	times := func(factor, v tensor.Value) tensor.Value { return factor.ExpandDims(1).Mul(v) }
	if x.Factor.Rank() == 2 {
		whiten, times = whiten.Transpose(1, 0), func(factor, v tensor.Value) tensor.Value { return factor.MatMul(v) }
	}
	kick := func(c Particles) tensor.Value {
		return times(whiten, c.Gradient.Mul(x.Beta).Sub(left.negGradient(c.Position)))
	}
	energy := func(c Particles, u tensor.Value) tensor.Value {
		return u.Square().Add(left.squares(c.Position)).Sum(0).Mul(0.5).Sub(c.LogDensity.Mul(x.Beta))
	}
	type flying struct {
		At       Particles
		Momentum tensor.Value
	}
	steps := r.Uniform(1).Mul(x.Step.Reciprocal().Mul(math.Pi).Min(particleSteps)).Ceil()
	count := steps.Convert(tensor.I32)
	from.Ancestor = tensor.Value{}
	end := foriLoop(tensor.ZerosLike(count), count, flying{from, u.Add(kick(from).Mul(0.5))}, func(i tensor.Value, z flying) flying {
		at := f.at(z.At.Position.Add(times(velocity, z.Momentum)))
		return flying{at, z.Momentum.Add(kick(at).Mul(tensor.Select(i.Add(1).Lt(count), 1.0, tensor.In(steps, 0.5))))}
	})
	accept := acceptProb(energy(from, u).Sub(energy(end.At, end.Momentum)))
	return batchProposal{end.At, accept, r.Fold(3).Uniforms(f.size).Lt(accept), steps.Mul(x.Step), count}
}
