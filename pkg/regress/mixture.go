package regress

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Mixture is dist.MixtureGeneral for observed data. Its components need not have the same support: the gamma and the
// exponential distribution, for example, differ at 0.
func Mixture(shares dist.CategoricalDist, components ...dist.Distribution) dist.Distribution {
	first := components[0].Support()
	components = slices.Clone(components)
	for i, c := range components {
		if c.Support().String() != first.String() {
			components[i] = withSupport{c, first}
		}
	}
	return mixture{dist.MixtureGeneral(shares, components...)}
}

// mixture has a mean if its components do, even if they have no variance.
type mixture struct{ dist.MixtureGeneralDist }

func (d mixture) ExpandTo(batch []int) dist.Distribution {
	return mixture{d.MixtureGeneralDist.ExpandTo(batch).(dist.MixtureGeneralDist)}
}

func (d mixture) Mean() tensor.Value {
	shares, mean := d.Mixing.Probs(), tensor.Lift(0.0)
	for i, c := range d.Components {
		if s, ok := c.(withSupport); ok {
			c = s.Distribution
		}
		mean = shares.Take(i, -1).Mul(dist.Mean(c)).Add(mean)
	}
	return mean.BroadcastTo(d.Batch()...)
}

// withSupport overrides the support of a distribution.
type withSupport struct {
	dist.Distribution
	support dist.Constraint
}

func (d withSupport) Support() dist.Constraint { return d.support }

func (d withSupport) IsMass(x tensor.Value) tensor.Value { return dist.IsMass(d.Distribution, x) }

// OrderedIntercepts is Intercept for the components of a mixture, with one centre each. The centred intercepts are
// constrained to increase, which prevents label switching. They are sampled in multiples of unit, the scale of the
// response, so that the initial components differ.
func OrderedIntercepts(c *model.Context, name string, prior dist.Distribution, unit float64, centres tensor.Value, opts ...model.SiteOption) tensor.Value {
	family, ok := dist.LocScaleOf(prior)
	if !ok {
		tensor.Fail("regress.OrderedIntercepts", "site %q: the prior is not a location-scale distribution", name)
	}
	loc, scale := family.LocScale()
	base, shift := dist.Sorted(family.WithLocScale(0.0, scale.Div(unit)), centres.Dim(0)), loc.Sub(centres)
	return c.SampleAs(affineReparam{base, shift, unit}, name, dist.Transformed(base, dist.AffineTransform(shift, unit)),
		opts...)
}
