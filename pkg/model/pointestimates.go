package model

// This file turns a model's Params into latent sites with point estimates.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Variational inference treats a Param as a latent site without a density, whose guide is a point mass. It therefore
// has a slot in the position, is stored with the run, and is available to predictions.

// withPoints returns the model with its Params turned into such sites, if wanted is true.
func (m *Model) withPoints(wanted bool) *Model {
	if !wanted {
		return m
	}
	out := *m
	out.points = true
	if m.before != nil {
		out.before = m.before.withPoints(true)
	}
	return &out
}

// as configures the model to match the sites of a manifest: its point estimates and its sampled discrete sites.
func (m *Model) as(sites []SiteInfo) *Model {
	return m.drawing(drawnOf(sites)).withPoints(slices.ContainsFunc(sites, func(s SiteInfo) bool { return s.Point }))
}

// pointing turns the parameters that no handler has substituted into point-estimated latent sites.
type pointing struct{ passive }

func (pointing) Process(s *Site) {
	if s.Kind != ParamSite || s.substituted {
		return
	}
	s.first = s.Value.Float()
	s.Kind, s.Dist, s.Value, s.Plates = Latent, dist.ImproperUniform(s.constraint(), nil, s.first.Shape()), tensor.Value{}, nil
	s.place()
}

// isPoint reports whether the site is a parameter that pointing has made latent.
func (s *Site) isPoint() bool { return s.first.IsValid() }

// constraint returns a parameter's constraint, dist.Real by default.
func (s *Site) constraint() dist.Constraint {
	if s.Constraint == nil {
		return dist.Real
	}
	return s.Constraint
}
