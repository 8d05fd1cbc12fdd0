package model

// This file builds the estimator of the evidence lower bound (ELBO) for a custom guide.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/internal/compiler/enumerate"
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// estimator traces bundle.Guide.Bound. The ELBO is the expectation of a sum of terms: the log densities of the model's
// sites minus those of the guide's.
type estimator struct {
	k      *compiler
	params tensor.Param

	listed discretes       // the guide's sites that are enumerated
	parts  map[term]choice // the terms that depend on those, or on the model's marginalised sites
}

// term identifies a term of the ELBO.
type term struct {
	site  string
	guide bool
}

// choice classifies a term by the discrete sites it depends on: only sampled, also marginalised, or also enumerated.
type choice int

const (
	ofDrawn choice = iota
	ofSummed
	ofListed
)

// program returns the estimate with its gradient.
func (b *estimator) program() (*tensor.Func, error) {
	drawn, err := b.trace(ofDrawn, nil, b.drawnTerms)
	if err != nil {
		return nil, err
	}
	sums := &b.k.layout.discrete
	var summed, listed *tensor.Func
	if len(sums.names) > 0 {
		if summed, err = b.trace(ofSummed, sums, b.summedTerms); err != nil {
			return nil, err
		}
	}
	if len(b.listed.names) > 0 {
		if listed, err = b.trace(ofListed, &b.listed, b.listedTerms); err != nil {
			return nil, err
		}
	}
	f, err := tensor.Trace("guide_bound", drawn.Float, drawn.In[1:], func(args []tensor.Value) []tensor.Value {
		with := func(tilt tensor.Value) []tensor.Value { return append([]tensor.Value{tilt}, args...) }
		rest := tensor.ZerosLike(args[0].Sum())
		zero, out := rest, drawn.ApplyWith(nil, with(rest)...)
		if summed != nil {
			rest, _ = enumerate.Of(summed, sums.vars, with(zero)...).Sum()
		}
		if listed != nil { // the mean of a cost is the slope of log Σ q·exp(tilt·cost) at 0
			_, mean := grad.Through(func(tilt tensor.Value) tensor.Value {
				total, _ := enumerate.Of(listed, b.listed.vars, with(tilt)...).Sum()
				return total
			}, zero)
			rest = rest.Add(mean)
		}
		if summed == nil && listed == nil {
			return out[:1]
		}
		return []tensor.Value{out[0].Add(rest).Add(scored(out[1], rest))}
	})
	if err != nil {
		return nil, b.k.m.named(err)
	}
	if f, err = rewritten(f); err != nil {
		return nil, err
	}
	return bundle.WithGradient(f, false)
}

// trace returns a program (tilt f[], parameters, seed, columns…, indices…, discrete values…) for the terms of class c.
func (b *estimator) trace(c choice, of *discretes, terms func(h *learning, guide, model *Trace, tilt tensor.Value) []result) (*tensor.Func, error) {
	plates, trail := b.k.indexParams()
	if of != nil {
		trail = append(trail, of.params()...)
	}
	return b.k.m.traceColumns("guide_terms", []tensor.Param{{Name: "tilt", DType: b.k.m.Float}, b.params, seedParam}, trail, func(lead, columns, trail []tensor.Value) []result {
		h := &learning{params: lead[1], seed: lead[2], index: byPlate(plates, trail), lists: b.k.opts.Loss == bundle.EnumLoss}
		switch c {
		case ofSummed:
			h.summedValues = of.valuing(trail[len(plates):])
		case ofListed:
			h.listedValues = of.valuing(trail[len(plates):])
		}
		guide, model := b.k.runGuide(h, columns, true)
		if b.k.opts.Loss == bundle.MeanFieldLoss {
			divergences(guide, model, h.stepwise)
		}
		return terms(h, guide, model, lead[0])
	})
}

// each yields the sites that have terms.
func each(guide, model *Trace) func(yield func(term, *Site) bool) {
	return func(yield func(term, *Site) bool) {
		for _, t := range []*Trace{guide, model} {
			for _, s := range t.Sites {
				if s.logProb.IsValid() && !yield(term{s.Name, t == guide}, s) {
					return
				}
			}
		}
	}
}

// cost returns the term of a site, with the site's batch shape.
func (t term) cost(s *Site) tensor.Value {
	if t.guide {
		return s.LogDensity().Neg()
	}
	return s.LogDensity()
}

// sort classifies each term.
func (b *estimator) sort(h *learning, guide, model *Trace) {
	var summed []tensor.Value
	for _, name := range b.k.layout.discrete.names {
		summed = append(summed, model.Value(name))
	}
	b.listed, b.parts = h.listed, map[term]choice{}
	onSummed, onListed := dependentsOf(summed), dependentsOf(h.listed.values)
	for t, s := range each(guide, model) {
		sums, lists := onSummed.has(s.LogDensity()), onListed.has(s.LogDensity())
		switch {
		case sums && lists:
			s.fail("depends on both a marginalised site and a site enumerated in the guide: put both in the guide, or neither")
		case lists && t.guide && slices.Contains(h.discrete, s.Name):
			s.fail("is sampled because it has no finite support, but depends on an enumerated site: use the loss %s", bundle.GraphLoss)
		case sums:
			b.parts[t] = ofSummed
		case lists:
			b.parts[t] = ofListed
		}
	}
}

