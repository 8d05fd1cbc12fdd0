package blockmap

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/sparse"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
)

// This file leads the chains of a blockPilot from dispersed points into the posterior, and replaces those that end in an
// optimum of negligible mass. Any other stays where it is, so that the chains disagree where those of NUTS would.

const (
	// Each chain begins with at most firstQuasiNewton iterations of L-BFGS, and one that is behind gets laterQuasiNewton.
	firstQuasiNewton, laterQuasiNewton = 60, 250
	// With fewer chains than minOriginals in the heaviest mode, a still heavier one may have been missed.
	minOriginals = 3
)

var errStragglers = errors.New("most pilot chains ended in other optima")

// meanFieldProblem returns a problem for meanField, in which x has a group for each site of the cut.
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

// start climbs from a dispersed point, or the user's, for each chain. It reports whether all have a finite density.
func (c *pilot) start() bool {
	c.failures, c.originals = make([]int, pilotChains), pilotChains
	if c.inModes {
		for i := range 2 * pilotChains {
			c.window = append(c.window, c.state(c.given[i%len(c.given)]))
		}
		c.chains = slices.Clone(c.window[:pilotChains])
		return true
	}
	for attempts := 0; len(c.chains) < pilotChains && attempts < 8*pilotChains && c.Err == nil; {
		var climbs []climber
		var at []float64
		for i := len(c.chains); i < pilotChains; i, attempts = i+1, attempts+1 {
			if len(climbs)%2 == 0 {
				at = marginal.Uniforms(c.Random, c.run.Manifest.Dimension)
			}
			at = vec.Scale(slices.Clone(at), -1) // the starts are antithetic, because modes often differ only in a sign
			climbs = append(climbs, c.firstClimb(i, at))
		}
		for _, sides := range c.climbAll(climbs) {
			if sides != nil {
				c.chains, c.window = append(c.chains, sides[0]), append(c.window, sides...)
			}
		}
	}
	if len(c.chains) < pilotChains {
		return false
	}
	// The best climbs on first, and then each chain that is far behind it.
	waiting := vec.Indices(pilotChains)
	slices.SortStableFunc(waiting, func(i, j int) int { return byValue(c.chains[j], c.chains[i]) })
	keepsUp := func(i int) bool {
		return c.chains[i].Value >= slices.MaxFunc(c.chains, byValue).Value-stragglerGap(len(c.chains[i].Q))
	}
	for next := []int{waiting[0]}; len(waiting) > 0 && !keepsUp(waiting[len(waiting)-1]); next = slices.DeleteFunc(slices.Clone(waiting), keepsUp) {
		c.climbOn(next)
		waiting = slices.DeleteFunc(waiting, func(i int) bool { return slices.Contains(next, i) })
	}
	return true
}

// A climber maximises the mean-field bound of its problem. The result is nil if it can't start.
type climber struct {
	*marginal.Problem
	climb func(*marginal.Problem) *marginal.Normal
}

func (c *pilot) firstClimb(chain int, at []float64) climber {
	p, k := c.meanFieldProblem(), len(c.globals)
	if len(c.given) > 0 {
		at = vec.Plus(vec.Permuted(c.given[chain%len(c.given)], p.Order), 1e-3, at)
	}
	return climber{p, func(p *marginal.Problem) (g *marginal.Normal) {
		if numeric.IsFinite(p.At(at[:k], at[k:]).Value) {
			g, _ = p.MeanField(p.Rprop(slices.Clone(at)), firstQuasiNewton)
		}
		return g
	}}
}

// climbOn lets some chains climb further.
func (c *pilot) climbOn(chains []int) {
	var climbs []climber
	for _, i := range chains {
		climbs = append(climbs, climber{c.meanFieldProblem(), func(p *marginal.Problem) *marginal.Normal { return climbFrom(p, c.chains[i].Position) }})
	}
	for k, sides := range c.climbAll(climbs) {
		if i := chains[k]; sides != nil {
			c.chains[i], c.window[2*i], c.window[2*i+1] = sides[0], sides[0], sides[1]
		}
	}
}

