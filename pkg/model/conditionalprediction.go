package model

// This file conditions predictions at new inputs on the fitted values and the observed series.

import (
	"cmp"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// continuing conditions sites with a dist.Continued distribution, at new inputs, on their values in the fit. It also
// continues observed series from their observations.
type continuing struct {
	before *Trace // the trace of the training data; nil if no site needs it
	rows   *rowwise
	order  dataset.Succession
	key    rng.Key
	anew   rng.Key // for observed sites
}

func (h continuing) Process(s *Site) {
	if h.before == nil || s.Value.IsValid() || s.known.IsValid() || s.partly.IsValid() {
		return
	}
	old := h.before.Site(s.Name)
	if d, ok := s.Dist.(dist.Continued); ok {
		if old == nil || old.Dist == nil {
			s.fail("was not in the run: a model must declare the same sites each time")
		}
		s.Dist = d.Given(old.Dist, old.Value)
		if s.wanted() {
			s.give(s.Draw(h.key))
		}
	} else if s.Kind == Observed && h.rows.isSeries(s) && old != nil {
		s.mustBegin(h.order)
		s.Value = s.following(old.Value, h.anew)
	}
}

// Postprocess feeds a Scan the observed values, where they exist, instead of the predicted ones.
func (h continuing) Postprocess(s *Site) {
	scans := s.scans()
	if h.before == nil || s.Kind != Observed || s.conditioned || s.known.IsValid() || len(scans) != 1 || !h.order.Joined {
		return
	}
	old := h.before.Site(s.Name)
	if old == nil || old.Value.Rank() != 1+s.Value.Rank() || old.partly.IsValid() {
		return
	}
	step, n := scans[0].step, old.Value.Dim(0)
	s.instead = tensor.Select(step.Lt(n), old.Value.At(step.Min(n-1)).Convert(s.Value.DType()), s.Value)
}

// mustBegin fails unless the new rows start with the training rows, which a series needs in order to continue.
func (s *Site) mustBegin(order dataset.Succession) {
	if !order.Begins() {
		s.fail("is a series that continues across rows: %s", cmp.Or(order.Doubt, "the new data must begin with the training rows"))
	}
}

// following extends the series x to the site's current length, sampling the new values given the old.
func (s *Site) following(x tensor.Value, k rng.Key) tensor.Value {
	d := dist.Expand(s.Dist, s.Batch...)
	if dist.ValueType(d, tensor.F64).IsFloat() {
		x = x.Float()
	}
	n := len(s.Dist.Event())
	for axis := -n; axis < 0; axis++ {
		if shape := s.Dist.Event(); x.Dim(axis) > shape[n+axis] {
			x = x.Slice(axis, 0, shape[n+axis])
		}
	}
	v, ok := dist.GoOn(d, x, s.stream(k))
	if !ok {
		s.fail("%s is a joint distribution of all rows that can't be conditioned on the training rows: forecasts need a MultivariateNormal, a gp.Marginal, a model.Scan or a custom dist.Series", s.distribution())
	}
	return s.typed(d, v)
}

// beforeParams returns the training columns as parameters of a prediction program, if a site needs them.
func (k *compiler) beforeParams() []tensor.Param {
	if k.m.before == nil || !k.continued && len(k.toldSites()) == 0 {
		return nil
	}
	return k.m.beforeParams()
}

func (m *Model) beforeParams() []tensor.Param {
	out := m.before.dataParams()
	for i, c := range m.before.Columns {
		out[i].Name = bundle.BeforePrefix + c.Name
	}
	return out
}

// past runs the model on the training columns with the fitted latent values. It returns nil if no site needs that.
func (k *compiler) past(columns []tensor.Value, latent map[string]tensor.Value, key rng.Key) *Trace {
	if !k.continued || k.m.before == nil {
		return nil
	}
	m := k.m.before
	return record(anchored(m.bind(m.widened(columns)), key.Seed).With(handle(allRows{}), handle(predicted{}), handle(recalled{values: latent}), Seed(key)), false)
}

// recalled sets latent sites to their fitted values.
type recalled struct {
	passive
	values map[string]tensor.Value
}

func (h recalled) Process(s *Site) {
	if v, ok := h.values[s.Name]; ok && s.wanted() {
		s.give(v)
	}
}
