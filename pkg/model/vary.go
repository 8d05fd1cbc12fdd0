package model

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// VaryOption adds a random effect to Vary, or configures its effects.
type VaryOption func(*varying)

// varying holds the options of a call of Vary.
type varying struct {
	name          string
	names         []string       // of the random effects of each group
	times         []tensor.Value // the covariate of each effect
	starts        []int          // the first effect of each linear predictor after the first
	others        []Groups
	shares        []tensor.Value // membership weights of others
	related       *Covariance    // between the groups; nil if they are independent
	concentration float64
	independent   bool
	centred       bool
	standardised  bool
}

// Level adds a random intercept.
func Level() VaryOption { return Slope("Intercept", 1.0) }

// Slope adds a random slope for the covariate x, which has one value per row.
func Slope(name string, x any) VaryOption {
	return func(v *varying) { v.names, v.times = append(v.names, name), append(v.times, tensor.Lift(x)) }
}

// Uncorrelated makes the random intercept and slopes independent, like (1 + x || g) in lme4.
func Uncorrelated() VaryOption { return func(v *varying) { v.independent = true } }

// LKJ sets the concentration of the LKJ prior on the correlations. The default is 1, which is uniform over correlation
// matrices.
func LKJ(concentration float64) VaryOption {
	return func(v *varying) { v.concentration = concentration }
}

// Centred forces the centred parametrisation of the random effects, however few rows the groups have.
func Centred() VaryOption { return func(v *varying) { v.centred = true } }

// Standardised forces the non-centred parametrisation, however many rows the groups have: the random effects are
// sampled as multiples of their standard deviations.
func Standardised() VaryOption { return func(v *varying) { v.standardised = true } }

// Called sets the name used in the site names instead of the column's.
func Called(name string) VaryOption { return func(v *varying) { v.name = name } }

// AlsoIn declares multiple membership: each row also belongs to the group in other, with weight share, and its first
// group has the remaining weight. The columns must share their levels.
func AlsoIn(other Groups, share any) VaryOption {
	return func(v *varying) { v.others, v.shares = append(v.others, other), append(v.shares, tensor.Lift(share)) }
}

// Related correlates the groups by a known matrix A, like gr(species, cov = A) in brms: each random effect has the
// covariance sd²·A over the groups, which are matched to the matrix by name. The effects are non-centred. Predictions
// draw those of new groups, which must be in the matrix too, conditional on the fitted ones.
func Related(a *Covariance) VaryOption { return func(v *varying) { v.related = a } }

// NextPredictor separates the effects of one linear predictor from those of the next, in VaryJointly.
func NextPredictor() VaryOption {
	return func(v *varying) { v.starts = append(v.starts, len(v.names)) }
}

// Vary declares random effects (group-level effects) and returns their contribution to the linear predictor of each
// row. The term (1 + price | shop) of lme4 and brms is
//
//	c.Vary(d.Shop, dist.HalfNormal(1), model.Level(), model.Slope("price", d.Price))
//
// The random effects are normal with mean 0. sd is the prior of their standard deviations, either shared or one per
// effect. The sites are sd_shop, cor_shop for the correlations, and r_shop for the effects, labelled by group and
// effect. By default the effects are partially non-centred: non-centred where the data are weak and centred where they
// are strong. Predictions sample the effects of new groups from the population distribution.
func (c *Context) Vary(by Groups, sd dist.Distribution, options ...VaryOption) tensor.Value {
	all := c.vary(by, sd, options)
	if len(all) > 1 {
		tensor.Fail("Vary", "effects of %q are in several linear predictors: use VaryJointly", by.plate)
	}
	return all[0]
}

// VaryJointly is Vary for random effects that are correlated across linear predictors, like (1 | p | shop) in brms.
// NextPredictor separates their effects, which need distinct names. The result has shape [predictors, rows].
func (c *Context) VaryJointly(by Groups, sd dist.Distribution, options ...VaryOption) tensor.Value {
	return tensor.Stack(0, anys(c.vary(by, sd, options))...)
}

// vary declares random effects and returns their contribution to each linear predictor.
func (c *Context) vary(by Groups, sd dist.Distribution, options []VaryOption) (sums []tensor.Value) {
	v := varying{concentration: 1}
	for _, o := range options {
		o(&v)
	}
	v.name = cmp.Or(v.name, by.plate)
	switch {
	case by.plate == "":
		tensor.Fail("Vary", "the groups are not a data column")
	case len(c.plates) > 0:
		tensor.Fail("Vary", "effects of %q have a plate of their own, and are in plate %q: declare them outside", by.plate, c.plates[0].Name)
	case len(v.names) == 0:
		tensor.Fail("Vary", "no effect varies by %q: add model.Level(), or model.Slope(name, x)", by.plate)
	case len(slices.Compact(slices.Concat([]int{0}, v.starts, []int{len(v.names)}))) < len(v.starts)+2:
		tensor.Fail("Vary", "a linear predictor has no effect that varies by %q: remove its NextPredictor", by.plate)
	case v.centred && v.standardised:
		tensor.Fail("Vary", "effects of %q are Centred or Standardised, not both", by.plate)
	case v.centred && v.related != nil:
		tensor.Fail("Vary", "effects of %q are Related, which are always non-centred: remove Centred", by.plate)
	case slices.ContainsFunc(v.others, func(g Groups) bool { return g.plate != by.plate }):
		tensor.Fail("Vary", "the columns of AlsoIn have different groups from %q: give all their tags the same groups=", by.plate)
	}
	r := v.effects(c, by, sd)
	own := r.At(by.Value)
	for i, other := range v.others {
		own = own.Add(r.At(other.Value).Sub(r.At(by.Value)).Mul(v.byRow(v.shares[i])))
	}
	if len(v.names) == 1 {
		return []tensor.Value{own.Mul(v.times[0])}
	}
	for i, x := range v.times {
		if term := own.Take(i, -1).Mul(x); v.predictor(i) == len(sums) {
			sums = append(sums, term)
		} else {
			sums[len(sums)-1] = sums[len(sums)-1].Add(term)
		}
	}
	return sums
}

