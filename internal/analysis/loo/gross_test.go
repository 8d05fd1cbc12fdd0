package loo_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// sample has normal observations with the given priors for their mean and standard deviation.
func sample(mu, sigma func() dist.Distribution) func(*model.Context, outcomes) {
	return func(c *model.Context, d outcomes) {
		c.Observe("y", dist.Normal(c.Sample("mu", mu()), c.Sample("sigma", sigma())), d.Y)
	}
}

func standardNormal() dist.Distribution { return dist.Normal(0, 1) }
func wideNormal() dist.Distribution     { return dist.Normal(0, 100) }
func halfCauchy() dist.Distribution     { return dist.HalfCauchy(5) }

func uniform(lower, upper float64) func() dist.Distribution {
	return func() dist.Distribution { return dist.Uniform(lower, upper) }
}

// TestGrossConflicts has conflicts that power-scaling misses, or blames on another prior. The data are symmetric, so the
// likelihood is highest at their mean.
func TestGrossConflicts(t *testing.T) {
	temperatures := normalScores(12, 37, 0.3)
	for name, c := range map[string]struct {
		fn           func(*model.Context, outcomes)
		y            []float64
		site, method string
		value        float64
	}{
		"a body temperature": {sample(standardNormal, halfCauchy), temperatures, "mu", store.ConflictAtOptimum, 37},
		"three observations": {sample(standardNormal, halfCauchy), normalScores(3, -37, 0.3), "mu", store.ConflictAtOptimum, -37},
		"sufficient statistics": {
			sample(standardNormal, halfCauchy), normalScores(20000, 1e5, 100), "mu", store.ConflictAtOptimum, 1e5},
		"the scale's prior is not at fault": {
			sample(standardNormal, func() dist.Distribution { return dist.Exponential(1) }), temperatures, "mu", store.ConflictAtOptimum, 37},
		"absorbed by random effects": {func(c *model.Context, d outcomes) {
			mu, tau, g := c.Sample("mu", standardNormal()), c.Sample("tau", halfCauchy()), c.Plate("group", d.Y.Dim(0))
			g.Observe("y", dist.Normal(g.Sample("theta", dist.Normal(mu, tau)), 0.2), d.Y)
		}, temperatures, "mu", store.ConflictAtOptimum, 37},
		"marginalised classes": {func(c *model.Context, d outcomes) {
			mu, sigma, g := c.Sample("mu", standardNormal()), c.Sample("sigma", halfCauchy()), c.Plate("row", d.Y.Dim(0))
			outlier := g.Sample("outlier", dist.Bernoulli(0.05)).Float()
			g.Observe("y", dist.Normal(mu, outlier.Add(1).Mul(sigma)), d.Y)
		}, temperatures, "mu", store.ConflictAtOptimum, 37},
		"an upper bound":               {sample(wideNormal, uniform(0, 10)), normalScores(12, 0, 50), "sigma", store.ConflictAtBound, 10},
		"a lower bound":                {sample(uniform(37.1, 45), halfCauchy), temperatures, "mu", store.ConflictAtBound, 37.1},
		"a standard deviation below 1": {sample(wideNormal, uniform(0, 1)), normalScores(12, 0, 5), "sigma", store.ConflictAtBound, 1},
		"a standard deviation above 1": {sample(wideNormal, uniform(1, 10)), normalScores(12, 0, 0.3), "sigma", store.ConflictAtBound, 1},
		"non-centred effects below 1": {func(c *model.Context, d outcomes) {
			tau, g := c.Sample("tau", dist.Uniform(0, 1)), c.Plate("group", d.Y.Dim(0))
			g.Observe("y", dist.Normal(g.Sample("z", standardNormal()).Mul(tau), 1), d.Y)
		}, normalScores(20, 0, 4), "tau", store.ConflictAtBound, 1},
	} {
		got := priorCheck(t, checkConfig(), modelOf(t, c.fn, c.y))
		if !got.Checked || len(got.Conflicts) != 1 {
			t.Errorf("%s: %+v, want one conflict", name, got)
		} else if x := got.Conflicts[0]; x.Site != c.site || x.Method != c.method || math.Abs(float64(x.Value)/c.value-1) > 1e-4 {
			t.Errorf("%s: %+v, want %s at the %s %v", name, x, c.site, c.method, c.value)
		}
	}
}

