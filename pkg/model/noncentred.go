package model

// This file applies the non-centred parametrisation, and finds the sites that it could apply to.

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// NonCentred applies the non-centred parametrisation to sites: theta ~ Normal(mu, tau) is sampled as (theta - mu) /
// tau, so that chains don't get stuck in the funnel where tau is small. It is Reparam with LocScaleReparam, or with
// UniformReparam for distributions without a location and scale.
func NonCentred(sites ...string) Handler {
	config := map[string]Reparameterization{}
	for _, name := range sites {
		config[name] = nonCentred{}
	}
	return Reparam(config)
}

type nonCentred struct{}

func (nonCentred) Reparam(s *Site) tensor.Value {
	switch s.apart() {
	case byLocScale:
		return LocScaleReparam{}.Reparam(s)
	case byQuantile:
		return UniformReparam{}.Reparam(s)
	}
	s.fail("NonCentred of %s, which has neither a location and scale nor a quantile function: remove it from NonCentred", s.distribution())
	return tensor.Value{}
}

// way is a method of non-centring a site.
type way int

const (
	byNone way = iota
	byLocScale
	byQuantile
)

// apart returns the non-centring method that applies to a random site.
func (s *Site) apart() way {
	d := s.Dist
	if t, ok := dist.AsTransformed(d); ok {
		d = t.Base
	}
	_, series := d.(dist.Driven)
	_, locScale := dist.LocScaleOf(d)
	_, vector := dist.StandardOf(d)
	switch {
	case series || locScale || vector:
		return byLocScale
	case s.hasQuantiles():
		return byQuantile
	}
	return byNone
}

// findCentred marks the centred latent sites: those whose log densities, the results of f, depend on other latent
// sites.
func findCentred(m *Manifest, f *tensor.Func, able func(s *SiteInfo) bool) {
	l := links{loops: map[*tensor.Node]*tensor.Node{}}
	l.enter(f.Body)
	position := f.Body.Params[0].Node()
	for i, out := range f.Out {
		s := m.Site(out.Name)
		if s == nil || s.Kind != Latent || !able(s) {
			continue
		}
		seen := map[*tensor.Node]bool{}
		var others func(n *tensor.Node) bool // whether n depends on another site's part of the position
		others = func(n *tensor.Node) bool {
			if n == nil || seen[n] {
				return false
			}
			seen[n] = true
			if n.Op == tensor.OpSlice && n.In[0].Node() == position {
				return n.Attr.Start[0] < s.Offset || n.Attr.Limit[0] > s.Offset+s.UnconstrainedSize
			}
			for _, v := range l.sources(n) {
				if others(v.Node()) {
					return true
				}
			}
			return false
		}
		s.Centred = others(f.Body.Results[i].Node())
	}
}
