package svi

import (
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Transports reports whether the guide is a smooth bijection of its noise.
func (c Config) Transports() bool {
	return !c.has(GuideDelta, GuideOwn, GuideStein, GuideSVGD, GuideASVGD) && !c.Anneals()
}

// Transport reparameterises a bundle by a fitted map (NeuTra), so that its positions are the map's noise. The posterior
// is unchanged for any parameters, and the better the map fits, the closer the new density is to a standard normal.
// Only the programs that chains run take the new positions, and the result of Init is treated as one. Source: Hoffman,
// Sountsov, Dillon, Langmore, Tran & Vasudevan (2019), "NeuTra-lizing bad geometry in Hamiltonian Monte Carlo using
// neural transport".
func Transport(b *bundle.Bundle, m Map, params []float64) (*bundle.Bundle, error) {
	draw := func(noise tensor.Value) (position, logDensity tensor.Value) {
		return m.Draw(tensor.In(noise, tensor.ArrayOf(noise.DType(), []int{len(params)}, params)), noise)
	}
	out := *b
	out.Density = nil
	for _, p := range []**tensor.Func{&out.LogDensity, &out.Constrain, &out.SiteLogDensity} {
		f, density := *p, p == &out.LogDensity
		g, err := tensor.Trace(f.Name, f.Float, f.In, func(args []tensor.Value) []tensor.Value {
			noise := args[0]
			position, guide := draw(noise)
			results := f.ApplyWith(nil, append([]tensor.Value{position}, args[1:]...)...)
			if !density {
				return results
			}
			_, gradient := grad.Of(func(noise tensor.Value) tensor.Value {
				position, guide := draw(noise)
				return position.Mul(results[1]).Sum().Add(stdNormalLogDensity(noise)).Sub(guide)
			}, noise)
			return []tensor.Value{results[0].Add(stdNormalLogDensity(noise)).Sub(guide), gradient}
		})
		if err != nil {
			return nil, err
		}
		copy(g.Out, f.Out)
		*p = g
	}
	return &out, nil
}
