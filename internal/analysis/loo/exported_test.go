package loo_test

import (
	"context"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// TestExported checks that an exported NumPyro model has the log likelihood of its observations, hits in 45 at-bats.
func TestExported(t *testing.T) {
	f, err := dreyfile.Read("../../../integration/stored/testdata/baseball.drey")
	if err != nil {
		t.Fatal(err)
	}
	cfg, seed := plan.DefaultConfig(), uint64(1)
	cfg.Seed, cfg.Engine, cfg.Chains, cfg.Warmup, cfg.Draws = &seed, engines.Wasm, 2, 100, 30
	m := modeldata.Model{Model: f.Model, File: modeldata.ProgramFile(f.Content, "")}
	r, err := local.Run(context.Background(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := loo.FromModel(m, r.Draws.Run())
	if err != nil {
		t.Fatal(err)
	}
	d, err := s.Draws(context.Background(), r.Draws, "")
	if err != nil {
		t.Fatal(err)
	}
	phi, err := r.Draws.Site("phi", store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	got, err := d.Site("hits", store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	gamma := func(x float64) float64 {
		y, _ := math.Lgamma(x)
		return y
	}
	hits := []float64{18, 17, 16, 15, 14, 14, 13, 12, 11, 11, 10, 10, 10, 10, 10, 9, 8, 7}
	for i, k := range hits {
		p := phi.At(1, 29, i)
		want := gamma(46) - gamma(k+1) - gamma(46-k) + k*math.Log(p) + (45-k)*math.Log1p(-p)
		if x := got.At(1, 29, i); math.Abs(x-want) > 1e-10 {
			t.Errorf("hits[%d]: %v, want %v", i, x, want)
		}
	}
	e, err := s.Estimate(context.Background(), r.Draws, "")
	if err != nil {
		t.Fatal(err)
	}
	if len(e.Elements) != len(hits) || e.Observed[0] != 18 {
		t.Errorf("%d observations, the first %v", len(e.Elements), e.Observed[0])
	}
}
