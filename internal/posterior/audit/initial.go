package audit

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file gives chains without a transport map their initial values and an initial inverse mass matrix.

// typicalDraws test a mode's Laplace approximation, and varianceProbes estimate the variances of x within about 25 %.
const typicalDraws, varianceProbes = 12, 32

// pilotSpread keeps θ where the linear approximation of x holds, even in a funnel.
const pilotSpread = 0.25

// isTypical reports whether a mode's Laplace approximation describes the density around it. The log density of k normal
// elements is on average k/2 below its maximum. In the neck of a funnel it falls by many times that.
func isTypical(p *marginal.Problem, m *marginal.Mode) bool {
	r, root := stream(0, 0, 1), m.Root()
	top, _ := p.Marginal(m.Tangent, m.Theta)
	fall := 0.0
	for range typicalDraws {
		theta, _ := p.Draw(m, root, r)
		value, _ := p.Marginal(m.Tangent, theta)
		fall += (top - value) / typicalDraws
	}
	return !m.Saddle && fall < float64(2*len(m.Theta)+4)
}

// Centre returns the unconstrained position of the heaviest mode, or nil if none was found.
func (a *Audit) Centre() ([]float64, error) {
	p, m := a.Heaviest()
	if m == nil {
		return nil, nil
	}
	positions, err := a.target.toPositions([][]float64{p.Joined(m.Theta, m.Mean)})
	if err != nil {
		return nil, err
	}
	return positions[0], nil
}

// Variances returns those of the position's elements under the Laplace approximation of the heaviest mode, by the delta
// method. The part from θ is exact, and that from x is Hutchinson's estimate. They are nil without Hessians, and for a
// joint mode far from the posterior's mass, as in the neck of a funnel.
func (a *Audit) Variances() ([]float64, error) {
	p, m := a.Heaviest()
	if m == nil || p.Diagonal || (len(p.Z) == 0 && !isTypical(p, m)) {
		return nil, a.search.Err
	}
	points := [][]float64{p.Joined(m.Theta, m.Mean)}
	for _, column := range m.Root() {
		theta := vec.Plus(m.Theta, marginal.DifferenceStep, column)
		points = append(points, p.Joined(theta, m.MeanAt(theta)))
	}
	r, step := stream(0, 0, 2), marginal.DifferenceStep/math.Sqrt(varianceProbes)
	for range varianceProbes {
		points = append(points, p.Joined(m.Theta, vec.Plus(m.Mean, step, p.Spread(m.Normal, r.Signs(len(p.Z))))))
	}
	positions, err := a.target.toPositions(points)
	if err != nil {
		return nil, err
	}
	out := make([]float64, len(p.Order))
	for _, position := range positions[1:] {
		vec.AddScaled(out, 1, vec.Each(vec.Slope(positions[0], position, marginal.DifferenceStep), vec.Square))
	}
	if slices.ContainsFunc(out, func(v float64) bool { return !(v > 0 && numeric.IsFinite(v)) }) {
		return nil, nil
	}
	return out, nil
}

// startingModes returns the modes that matter, the heaviest first, or nil if dispersed starts are safer. With several optima,
// even a poor start is better than one that ends in a light mode.
func (s *search) startingModes() []*optimum {
	if s.verdict() != nil || s.Diagonal {
		return nil
	}
	if len(s.found) == 1 && !isTypical(s.Problem, s.found[0].Mode) {
		return nil
	}
	return slices.DeleteFunc(slices.Concat(s.found[:1], s.others()), func(o *optimum) bool { return !s.matters(o) })
}

// inTurn gives n chains to the modes in turn.
func inTurn(modes []*optimum, n int) (chosen []*optimum) {
	for i := 0; i < n && len(modes) > 0; i++ {
		chosen = append(chosen, modes[i%len(modes)])
	}
	return chosen
}

