package manyrows

import (
	"context"
	"encoding/json"
	"os"
	"testing"

	"github.com/drey-sampler/drey/bench"
	"github.com/drey-sampler/drey/integration/internal/compare"
	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/model"
)

// theirs is what testdata/numpyro_hmcecs.py has written.
type theirs struct{ Mean, Error []float64 }

// TestNumPyro: with the same subsample, blocks and proxy the means are those of NumPyro's HMCECS.
func TestNumPyro(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: sampling takes some seconds")
	}
	text, err := os.ReadFile("testdata/hmcecs.json")
	if err != nil {
		t.Fatal(err)
	}
	var reference struct {
		Rows, Columns, Subsample, Blocks int
		Taylor1, Taylor2                 theirs
	}
	if err := json.Unmarshal(text, &reference); err != nil {
		t.Fatal(err)
	}
	for proxy, want := range map[model.Proxy]theirs{model.Taylor1: reference.Taylor1, model.Taylor2: reference.Taylor2} {
		t.Run(string(proxy), func(t *testing.T) {
			t.Parallel()
			m, err := bench.Regression(model.F64, reference.Rows, reference.Columns)
			if err != nil {
				t.Fatal(err)
			}
			cfg, q := sampling.DefaultConfig(testseed.Shift(seed)), elements("beta", reference.Columns)
			cfg.Chain.Kernel, cfg.Chain.Warmup, cfg.Chain.Kernels.Blocks = chain.HMCECS, 500, reference.Blocks
			cfg.Bundle = func(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
				s := &surrogate.Subsample{Plate: "row", Size: reference.Subsample, Blocks: reference.Blocks, Proxy: proxy}
				return surrogate.Subsampled(context.Background(), wasm.Engine{}, m.Whole(b), nil, 0, nil, nil, s, nil)
			}
			run, err := sampling.Sample(m, cfg, q)
			if err != nil {
				t.Fatal(err)
			}
			estimates := make([]compare.Estimate, len(q))
			for i := range q {
				estimates[i] = compare.Estimate{Name: q[i].Name, Draws: run.Draws[i], Mean: want.Mean[i], Error: want.Error[i]}
			}
			r := compare.Means(estimates, seed)
			if t.Logf("%v", r); r.Fails(2) {
				t.Errorf("the means are not NumPyro's: %v", r)
			}
		})
	}
}
