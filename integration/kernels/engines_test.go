//go:build unix

package kernels

import (
	"cmp"
	"flag"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/compare"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var engine = flag.String("engine", "", "that runs all kernels, wasm or xla:cpu, which takes some minutes; without it wasm runs the last few")

// known has posteriors that can be written down: x is Normal(1/2, √½), rate is Gamma(5, 2), and on is 1 in e of 1 + e draws.
func known(c *model.Context, _ struct{}) {
	c.Observe("y", dist.Normal(c.Sample("x", dist.Normal(0, 1)), 1), 1.0)
	c.Conditional("x", dist.Normal(0.5, math.Sqrt(0.5)))
	c.Observe("count", dist.Poisson(c.Sample("rate", dist.Gamma(2, 1))), 3)
	c.Observe("z", dist.Normal(c.Sample("on", dist.Bernoulli(0.5)).Float(), 1), 1.5)
}

// knownMeans are the posterior means of known's sites.
var knownMeans = []compare.Estimate{{Name: "x", Mean: 0.5}, {Name: "rate", Mean: 2.5}, {Name: "on", Mean: math.E / (1 + math.E)}}

// manyRows returns a model for the kernels that need them, and the mean of its posterior, Gamma(2 + Σ count, 1 + Σ exposure).
func manyRows(t *testing.T) (*model.Model, []compare.Estimate) {
	const rows = 20_000
	counts, exposures := make([]int, rows), make([]float64, rows)
	shape, rate := 2.0, 1.0
	for i := range rows {
		counts[i], exposures[i] = i%4, 1+math.Sin(float64(i))/2
		shape += float64(counts[i])
		rate += exposures[i]
	}
	m := localtest.Bind(t, func(c *model.Context, d struct{ Count, Exposure tensor.Value }) {
		mean := d.Exposure.Mul(c.Sample("rate", dist.Gamma(2, 1)))
		c.Plate("row", rows).Observe("y", dist.Poisson(mean), d.Count)
	}, model.Data{"count": counts, "exposure": exposures})
	return m, []compare.Estimate{{Name: "rate", Mean: shape / rate}}
}

// TestEngine: in packs of chains each kernel has the posterior right, and a run that goes on from its files has the bits of one that never stopped.
func TestEngine(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: the kernels take seconds to compile")
	}
	const spread = "tempering spread"
	kernels := append(chain.Kernels(), "gibbs(smc: *, sa: x, discrete: on)", "gibbs(aies: *, discrete: on)", "gibbs(mixedhmc: *, discrete: on)")
	kernels = append(kernels, spread, "gibbs(mixedhmc: *, tempering: x, discrete: on)", "gibbs(nuts: *, own: x, discrete: on)")
	all := len(kernels)
	if *engine == "" {
		kernels = kernels[all-3:]
	}
	for _, kernel := range kernels {
		t.Run(kernel, func(t *testing.T) {
			const seed, draws = 40, 600
			cfg, m := localtest.Config(testseed.Shift(seed)), modeldata.Model{Model: localtest.Bind(t, known, nil)}
			cfg.Engine, cfg.Batch, cfg.Warmup, cfg.Population, cfg.TrajectoryLength, cfg.TrajectoryJitter = cmp.Or(*engine, "wasm"), cfg.Chains, 200, 200, 2, 0.5
			means := knownMeans
			if kernel == string(chain.Surrogate) || kernel == string(chain.HMCECS) {
				m.Model, means = manyRows(t)
				cfg.Reduce = false // which would leave no rows
			}
			cfg.SpreadReplicas = kernel == spread
			if err := cfg.SetKernel(strings.TrimSuffix(kernel, " spread")); err != nil {
				t.Fatal(err)
			}
			if cfg.Traits().Lockstep { // it has a warmup of its own
				cfg.Chains, cfg.Warmup = 16, plan.DefaultConfig().Warmup
			}
			whole, estimates := sampled(t, cfg, m, means, draws, 0)
			if parts, _ := sampled(t, cfg, m, means, draws/2, draws/2); parts != whole {
				t.Errorf("the draws of a run in two parts are %s, of one %s", parts, whole)
			}
			if r := compare.Means(estimates, seed); r.Fails(all) {
				t.Errorf("the means are not those of the posterior: %v", r)
			}
		})
	}
}

// sampled returns the digest of a run that is extended by more draws, and what it makes of the means.
func sampled(t *testing.T, cfg plan.Config, m modeldata.Model, means []compare.Estimate, draws, more int) (digest string, estimates []compare.Estimate) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), draws
	r, err := local.Run(t.Context(), cfg, m, nil)
	must(err)
	if more > 0 {
		must(r.Draws.Close())
		r, err = local.Extend(t.Context(), cfg.Dir, more, m, nil)
		must(err)
	}
	defer r.Draws.Close()
	for _, want := range means {
		if want.Name == "on" && cfg.Gibbs == "" { // it is summed out
			continue
		}
		site, err := r.Draws.Site(want.Name, store.Sampling)
		must(err)
		want.Draws, err = site.Element(0)
		must(err)
		estimates = append(estimates, want)
	}
	s, err := store.Open(cfg.Dir)
	must(err)
	defer s.Close()
	digest, err = s.Digest(store.Sampling)
	must(err)
	return digest, estimates
}
