package audit

import (
	"cmp"
	"errors"
	"iter"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
)

// This file chooses how the local parameters of a target are integrated out, and converts between its coordinates.

// problems yields the ways to integrate them out that the budget allows, the most accurate first.
func (t Target) problems(d *marginal.Density, budget Budget) iter.Seq[*marginal.Problem] {
	return func(yield func(*marginal.Problem) bool) {
		manifest := &t.Run.Manifest
		s := marginal.WithLocal(t.Structure, marginal.Strays(manifest, t.Structure))
		effects := t.denseEffects(s)
		if len(s.Global) <= marginal.MaxGlobal {
			p := marginal.NewProblem(d, manifest, marginal.WithLocal(s, effects...))
			if p.ClimbCost() <= budget.Stage/2 && (!yield(p) || len(p.Z) == 0) {
				return
			}
		}
		yield(marginal.WithoutHessians(d, manifest, s, t.withLargeSites(s, effects)))
	}
}

// denseEffects returns, by site, the global elements that other parameters scale, such as the coefficients of a smooth.
// Their joint mode with the scale lies far from the mass, so they must be integrated out.
func (t Target) denseEffects(s *structure.Structure) (groups [][]int32) {
	if t.Cut == nil {
		return nil
	}
	for _, site := range t.Cut.Sites {
		if elements := s.GlobalIn(site.Offset, site.Size); site.Scaled && site.Size > 1 && len(elements) > 0 {
			groups = append(groups, elements)
		}
	}
	return groups
}

// withLargeSites adds the global elements of the largest sites to some groups, until at most marginal.MaxGlobal remain.
func (t Target) withLargeSites(s *structure.Structure, groups [][]int32) [][]int32 {
	var sites [][]int32
	left := 0
	for _, site := range t.Run.Manifest.Sites {
		elements := s.GlobalIn(site.Offset, site.UnconstrainedSize)
		isGroup := slices.ContainsFunc(groups, func(group []int32) bool { return slices.Contains(elements, group[0]) })
		if site.IsLatent() && len(elements) > 0 && !isGroup {
			sites = append(sites, elements)
			left += len(elements)
		}
	}
	slices.SortStableFunc(sites, func(a, b []int32) int { return cmp.Compare(len(b), len(a)) })
	for i := 0; left > marginal.MaxGlobal; i++ {
		groups = append(groups, sites[i])
		left -= len(sites[i])
	}
	return groups
}

// toPositions converts points from the coordinates of the structure.
func (t Target) toPositions(points [][]float64) (positions [][]float64, err error) {
	if t.Structure.Coordinates == nil {
		return points, nil
	}
	program, err := marginal.OpenPosition(t.Run, t.Structure.Coordinates, t.Run.Columns, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, program.Close()) }()
	for _, point := range points {
		out, err := program.Call(vec.Vector(point))
		if err != nil {
			return nil, err
		}
		positions = append(positions, out[0].Float64s())
	}
	return positions, nil
}

// toStructure converts positions to the coordinates of the structure, without the cost of their inverse. The elements that
// they change, such as the states of a series, become 0. A search fits them given the others.
func (t Target) toStructure(positions [][]float64) ([][]float64, error) {
	return t.startsToStructure(positions, func(int) bool { return false })
}

// startsToStructure is toStructure, but converts the elements that the user has given. The others are random, and random steps
// would add up to a wild path.
func (t Target) startsToStructure(positions [][]float64, isGiven func(element int) bool) (points [][]float64, _ error) {
	if t.Structure.Coordinates == nil || len(positions) == 0 {
		return positions, nil
	}
	probe := stream(0, 0, 0).Normals(t.Run.Manifest.Dimension)
	mapped, err := t.toPositions([][]float64{probe})
	if err != nil {
		return nil, err
	}
	var changed []int
	for i := range probe {
		if mapped[0][i] != probe[i] {
			changed = append(changed, i)
		}
	}
	if slices.ContainsFunc(changed, isGiven) {
		if positions, err = t.Structure.Invert(positions); err != nil {
			return nil, err
		}
	}
	for _, position := range positions {
		point := slices.Clone(position)
		for _, i := range changed {
			if !isGiven(i) || !numeric.IsFinite(point[i]) {
				point[i] = 0
			}
		}
		points = append(points, point)
	}
	return points, nil
}

// isGiven reports whether the user has chosen an element of the position for some chain, as opposed to leaving it to chance.
func (o *Options) isGiven(element int) bool {
	for k, start := range o.Starts {
		if o.Redrawn == nil || start[element] == o.Redrawn[k][element] {
			return true
		}
	}
	return false
}
