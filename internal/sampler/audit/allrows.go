package audit

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/marginal"
)

// This file weighs on all rows the modes that were found on a subsample.

// weighOnAllRows moves the modes that were found on the subsample to all rows, if there are several or that was asked for.
func (a *Audit) weighOnAllRows() error {
	s := a.search
	if !s.onSubsample || len(s.found) == 0 || (!a.options.AllRows && len(s.others()) == 0) {
		return nil
	}
	var d *marginal.Density
	var err error
	switch t := a.target; {
	case t.Pass == nil:
		d, err = a.open(t.Run)
	case t.Structure.Coordinates == nil && t.Structure.Detached == nil:
		d = marginal.OfPass(a.ctx, t.Pass)
		d.Limit = math.MaxInt
	default: // a pass evaluates only the plain density
		s.coarse = true
		return nil
	}
	if err != nil {
		return err
	}
	s.moveTo(d, a.options.Budget)
	return d.Err
}

// moveTo finds the subsample's modes again on the density of all rows. That takes few gradients, so it has at least the
// subsample's budget. A mode that matters there and is not found again is reported without a mass.
func (s *search) moveTo(d *marginal.Density, budget Budget) {
	sub := *s
	before := sub.found[:min(len(sub.found), 1+maxModes)]
	s.Density = d
	s.onSubsample = false
	s.found = nil
	s.unconfirmed = nil
	s.budget = Budget{Stage: max(budget.Stage, sub.budget.Stage)}
	for i, m := range round(s, len(before), s.budget.Stage, math.MaxInt, func(s *search, i int) *marginal.Mode {
		return s.unlessCut(s.Climb(before[i].Normal, nil))
	}) {
		if o := s.add(m); o != nil {
			o.hits += before[i].hits
			o.preference = max(o.preference, before[i].preference)
			continue
		}
		s.coarse = true
		if sub.matters(before[i]) {
			s.unconfirmed = append(s.unconfirmed, before[i].beside(before[i].Normal, math.NaN()))
		}
	}
	s.budget.Stage = budget.Stage
	if len(s.found) == 0 {
		return
	}
	s.rank()
	s.scan()
	s.fewAxes = sub.fewAxes // only the profiles are repeated

	kept := sub.unconfirmed
	if s.coarse && len(s.found[0].plateaus) == 0 { // the profiles may not have reached them
		kept = slices.Concat(kept, before[0].plateaus)
	}
	for _, o := range kept {
		s.unconfirmed = append(s.unconfirmed, s.found[0].beside(o.Normal, o.logMass-before[0].logMass))
	}
}