// climbAll returns the states at the two points of each climber's bound, or nil unless both are finite.
func (c *pilot) climbAll(climbs []climber) [][]transportmap.State {
	return marginal.Collect(c, len(climbs), func(c *pilot, i int) []transportmap.State {
		p := climbs[i].On(c.Density)
		if g := climbs[i].climb(p); g != nil {
			if a, b := c.state(side(p, g, -1)), c.state(side(p, g, 1)); a.IsFinite() && b.IsFinite() {
				return []transportmap.State{a, b}
			}
		}
		return nil
	})
}

func byValue(a, b transportmap.State) int { return cmp.Compare(a.Value, b.Value) }

// climbFrom maximises the mean-field bound from a position.
func climbFrom(p *marginal.Problem, position []float64) *marginal.Normal {
	at, k := vec.Permuted(position, p.Order), len(p.Transformed)
	g, _ := p.MeanField(&marginal.Normal{Theta: at[:k], Mean: at[k:], SD: slices.Repeat([]float64{0.1}, len(p.Z))}, laterQuasiNewton)
	return g
}

// stragglerGap returns the difference in log density, or in log mass, beyond which one of two states is not typical.
func stragglerGap(dim int) float64 { return 20 + float64(4*math.Sqrt(float64(dim))) }

// weighFrom climbs from a position, and returns a position near the optimum and the log of its mass, up to a constant. A
// wide mode has a low density, so that would not do.
func weighFrom(p *marginal.Problem, position []float64) (end []float64, logMass float64) {
	g := climbFrom(p, position)
	at := slices.Concat(g.Theta, g.Mean)
	for _, from := range p.Groups[:len(p.Groups)-1] {
		at = append(at, numeric.Log(g.SD[from]))
	}
	logMass, gradient := p.MeanFieldBound(at)
	for i := range g.Theta {
		_, next := p.MeanFieldBound(vec.Moved(at, i, scaleStep))
		curvature := math.Abs(next[i]-gradient[i]) / scaleStep
		if !numeric.IsFinite(curvature) { // the climb has ended at a wall, as where a spectral density underflows. A flat direction weighs most
			curvature = 0
		}
		logMass -= float64(numeric.Log(curvature+1e-4) / 2)
	}
	return side(p, g, 1), logMass
}

// rescue lets each chain that is far below the best, or stuck below it, climb on. If the mass where it ends is negligible,
// the chain becomes a copy of another, and moves behind the originals.
func (c *pilot) rescue() error {
	best := slices.MaxFunc(c.chains, byValue)
	gap := stragglerGap(len(best.Q))
	isBehind := func(i int) bool {
		lag := best.Value - c.chains[i].Value
		return lag > gap || lag > gap/2 && c.failures[i] >= 2
	}
	if !slices.ContainsFunc(vec.Indices(pilotChains), isBehind) {
		return nil
	}
	p := c.meanFieldProblem()
	_, heaviest := weighFrom(p, best.Position)
	var kept []transportmap.State
	originals := 0
	for i, s := range marginal.Parallel(c, len(c.chains), func(c *pilot, i int) *transportmap.State {
		s := c.chains[i]
		if isBehind(i) {
			end, logMass := weighFrom(p.On(c.Density), s.Position)
			if logMass < heaviest-gap {
				return nil
			}
			if next := c.moved([]transportmap.State{{Position: end}})[0]; next.IsFinite() {
				s = next
			}
		}
		return &s
	}) {
		if s == nil {
			continue
		}
		if kept = append(kept, *s); i < c.originals {
			originals++
		}
	}
	if c.originals = originals; originals < minOriginals {
		return errStragglers
	}
	for i := 0; len(kept) < pilotChains; i++ {
		kept = append(kept, kept[i])
	}
	c.chains = kept
	clear(c.failures)
	return nil
}
