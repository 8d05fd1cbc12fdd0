// Package localtest has what tests of runs share.
package localtest

import (
	"context"
	"path/filepath"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SchoolsColumns are the data of EightSchools.
type SchoolsColumns struct {
	Y     tensor.Value `drey:"y,optional"`
	Sigma tensor.Value `drey:"sigma"`
}

// EightSchools is the model in its centred form.
func EightSchools(c *model.Context, d SchoolsColumns) {
	mu := c.Sample("mu", dist.Normal(0, 5))
	tau := c.Sample("tau", dist.HalfCauchy(5))
	school := c.Plate("school", d.Sigma.Dim(0))
	theta := school.Sample("theta", dist.Normal(mu, tau))
	school.Observe("obs", dist.Normal(theta, d.Sigma), d.Y)
}

// NonCentred is EightSchools as it is sampled well.
func NonCentred() func(*model.Context, SchoolsColumns) {
	return model.With(EightSchools, model.Reparam(map[string]model.Reparameterization{"theta": model.LocScaleReparam{}}))
}

// SchoolsData are the effects of coaching in eight schools.
func SchoolsData() model.Data {
	return model.Data{"y": []float64{28, 8, -3, 7, -1, 1, 18, 12}, "sigma": []int{15, 10, 16, 11, 9, 11, 10, 18}}
}

// Schools is NonCentred with its data.
func Schools(t testing.TB) modeldata.Model {
	t.Helper()
	m, err := model.New("eight-schools", tensor.F64, NonCentred(), SchoolsData())
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m}
}

// Config is the default one on wasm: engines.Auto measures before each run, and may choose by what else the machine does.
func Config(seed uint64) plan.Config {
	c := plan.DefaultConfig()
	c.Seed, c.Engine = &seed, engines.Wasm
	return c
}

// Short is a short run of NUTS. It is near the length from which the plan tries a transport map, so it names its kernel.
func Short(seed uint64) plan.Config {
	cfg := Config(seed)
	cfg.Kernel, cfg.Warmup, cfg.Draws, cfg.SaveWarmup = "nuts", 150, 120, true
	return cfg
}

// Run makes a run in a new directory and returns the directory.
func Run(t testing.TB, cfg plan.Config) string {
	t.Helper()
	cfg.Dir = filepath.Join(t.TempDir(), "run")
	r, err := local.Run(context.Background(), cfg, Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Draws.Close(); err != nil {
		t.Fatal(err)
	}
	return cfg.Dir
}

// Bind makes a model of a function and data.
func Bind[D any](t testing.TB, fn func(*model.Context, D), data model.Data) *model.Model {
	t.Helper()
	m, err := model.New("eight-schools", tensor.F64, fn, data)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// Elements returns all draws of an element of a site, chains one after another.
func Elements(t testing.TB, d results.Draws, site string, element int) []float64 {
	t.Helper()
	a, err := d.Site(site, store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	x, err := a.Element(element)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Concat(x...)
}

// MeanAndSD returns the mean and the standard deviation of numbers.
func MeanAndSD(x []float64) (mean, sd float64) { return numeric.Mean(x), numeric.SD(x) }