// drawnTerms returns the sum of the terms that depend only on sampled values, including the score-function gradient of
// the discrete draws, and the log probability of those draws.
func (b *estimator) drawnTerms(h *learning, guide, model *Trace, zero tensor.Value) []result {
	b.sort(h, guide, model)
	zero = tensor.ZerosLike(zero)
	scores, all := zero, zero
	for _, name := range h.discrete {
		s := guide.Site(name)
		logProb := s.logProb.BroadcastTo(s.Batch...)
		scores, all = scores.Add(scored(logProb, b.downstream(s, h, guide, model))), all.Add(logProb.Sum())
	}
	gain, loss := algebra.NewSum(tensor.Value{}), algebra.NewSum(tensor.Value{})
	for t, s := range each(guide, model) {
		switch {
		case b.parts[t] != ofDrawn:
		case !t.guide:
			s.addTo(gain)
		case slices.Contains(h.discrete, s.Name): // at a fixed value its gradient is the score, whose mean is 0
			scores = scores.Sub(s.LogDensity().Sum().StopGradient())
		default:
			s.addTo(loss)
		}
	}
	return []result{{"bound", scores.Add(gain.Total()).Sub(loss.Total())}, {"log_probability", all}}
}

// scored returns a surrogate with value 0 whose gradient is that of logProb times cost (the score-function estimator).
// Source: Schulman, Heess, Weber & Abbeel (2015), "Gradient estimation using stochastic computation graphs", theorem 1.
func scored(logProb, cost tensor.Value) tensor.Value {
	return logProb.Sub(logProb.StopGradient()).Mul(cost.StopGradient()).Sum()
}

// downstream returns the cost attributed to the draw of a discrete site. Except under TraceLoss, it includes only the
// terms that depend on the site and, within a plate, only their matching element. The others would only add variance.
func (b *estimator) downstream(s *Site, h *learning, guide, model *Trace) tensor.Value {
	all := b.k.opts.Loss == bundle.TraceLoss || h.stepwise[s.Name]
	on := dependentsOf([]tensor.Value{s.Value})
	plates := slices.DeleteFunc(slices.Clone(s.Plates), func(p Plate) bool {
		return all || slices.ContainsFunc(guide.Sites, func(o *Site) bool { return o.Kind.Random() && !o.shares(p) && on.has(o.Value) })
	})
	total := tensor.Lift(0.0)
	for t, o := range each(guide, model) {
		if cost := t.cost(o); b.parts[t] == ofDrawn && (all || on.has(cost)) {
			total = total.Add(within(cost, slices.DeleteFunc(slices.Clone(plates), func(p Plate) bool { return !o.shares(p) })))
		}
	}
	return total
}

// within sums a batch-shaped array over all axes except those of the given plates, which keep their positions from the
// right.
func within(x tensor.Value, plates []Plate) tensor.Value {
	var shape, others []int
	for axis, n := range x.Shape() {
		if slices.ContainsFunc(plates, func(p Plate) bool { return x.Rank()+p.Dim == axis }) {
			shape = append(shape, n)
			continue
		}
		if others = append(others, axis); len(shape) > 0 {
			shape = append(shape, 1)
		}
	}
	if len(others) == 0 {
		return x
	}
	return x.Sum(others...).Reshape(shape...)
}

// summedTerms returns the factors that depend on marginalised sites.
func (b *estimator) summedTerms(_ *learning, guide, model *Trace, _ tensor.Value) (out []result) {
	for t, s := range each(guide, model) {
		if b.parts[t] == ofSummed {
			out = append(out, result{s.Name, t.cost(s)})
		}
	}
	return out
}

// listedTerms returns the factors of q·exp(tilt·cost).
func (b *estimator) listedTerms(_ *learning, guide, model *Trace, tilt tensor.Value) (out []result) {
	for t, s := range each(guide, model) {
		if t.guide && b.listed.has(s) {
			out = append(out, result{s.Name, s.logProb.BroadcastTo(s.Batch...)})
		}
		if b.parts[t] == ofListed {
			out = append(out, result{s.Name, t.cost(s).Mul(tilt)})
		}
	}
	return out
}

// divergences replaces the two terms of each site with the analytic Kullback–Leibler divergence, their conditional
// expectation, where one is available. This is not valid if the model's distribution depends on the guide's draw of the
// same site.
func divergences(guide, model *Trace, stepwise map[string]bool) {
	for _, q := range guide.Sites {
		p := model.Site(q.Name)
		if !q.Kind.Random() || stepwise[q.Name] || !slices.Equal(p.Batch, q.Batch) || p.scale != q.scale || !dist.HasDivergence(q.Dist, p.Dist) ||
			slices.ContainsFunc([]tensor.Value{p.mask, p.scales, q.mask, q.scales}, tensor.Value.IsValid) {
			continue
		}
		if kl := dist.KLDivergence(q.Dist, p.Dist); !dependentsOf([]tensor.Value{q.Value}).has(kl) {
			p.logProb, q.logProb = kl.Neg(), tensor.Value{}
		}
	}
}
