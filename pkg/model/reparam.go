package model

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Reparameterization expresses a latent site as a function of auxiliary sites. The distribution is unchanged, but it is
// sampled in different coordinates.
type Reparameterization interface {
	// Reparam declares the auxiliary sites through s.Auxiliary and returns the value of s.
	Reparam(s *Site) tensor.Value
}

// Reparam reparametrises the named sites. They become deterministic, and their replacements are recorded as auxiliary
// sites. A latent site whose value a handler has set is left unchanged. A name that is not a latent site is an error.
func Reparam(config map[string]Reparameterization) Handler {
	made := newOrigin("reparam")
	return func(p Program) Program {
		return func(c *Context) {
			u := newUsage(made, slices.Collect(maps.Keys(config)))
			p(c.Under(reparametrising{config: config, usage: u}))
			u.check()
		}
	}
}

type reparametrising struct {
	passive
	config map[string]Reparameterization
	usage  *usage
}

func (h reparametrising) Process(s *Site) {
	h.usage.see(s)
	r, ok := h.config[s.Name]
	if !ok {
		return
	}
	if s.Kind == Latent || s.Kind == Auxiliary || s.conditioned {
		h.usage.use(s.Name)
	}
	if !s.wanted() {
		return
	}
	v := r.Reparam(s)
	s.give(v)
	s.Kind, s.Dist = Deterministic, nil
}

// Auxiliary declares a random variable that replaces s, in the plates and under the handlers of s. toBase maps a value
// of s to a value of the new site.
func (s *Site) Auxiliary(name string, d dist.Distribution, toBase func(tensor.Value) tensor.Value) tensor.Value {
	return s.context.visit(&Site{Name: name, Kind: Auxiliary, Dist: d, stands: s, toBase: toBase}, nil)
}

// LocScaleReparam decentres a site X of a location-scale family (Gorinova, Moore & Hoffman 2020, arXiv 1906.03028).
// With c = Centered, the auxiliary site is X_base ~ family(loc·c, scale^c), and X = loc + scale^(1-c)·(X_base - c·loc).
// Centered ranges from 0 (non-centred, the default) to 1 (centred, the site as written).
//
// It also applies to vectors with a covariance, such as correlated random effects: X = loc + L·X_base, where L is the
// Cholesky factor. Centered must then be 0 or 1. For a dist.Transformed, LogNormal or LogitNormal, it decentres the
// base distribution. For a dist.Driven, such as a GaussianRandomWalk, X_base holds the innovations.
type LocScaleReparam struct{ Centered float64 }

// Reparam implements Reparameterization.
func (r LocScaleReparam) Reparam(s *Site) tensor.Value {
	d, same := s.Dist, func(x tensor.Value) tensor.Value { return x }
	there, back := same, same
	if t, ok := dist.AsTransformed(d); ok {
		d, there, back = s.untransformed(t)
	}
	c, name := r.Centered, s.Name+"_base"
	if !(c >= 0 && c <= 1) {
		s.fail("LocScaleReparam: Centered is %v, want 0 to 1", c)
	}
	if driven, ok := d.(dist.Driven); ok {
		return there(s.byErrors(name, driven, c, back))
	}
	if ls, ok := dist.LocScaleOf(d); ok {
		return there(s.decentred(name, ls, c, back))
	}
	v, ok := dist.StandardOf(d)
	switch {
	case !ok:
		s.fail("LocScaleReparam of %s, which has no location and scale: %s", s.distribution(), s.otherReparam())
	case c == 1:
		return there(s.Auxiliary(name, d, back))
	case c != 0:
		s.fail("LocScaleReparam: Centered is %v, and of %s it can be 0 or 1", c, s.distribution())
	}
	z, from, to := v.Standard()
	return there(from(s.Auxiliary(name, z, func(x tensor.Value) tensor.Value { return to(back(x)) })))
}

// decentred computes a value of a location-scale family from an auxiliary site. back maps a value of s to a value of
// the family.
func (s *Site) decentred(name string, ls dist.LocScale, c float64, back func(tensor.Value) tensor.Value) tensor.Value {
	loc, scale := ls.LocScale()
	if c == 0 {
		z := s.Auxiliary(name, ls.WithLocScale(0.0, 1.0), func(x tensor.Value) tensor.Value { return back(x).Sub(loc).Div(scale) })
		return scale.Mul(z).Add(loc)
	}
	centre, spread, rest := loc, scale, tensor.Lift(1.0)
	if c < 1 {
		log := scale.Log()
		centre, spread, rest = loc.Mul(c), log.Mul(c).Exp(), log.Mul(1-c).Exp()
	}
	z := s.Auxiliary(name, ls.WithLocScale(centre, spread), func(x tensor.Value) tensor.Value { return back(x).Sub(loc).Div(rest).Add(centre) })
	return z.Sub(centre).Mul(rest).Add(loc)
}

// byErrors computes a series from its innovations, X_base ~ Normal(0, scale^c).
func (s *Site) byErrors(name string, d dist.Driven, c float64, back func(tensor.Value) tensor.Value) tensor.Value {
	spread, rest := tensor.Lift(1.0), d.Errors().ExpandDims(-1)
	if c > 0 {
		log := rest.Log()
		spread, rest = log.Mul(c).Exp(), log.Mul(1-c).Exp()
	}
	base := dist.ToEvent(dist.Expand(dist.Normal(0.0, spread), slices.Concat(d.Batch(), d.Event())...), 1)
	return d.Path(s.Auxiliary(name, base, func(x tensor.Value) tensor.Value { return d.Behind(back(x)).Div(rest) }).Mul(rest))
}

// otherReparam suggests an alternative for a site that a reparametrisation does not support.
func (s *Site) otherReparam() string {
	if _, ok := dist.AsTransformed(s.Dist); ok {
		return "remove it, or use TransformReparam"
	}
	if s.hasQuantiles() {
		return "remove it, or use UniformReparam"
	}
	return "leave it out"
}

// TransformReparam replaces a site X of a dist.TransformedDist with the auxiliary site X_base, which has the base
// distribution. X is its image under the transforms. It also applies to LogNormal and LogitNormal.
type TransformReparam struct{}

// Reparam implements Reparameterization.
func (TransformReparam) Reparam(s *Site) tensor.Value {
	d, ok := dist.AsTransformed(s.Dist)
	if !ok {
		s.fail("TransformReparam of %s, which is not a dist.Transformed: %s", s.distribution(), s.otherReparam())
	}
	base, there, back := s.untransformed(d)
	return there(s.Auxiliary(s.Name+"_base", base, back))
}

// untransformed returns the base distribution of the site, with the forward and inverse transforms.
func (s *Site) untransformed(d dist.TransformedDist) (base dist.Distribution, there, back func(tensor.Value) tensor.Value) {
	t, base := dist.Compose(d.Transforms...), d.Base
	shape := t.UnconstrainedShape(s.shape())
	if cut := len(shape) - len(base.Event()); !slices.Equal(shape[:cut], base.Batch()) {
		base = dist.Expand(base, shape[:cut]...)
	}
	return base, t.Forward, t.Inverse
}
