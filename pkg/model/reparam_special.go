package model

// This file has the reparametrisations for angles, directions, series, quantiles and explicit transforms.

import (
	"cmp"
	"math"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// CircularReparam reparametrises an angle X, such as a VonMises site, so that chains move in the plane, where -π and π
// are adjacent. The auxiliary site X_plane is a vector of two standard normal variables, and X is its direction.
type CircularReparam struct{}

// Reparam implements Reparameterization.
func (CircularReparam) Reparam(s *Site) tensor.Value {
	if len(s.Dist.Event()) > 0 {
		s.fail("CircularReparam of %s, whose values are not scalars", s.distribution())
	}
	plane := dist.ToEvent(dist.Expand(dist.Normal(0, 1), append(append([]int{}, s.Batch...), 2)...), 1)
	v := s.Auxiliary(s.Name+"_plane", plane, func(x tensor.Value) tensor.Value { return tensor.Stack(-1, x.Cos(), x.Sin()) })
	angle := v.Take(1, -1).Atan2(v.Take(0, -1))
	s.context.Factor(s.Name+"_density", s.Dist.LogProb(angle).Add(math.Log(2*math.Pi)))
	return angle
}

// ProjectedNormalReparam replaces a unit vector X ~ ProjectedNormal with the underlying normal vector X_normal.
type ProjectedNormalReparam struct{}

// Reparam implements Reparameterization.
func (ProjectedNormalReparam) Reparam(s *Site) tensor.Value {
	d, ok := s.Dist.(dist.ProjectedNormalDist)
	if !ok {
		s.fail("ProjectedNormalReparam needs a ProjectedNormal, not %s", s.distribution())
	}
	v := s.Auxiliary(s.Name+"_normal", dist.ToEvent(dist.Normal(d.Concentration, 1), 1), func(x tensor.Value) tensor.Value { return x })
	return v.Div(v.Square().Sum(-1).Sqrt().ExpandDims(-1))
}

// ExplicitReparam replaces a site X with X_base = Transform(X), in whose coordinates chains may mix better.
// DiscreteCosineTransform and HaarTransform suit long time series.
type ExplicitReparam struct{ Transform dist.Bijector }

// Reparam implements Reparameterization.
func (r ExplicitReparam) Reparam(s *Site) tensor.Value {
	d := s.Dist
	if len(d.Batch()) < len(s.Batch) {
		d = dist.Expand(d, s.Batch...)
	}
	return r.Transform.Inverse(s.Auxiliary(s.Name+"_base", dist.Transformed(d, r.Transform), r.Transform.Forward))
}

// UniformReparam replaces a site X with X_base ~ Uniform(0, 1) and computes X by the inverse CDF.
type UniformReparam struct{}

// Reparam implements Reparameterization.
func (UniformReparam) Reparam(s *Site) tensor.Value {
	if !s.hasQuantiles() {
		s.fail("UniformReparam of %s, which has no quantile function", s.distribution())
	}
	return s.Dist.(dist.ICDF).ICDF(s.Auxiliary(s.Name+"_base", dist.Expand(dist.Uniform(0, 1), s.Batch...), s.Dist.(dist.CDF).CDF))
}

// hasQuantiles reports whether the site's distribution has a CDF and an inverse CDF.
func (s *Site) hasQuantiles() bool {
	_, quantile := s.Dist.(dist.ICDF)
	_, cdf := s.Dist.(dist.CDF)
	return quantile && cdf
}

// UnitJacobianReparam replaces a site X with X_Suffix (by default X_transformed): its unconstrained value under a
// transform with unit Jacobian, such as a rotation that decorrelates adjacent time steps. The transformed axes must be
// event dimensions; see dist.ToEvent.
type UnitJacobianReparam struct {
	Transform dist.Bijector
	Suffix    string
}

// Reparam implements Reparameterization.
func (r UnitJacobianReparam) Reparam(s *Site) tensor.Value {
	events := len(s.Dist.Event())
	if need := r.Transform.DomainDim(); events < need {
		s.fail("the transform needs %d event dimensions, but %s has %d: dist.ToEvent(d, %d) turns batch dimensions into event dimensions", need, s.distribution(), events, need-events)
	}
	t := dist.Compose(dist.InverseTransform(s.bijector()), r.Transform)
	d := s.Dist
	if len(d.Batch()) < len(s.Batch) {
		d = dist.Expand(d, s.Batch...)
	}
	return t.Inverse(s.Auxiliary(s.Name+"_"+cmp.Or(r.Suffix, "transformed"), dist.Transformed(d, t), t.Forward))
}

// HaarReparam replaces a series X with its Haar wavelet coefficients, X_haar. Axis counts from the right, and 0 means
// the last axis. Flip reverses time.
type HaarReparam struct {
	Axis int
	Flip bool
}

// Reparam implements Reparameterization.
func (r HaarReparam) Reparam(s *Site) tensor.Value {
	return UnitJacobianReparam{dist.HaarTransformAlong(s.seriesAxis(r.Axis), r.Flip), "haar"}.Reparam(s)
}

// DiscreteCosineReparam replaces a series X with its discrete cosine transform, X_dct. Axis counts from the right, and
// 0 means the last axis. Smooth is 1 for continuous series, such as random walks, and 2 for differentiable ones.
type DiscreteCosineReparam struct {
	Axis   int
	Smooth float64
}

// Reparam implements Reparameterization.
func (r DiscreteCosineReparam) Reparam(s *Site) tensor.Value {
	return UnitJacobianReparam{dist.DiscreteCosineTransformAlong(s.seriesAxis(r.Axis), r.Smooth), "dct"}.Reparam(s)
}

// seriesAxis validates the Axis of a series reparametrisation, and maps its zero value to the last axis.
func (s *Site) seriesAxis(axis int) int {
	if axis > 0 {
		s.fail("Axis is %d, want a negative axis: -1 is the last", axis)
	}
	return min(axis, -1)
}