// TestNoGrossConflict has healthy models whose likelihood has no optimum, or whose draws lie at a bound.
func TestNoGrossConflict(t *testing.T) {
	for name, c := range map[string]struct {
		fn        func(*model.Context, outcomes)
		y         []float64
		unchecked map[string]string
	}{
		"separation": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Bernoulli(c.Sample("a", dist.Normal(0, 2.5)).Sigmoid()), d.Y)
		}, make([]float64, 3), nil},
		"only a product is identified": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Normal(c.Sample("a", dist.Normal(0, 2)).Mul(c.Sample("b", dist.Normal(1, 0.2))), 1), d.Y)
		}, normalScores(4, 2, 1), nil},
		"an unbounded likelihood": {sample(standardNormal, func() dist.Distribution { return dist.LogNormal(0, 1) }),
			[]float64{1.5}, map[string]string{"mu": loo.ReasonNoOptimum, "sigma": loo.ReasonNoOptimum}},
		// The joint density rises as the scale grows and z shrinks, but the marginal likelihood is highest within the prior.
		"effects with an unconstrained scale": {func(c *model.Context, d outcomes) {
			tau, g := c.Sample("log_tau", dist.Normal(0, 0.05)).Exp(), c.Plate("group", d.Y.Dim(0))
			g.Observe("y", dist.Normal(g.Sample("z", standardNormal()).Mul(tau), 0.75), d.Y)
		}, normalScores(150, 0, 1.25), map[string]string{"log_tau": loo.ReasonNoOptimum, "z": loo.ReasonNotTopLevel}},
		"a uniform prior that is wide enough": {sample(wideNormal, uniform(0, 10)), normalScores(30, 0, 1), nil},
		"a uniform prior that the data say little about": {sample(uniform(-2, 2), halfCauchy), normalScores(12, 0, 40),
			map[string]string{"mu": loo.ReasonReachesBound}},
		"a scale near 0": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Normal(0, c.Sample("tau", dist.Uniform(1e-6, 100)).Add(1)), d.Y)
		}, normalScores(20, 0, 0.5), map[string]string{"tau": loo.ReasonNaturalLimit}},
		"a probability near 1": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Bernoulli(c.Sample("p", dist.Uniform(0, 1))), d.Y)
		}, slices.Repeat([]float64{1}, 50), map[string]string{"p": loo.ReasonNaturalLimit}},
		"a probability of marginalised classes": {func(c *model.Context, d outcomes) {
			p, g := c.Sample("p", dist.Uniform(0, 1)), c.Plate("row", d.Y.Dim(0))
			g.Observe("y", dist.Normal(g.Sample("class", dist.Bernoulli(p)).Float().Mul(5), 1), d.Y)
		}, normalScores(30, 5, 1), map[string]string{"p": loo.ReasonNaturalLimit}},
		"a probability that thins a rate": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Poisson(c.Sample("p", dist.Uniform(0, 1)).Mul(3)), d.Y)
		}, slices.Repeat([]float64{3, 5}, 20), map[string]string{"p": loo.ReasonNaturalLimit}},
		"a probability that divides a rate": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Poisson(tensor.Div(5.0, c.Sample("p", dist.Uniform(0, 1)))), d.Y)
		}, slices.Repeat([]float64{3, 5}, 20), map[string]string{"p": loo.ReasonNaturalLimit}},
		"a correlation near 1": {func(c *model.Context, d outcomes) {
			rho, g := c.Sample("rho", dist.Uniform(0, 1)), c.Plate("pair", d.Y.Dim(0))
			rest := tensor.Sub(1.0, rho.Square()).Sqrt()
			second := g.Sample("z", standardNormal()).Mul(rest).Add(d.Y.Mul(rho))
			g.Observe("y", dist.Normal(second, 0.5), d.Y)
		}, normalScores(40, 0, 1), map[string]string{"rho": loo.ReasonNaturalLimit, "z": loo.ReasonNotTopLevel}},
		"a prior that is itself piled at its bound": {func(c *model.Context, d outcomes) {
			c.Observe("y", dist.Normal(c.Sample("mu", dist.Pareto(5, 10)), 10), d.Y)
		}, []float64{4, 7}, nil},
		"a bound that the data set": {func(c *model.Context, d outcomes) {
			end := c.Sample("end", dist.Uniform(7.5, 100))
			c.Factor("y", tensor.Select(d.Y.Le(end), end.Log().Neg(), math.Inf(-1)).Sum())
		}, []float64{1, 2, 3, 4, 5, 6, 7, 7.5}, map[string]string{"end": loo.ReasonReachesBound}},
	} {
		got, unchecked := priorCheck(t, checkConfig(), modelOf(t, c.fn, c.y)), map[string]string{}
		for _, u := range got.Unchecked {
			unchecked[u.Site] = u.Reason
			if slices.Contains(got.Priors, u.Site) {
				t.Errorf("%s: %s is both checked and not checked", name, u.Site)
			}
		}
		if len(got.Conflicts) > 0 || fmt.Sprint(unchecked) != fmt.Sprint(c.unchecked) || got.Checked != (len(got.Priors) > 0) ||
			!got.Checked && !strings.HasPrefix(got.Reason, "no ") {
			t.Errorf("%s: %+v, want no conflict, and not checked: %v", name, got, c.unchecked)
		}
	}
}