// byMass gives n chains to the modes in proportion to their masses, by Sainte-Laguë's method. Chains seldom leave their
// mode, so their draws together are then as near to the posterior as they can be.
func byMass(modes []*optimum, n int) (chosen []*optimum) {
	chains := map[*optimum]int{}
	claim := func(o *optimum) float64 { return o.logMass + o.preference - numeric.Log(float64(2*chains[o]+1)) }
	for range n {
		next := slices.MaxFunc(modes, func(a, b *optimum) int { return cmp.Compare(claim(a), claim(b)) })
		chains[next]++
		chosen = append(chosen, next)
	}
	return chosen
}

// chainModes returns the mode in which each of n chains without a map starts, or nil if they are dispersed.
func (s *search) chainModes(n int) []*optimum {
	modes := s.startingModes()
	isOptimum := func(o *optimum) bool { return !o.isPlateau }
	switch {
	case modes == nil:
		return nil
	case s.incomplete(): // even the heaviest may be negligible, so R-hat must show that there are many
		return inTurn(s.found, n)
	case len(s.found) == 1 && len(modes) > 1 && !slices.ContainsFunc(modes[1:], isOptimum):
		return nil // no other optimum can trap a chain, and only dispersed ones let R-hat judge the plateaus
	}
	return byMass(modes, n)
}

// draws returns a point from each of some modes, in the coordinates of the structure. The density and its gradient are
// finite there, as a chain requires. spread multiplies the standard deviations of θ.
func (s *search) draws(modes []*optimum, spread float64) (points [][]float64) {
	for i, m := range modes {
		root := m.Root()
		for _, column := range root {
			vec.Scale(column, spread)
		}
		theta, x := s.Draw(m.Mode, root, stream(s.seed, i, 1))
		for _, centre := range []*optimum{m, s.found[0]} { // a search has ended in the last, so it is finite
			if s.At(theta, x).IsFinite() {
				break
			}
			theta, x = centre.Theta, centre.Mean
		}
		points = append(points, s.Joined(theta, x))
	}
	return points
}

// InitialPositions returns n unconstrained positions, from the modes that matter in turn, or nil if chains should be dispersed.
func (a *Audit) InitialPositions(n int) ([][]float64, error) {
	s := a.search
	if s.incomplete() {
		return nil, s.Err
	}
	positions, err := a.target.toPositions(s.draws(inTurn(s.startingModes(), n), pilotSpread))
	return positions, errors.Join(err, s.Err)
}

// HeaviestPositions returns n unconstrained positions in the heaviest mode, or nil if none was found.
func (a *Audit) HeaviestPositions(n int) ([][]float64, error) {
	s := a.search
	positions, err := a.target.toPositions(s.draws(inTurn(s.found[:min(1, len(s.found))], n), pilotSpread))
	return positions, errors.Join(err, s.Err)
}

// InitialValues returns n draws from the modes that matter, in proportion to their masses, or nil if chains should be
// dispersed. Each has the values of the latent sites, row-major.
func (a *Audit) InitialValues(n int) (starts []map[string][]float64, err error) {
	s := a.search
	points := s.draws(s.chainModes(n), 1)
	if points == nil || s.Err != nil {
		return nil, s.Err
	}
	return a.latentValues(points, a.target.Structure.Coordinates)
}

// ValuesAt converts unconstrained positions to initial values like those of InitialValues.
func (a *Audit) ValuesAt(positions [][]float64) ([]map[string][]float64, error) {
	return a.latentValues(positions, nil)
}

// latentValues evaluates the latent sites at some points. coordinates leads from those to positions, unless it is nil.
func (a *Audit) latentValues(points [][]float64, coordinates *tensor.Func) (starts []map[string][]float64, err error) {
	var latent []store.Site
	for _, s := range a.target.Run.Manifest.Kept() {
		if s.IsLatent() {
			latent = append(latent, store.Site{Name: s.Name, Shape: s.Shape})
		}
	}
	v, err := a.openValues(latent, coordinates)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, v.close()) }()
	for _, point := range points {
		start, rest := map[string][]float64{}, v.at(point)
		for _, site := range v.sites {
			start[site.Name], rest = rest[:site.Size()], rest[site.Size():]
		}
		starts = append(starts, start)
	}
	return starts, nil
}