// predictor returns the index of the linear predictor that an effect belongs to.
func (v *varying) predictor(effect int) int {
	n, _ := slices.BinarySearch(v.starts, effect+1)
	return n
}

// byRow reshapes a per-row value so that it broadcasts with the row's effects.
func (v *varying) byRow(x tensor.Value) tensor.Value {
	if len(v.names) == 1 || x.Rank() == 0 {
		return x
	}
	return x.ExpandDims(-1)
}

// effects declares the sites and returns the random effects: [groups] for one effect, otherwise [groups, effects].
func (v *varying) effects(c *Context, by Groups, prior dist.Distribution) tensor.Value {
	k, each := len(v.names), c
	var dims []SiteOption
	if k > 1 {
		each, dims = c.Plate(v.name+"_effect", k, Coords(v.names...)), []SiteOption{Dims(v.name + "_effect")}
	}
	unit := unitOf(prior)
	var sd tensor.Value
	if unit.IsValid() {
		sd = each.SampleAs(multiple{dist.HalfNormal(1.0), unit}, "sd_"+v.name, prior)
	} else {
		sd = each.Sample("sd_"+v.name, prior)
	}
	around := func(sd tensor.Value) dist.Distribution { return dist.ToEvent(dist.Normal(0.0, sd), sd.Rank()) }
	factor := tensor.Eye(k)
	if k > 1 && !v.independent {
		factor = c.Correlation("cor_"+v.name, v.concentration, v.names...)
		around = func(sd tensor.Value) dist.Distribution {
			return dist.MultivariateNormalTril(make([]float64, k), sd.ExpandDims(-1).Mul(factor))
		}
	} else if k == 1 {
		around = func(sd tensor.Value) dist.Distribution { return dist.Normal(0.0, sd) }
	}
	groups, name := c.Plate(by.plate, by.Len()), "r_"+v.name
	switch {
	case v.related != nil:
		return groups.Deterministic(name, v.relatedEffects(groups, by, sd, factor, dims), dims...)
	case !v.centred && !v.standardised && k == 1:
		return groups.Sample(name, around(sd), movedBy(v.steps(by, prior, sd)))
	case !v.centred && !v.standardised:
		return groups.Sample(name, around(sd), append(dims, movedBy(v.steps(by, prior, sd.ExpandDims(-1).Mul(factor))))...)
	case !v.centred && (k == 1 || v.independent):
		return groups.SampleAs(multiple{around(tensor.In(sd, tensor.Full(1.0, sd.Shape()...))), sd}, name, around(sd), dims...)
	case !v.centred:
		return groups.SampleAs(LocScaleReparam{}, name, around(sd), dims...)
	case unit.IsValid():
		return groups.SampleAs(multiple{around(sd.Div(unit)), unit}, name, around(sd), dims...)
	}
	return groups.Sample(name, around(sd), dims...)
}

// relatedEffects returns L·Z·(diag(sd)·factor)ᵀ, where L is the Cholesky factor of the groups' covariance and Z is a
// standard normal site. New groups come last and L is lower triangular, so they leave the fitted effects unchanged.
func (v *varying) relatedEffects(groups *Context, by Groups, sd, factor tensor.Value, dims []SiteOption) tensor.Value {
	l, err := v.related.factorOf(by.names)
	if err != nil {
		tensor.Fail("Vary", "effects of %q: %v", by.plate, err)
	}
	standard := dist.ToEvent(dist.Normal(0.0, tensor.In(sd, tensor.Full(1.0, sd.Shape()...))), sd.Rank())
	z := groups.visit(&Site{Name: "r_" + v.name + "_base", Kind: Auxiliary, Dist: standard}, dims)
	related := tensor.In(z, l).Reshape(by.Len(), by.Len()).MatMul(z)
	if len(v.names) == 1 || v.independent {
		return related.Mul(sd)
	}
	return related.MatMul(sd.ExpandDims(-1).Mul(factor).Transpose())
}

// unitOf returns the prior scale of the standard deviations if it is far below 1, where chains are initialised, and an
// absent Value otherwise. Without rescaling, the initial slope of a column in the millions would overflow exp.
func unitOf(prior dist.Distribution) tensor.Value {
	if h, ok := prior.(dist.HalfNormalDist); ok {
		if scales, ok := tensor.Static(h.Scale); ok && slices.Min(scales) < 0.2 {
			return h.Scale
		}
	}
	return tensor.Value{}
}

// multiple reparametrises a site as factor times an auxiliary site with distribution base.
type multiple struct {
	base   dist.Distribution
	factor tensor.Value
}

func (m multiple) Reparam(s *Site) tensor.Value {
	return s.Auxiliary(s.Name+"_base", m.base, func(x tensor.Value) tensor.Value { return x.Div(m.factor) }).Mul(m.factor)
}

// SampleAs is like Sample, but applies the reparametrisation r to the site, as Reparam does.
func (c *Context) SampleAs(r Reparameterization, name string, d dist.Distribution, opts ...SiteOption) (x tensor.Value) {
	Reparam(map[string]Reparameterization{name: r})(func(c *Context) { x = c.Sample(name, d, opts...) })(c)
	return x
}
