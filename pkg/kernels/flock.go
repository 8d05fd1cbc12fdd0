package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/vmap"
)

// flock is L particles of SMC that move side by side, in a processor's vectors. Their axis is the last one: positions are f[D, L].
type flock struct {
	t     Target
	e     bundle.Env
	size  int
	from  reference
	lanes *tensor.Func // the target over L lanes; nil: it is evaluated for one particle after another
}

const (
	// A flock has mostInFlock particles where the target has no array of more than smallArray elements, so that its lanes stay in a core's first cache.
	// Other targets fill the vectors by themselves, and have fewestInFlock, so that a tick is short.
	fewestInFlock, mostInFlock, smallArray = 8, 64, 128
)

// flockOf returns the flock for so many particles, at least fewestInFlock.
func flockOf(t Target, e bundle.Env, particles int, from reference) flock {
	f := flock{t: t, e: e, size: fewestInFlock, from: from.ofFlock()}
	whole, ok := t.(bundle.Target)
	if !ok || whole.Outside() || e.Held.IsValid() || !small(whole.LogDensity.Body) {
		return f
	}
	spare := func(size int) int { return (size - particles%size) % size }
	for size := f.size; size <= min(mostInFlock, particles); size += 4 {
		if size <= mostInFlock/2 || spare(size) <= spare(f.size) {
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

// small reports whether a program has short arrays alone, no loops or branches that lanes would wait in, and no matrices to factor.
func small(r *tensor.Region) bool {
	for _, n := range r.Nodes {
		switch n.Op {
		case tensor.OpWhile, tensor.OpCond, tensor.OpScan, tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve, tensor.OpSort, tensor.OpArgsort:
			return false
		case tensor.OpCall:
			if !small(n.Regions[0]) {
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

// at returns particles at positions, without ancestors.
func (f flock) at(positions tensor.Value) Cloud {
	if f.lanes != nil {
		out := f.e.Apply(f.lanes, positions)
		return Cloud{Position: positions, Gradient: out[1], LogDensity: out[0]}
	}
	_, at := tensor.Scan(tensor.In(positions, false), positions.Transpose(1, 0), func(c, position tensor.Value) (tensor.Value, Cloud) {
		logDensity, gradient := f.t.At(f.e, position)
		return c, Cloud{Gradient: gradient, LogDensity: logDensity}
	})
	return Cloud{Position: positions, Gradient: at.Gradient.Transpose(1, 0), LogDensity: at.LogDensity}
}

// of returns the particles of a cloud from one, i32[], on.
func (f flock) of(c Cloud, first tensor.Value) Cloud {
	return each(c, func(_ int, v tensor.Value) tensor.Value {
		if v.Rank() == 1 {
			return v.DynamicSlice([]any{first}, f.size)
		}
		return v.DynamicSlice([]any{first, 0}, f.size, v.Dim(1)).Transpose(1, 0)
	})
}

// into returns a cloud with those replaced.
func (f flock) into(c Cloud, first tensor.Value, by Cloud) Cloud {
	values := tensor.Flatten(by)
	return each(c, func(i int, v tensor.Value) tensor.Value {
		if v.Rank() == 1 {
			return v.DynamicUpdate(values[i], first)
		}
		return v.DynamicUpdate(values[i].Transpose(1, 0), first, 0)
	})
}

// outing is what is proposed to a flock.
type outing struct {
	End           Cloud        // without ancestors
	Accept, Takes tensor.Value // f[L], the probabilities, and bool[L]
	Time, Steps   tensor.Value // f[] and i32[], of each trajectory
}

// drawn returns the outing to draws of the reference, which are made of standard normal numbers. One where the gradient is not finite gets no weight.
func (f flock) drawn(z tensor.Value) outing {
	end := f.at(z.Mul(f.from.sd).Add(f.from.mean))
	end.LogDensity = tensor.Select(end.Gradient.Square().Sum(0).Add(end.LogDensity).IsFinite(), end.LogDensity, math.Inf(-1))
	none := tensor.ZerosLike(end.LogDensity)
	return outing{end, none, none.Eq(0.0), tensor.In(z, 0.0), tensor.In(z, int32(1))}
}

// flown returns the outing along trajectories under a stage's density, with whitened momenta u. All have the same number of leapfrog steps.
func (f flock) flown(r rng.Series, u tensor.Value, x Stage, from Cloud) outing {
	left := f.from
	left.precision = left.precision.Mul(x.Beta.Neg().Add(1.0))
	velocity := x.Factor.Mul(x.Step)
	whiten := velocity
	times := func(factor, v tensor.Value) tensor.Value { return factor.ExpandDims(1).Mul(v) }
	if x.Factor.Rank() == 2 {
		whiten, times = whiten.Transpose(1, 0), func(factor, v tensor.Value) tensor.Value { return factor.MatMul(v) }
	}
	kick := func(c Cloud) tensor.Value { return times(whiten, c.Gradient.Mul(x.Beta).Sub(left.pull(c.Position))) }
	energy := func(c Cloud, u tensor.Value) tensor.Value {
		return u.Square().Add(left.squares(c.Position)).Sum(0).Mul(0.5).Sub(c.LogDensity.Mul(x.Beta))
	}
	type flying struct {
		At       Cloud
		Momentum tensor.Value
	}
	steps := r.Uniform(1).Mul(x.Step.Reciprocal().Mul(math.Pi).Min(particleSteps)).Ceil()
	count := steps.Convert(tensor.I32)
	from.Ancestor = tensor.Value{}
	end := between(tensor.ZerosLike(count), count, flying{from, u.Add(kick(from).Mul(0.5))}, func(i tensor.Value, z flying) flying {
		at := f.at(z.At.Position.Add(times(velocity, z.Momentum)))
		return flying{at, z.Momentum.Add(kick(at).Mul(tensor.Select(i.Add(1).Lt(count), 1.0, tensor.In(steps, 0.5))))}
	})
	accept := probability(energy(from, u).Sub(energy(end.At, end.Momentum)))
	return outing{end.At, accept, r.Fold(3).Uniforms(f.size).Lt(accept), steps.Mul(x.Step), count}
}
