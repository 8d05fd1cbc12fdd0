package block

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
)

// This file leads the superchains of a pilot from dispersed points into the posterior, and replaces those that end in an
// optimum of negligible mass. Any other stays where it is, so that the chains disagree where those of NUTS would.

const (
	// Each superchain begins with at most firstQuasiNewton iterations of L-BFGS, and one that is behind gets laterQuasiNewton.
	firstQuasiNewton, laterQuasiNewton = 60, 250
	// With fewer superchains than minOriginals in the heaviest mode, a still heavier one may have been missed.
	minOriginals = 3
)

var errStragglers = errors.New("most pilot chains ended in other optima")

// meanFieldProblem returns a problem for MeanField, in which x has a group for each site of the cut.
func (b *cutModel) meanFieldProblem() *marginal.Problem {
	p := &marginal.Problem{Density: b.Density, Order: slices.Clone(b.globals), Transformed: b.transformed, Layout: &sparse.Layout{}, Groups: []int{0}}
	for _, s := range b.cut.Sites {
		for i := range s.Size {
			p.Order = append(p.Order, int32(s.Offset+i))
		}
		p.Groups = append(p.Groups, len(p.Order)-len(b.globals))
	}
	p.Z = b.Signs(len(p.Order) - len(b.globals))
	return p
}

// side returns the position at one of the two points of a mean-field bound.
func side(p *marginal.Problem, g *marginal.Normal, sign float64) []float64 {
	return p.Joined(g.Theta, vec.Plus(g.Mean, sign, vec.Multiply(slices.Clone(g.SD), p.Z)))
}

// start climbs from a dispersed point, or the user's, for each superchain. It reports whether all have a finite density.
func (c *fitter) start() bool {
	c.originals = pilot.Superchains
	var ends []sides
	if c.inModes {
		ends = marginal.Collect(c, pilot.Superchains, func(c *fitter, i int) sides {
			return sides{c.state(c.given[i%len(c.given)]), c.state(c.given[(i+pilot.Superchains)%len(c.given)])}
		})
	} else if ends = c.firstClimbs(); len(ends) == pilot.Superchains {
		c.climbOn(ends)
	} else {
		return false
	}
	c.chains.Window = slices.Concat(transpose(ends)...)
	return c.chains.Start(c.chains.Window[:pilot.Superchains])
}

// sides are the states at the two points of a mean-field bound.
type sides = []pilot.State

// firstClimbs returns the end of a climb for each superchain, or fewer if too many fail.
func (c *fitter) firstClimbs() (ends []sides) {
	for attempts := 0; len(ends) < pilot.Superchains && attempts < 2*pilot.Superchains && c.Err == nil; {
		var climbs []climber
		var at []float64
		for i := len(ends); i < pilot.Superchains; i, attempts = i+1, attempts+1 {
			if len(climbs)%2 == 0 {
				at = marginal.Uniforms(c.Random, c.run.Manifest.Dimension)
			}
			at = vec.Scale(slices.Clone(at), -1) // the starts are antithetic, because modes often differ only in a sign
			climbs = append(climbs, c.firstClimb(i, at))
		}
		ends = append(ends, slices.DeleteFunc(c.climbAll(climbs), func(s sides) bool { return s == nil })...)
	}
	return ends
}

// A climber maximises the mean-field bound of its problem. The result is nil if it can't start.
type climber struct {
	*marginal.Problem
	climb func(*marginal.Problem) *marginal.Normal
}

// firstClimb starts at the user's point, or else at a dispersed one. If that has no density, it draws others.
func (c *fitter) firstClimb(superchain int, at []float64) climber {
	p, k := c.meanFieldProblem(), len(c.globals)
	if len(c.given) > 0 {
		at = vec.Plus(vec.Permuted(c.given[superchain%len(c.given)], p.Order), 1e-3, at)
	}
	others := int(c.Uint32() >> 1)
	return climber{p, func(p *marginal.Problem) (g *marginal.Normal) {
		if p.At(at[:k], at[k:]).IsFinite() {
			g = p.Rprop(slices.Clone(at))
		} else if len(c.given) == 0 {
			g = p.Dispersed(vec.Random{Stream: c.Fold(others)}, nil)
		}
		if g != nil {
			g, _ = p.MeanField(g, firstQuasiNewton)
		}
		return g
	}}
}

