package model

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// redrawing removes the data from the sites that Observe declares, so that they are sampled. Sites observed by
// Condition keep their values, because they are assumptions and not data.
type redrawing struct {
	passive
	given bool // condition dist.Continued sites on their data, as predictions do
}

func (h redrawing) Process(s *Site) {
	if s.Kind == Observed && !s.conditioned {
		if d, ok := s.Dist.(dist.Continued); ok && h.given && s.Value.IsValid() {
			s.Dist = d.Given(d, s.Value)
		}
		s.Value = tensor.Value{}
	}
}

func (k *compiler) predictive() (*tensor.Func, error) {
	lead := append([]tensor.Param{k.positionParam()}, keyParams()...)
	discrete := &k.layout.discrete
	f, err := k.m.trace("predictive", lead, discrete.params(), func(p Program, lead, trail []tensor.Value) []result {
		key := keyOf(lead[1:], rng.PurposePredictive)
		values := handle(discrete.valuing(trail))
		t := record(p.With(
			handle(allRows{}), handle(redrawing{given: true}), values, handle(returning{posteriors: k.posteriors(p.With(values), lead[0]), key: key}),
			handle(positioned{layout: &k.layout, position: lead[0]}), Seed(key)), false)
		t.keepKnown()
		return withDrawn(t, siteValues(t, func(s *Site) bool {
			return s.Kind == Deterministic || s.Kind == Collapsed || s.Kind == Observed && !s.conditioned || discrete.has(s)
		}))
	})
	if err != nil || len(discrete.names) == 0 {
		return f, err
	}
	return k.withDiscrete(f)
}

func (k *compiler) prior() (*tensor.Func, error) {
	return k.m.trace("prior", keyParams(), nil, func(p Program, key, _ []tensor.Value) []result {
		t := record(p.With(handle(allRows{}), handle(redrawing{}), Seed(keyOf(key, rng.PurposeSite))), false)
		return withDrawn(t, siteValues(t, func(s *Site) bool { return s.Kind != FactorSite }))
	})
}

// withDrawn appends the largest absolute draw of each site whose integer data type might overflow.
func withDrawn(t *Trace, results []result) []result {
	for _, s := range t.Sites {
		if s.drawn.IsValid() {
			results = append(results, result{bundle.DrawnPrefix + s.Name, s.drawn.Abs().MaxOver()})
		}
	}
	return results
}
