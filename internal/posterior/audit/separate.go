package audit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/posterior/partition"
	"github.com/drey-sampler/drey/internal/store"
)

// This file lists the modes between which chains can jump. Any that it leaves out, such as a plateau, stays in the record,
// and the summary warns if the draws miss it.

const (
	// MaxSampledModes is a resource bound: each costs a map, and a gradient in every transition.
	MaxSampledModes = 8
	// partitionDraws from each mode give its standard deviations within 5 %.
	partitionDraws = 256
)

// Reasons why chains can't jump.
var (
	errOneOptimum = errors.New("only one separate optimum has mass")
	errIncomplete = errors.New("the search kept finding new optima")
	errMeanField  = errors.New("the search had no Hessians")
	errManyModes  = fmt.Errorf("more than %d modes have mass", MaxSampledModes)
	errSymmetric  = errors.New("two modes differ only in labels or signs, and make the same predictions")
)

// Separation has the modes that matter, the heaviest first, and divides the posterior among them. It is valid until Close.
type Separation struct {
	Problem   *marginal.Problem
	Modes     []SeparateMode
	Partition *partition.Partition
}

// SeparateMode is one of them.
type SeparateMode struct {
	*marginal.Mode
	Record store.SampledMode
	Starts [][]float64 // unconstrained positions near its centre
}

// Separate returns the modes to jump between, each with some starts, or the reason not to jump. It may find
// further modes, so the caller makes a new Record.
func (a *Audit) Separate(starts int) (_ *Separation, err error) {
	s := a.search
	switch {
	case s.verdict() != nil:
		return nil, s.verdict()
	case s.incomplete():
		return nil, errIncomplete
	case s.Diagonal || a.onlyScreened:
		return nil, errMeanField
	}
	modes, err := a.separateOptima()
	if err == nil { // jumps end the warning that would have led the user to further modes
		optima := len(s.found)
		s.scout(s.scouts+scoutsBeforeJumps, max(s.budget.Stage, 2*s.budget.Scouts))
		s.coarse = s.coarse || s.needsMoreScouts()
		if len(s.found) > optima {
			modes, err = a.separateOptima()
		}
	}
	if err != nil {
		return nil, err
	}
	v, err := a.openValues(a.options.Sites, a.target.Structure.Coordinates)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, v.close()) }()

	out := &Separation{Problem: s.Problem}
	main := v.summarise(modes[0].Mode)
	for _, o := range modes {
		m := SeparateMode{Mode: o.Mode}
		m.Record.LogMassRatio = store.Float(o.logMass - modes[0].logMass)
		m.Record.Parameters = v.differences(main, v.summarise(o.Mode))
		if m.Starts, err = a.target.toPositions(s.draws(slices.Repeat([]*optimum{o}, starts), pilotSpread)); err != nil {
			return nil, err
		}
		out.Modes = append(out.Modes, m)
	}
	for _, p := range out.Modes[1].Record.Parameters {
		p.Value = p.Main
		out.Modes[0].Record.Parameters = append(out.Modes[0].Record.Parameters, p)
	}
	out.Partition, err = a.partitionOf(modes)
	return out, err
}

// separateOptima returns at least two optima with mass, beginning with the audit's first.
func (a *Audit) separateOptima() ([]*optimum, error) {
	s := a.search
	modes := s.heavy()
	flips := s.localFlips(modes)
	if len(modes)+len(flips) > MaxSampledModes {
		return nil, errManyModes
	}
	for _, g := range flips {
		modes = s.admit(modes, g)
	}
	if len(modes) < 2 {
		return nil, errors.Join(errOneOptimum, s.Err)
	}
	if symmetric, err := a.anySymmetric(modes); err != nil {
		return nil, err
	} else if symmetric {
		return nil, errSymmetric
	}
	// Where two parts of a model have two modes each, the posterior has four, and the search need not have met the last.
	for b := 2; b < len(modes); b++ {
		for _, other := range modes[1:b] {
			if modes = s.admit(modes, combined(modes[0], other, modes[b])); len(modes) > MaxSampledModes {
				return nil, errManyModes
			}
		}
	}
	return modes, s.Err
}

// localFlips returns the points with mass at which one local parameter of some modes is in another mode of its own.
func (s *search) localFlips(modes []*optimum) (flips []*marginal.Normal) {
	for _, o := range modes {
		for _, l := range o.local {
			if o.logMass+l.logOdds > s.found[0].logMass+modemass.Negligible {
				g := *o.Normal
				g.Mean = vec.Moved(g.Mean, l.element, l.at-g.Mean[l.element])
				flips = append(flips, &g)
			}
		}
	}
	return flips
}

// combined returns the point that differs from one mode as both of two others do.
func combined(origin, a, b *optimum) *marginal.Normal {
	g := *a.Normal
	g.Theta = vec.Plus(vec.Plus(a.Theta, 1, b.Theta), -1, origin.Theta)
	g.Mean = vec.Plus(vec.Plus(a.Mean, 1, b.Mean), -1, origin.Mean)
	return &g
}

// admit climbs from a guess, and appends the optimum if it is new and has mass. Unlike settle, it leaves each local
// parameter in the mode where it is.
func (s *search) admit(modes []*optimum, guess *marginal.Normal) []*optimum {
	isKnown := func(g *marginal.Normal) bool {
		return slices.ContainsFunc(modes, func(o *optimum) bool { return s.belongsTo(o, g) })
	}
	var found *optimum
	err := s.Limited(s.budget.Stage, func() {
		if m := s.Climb(guess, isKnown); m != nil && m.Tangent != nil && !isKnown(m.Normal) {
			found = weigh(s.Problem, m)
		}
	})
	s.coarse = s.coarse || err != nil
	if err != nil || found == nil || !s.matters(found) {
		return modes
	}
	return append(modes, found)
}

// partitionOf tells two modes apart by global parameters if those differ. The Laplace approximation of the local ones ignores
// how their spread depends on a scale.
func (a *Audit) partitionOf(modes []*optimum) (*partition.Partition, error) {
	s := a.search
	var described []partition.Mode
	for i, o := range modes {
		root, r := o.Root(), stream(s.seed, i, 3)
		points := make([][]float64, partitionDraws)
		for j := range points {
			points[j] = s.Joined(s.Draw(o.Mode, root, r))
		}
		draws, err := a.target.toPositions(points)
		if err != nil {
			return nil, err
		}
		described = append(described, partition.Mode{LogMass: o.logMass, Draws: draws})
	}
	return partition.New(described, func(i, j int) []int32 {
		if modes[i].Within(modes[j].Theta, sameMode) && modes[j].Within(modes[i].Theta, sameMode) {
			return s.Order
		}
		return s.Order[:len(modes[i].Theta)]
	})
}
