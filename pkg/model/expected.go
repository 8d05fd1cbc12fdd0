package model

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Expected is the name prefix of the sites that Averaged records.
const Expected = "expected "

// Averaged is a handler for predictions whose rows form blocks of equal length. It replaces each observed site with the
// weighted average of its expected value in each block: [blocks], or [blocks, categories] for the probabilities of a
// categorical outcome. Censored outcomes contribute their uncensored mean.
func Averaged(blocks int) Handler { return HandlerOf(averaging{blocks: blocks}) }

type averaging struct {
	passive
	blocks int
}

func (h averaging) Process(s *Site) {
	if s.Kind != Observed || s.known.IsValid() {
		return
	}
	shape := s.shape() // a joint distribution over all rows also has a mean per row
	if len(shape) != 1 || shape[0]%h.blocks != 0 {
		s.fail("is not one independent scalar per row, so it can't be averaged over rows")
	}
	weights := s.weights().Reshape(h.blocks, shape[0]/h.blocks)
	average := func(x tensor.Value) tensor.Value {
		return x.Reshape(weights.Shape()...).Mul(weights).Sum(1).Div(weights.Sum(1))
	}
	means, categorical := s.expect()
	out := average(means[0])
	if categorical {
		each := make([]any, len(means))
		for k, p := range means {
			each[k] = average(p)
		}
		out = tensor.Stack(1, each...)
	}
	outside := *s.context
	outside.plates = nil
	outside.Deterministic(Expected+s.Name, out)
	s.Kind, s.Dist, s.hidden = Deterministic, nil, true
}

// weights returns the traced scale factors of an observed site's log density, in the site's shape.
func (s *Site) weights() tensor.Value {
	if s.scales.IsValid() {
		return s.scales.BroadcastTo(s.shape()...)
	}
	return tensor.In(s.context.anchor, 1.0).BroadcastTo(s.shape()...)
}

// expect returns the mean of an observed site without censoring, or the probability of each of its categories. The mean
// becomes the site's value, so that outcomes which are declared given this one get their marginal mean.
func (s *Site) expect() (means []tensor.Value, categorical bool) {
	d, shape, anchor := s.Dist, s.shape(), s.context.anchor
	if m, ok := d.(dist.MarkedDist); ok {
		d = m.Base
	}
	if several, ok := d.(interface{ Summaries() []tensor.Value }); ok {
		for _, x := range several.Summaries() {
			means = append(means, tensor.In(anchor, x).BroadcastTo(shape...))
		}
		s.Value = means[0]
		return means, true
	}
	switch d.(type) {
	case dist.OrderedDist, dist.CategoricalDist:
		n, _ := dist.SupportSize(d)
		for k := range n {
			s.Value = tensor.In(anchor, int32(k)).BroadcastTo(shape...)
			means = append(means, d.LogProb(s.Value).Exp().BroadcastTo(shape...))
		}
		return means, true
	}
	s.Value = tensor.In(anchor, dist.Mean(d)).BroadcastTo(shape...)
	return []tensor.Value{s.Value}, false
}

// Expectations traces the program that marginal effects are computed from. b is the model's bundle. The parameters are one
// vector with the values of all latent and auxiliary sites, a key (seed, chain, draw), and the columns. Each observed site
// has four results, the first of which bears its name:
//
//   - the mean of each row, [rows], or the probabilities of its categories, [categories, rows], or likewise the results of
//     its distribution's method Summaries() []tensor.Value;
//   - a predictive draw;
//   - the observed values, with missing ones replaced by their imputations;
//   - the rows' weights.
//
// The model's function has to be in this process.
func (m *Model) Expectations(b *Bundle) (*tensor.Func, error) {
	if m.imported != nil || m.tracer != nil {
		return nil, fmt.Errorf("model %s: expectations need the model's function, which is in another executable", m.Name)
	}
	lead := append([]tensor.Param{latentValues(b)}, keyParams()...)
	return m.as(b.Manifest.Sites).trace("expectations", lead, nil, func(p Program, lead, _ []tensor.Value) []result {
		values := map[string]any{}
		for s, x := range eachLatent(b, lead[0]) {
			values[s.Name] = x
		}
		p = p.With(handle(allRows{}), handle(giving{values: values, usage: newUsage(origin{}, nil)}))
		found := expecting{means: map[string]tensor.Value{}, observed: map[string]tensor.Value{}}
		t := record(p.With(handle(found)), false)
		drawn := record(p.With(handle(redrawing{}), Seed(keyOf(lead[1:], rng.PurposePredictive))), false)
		var out []result
		for _, s := range t.Sites {
			if s.Kind != Observed {
				continue
			}
			observed := found.observed[s.Name]
			if missing := t.Site(s.Name + missingSuffix); missing != nil && s.known.IsValid() {
				observed = imputedDist{column: s.known}.in(missing.Value)
			}
			out = append(out, result{s.Name, found.means[s.Name]}, result{"draw:" + s.Name, drawn.Value(s.Name)},
				result{valuePrefix + s.Name, observed}, result{"weight:" + s.Name, s.weights()})
		}
		return out
	})
}

// expecting collects the means of observed sites, and the values that the means replace.
type expecting struct {
	passive
	means, observed map[string]tensor.Value
}

func (h expecting) Process(s *Site) {
	if s.Kind != Observed {
		return
	}
	if len(s.shape()) != 1 {
		s.fail("is not one independent scalar per row, so it can't be averaged over rows")
	}
	h.observed[s.Name] = s.Value
	means, categorical := s.expect()
	if h.means[s.Name] = means[0]; categorical {
		each := make([]any, len(means))
		for k, p := range means {
			each[k] = p
		}
		h.means[s.Name] = tensor.Stack(0, each...)
	}
}
