package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MixtureGeneralDist is a finite mixture of arbitrary distributions: Mixing selects a component, from which the value
// is drawn.
type MixtureGeneralDist struct {
	shape
	Mixing     CategoricalDist
	Components []Distribution
	support    Constraint
}

// MixtureGeneral returns a mixture of distributions from different families, weighted by the probabilities of mixing.
// Component labels are marginalised. The components must share one support, or be continuous with one of them supported
// on the real line, which is then the mixture's support. If their bounds are computed or are arrays, the support is the
// smallest interval that contains those of all components.
func MixtureGeneral(mixing CategoricalDist, components ...Distribution) MixtureGeneralDist {
	if len(components) != mixing.categories() {
		tensor.Fail("MixtureGeneral", "mixing of %d components, but there are %d", mixing.categories(), len(components))
	}
	d := MixtureGeneralDist{Mixing: mixing, Components: components}
	shapes, event := [][]int{mixing.Batch()}, components[0].Event()
	for _, c := range components {
		shapes = append(shapes, c.Batch())
		if !slices.Equal(c.Event(), event) {
			tensor.Fail("MixtureGeneral", "components have the event shapes %v and %v", event, c.Event())
		}
	}
	batch, ok := tensor.BroadcastShapes(shapes...)
	if !ok {
		tensor.Fail("MixtureGeneral", "batch shapes of mixing and components do not broadcast: %v", shapes)
	}
	d.shape, d.support = shape{batch, event}, commonSupport(components)
	return d
}

// commonSupport returns the support that all components share, or the real line if that is the support of one of them.
func commonSupport(components []Distribution) Constraint {
	first := components[0].Support()
	for _, c := range components[1:] {
		s := c.Support()
		_, all := s.(realSet)
		_, had := first.(realSet)
		switch {
		case all && !first.Discrete():
			first = s
		case had && !s.Discrete():
		default:
			both, ok := enclosing(first, s)
			if !ok {
				tensor.Fail("MixtureGeneral", "the supports of the components differ: %s, %s", first, s)
			}
			first = both
		}
	}
	return first
}

// enclosing returns the smallest set of the same kind that contains a and b. It reports false if they are of different
// kinds, or if their bounds are scalars that are known to differ.
func enclosing(a, b Constraint) (Constraint, bool) {
	switch a := a.(type) {
	case bounded:
		b, ok := b.(bounded)
		if !ok {
			return nil, false
		}
		lo, okLo := looser(a.lo, b.lo, tensor.Value.Min)
		hi, okHi := looser(a.hi, b.hi, tensor.Value.Max)
		out := bounded{lo: lo, hi: hi, openLo: a.openLo && b.openLo, openHi: a.openHi && b.openHi}
		if a.name == b.name {
			out.name = a.name
		}
		return out, okLo && okHi
	case integers:
		b, ok := b.(integers)
		if !ok {
			return nil, false
		}
		lo, okLo := looser(a.lo, b.lo, tensor.Value.Min)
		hi, okHi := looser(a.hi, b.hi, tensor.Value.Max)
		out := integers{lo: lo, hi: hi}
		if a.name == b.name {
			out.name = a.name
		}
		return out, okLo && okHi
	case independent:
		b, ok := b.(independent)
		if !ok || a.n != b.n {
			return nil, false
		}
		a.base, ok = enclosing(a.base, b.base)
		return a, ok
	}
	return a, a.String() == b.String() && a.Discrete() == b.Discrete()
}

// looser combines two bounds on the same side with outer. It reports false if only one is present, or if they are
// different known scalars.
func looser(a, b tensor.Value, outer func(x tensor.Value, y any) tensor.Value) (tensor.Value, bool) {
	if !a.IsValid() || !b.IsValid() {
		return a, a.IsValid() == b.IsValid()
	}
	x, okX := staticBound(a)
	y, okY := staticBound(b)
	switch {
	case okX && okY:
		return a, x == y
	case a.Node() == b.Node():
		return a, true
	case a.DType() != b.DType():
		a, b = number(a), number(b)
	}
	return outer(a, b), true
}

func (d MixtureGeneralDist) Support() Constraint               { return d.support }
func (d MixtureGeneralDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d MixtureGeneralDist) LogProb(x tensor.Value) tensor.Value {
	return d.sum(func(c Distribution) tensor.Value { return c.LogProb(x) })
}

// sum returns log Σ_i weight_i·exp(of(component_i)).
func (d MixtureGeneralDist) sum(of func(c Distribution) tensor.Value) tensor.Value {
	logs := d.Mixing.LogProbs()
	parts := make([]any, len(d.Components))
	for i, c := range d.Components {
		parts[i] = d.full(of(c).Add(logs.Take(i, -1)))
	}
	return tensor.Stack(-1, parts...).LogSumExp(-1)
}

func (d MixtureGeneralDist) hasCDF() bool {
	return !slices.ContainsFunc(d.Components, func(c Distribution) bool { return !hasCDF(c) })
}
func (d MixtureGeneralDist) CDF(x tensor.Value) tensor.Value  { return d.LogCDF(x).Exp() }
func (d MixtureGeneralDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d MixtureGeneralDist) LogCDF(x tensor.Value) tensor.Value {
	return d.sum(func(c Distribution) tensor.Value { return cdfOf("MixtureGeneral", c).LogCDF(x) })
}
func (d MixtureGeneralDist) LogSF(x tensor.Value) tensor.Value {
	return d.sum(func(c Distribution) tensor.Value { return cdfOf("MixtureGeneral", c).LogSF(x) })
}
func (d MixtureGeneralDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}

// Mean fails if a component's moments are not known; Variance does likewise.
func (d MixtureGeneralDist) Mean() tensor.Value {
	mean, _ := d.moments()
	return mean
}

// Variance is the mean of the variances plus the variance of the means.
func (d MixtureGeneralDist) Variance() tensor.Value {
	_, variance := d.moments()
	return variance
}

func (d MixtureGeneralDist) moments() (mean, variance tensor.Value) {
	means, variances := make([]any, len(d.Components)), make([]any, len(d.Components))
	for i, c := range d.Components {
		mean, variance, ok := MomentsOf(c)
		if !ok {
			tensor.Fail("MixtureGeneral", "the moments of %s are not known", familyName(c))
		}
		means[i], variances[i] = d.filled(mean), d.filled(variance)
	}
	weights := d.Mixing.Probs()
	weights = weights.Reshape(slices.Concat(weights.Shape()[:weights.Rank()-1], ones(len(d.event)), []int{len(means)})...)
	all := tensor.Stack(-1, means...)
	mean = all.Mul(weights).Sum(-1)
	spread := all.Sub(mean.ExpandDims(-1)).Square().Add(tensor.Stack(-1, variances...))
	return mean, spread.Mul(weights).Sum(-1)
}

// Sample draws every component and keeps one.
func (d MixtureGeneralDist) Sample(k rng.Key, sample ...int) tensor.Value {
	label := Expand(d.Mixing, d.batch...).Sample(k.Fold(0), sample...)
	label = label.Reshape(slices.Concat(label.Shape(), ones(len(d.event)))...)
	x := Expand(d.Components[0], d.batch...).Sample(k.Fold(1), sample...)
	for i, c := range d.Components[1:] {
		x = tensor.Select(label.Eq(i+1), Expand(c, d.batch...).Sample(k.Fold(2+i), sample...), x)
	}
	return x
}
