package laplace

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file looks for the modes that a block map's dispersed chains often miss, as localscan.go and scalescan.go do. The census
// weighs them if it can run. Otherwise they are reported as they were found.

// A scale is lowered by scaleDrop on the log scale.
const scaleDrop = 4

// scaleIterations are the rounds of L-BFGS after that. The scale is held in the first. The last is long enough to leave the
// plateau where it is near 0.
var scaleIterations = []int{10, 10, 10, 10, 10, 100}

// PilotModes is the evidence of multimodality from the pilot chains of FitBlocks.
type PilotModes struct {
	// Ends are the chains' final positions, by decreasing log density, if the search for modes should start from them.
	Ends [][]float64
	// Suspects are the candidate modes whose mass may not be negligible.
	Suspects []store.OtherMode
}

// A suspect is a position that seems to lie in another mode than main does.
type suspect struct {
	main, other  []float64
	logMassRatio float64 // NaN if it is unknown
	window       []state // the pilot's when it was found
}

// suspects returns the other modes of a pilot that has ended with the given verdict.
func (c *blockPilot) suspects(refusal error) []suspect {
	switch {
	case refusal == nil:
		return slices.Concat(c.scaleModes(), c.localModes())
	case errors.Is(refusal, errSeparate):
		return append(c.separateChains(), c.far...)
	}
	return c.far // NUTS would miss that mass too
}

// describe names the parameters in which each suspect differs. Both of its modes are taken to be as wide as the steps of
// the chains. polar is as for ends.
func (c *blockPilot) describe(suspects []suspect, polar *tensor.Func, sites []store.Site) (modes []store.OtherMode, err error) {
	if len(suspects) == 0 {
		return nil, nil
	}
	v, err := (&problem{order: int32s(len(suspects[0].main))}).openValues(c.run, polar, sites)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, v.err, v.program.Close()) }()
	summarise := func(centre []float64, window []state) moments {
		later := window[len(window)-2*pilotChains:]
		return v.summarise(centre, nil, func(i int) (_, _ []float64) {
			return plus(centre, 1/math.Sqrt2, plus(later[i].position, -1, window[i].position)), nil
		})
	}
	for _, s := range suspects[:min(len(suspects), maxModes)] {
		modes = addMode(modes, s.logMassRatio, v.differences(summarise(s.main, s.window), summarise(s.other, s.window)))
	}
	return modes, nil
}

// separateChains returns the centre of the chain that is furthest from the best one, among those of similar density, if
// it is far. The fewer chains of NUTS may all end on one side.
func (c *blockPilot) separateChains() (found []suspect) {
	var centres []state
	within := make([]float64, len(c.chains[0].q))
	for _, chain := range transpose(slices.Collect(slices.Chunk(c.window, pilotChains))) {
		mean, variances := columnMoments(positionsOf(chain))
		centres = append(centres, state{value: slices.MaxFunc(chain, byValue).value, position: mean})
		addScaled(within, 1.0/pilotChains, variances)
	}
	best, furthest := slices.MaxFunc(centres, byValue), 2*farDistance
	for _, s := range centres {
		for j, x := range s.position {
			if distance := math.Abs(x-best.position[j]) / math.Sqrt(within[j]); distance > furthest && s.value > best.value-stragglerGap(len(within)) {
				found, furthest = []suspect{{best.position, s.position, math.NaN(), c.window}}, distance
			}
		}
	}
	return found
}

// scaleModes returns the modes in which other scales explain what one of them does now, as signal and noise can. The map
// has nearly integrated x out, so the search is over the scales alone. It is too inexact out there to give their masses.
func (c *blockPilot) scaleModes() (found []suspect) {
	scales, main := c.scales(), c.state(c.metric.centre).position
	for _, values := range collect(c, len(scales), func(c *blockPilot, i int) []float64 { return c.settleElsewhere(scales, i) }) {
		if values == nil {
			continue
		}
		q := slices.Clone(c.metric.centre)
		for i, k := range scales {
			q[k] = c.skews[k].invert(values[i])
		}
		found = append(found, suspect{main, c.state(q).position, math.NaN(), c.window})
	}
	return found
}

// settleElsewhere lowers one of the scales. If they then climb to a high point far from the chains, it returns their values.
func (c *blockPilot) settleElsewhere(scales []int, lowered int) []float64 {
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
	here, isLog := slices.Clone(at), func(int) bool { return true }
	if at[lowered] -= scaleDrop; !c.isFar(scales, at) {
		return nil
	}
	var value float64
	for round, iterations := range scaleIterations {
		held = round == 0
		if at, value, _ = maximise(density, at, iterations, isLog); !c.isFar(scales, at) {
			return nil
		}
	}
	// A draw lies below its mode by half the number of scales, so it would overstate the other mode's height.
	if _, top, _ := maximise(density, here, slices.Max(scaleIterations), isLog); !(value > top-nearTop) {
		return nil
	}
	return at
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

// localModes returns the other modes that matter in the conditional densities of single effects, the heaviest first.
func (c *blockPilot) localModes() (found []suspect) {
	p, k, main := c.meanFieldProblem(), len(c.globals), c.state(c.metric.centre).position
	at, index := permuted(main, p.order), inverted(p.order, len(p.order), 0)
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
	for _, m := range heaviestLocals(p.scanLocals(g)) {
		found = append(found, suspect{main, moved(main, int(p.order[k+m.element]), m.at-g.mean[m.element]), m.logOdds, c.window})
	}
	return found
}