// climbOn replaces the ends that are far behind the best by those of longer climbs. If there are any, the best climbs on too.
func (c *fitter) climbOn(ends []sides) {
	for waiting := vec.Indices(len(ends)); ; {
		best := slices.MaxFunc(transpose(ends)[0], pilot.ByValue)
		isBehind := func(i int) bool { return ends[i][0].Value < best.Value-pilot.StragglerGap(len(best.Q)) }
		if !slices.ContainsFunc(waiting, isBehind) {
			return
		}
		var climbs []climber
		var climbing, resting []int
		for _, i := range waiting {
			from := ends[i][0]
			if !isBehind(i) && from.Value < best.Value {
				resting = append(resting, i)
				continue
			}
			climbing = append(climbing, i)
			climbs = append(climbs, climber{c.meanFieldProblem(), func(p *marginal.Problem) *marginal.Normal { return climbFrom(p, from.Position) }})
		}
		for k, end := range c.climbAll(climbs) {
			if end != nil {
				ends[climbing[k]] = end
			}
		}
		waiting = resting
	}
}

// climbAll returns the end of each climb, or nil unless both of its sides are finite.
func (c *fitter) climbAll(climbs []climber) []sides {
	return marginal.Collect(c, len(climbs), func(c *fitter, i int) sides {
		p := climbs[i].On(c.Density)
		if g := climbs[i].climb(p); g != nil {
			if a, b := c.state(side(p, g, -1)), c.state(side(p, g, 1)); a.IsFinite() && b.IsFinite() {
				return sides{a, b}
			}
		}
		return nil
	})
}

// climbFrom maximises the mean-field bound from a position.
func climbFrom(p *marginal.Problem, position []float64) *marginal.Normal {
	at, k := vec.Permuted(position, p.Order), len(p.Transformed)
	g, _ := p.MeanField(&marginal.Normal{Theta: at[:k], Mean: at[k:], SD: slices.Repeat([]float64{0.1}, len(p.Z))}, laterQuasiNewton)
	return g
}

// weighFrom climbs from a position, and returns a position near the optimum and the log of its mass, up to a constant. A
// wide mode has a low density, so that would not do.
func weighFrom(p *marginal.Problem, position []float64) (end []float64, logMass float64) {
	g := climbFrom(p, position)
	at := slices.Concat(g.Theta, g.Mean)
	for _, from := range p.Groups[:len(p.Groups)-1] {
		at = append(at, numeric.Log(g.SD[from]))
	}
	logMass, gradient := p.MeanFieldBound(at)
	for _, curvature := range marginal.Parallel(p, len(g.Theta), func(p *marginal.Problem, i int) float64 {
		_, next := p.MeanFieldBound(vec.Moved(at, i, scaleStep))
		return math.Abs(next[i]-gradient[i]) / scaleStep
	}) {
		if !numeric.IsFinite(curvature) { // the climb has ended at a wall, as where a spectral density underflows. A flat direction weighs most
			curvature = 0
		}
		logMass -= float64(numeric.Log(curvature+1e-4) / 2)
	}
	return side(p, g, 1), logMass
}

// rescue lets each superchain whose leader is far below the best, or stuck below it, climb on. If the mass where it ends is
// negligible, it becomes a copy of another, and moves behind the originals.
func (c *fitter) rescue() error {
	states, leaders := c.chains.States, c.chains.Leaders()
	best := slices.MaxFunc(states, pilot.ByValue)
	gap := pilot.StragglerGap(len(best.Q))
	behind := slices.DeleteFunc(slices.Clone(leaders), func(i int) bool {
		lag := best.Value - states[i].Value
		return lag <= gap/2 || (lag <= gap && !c.chains.IsStuck(i))
	})
	if len(behind) == 0 {
		return nil
	}
	type optimum struct {
		state   pilot.State
		logMass float64
	}
	p := c.meanFieldProblem()
	optima := marginal.Collect(c, len(behind)+1, func(c *fitter, k int) optimum {
		from := best
		if k < len(behind) {
			from = states[behind[k]]
		}
		end, logMass := weighFrom(p.On(c.Density), from.Position)
		return optimum{state: c.moved([]pilot.State{{Position: end}})[0], logMass: logMass}
	})
	var kept [][]pilot.State
	originals := 0
	for i, members := range bySuperchain(states) {
		switch k := slices.Index(behind, leaders[i]); {
		case k < 0:
		case optima[k].logMass < optima[len(behind)].logMass-gap:
			continue
		case optima[k].state.IsFinite():
			members = slices.Repeat([]pilot.State{optima[k].state}, len(members))
		}
		if kept = append(kept, members); i < c.originals {
			originals++
		}
	}
	if c.originals = originals; originals < minOriginals {
		return errStragglers
	}
	for i := 0; len(kept) < pilot.Superchains; i++ {
		kept = append(kept, kept[i])
	}
	c.chains.Start(slices.Concat(transpose(kept)...))
	return nil
}

// bySuperchain groups the states of whole rounds.
func bySuperchain(states []pilot.State) [][]pilot.State {
	return transpose(slices.Collect(slices.Chunk(states, pilot.Superchains)))
}
