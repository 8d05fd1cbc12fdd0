package model

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Design traces the program that says how the data were observed, which posterior predictive checks and model comparisons
// have to take into account. Its last parameters are the columns; the results do not depend on the others. They are named
// PREFIX:SITE, and have the shape of the site's pointwise log likelihood:
//
//   - mass: see dist.IsMass;
//   - scale: the factor of the log density, if the site has one;
//   - weight: a scalar site's weights and mask, if it has either;
//   - lower and upper: the bounds of a censored site, see dist.MarkedDist.Bounds;
//   - series: the group of each row of a Panel.
//
// The program is nil if no site has any, and for imported models, whose programs don't tell.
func (m *Model) Design() (f *tensor.Func, err error) {
	defer m.recovered(&err)
	if m.imported != nil {
		return nil, nil
	}
	if m.tracer != nil {
		out, err := m.traced(Task{Program: designAlone})
		if err != nil {
			return nil, err
		}
		return out.Likelihood, nil
	}
	k := &compiler{m: m}
	if err := k.lay(false); err != nil {
		return nil, err
	}
	lead := append([]tensor.Param{k.positionParam()}, keyParams()...)
	empty := true
	f, err = k.m.trace("design", lead, nil, func(p Program, lead, _ []tensor.Value) []result {
		at := positioned{layout: &k.layout, position: lead[0]}
		t := record(p.With(handle(allRows{}), handle(at), Seed(keyOf(lead[1:], rng.PurposeSite))), false)
		random := dependentsOf(lead)
		var out []result
		for _, s := range t.Sites {
			if s.Kind != Observed || s.inner != nil || s.Dist == nil {
				continue
			}
			isRandom := func(r result) bool { return random.has(r.value) }
			if some := s.design(); !slices.ContainsFunc(some, isRandom) {
				out = append(out, some...)
			}
			out = append(out, slices.DeleteFunc(s.scores(), isRandom)...)
		}
		if empty = len(out) == 0; empty {
			return []result{{"none", lead[0]}} // a program needs a result
		}
		return out
	})
	if err != nil || empty {
		return nil, err
	}
	return f, nil
}

// scores returns the results mass, scale and series of Design for an observed site.
func (s *Site) scores() (out []result) {
	shape, by := s.Batch, s.series()
	if by.plate != "" {
		shape, out = s.shape(), []result{{"series:" + s.Name, by.Value}}
	}
	add := func(prefix string, v tensor.Value) {
		out = append(out, result{prefix + s.Name, tensor.In(s.context.anchor, v).Float().BroadcastTo(shape...)})
	}
	if add("mass:", dist.IsMass(s.Dist, s.Value)); s.scales.IsValid() {
		add("scale:", s.scales.Mul(s.scale))
	} else if s.scale != 1 {
		add("scale:", tensor.Lift(s.scale))
	}
	return out
}

// design returns the results weight, lower and upper of Design for an observed site.
func (s *Site) design() (out []result) {
	if len(s.Dist.Event()) > 0 {
		return nil
	}
	add := func(prefix string, v tensor.Value) {
		out = append(out, result{prefix + s.Name, tensor.In(s.context.anchor, v).BroadcastTo(s.shape()...)})
	}
	if s.mask.IsValid() {
		add("weight:", tensor.Select(s.mask, s.weights(), 0.0))
	} else if s.scales.IsValid() {
		add("weight:", s.weights())
	}
	if d, ok := s.Dist.(dist.MarkedDist); ok {
		lower, upper := d.Bounds(s.Value)
		add("lower:", lower)
		add("upper:", upper)
		if entry := entryOf(d.Base); entry.IsValid() {
			add("entry:", entry)
		}
	}
	return out
}

// entryOf returns the value from which on a censored distribution is observed, which is absent without left truncation.
func entryOf(d dist.Distribution) tensor.Value {
	switch d := d.(type) {
	case dist.TruncatedDist:
		return d.Low
	case interface{ EntryTime() tensor.Value }:
		return d.EntryTime()
	}
	return tensor.Value{}
}
