package variational

import (
	"context"
	"math"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// rising are rows in parts of some lengths. They are sorted, so that a subsample that misses a part is far off.
type rising []int

func (r rising) Rows() []int { return r }

func (r rising) Part(i int, _ []string) (model.Data, error) {
	var x, y []float64
	for k := range r[i] {
		x = append(x, math.Sin(float64(k)))
		y = append(y, float64(i)+x[k]/2+math.Sin(float64(k*k)))
	}
	return model.Data{"x": x, "y": y}, nil
}

// TestRowsOnDisk: a fit that fetches its subsamples takes the steps of one that has all rows in memory, and so it does when it goes on from its directory. The last
// shard has fewer rows than a subsample.
func TestRowsOnDisk(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	parts := rising{shards.Size / 2, shards.Size / 2, 7}
	fn := model.FunctionOf(func(c *model.Context, d points) {
		a, b := c.Sample("a", dist.Normal(0, priorSD)), c.Sample("b", dist.Normal(0, priorSD))
		row := c.Plate("row", d.X.Dim(0), model.Subsample(50))
		row.Observe("obs", dist.Normal(a.Add(b.Mul(row.Rows(d.X))), c.Param("sd", 1, dist.Positive)), row.Rows(d.Y))
	})
	onDisk := func() modeldata.Model {
		outline, err := fn.NewOfParts(model.F64, "line", parts)
		if err != nil {
			t.Fatal(err)
		}
		m, err := modeldata.OutOfCore(outline, parts, 1<<10, plan.Document{Text: []byte("{}")})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { m.Rows.Close() })
		return m
	}
	cfg := fitting(settings.Fit{Steps: 300})
	cfg.Draws, cfg.Dir = 10, filepath.Join(t.TempDir(), "fit")
	r, err := local.Run(context.Background(), cfg, onDisk(), nil)
	if err == nil {
		r.Draws.Close()
		r, err = local.Extend(context.Background(), cfg.Dir, 10, onDisk(), nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	got, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	var x, y []float64
	for i := range parts {
		part, _ := parts.Part(i, nil)
		x, y = append(x, part["x"].([]float64)...), append(y, part["y"].([]float64)...)
	}
	whole, err := fn.New(model.F64, "line", model.Data{"x": x, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	cfg.Draws, cfg.Dir = 20, ""
	want := run(t, cfg, whole)
	for i, p := range want.Parameters {
		if q := got.Parameters[i]; !(math.Abs(q.Mean-p.Mean) < 1e-9 && math.Abs(q.SD-p.SD) < 1e-9) {
			t.Errorf("%s is %v ± %v, and %v ± %v with the rows in memory", p.Name, q.Mean, q.SD, p.Mean, p.SD)
		}
	}
	if !(math.Abs(float64(got.Fit.Loss/want.Fit.Loss)-1) < 1e-9) {
		t.Errorf("the loss is %v, and %v with the rows in memory", got.Fit.Loss, want.Fit.Loss)
	}
}
