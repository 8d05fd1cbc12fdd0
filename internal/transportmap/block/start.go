package block

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
)

// This file leads the superchains of a pilot from dispersed points into the posterior.

const (
	// Each superchain begins with at most firstQuasiNewton iterations of L-BFGS, and one that is behind gets laterQuasiNewton.
	firstQuasiNewton, laterQuasiNewton = 60, 250
	// With fewer dispersed superchains than minOriginals in the heaviest mode, a still heavier one may have been missed.
	minOriginals = 3
)

// meanFieldProblem returns a problem for MeanField, in which x has a group for each site of the cut.
func (b *cutModel) meanFieldProblem(r vec.Random) *marginal.Problem {
	p := &marginal.Problem{Density: b.Density, Order: slices.Clone(b.globals), Transformed: b.transformed, Layout: &sparse.Layout{}, Groups: []int{0}}
	for _, s := range b.cut.Sites {
		for i := range s.Size {
			p.Order = append(p.Order, int32(s.Offset+i))
		}
		p.Groups = append(p.Groups, len(p.Order)-len(b.globals))
	}
	p.Z = r.Signs(len(p.Order) - len(b.globals))
	return p
}

// side returns the position at one of the two points of a mean-field bound.
func side(p *marginal.Problem, g *marginal.Normal, sign float64) []float64 {
	return p.Joined(g.Theta, vec.Plus(g.Mean, sign, vec.Multiply(slices.Clone(g.SD), p.Z)))
}

// start climbs from a dispersed point, or the user's, for each superchain. It reports whether enough of them succeed.
func (c *fitter) start() bool {
	c.originals = pilot.Superchains
	var ends []sides
	if c.inModes {
		ends = marginal.Collect(c, pilot.Superchains, func(c *fitter, i int) sides {
			return sides{c.state(c.given[i%len(c.given)]), c.state(c.given[(i+pilot.Superchains)%len(c.given)])}
		})
	} else if ends = c.firstClimbs(); len(ends) >= minOriginals {
		c.climbOn(ends)
		c.originals = len(ends)
		ends = withCopies(ends)
	} else {
		return false
	}
	c.chains.Window = slices.Concat(transpose(ends)...)
	return c.chains.Start(c.chains.Window[:pilot.Superchains])
}

// withCopies repeats some superchains in turn, until a pilot has all of its own.
func withCopies(superchains [][]pilot.State) [][]pilot.State {
	for i := 0; len(superchains) < pilot.Superchains; i++ {
		superchains = append(superchains, superchains[i])
	}
	return superchains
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
	p, k := c.meanFieldProblem(c.Random), len(c.globals)
	if len(c.given) > 0 {
		at = vec.Plus(vec.Permuted(c.given[superchain%len(c.given)], p.Order), 1e-3, at)
	}
	others := int(c.Uint32() >> 1)
	return climber{p, func(p *marginal.Problem) (g *marginal.Normal) {
		if p.At(at[:k], at[k:]).IsFinite() {
			g = p.Rprop(slices.Clone(at))
		} else if len(c.given) == 0 {
			g = p.Dispersed(vec.Random{Stream: c.Fold(others)}, marginal.Dispersal{})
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
			climbs = append(climbs, climber{c.meanFieldProblem(c.Random), func(p *marginal.Problem) *marginal.Normal { return climbFrom(p, from.Position) }})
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
			if a, b := c.unmapped(side(p, g, -1)), c.unmapped(side(p, g, 1)); a.IsFinite() && b.IsFinite() {
				return sides{a, b}
			}
		}
		return nil
	})
}
