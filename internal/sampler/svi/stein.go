package svi

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Stein is an equally weighted mixture of particles, each a Normal guide (Stein mixture inference) or a point (SVGD).
// The particles follow the kernel-smoothed gradient of the mixture's ELBO and repel each other. Sources: Liu & Wang
// (2016), "Stein variational gradient descent", algorithm 1; Rønning, Nalisnick, Ley, Smyth & Hamelryck (2025),
// "ELBOing Stein: variational Bayes with Stein mixture inference".
type Stein struct {
	Dim, Particles int
	Points         bool
	Kernel         string // one of SteinKernels, or a weighted sum; "" means RBF
	Arrays         []int  // sizes of a particle's parameter arrays, for Graphical

	drawn tensor.Value // i32[], the particle that makes the draw
}

func (g Stein) particle() Guide {
	if g.Points {
		return Delta{g.Dim}
	}
	return Normal{g.Dim}
}

// Size returns the number of parameters, which are stored particle by particle.
func (g Stein) Size() int { return g.Particles * g.particle().Size() }

// bind selects the particle that makes the draw: each once within a step, and a random one otherwise.
func (g Stein) bind(at drawContext) Guide {
	if g.drawn = at.particle; !g.drawn.IsValid() {
		g.drawn = at.key.Bits().Convert(tensor.U64).Mul(uint64(g.Particles)).Shr(32).Convert(tensor.I32)
	}
	return g
}

// Init returns particles with the given scale at standard normal locations. Identical particles would never separate.
func (g Stein) Init(k rng.Key, scale float64) tensor.Value {
	places := k.Normal(g.Particles, g.Dim)
	if g.Points {
		return ravel(places)
	}
	return ravel(tensor.Concat(1, places, filled(places, scale, g.Particles, g.Dim).Log()))
}

// Draw returns a draw from one particle, and the mixture's log density.
func (g Stein) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	all := params.Reshape(g.Particles, -1)
	position, logDensity = g.particle().Draw(all.At(g.drawn), noise)
	if g.Points {
		return position, logDensity
	}
	loc, logScale := all.Slice(1, 0, g.Dim), all.Slice(1, g.Dim, 2*g.Dim)
	each := position.Sub(loc).Div(logScale.Exp()).Square().Mul(-0.5).Sub(logScale).Sum(1)
	return position, each.LogSumExp().Sub(filled(noise, float64(g.Particles)).Log()).Sub(halfLogTwoPi * float64(g.Dim))
}

// force returns the Stein force on the particles, given the gradient of the ELBO.
func (g Stein) force(params, gradient tensor.Value) tensor.Value {
	n := g.Particles
	x, gradient := params.Reshape(n, -1), gradient.Reshape(n, -1)
	x, own := x.Sub(x.Mean(0)), gradient.Mul(float64(n))
	if !g.Points { // as in NumPyro, each guide follows its own ELBO, not its share of the mixture's
		gradient = own
	}
	kernels, _ := parseKernels(g.Kernel)
	sum := tensor.ZerosLike(x)
	for _, k := range kernels {
		arrays := []int{x.Dim(1)}
		if k.kernel == Graphical {
			arrays = g.Arrays
		}
		var parts []any
		first := 0
		for _, size := range arrays {
			of := func(v tensor.Value) tensor.Value { return v.Slice(1, first, first+size) }
			pairs, apart := gram(k.kernel, of(x), of(own))
			parts, first = append(parts, pairs.MatMul(of(gradient)).Add(apart.Div(float64(n)))), first+size
		}
		sum = sum.Add(tensor.Concat(1, parts...).Mul(k.weight))
	}
	return ravel(sum)
}

// Annealed SVGD runs nine cycles in which the attractive force rises from 0 as a tenth power: D'Angelo & Fortuin
// (2021), with NumPyro's defaults. Here the cycles take half of the steps. NumPyro leaves only a tenth at full force,
// which is too few for the furthest particles to return.
const cycles, cyclePower = 9, 10

// cyclicalAnnealing returns the multiplier f[] of the attractive force when the given share of the steps is done, and
// the progress through the steps after the cycles, over which the learning rate decays.
func cyclicalAnnealing(share tensor.Value) (pull, last tensor.Value) {
	at, last := share.Mul(2*cycles), share.Mul(2).Sub(1)
	return tensor.Select(last.Lt(0), at.Sub(at.Floor()).Pow(cyclePower), 1), last.Max(0)
}

// updateDirection returns the direction in which a guide's parameters move: the Stein force for Stein particles, and
// the gradient otherwise.
func updateDirection(g Guide, params, gradient tensor.Value) tensor.Value {
	switch g := g.(type) {
	case Stein:
		return g.force(params, gradient)
	case Custom:
		if g.Stein.Particles > 0 {
			for _, p := range g.Programs.Start.Out {
				g.Stein.Arrays = append(g.Stein.Arrays, tensor.NumElements(p.Shape))
			}
			return g.Stein.force(params, gradient)
		}
	case Partitioned:
		if s, ok := g.Guide.(Stein); ok {
			n := s.Size()
			return ravel(s.force(params.Slice(0, 0, n), gradient.Slice(0, 0, n)), gradient.Slice(0, n, g.Size()))
		}
	}
	return gradient
}
