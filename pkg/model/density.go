package model

import (
	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogDensity returns the masked and scaled log density of a random site or factor, unsummed, with shape Batch. It
// excludes the Jacobian adjustment of a latent site.
func (s *Site) LogDensity() tensor.Value {
	lp := s.masked()
	if s.scales.IsValid() {
		lp = lp.Mul(s.scales)
	}
	if s.scale != 1 {
		lp = lp.Mul(s.scale)
	}
	return lp.BroadcastTo(s.Batch...)
}

// masked returns the log density without scale; its shape may be smaller than Batch.
func (s *Site) masked() tensor.Value {
	if s.mask.IsValid() {
		if s.mask.DType() != tensor.Bool {
			s.fail("mask %s, want bool: use a condition such as x.Gt(0)", s.mask)
		}
		return tensor.Select(s.mask, s.logProb, 0.0)
	}
	return s.logProb
}

// addTo adds the sum of LogDensity to a, applying factors common to all elements after the summation.
func (s *Site) addTo(a *algebra.Sum) {
	lp := s.masked()
	factor := float64(s.scale * float64(tensor.NumElements(s.Batch)) / float64(lp.Size()))
	inside := s.jacobian.IsValid() // the value came through the bijector to the support
	if !s.scales.IsValid() {
		a.AddWithin(lp, factor, inside)
		return
	}
	if s.scales.Rank() > 0 {
		lp = lp.Mul(s.scales)
		factor = float64(s.scale * float64(tensor.NumElements(s.Batch)) / float64(lp.Size()))
		a.Add(lp, factor)
		return
	}
	part := a.Another()
	part.AddWithin(lp, factor, inside)
	a.Add(part.Total().Mul(s.scales), 1)
}

// evaluate computes the log density of the site's value.
func (s *Site) evaluate() {
	switch {
	case s.Kind == FactorSite:
		s.logProb = s.Value
	case s.Kind.Random() && !s.isPoint():
		s.logProb = s.Dist.LogProb(s.Value)
		if _, ok := tensor.BroadcastShapes(s.logProb.Shape(), s.Batch); !ok || s.logProb.Rank() > len(s.Batch) {
			s.fail("the log density %s of its distribution does not have the batch shape %v", s.logProb, s.Batch)
		}
	}
	s.checkFits("mask", s.mask)
	s.checkFits("scale", s.scales)
}

// checkFits fails if a mask or scale is present and does not broadcast to the site's batch shape.
func (s *Site) checkFits(what string, v tensor.Value) {
	if !v.IsValid() {
		return
	}
	got, ok := tensor.BroadcastShapes(v.Shape(), s.Batch)
	if !ok || tensor.NumElements(got) != tensor.NumElements(s.Batch) {
		s.fail("%s %s does not broadcast to batch shape %v%s: want a scalar or one value per element", what, v, s.Batch, s.plateNote())
	}
}
