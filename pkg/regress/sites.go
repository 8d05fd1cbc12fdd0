package regress

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Intercept declares the intercept of a regression whose other terms sum to centre when all predictors are at their
// means. As in brms and Bambi, the prior applies to intercept + centre. That sum is what is sampled, because it is
// nearly uncorrelated with the slopes. The prior must be a location-scale distribution or, for thresholds, dist.Sorted
// of one.
func Intercept(c *model.Context, name string, prior dist.Distribution, centre any, opts ...model.SiteOption) tensor.Value {
	base, whole := prior, func(d dist.Distribution) dist.Distribution { return d }
	if s, ok := prior.(dist.SortedDist); ok {
		base, whole = s.Base, func(d dist.Distribution) dist.Distribution { return dist.Sorted(d, s.Event()[0]) }
	}
	family, ok := dist.LocScaleOf(base)
	if !ok {
		tensor.Fail("regress.Intercept",
			"site %q: the prior is not a location-scale distribution: declare it with Sample", name)
	}
	loc, scale := family.LocScale()
	shift := loc.Sub(centre)
	return c.SampleAs(affineReparam{whole(family.WithLocScale(0.0, scale)), shift, 1}, name,
		whole(family.WithLocScale(shift, scale)), opts...)
}

// affineReparam samples a site x as (x - by) / unit.
type affineReparam struct {
	base dist.Distribution
	by   tensor.Value
	unit float64
}

func (r affineReparam) Reparam(s *model.Site) tensor.Value {
	return s.Auxiliary(s.Name+"_base", r.base, func(x tensor.Value) tensor.Value { return x.Sub(r.by).Div(r.unit) }).Mul(r.unit).Add(r.by)
}

// SampleRescaled is Sample for a parameter whose magnitude is far from 1, the scale of the initial values. It is
// sampled in multiples of unit.
func SampleRescaled(c *model.Context, name string, prior dist.Distribution, unit float64) tensor.Value {
	return c.SampleAs(model.ExplicitReparam{Transform: dist.AffineTransform(0.0, 1/unit)}, name, prior)
}

// SmoothWeights returns the coefficients of a penalised spline, which are normal with mean 0 and the standard deviations
// scales. The site holds them divided by scales. information is roughly the precision of each coefficient's likelihood;
// it affects only the efficiency of sampling.
//
// As with model.Context.Vary, the sampler moves each coefficient in units of its conditional standard deviation,
// 1/√(1/scales² + information). That is the non-centred parameterisation where the prior determines a coefficient, and
// the centred one where the data do, so neither small nor large scales form a funnel.
func SmoothWeights(c *model.Context, name string, scales tensor.Value, information any) tensor.Value {
	unit := scales.Square().Mul(information).Add(1.0).Rsqrt()
	return c.Sample(name, rescaledNormal{dist.Normal(0, 1), rescaledReals{dist.Real, unit}}).Mul(scales)
}

// rescaledNormal is a normal distribution whose support has its own unconstrained coordinates.
type rescaledNormal struct {
	dist.Distribution
	support rescaledReals
}

func (d rescaledNormal) Support() dist.Constraint { return d.support }
func (rescaledNormal) Name() string               { return "Normal" }

// rescaledReals is the real line in multiples of unit, as with Stan's multiplier.
type rescaledReals struct {
	dist.Constraint
	unit tensor.Value
}

func (r rescaledReals) Bijector() dist.Bijector { return dist.AffineTransform(0.0, r.unit) }

// Monotonic returns the covariate of a monotonic effect (Bürkner & Charpentier 2020), brms's mo(). It rises from 0 at
// the first level of x to the number of levels minus 1 at the last. The site is the simplex of step sizes, each
// labelled with the level that it leads to.
func Monotonic(c *model.Context, name string, x model.Groups) tensor.Value {
	n := x.Len() - 1
	if n < 2 {
		tensor.Fail("regress.Monotonic", "site %q: %d levels, want at least 3", name, x.Len())
	}
	c.Plate(name+"_to", n, model.Coords(x.Names()[1:]...))
	steps := c.Sample(name, dist.Dirichlet(tensor.Full(1.0, n)), model.Dims(name+"_to"))
	return Treatment(steps.Cumsum(0).Mul(float64(n)), 0, 0).At(x)
}

// MeasurementError returns the latent true values of x, which was measured with normal errors of known standard
// deviation: brms's me(). The true values are normal with the given mean and sd. The site holds them conditional on x,
// which avoids a funnel, and a factor adds the marginal density of x.
func MeasurementError(c *model.Context, name string, x tensor.Value, errors any, mean, sd tensor.Value) tensor.Value {
	noise := tensor.Lift(errors).Square()
	all := sd.Square().Add(noise)
	signal := sd.Square().Div(all)
	c.Factor(name+"_measured", dist.Normal(mean, all.Sqrt()).LogProb(x).Sum())
	given := dist.Normal(mean.Add(signal.Mul(x.Sub(mean))), signal.Mul(noise).Sqrt())
	return c.Plate(name+"_row", x.Dim(0)).SampleAs(model.LocScaleReparam{}, name, given)
}
