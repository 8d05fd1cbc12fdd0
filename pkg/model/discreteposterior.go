package model

// This file samples marginalised discrete sites from their conditional posterior, for predictions of new rows.

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/enumerate"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// told is the conditional posterior, given the training data, of the discrete sites that new rows share with the
// training rows: group-level sites, and Scan states, which continue from the last one.
type told struct {
	of      *compiler // for the training data
	factors *tensor.Func
	sites   []string
}

// toldSites returns the discrete sites that new rows share with the training rows.
func (k *compiler) toldSites() (names []string) {
	d := &k.layout.discrete
	for i, name := range d.names {
		if d.stepwise[i] || !k.rows.any(*k.manifest.Site(name)) {
			names = append(names, name)
		}
	}
	return names
}

// tell traces that posterior as a function of the latent sites. It returns nil if no discrete sites are shared.
func (k *compiler) tell(latent []tensor.Param) (*told, error) {
	names := k.toldSites()
	if len(names) == 0 || k.m.before == nil {
		return nil, nil
	}
	of := &compiler{m: k.m.before}
	if err := of.lay(false); err != nil {
		return nil, err
	}
	d := &of.layout.discrete
	f, err := of.m.trace("states", latent, d.params(), func(p Program, lead, trail []tensor.Value) []result {
		values := map[string]tensor.Value{}
		for i, v := range lead {
			values[latent[i].Name] = v
		}
		t := Record(p.With(handle(allRows{}), handle(d.valuing(trail)), handle(recalled{values: values})))
		return t.factors(lead[0], trail)
	})
	return &told{of: of, factors: f, sites: names}, err
}

// draw samples the shared sites given the latent sites and the training columns, and adds their values to h.
func (t *told) draw(h *valued, latent, columns []tensor.Value, key rng.Key) {
	d := &t.of.layout.discrete
	all := enumerate.Of(t.factors, d.vars, slices.Concat(latent, columns)...)
	_, steps := all.Sum()
	values := all.Choose(steps, func(i int, logWeights tensor.Value) tensor.Value {
		return dist.CategoricalLogits(logWeights).Sample(key.Site(d.names[i]))
	})
	h.drawn = maps.Clone(h.drawn)
	for i, name := range d.names {
		if slices.Contains(t.sites, name) {
			h.values[name], h.drawn[name] = values[i], SiteInfo{Name: name, Shape: values[i].Shape(), Dims: t.of.manifest.Site(name).Dims}
		}
	}
}
