package laplace

import (
	"math"
	"slices"
)

// This file applies localscan.go to a block map. Dispersed pilot chains rarely find a distant mode of a single effect.

// missesLocalMode reports whether the conditional density of an effect has another mode that matters, and that no recent
// draw is nearer to.
func (c *blockPilot) missesLocalMode() bool {
	p, k := c.meanFieldProblem(), len(c.globals)
	at, index := permuted(c.state(c.metric.centre).position, p.order), inverted(p.order, len(p.order), 0)
	g := &normal{theta: at[:k], mean: at[k:], sd: make([]float64, len(p.z))}
	_, variances := columnMoments(positionsOf(c.window))
	gradient := p.at(g.theta, g.mean).local
	p.layout.Colours, p.layout.Colour = len(c.colours), slices.Repeat([]int32{-1}, len(p.z))
	for colour, elements := range c.colours {
		steps := make([]float64, len(p.z))
		for _, element := range elements {
			steps[int(index[element])-k] = scaleStep * math.Sqrt(variances[element])
		}
		for i, after := range p.at(g.theta, plus(g.mean, 1, steps)).local {
			if steps[i] > 0 { // the conditional sd is at most the marginal one
				p.layout.Colour[i], g.sd[i] = int32(colour), min(math.Sqrt(steps[i]/math.Abs(after-gradient[i])), steps[i]/scaleStep)
			}
		}
	}
	return slices.ContainsFunc(p.scanLocals(g), func(m localMode) bool {
		return !slices.ContainsFunc(c.window, func(s state) bool {
			x := s.position[p.order[k+m.element]]
			return math.Abs(x-m.at) < math.Abs(x-g.mean[m.element])
		})
	})
}
