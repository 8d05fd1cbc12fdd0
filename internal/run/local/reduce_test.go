package local_test

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestReducedRunsGoOn checks that extended runs, with and without sufficient statistics, have the draws of an
// uninterrupted run.
func TestReducedRunsGoOn(t *testing.T) {
	y := make([]float64, 300)
	for i := range y {
		y[i] = float64(i*i%17) / 4
	}
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d measured) {
		c.Plate("row", d.Y.Dim(0)).Observe("obs", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), c.Sample("sigma", dist.HalfNormal(1))), d.Y)
	}, model.Data{"y": y})}
	var seen [][2]string
	for _, reduce := range []bool{true, false} {
		cfg := localtest.Short(5)
		cfg.Reduce = reduce
		run := func(draws int) string {
			cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), draws
			r, err := local.Run(context.Background(), cfg, m, nil)
			if err != nil {
				t.Fatal(err)
			}
			r.Draws.Close()
			return cfg.Dir
		}
		want, dir := digests(t, run(30)), run(10)
		r, err := local.Extend(context.Background(), dir, 20, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Draws.Close()
		if got := digests(t, dir); got != want {
			t.Errorf("reduced %t: digests %v after it was extended, want %v", reduce, got, want)
		}
		seen = append(seen, want)
	}
	if seen[0] == seen[1] {
		t.Error("the draws from sums are those from the rows, to the bit")
	}
}
