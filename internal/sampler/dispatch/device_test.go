package dispatch

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// groupedRows returns a model whose rows are worth arranging.
func groupedRows(t *testing.T) *model.Model {
	t.Helper()
	const rows, levels = 120_000, 300
	x, y, group := make([]float64, rows), make([]float64, rows), make([]float64, rows)
	for i := range x {
		x[i], y[i], group[i] = math.Sin(float64(i)), float64(i%3/2), float64(i*i%1009%levels)
	}
	m, err := model.NewIn(model.F64, "m", func(k *model.Context, d struct{ X, Y, Group tensor.Value }) {
		b := k.Sample("b", dist.Expand(dist.Normal(0, 1), levels+1))
		k.Plate("row", rows).Observe("y", dist.BernoulliLogits(b.At(d.Group.Convert(tensor.I32)).Add(d.X.Mul(b.At(levels)))), d.Y)
	}, model.Data{"x": x, "y": y, "group": group})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestDeviceGetsWholeRows checks that the job of a GPU's worker has the model's own columns, and that of
// a CPU's has the parts.
func TestDeviceGetsWholeRows(t *testing.T) {
	m := groupedRows(t)
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel = "xla:cpu", "nuts"
	opts := DefaultClusterOptions()
	p, err := prepared.New(OnCluster(cfg, opts), modeldata.Model{Model: m})
	if err != nil {
		t.Fatal(err)
	}
	onCPU, _, err := ForCluster(p, cfg, opts)
	if err != nil || p.Facts.Parts < 2 {
		t.Fatalf("a CPU gets %d parts; error %v", p.Facts.Parts, err)
	}
	cfg.Engine = "xla:cuda"
	onGPU, _, err := ForCluster(p, cfg, opts)
	if err != nil {
		t.Fatal(err)
	}
	whole, err := prepared.Unplanned(plan.DefaultConfig(), modeldata.Model{Model: m})
	if err != nil {
		t.Fatal(err)
	}
	if p.Facts.Parts != 0 || len(onGPU.Columns) != len(whole.Run.Columns) || len(onGPU.Columns) >= len(onCPU.Columns) {
		t.Errorf("a GPU gets %d parts and %d columns, and a CPU %d columns", p.Facts.Parts, len(onGPU.Columns), len(onCPU.Columns))
	}
	if got, want := len(onGPU.Starts[0].Init.In), len(onCPU.Starts[0].Init.In)-len(onCPU.Columns)+len(onGPU.Columns); got != want {
		t.Errorf("the start takes %d parameters, want %d", got, want)
	}
}
