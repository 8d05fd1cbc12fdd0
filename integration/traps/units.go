package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file has the route and the reported targets whose parameters lie far outside the range of Stan's starts, as those in
// the units of real data do.

// A standard normal parameter gets this mean and standard deviation, as a wavelength in nanometres might have.
const unitsLocation, unitsScale = 550, 30

// inUnits binds a problem whose unconstrained parameters are all shifted and rescaled. The draws of the original
// ones are stored too, so the truths still hold.
func inUnits(p problem) (modeldata.Model, error) {
	if p.needsOrigin {
		return modeldata.Model{}, fmt.Errorf("%w: its density would be 0 at every start", errCannotRun)
	}
	m, err := p.bind(model.F64)
	if err != nil {
		return m, err
	}
	b, err := model.Compile(m.Model, model.Options{})
	if err != nil {
		return m, err
	}
	moved := map[string]model.Reparameterization{}
	for _, site := range b.Manifest.Sites {
		if site.IsLatent() && site.IsReal() {
			moved[site.Name] = model.ExplicitReparam{Transform: dist.AffineTransform(unitsLocation, unitsScale)}
		}
	}
	if len(moved) == 0 {
		return m, fmt.Errorf("%w: all its parameters are constrained", errCannotRun)
	}
	m.Model = m.Model.With(model.Reparam(moved))
	return m, nil
}

func hasOtherUnits(run *store.Run) bool {
	return slices.ContainsFunc(run.Schema.Sites, func(s store.Site) bool { return strings.HasSuffix(s.Name, "_base") })
}

// threeClusters fits two normal distributions to three clusters near 60. Merging the upper two has e¹⁵ times the mass of
// merging the lower two, or more.
func threeClusters(r *rand.Rand) problem {
	y := slices.Concat(plus(normals(r, 60, 2), 39, ones(60)), plus(normals(r, 50, 3), 62, ones(50)), plus(normals(r, 40, 3.5), 85, ones(40)))
	return stanProblem(`parameters { ordered[2] mu; vector<lower=0>[2] s; real<lower=0, upper=1> p; }
		model {
			mu ~ normal(60, 30); s ~ lognormal(1.5, 1); p ~ beta(2, 2);
			for (v in y) target += log_mix(p, normal_lpdf(v | mu[1], s[1]), normal_lpdf(v | mu[2], s[2]));
		}`, model.Data{"y": y}, surelyNear("mu", 39, 3))
}

// spectralPeak fits one peak to a spectrum with two. The stronger is the farther from 0.
func spectralPeak(r *rand.Rand) problem {
	x := generate(151, func(i int) float64 { return float64(400 + 2*i) })
	peak := func(at, width float64) []float64 {
		return generate(len(x), func(i int) float64 { return math.Exp(-(x[i] - at) * (x[i] - at) / (2 * width * width)) })
	}
	y := plus(plus(plus(normals(r, len(x), 0.4), 1, ones(len(x))), 2.3, peak(481, 4.5)), 3.8, peak(677, 3.7))
	return stanProblem(`parameters { real peak; real<lower=0> width; real<lower=0> height; real base; real<lower=0> sigma; }
		model {
			peak ~ normal(550, 80); width ~ lognormal(1.6, 0.4); height ~ lognormal(1, 1); base ~ normal(0, 5); sigma ~ lognormal(0, 1);
			y ~ normal(base + height * exp(-0.5 * square((x - peak) / width)), sigma);
		}`, model.Data{"x": x, "y": y}, surelyNear("peak", 677, 10))
}
