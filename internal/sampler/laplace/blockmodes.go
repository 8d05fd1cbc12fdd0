package laplace

import (
	"math"
	"slices"
)

// This file looks for the modes that a block map's dispersed chains often miss, as localscan.go and scalescan.go do. It only
// detects them, and leaves their masses to the census.

const (
	// A scale is lowered by scaleDrop on the log scale. The others then follow for scaleIterations of L-BFGS.
	scaleDrop, scaleIterations = 4, 10
	// After its release, all climb for up to scaleRounds times as long.
	scaleRounds = 4
)

// hasScaleMode reports whether there is another mode in which other scales explain what one of them does now, as signal and
// noise can. The map has nearly integrated x out, so the search is over the scales alone.
func (c *blockPilot) hasScaleMode() bool {
	scales := c.scales()
	return slices.Contains(collect(c, len(scales), func(c *blockPilot, i int) bool { return c.settlesElsewhere(scales, i) }), true)
}

// settlesElsewhere lowers one of the scales, and reports whether they then climb to a high point far from the chains.
func (c *blockPilot) settlesElsewhere(scales []int, lowered int) bool {
	from := c.chains[lowered%pilotChains].position
	v, at, held := c.call(c.backward, []int{len(from)}, from)[0], make([]float64, len(scales)), true
	for i, k := range scales {
		at[i] = v[k]
	}
	density := func(at []float64) (float64, []float64) {
		for i, k := range scales {
			v[k] = at[i]
		}
		c.count++
		out, gradient := c.call(c.forward, []int{1, len(v)}, v), make([]float64, len(at))
		for i, k := range scales {
			if !held || i != lowered {
				gradient[i] = out[1][k]
			}
		}
		return out[0][0], gradient
	}
	here, _ := density(at)
	at[lowered] -= scaleDrop
	var value float64
	for round := 0; c.isFar(scales, at); round++ {
		if held = round == 0; round > scaleRounds {
			return value > here-nearTop
		}
		at, value, _ = maximise(density, at, scaleIterations, func(int) bool { return true })
	}
	return false
}

// isFar reports whether one of some elements of θ has a value more than farDistance standard deviations out.
func (c *blockPilot) isFar(elements []int, values []float64) bool {
	for i, k := range elements {
		if _, sd := c.metric.axis(k); math.Abs(c.skews[k].invert(values[i])-c.metric.centre[k]) > farDistance*sd {
			return true
		}
	}
	return false
}

// hasLocalMode reports whether the conditional density of an effect has another mode that matters.
func (c *blockPilot) hasLocalMode() bool {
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
	return len(p.scanLocals(g)) > 0
}
