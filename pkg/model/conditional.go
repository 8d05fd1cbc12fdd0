package model

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Conditional declares d to be the full conditional distribution of the latent site with the given full name. Under
// drey.Gibbs("own: NAME") the site is sampled from d, whose correctness is not checked. Conditional adds nothing to the
// log density, and other kernels ignore it.
func (c *Context) Conditional(name string, d dist.Distribution) {
	for f := c.frames; f != nil; f = f.outer {
		if h, ok := f.m.(conditionals); ok {
			h.of[name] = d
		}
	}
}

// conditionals collects the distributions passed to Conditional.
type conditionals struct {
	passive
	of map[string]dist.Distribution
}

// conditionals traces Bundle.Conditionals.
func (k *compiler) conditionals() (*tensor.Func, error) {
	var unsaid error
	f, err := k.m.trace("conditionals", append([]tensor.Param{k.positionParam()}, keyParams()...), nil, func(p Program, lead, _ []tensor.Value) []result {
		h, position := conditionals{of: map[string]dist.Distribution{}}, lead[0]
		t := record(p.With(handle(h), handle(allRows{}), handle(positioned{layout: &k.layout, position: position})), false)
		for _, s := range t.Sites {
			if l, ok := k.layout.slots[s.Name]; ok && slices.Contains(k.opts.Own, s.Name) {
				if h.of[s.Name] == nil {
					unsaid = fmt.Errorf("model %s: %q needs a user-defined conditional, which only Go models support: add c.Conditional(%[2]q, distribution) to the model", k.m.Name, s.Name)
					continue
				}
				u := s.bijector().Inverse(k.drawGiven(t, s, h.of[s.Name], keyOf(lead[1:], rng.PurposeProposal)))
				position = position.DynamicUpdate(u.Convert(position.DType()).Reshape(l.size()), int32(l.offset))
			}
		}
		return []result{{inPosition, position}}
	})
	return f, cmp.Or(unsaid, err)
}

// drawGiven samples a site from its full conditional. It fails if the update would change a value that the conditional
// treats as fixed.
func (k *compiler) drawGiven(t *Trace, s *Site, d dist.Distribution, key rng.Key) tensor.Value {
	if len(k.layout.at(s).steps) > 0 || s.gaps != nil {
		s.fail("is in a Scan, where a Conditional is not supported: use another kernel for it")
	}
	shape, own := s.shape(), slices.Concat(d.Batch(), d.Event())
	if both, ok := tensor.BroadcastShapes(shape, own); !ok || !slices.Equal(both, shape) {
		s.fail("has shape %v, but its Conditional has shape %v", shape, own)
	}
	if d.Support().Discrete() != s.Dist.Support().Discrete() {
		s.fail("has values that are %s, but those of its Conditional are %s: both must be discrete or both continuous", s.Dist.Support(), d.Support())
	}
	if !slices.Equal(own, shape) {
		d = dist.Expand(d, shape[:len(shape)-len(d.Event())]...)
	}
	x, moved := d.Sample(key.Site(s.Name)), dependentsOf([]tensor.Value{s.Value})
	for _, other := range t.Sites {
		_, held := k.layout.slots[other.Name]
		switch {
		case other == s:
		case held && moved.has(other.Value):
			s.fail("bounds the support of %q, which would change with it: update it with a kernel instead of a Conditional", other.Name)
		case k.layout.replaced[other.Name] && (s.stands == nil || s.stands.Name != other.Name) && moved.has(other.Value):
			s.fail("is part of the reparametrisation of %q, which would change with it: remove the reparametrisation, or use another kernel for this site", other.Name)
		case k.layout.discrete.has(other) && dependentsOf([]tensor.Value{other.Value}).has(x):
			s.fail("has a Conditional that depends on %q, which is marginalised: sample it instead, with 'discrete: %[1]s' or 'own: %[1]s'", other.Name)
		}
	}
	return x
}
