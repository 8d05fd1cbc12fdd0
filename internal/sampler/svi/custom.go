package svi

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Custom is a guide written in the modelling language. It samples as a model does, so it is not a bijection of the
// noise, which only seeds it.
type Custom struct {
	Programs bundle.Guide
	// Stein, if it has particles, makes the guide an equally weighted mixture. Each particle has a full set of
	// parameters and follows its own ELBO.
	Stein Stein
	at    drawContext
}

// Size returns the number of parameters.
func (g Custom) Size() int { return max(1, g.Stein.Particles) * g.Programs.Size() }

func (g Custom) arrays() (shapes [][]int) {
	for range max(1, g.Stein.Particles) {
		for _, p := range g.Programs.Start.Out {
			shapes = append(shapes, p.Shape)
		}
	}
	return shapes
}

func (g Custom) bind(at drawContext) Guide {
	if g.at = at; g.Stein.Particles > 0 {
		g.Stein = g.Stein.bind(at).(Stein)
	}
	return g
}

// activeParams returns the parameters of the particle that makes the draw.
func (g Custom) activeParams(params tensor.Value) tensor.Value {
	if g.Stein.Particles == 0 {
		return params
	}
	return params.Reshape(g.Stein.Particles, -1).At(g.Stein.drawn)
}

// scatterGradient embeds the active particle's gradient in one for all parameters.
func (g Custom) scatterGradient(gradient tensor.Value) tensor.Value {
	if g.Stein.Particles == 0 {
		return gradient
	}
	return ravel(tensor.Select(tensor.Iota(tensor.I32, 0, g.Stein.Particles).Eq(g.Stein.drawn).ExpandDims(1), gradient, 0))
}

// Init returns the initial values that the guide declares. Stein particles are scattered around them, because identical
// particles would never separate.
func (g Custom) Init(k rng.Key, scale float64) tensor.Value {
	first := ravel(g.at.env.Apply(g.Programs.Start, k.Seed)...)
	if g.Stein.Particles == 0 {
		return first
	}
	return ravel(k.Normal(g.Stein.Particles, first.Size()).Mul(scale).Add(first))
}

// Draw returns the draw seeded by the noise.
func (g Custom) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	out := g.at.env.Apply(g.Programs.Draw, g.activeParams(params), seedOf(noise))
	return out[0], out[1]
}

// gradient returns the gradient of draw·pull minus the draw's log density.
func (g Custom) gradient(params, noise, pull tensor.Value) tensor.Value {
	return g.scatterGradient(g.at.env.Apply(g.Programs.Gradient, g.activeParams(params), seedOf(noise), pull)[0])
}

func (g Custom) alone() bool { return g.Programs.Bound != nil }

func (g Custom) estimate(params tensor.Value) (logWeight, gradient tensor.Value) {
	bits := g.at.key.Bits(2).Convert(tensor.U64)
	out := g.at.env.Apply(g.Programs.Bound, g.activeParams(params), bits.At(0).Shl(32).Or(bits.At(1)))
	return out[0], g.scatterGradient(out[1])
}

// seedOf returns the bits of the first noise element, u64[].
func seedOf(noise tensor.Value) tensor.Value {
	first := noise.Slice(0, 0, 1).Reshape()
	if first.DType() == tensor.F32 {
		return first.Bitcast(tensor.U32).Convert(tensor.U64)
	}
	return first.Bitcast(tensor.U64)
}
