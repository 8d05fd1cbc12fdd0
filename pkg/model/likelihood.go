package model

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogLikelihood traces the program of Bundle.LogLikelihood. b is the model's bundle.
func (m *Model) LogLikelihood(b *Bundle) (f *tensor.Func, err error) {
	if m.imported != nil && (m.imported.source.SiteLogDensity == nil || m.imported.from.Unconstrain == nil) {
		return nil, errors.New("its program file has only the joint log density: compute the pointwise log likelihood from the run's draws in the original library, and use ArviZ")
	}
	if !slices.ContainsFunc(b.Manifest.Sites, func(s SiteInfo) bool { return s.Kind == Observed || s.Name == m.likelihood }) {
		return nil, errors.New("it has no observed sites (a Factor is not an observation)")
	}
	if i := slices.IndexFunc(b.Manifest.Sites, func(s SiteInfo) bool { return s.Kind == Collapsed }); i >= 0 {
		return nil, fmt.Errorf("%q is integrated out (Collapse), which makes the observations dependent: run the model without Collapse", b.Manifest.Sites[i].Name)
	}
	if m.imported != nil {
		return m.imported.logLikelihood(b)
	}
	if m.tracer != nil {
		out, err := m.traced(Task{Program: likelihoodAlone, Manifest: &b.Manifest})
		if err != nil {
			return nil, err
		}
		return out.Likelihood, nil
	}
	k := &compiler{m: m.as(b.Manifest.Sites)}
	if slices.ContainsFunc(b.Manifest.Sites, func(s SiteInfo) bool { return s.Kind == Discrete }) {
		if err := k.lay(false); err != nil {
			return nil, err
		}
	}
	discrete := &k.layout.discrete
	if f, err = k.m.trace("log_likelihood", []tensor.Param{latentValues(b)}, discrete.params(), func(p Program, lead, trail []tensor.Value) []result {
		values := map[string]any{}
		for s, x := range eachLatent(b, lead[0]) {
			values[s.Name] = x
		}
		t := Record(p.With(handle(allRows{}), handle(splittingPanels{}), handle(discrete.valuing(trail)), handle(giving{values: values, usage: newUsage(origin{}, nil)})))
		return append(t.givenLikelihood(m.likelihood), t.likelihoods(lead[0], trail)...)
	}); err != nil {
		return nil, err
	}
	if f, err = discrete.given(f); err != nil {
		return nil, err
	}
	return algebra.ExactLogs(f)
}

// latentValues is the parameter with the values of all latent and auxiliary sites.
func latentValues(b *Bundle) tensor.Param {
	n := 0
	for i := range b.Manifest.Sites {
		if s := &b.Manifest.Sites[i]; s.IsLatent() {
			n += tensor.NumElements(s.Shape)
		}
	}
	return tensor.Param{Name: "values", DType: tensor.ParseDType(b.Manifest.Float), Shape: []int{n}}
}

// eachLatent yields the latent and auxiliary sites with their parts of values.
func eachLatent(b *Bundle, values tensor.Value) func(yield func(*SiteInfo, tensor.Value) bool) {
	return func(yield func(*SiteInfo, tensor.Value) bool) {
		at := 0
		for i := range b.Manifest.Sites {
			s := &b.Manifest.Sites[i]
			if !s.IsLatent() {
				continue
			}
			n := tensor.NumElements(s.Shape)
			x := values.Slice(0, at, at+n).Reshape(s.Shape...)
			if s.Drawn {
				x = x.Convert(tensor.ParseDType(s.DType))
			}
			if !yield(s, x) {
				return
			}
			at += n
		}
	}
}

// likelihoods returns the results of LogLikelihood; latent is the parameter that holds the latent values. Sites
// observed by Condition are not data, and count only if there are no other observed sites. The log densities of other
// sites that depend on discrete ones come last.
func (t *Trace) likelihoods(latent tensor.Value, discrete []tensor.Value) []result {
	var observed, conditioned []*Site
	for _, s := range t.Sites {
		if s.Kind == Observed && s.conditioned {
			conditioned = append(conditioned, s)
		} else if s.Kind == Observed {
			observed = append(observed, s)
		}
	}
	if len(observed) == 0 {
		observed = conditioned
	}
	var out []result
	known := dependentsOf(discrete)
	for _, s := range observed {
		counts, value := tensor.Lift(true), tensor.Lift(math.NaN())
		if s.mask.IsValid() && !algebra.DependsOn(s.mask, latent, known) {
			counts = s.mask
		}
		if s.partly.IsValid() {
			counts, value = counts.And(s.leaveOut()), s.partly
		} else if !algebra.DependsOn(s.Value, latent, known) {
			value = s.Value
		}
		out = append(out, likelihoodOf(s.Name, s.LogDensity(), counts, value.BroadcastTo(s.shape()...))...)
	}
	on := dependentsOf(discrete)
	for _, s := range t.Sites {
		if s.logProb.IsValid() && !slices.Contains(observed, s) && on.has(s.LogDensity()) {
			out = append(out, result{otherPrefix + s.Name, s.LogDensity()})
		}
	}
	return out
}

// givenLikelihood returns the results of LogLikelihood for a deterministic site that holds the pointwise log
// likelihood, or nil if there is no such site.
func (t *Trace) givenLikelihood(name string) []result {
	for _, s := range t.Sites {
		if s.Name == name && s.Kind == Deterministic {
			return likelihoodOf(name, s.Value, tensor.Lift(true), tensor.Full(math.NaN(), s.Value.Shape()...))
		}
	}
	return nil
}

const otherPrefix = "other:" // marks results used only to marginalise discrete sites

// likelihoodOf returns the results of LogLikelihood for a site.
func likelihoodOf(site string, density, counts, value tensor.Value) []result {
	return []result{{site, density}, {"counts:" + site, counts.BroadcastTo(density.Shape()...)}, {valuePrefix + site, value.Convert(tensor.F64)}}
}

// logLikelihood implements Model.LogLikelihood for an imported model from its per-site programs.
func (k *importer) logLikelihood(b *Bundle) (*tensor.Func, error) {
	return k.m.traceColumns("log_likelihood", []tensor.Param{latentValues(b)}, nil, func(lead, columns, _ []tensor.Value) []result {
		var values []tensor.Value
		for _, x := range eachLatent(b, lead[0]) {
			values = append(values, x)
		}
		position := k.from.Unconstrain.Apply(anys(append(values, columns...))...)[0]
		densities := k.from.SiteLogDensity.Apply(anys(append([]tensor.Value{position}, columns...))...)
		observed := map[string]tensor.Value{}
		for i, v := range k.from.DataCheck.Apply(anys(append([]tensor.Value{position}, columns...))...) {
			observed[k.from.DataCheck.Out[i].Name] = v
		}
		var out []result
		for i, p := range k.from.SiteLogDensity.Out {
			if s := k.from.Manifest.Site(p.Name); s != nil && s.Kind == Observed {
				value, ok := observed[valuePrefix+p.Name]
				if !ok {
					value = tensor.Full(math.NaN(), s.Shape...)
				}
				out = append(out, likelihoodOf(p.Name, densities[i], tensor.Lift(true), value)...)
			}
		}
		return out
	})
}
