package loo

import (
	"testing"

	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestMeasureOfManifest checks what is inferred from the sites of program files and of earlier runs.
func TestMeasureOfManifest(t *testing.T) {
	check := func(name, support, dtype string, want bundle.Measure) {
		if got := density.MeasureOf(&model.SiteInfo{Kind: model.Observed, Distribution: name, Constraint: support, DType: dtype}); got != want {
			t.Errorf("%s, %q, %s: %q, want %q", name, support, dtype, got, want)
		}
	}
	for _, d := range []dist.Distribution{
		dist.Bernoulli(0.5), dist.Poisson(1.0), dist.Binomial(3, 0.5), dist.Skellam(1.0, 1.0), dist.Multinomial(2, []float64{0.5, 0.5}),
		dist.Normal(0, 1), dist.Beta(1, 1), dist.Gamma(1, 1), dist.Dirichlet([]float64{1, 1}),
	} {
		check("Any", d.Support().String(), "f64", map[bool]bundle.Measure{true: bundle.Probability, false: bundle.Density}[d.Support().Discrete()])
	}
	check("Poisson", "", "i64", bundle.Probability) // as PyMC exports them
	check("Normal", "", "f64", bundle.Density)
	check("Mixture", "", "f64", "")
	check("Normal", "real", "i32", bundle.Density)
}
