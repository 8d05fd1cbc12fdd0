package prepared

import (
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestChooseMetric checks that the metric is dense if warmup is cheap and long enough, and that the user's choice wins.
func TestChooseMetric(t *testing.T) {
	for _, c := range []struct {
		kernel, say string
		levels      int
		warmup      int
		want        string
	}{
		{"surrogate", plan.MetricAuto, 3, 1000, "dense"}, {"hmcecs", plan.MetricAuto, 3, 1000, "dense"}, {"surrogate", "diag", 3, 1000, "diag-draws"},
		{"surrogate", plan.MetricAuto, 3, 10, "diag-draws"}, {"surrogate", plan.MetricAuto, 101, 1000, "diag-draws"}, {"nuts", plan.MetricAuto, 3, 1000, "low-rank"},
		{"nuts", plan.MetricAuto, 101, 1000, "directions"}, {"nuts", "low-rank", 101, 1000, "directions"}, {"hmc", plan.MetricAuto, 3, 1000, "diag-draws"},
		{"nuts", "dense-grad", 3, 1000, "low-rank"}, {"nuts", "low-rank-diag", 3, 1000, "directions"},
		{"nuts", "low-rank", 3, 1000, "low-rank"}, {"nuts", "directions", 3, 1000, "directions"},
	} {
		cfg := plan.DefaultConfig()
		cfg.Kernel, cfg.Metric, cfg.Warmup = c.kernel, c.say, c.warmup
		p := ofLevels(t, cfg, 1000, c.levels)
		if p.Config.Metric != c.want {
			t.Errorf("%+v: %s", c, p.Config.Metric)
		}
	}
}

// TestMetricOfCheapModel checks that a random intercept model gets the low-rank metric if a dense one would cost more
// than its gradient, and a diagonal one with very many chains.
func TestMetricOfCheapModel(t *testing.T) {
	for chains, want := range map[int]string{4: "directions", 1000: "diag-windows"} {
		cfg := plan.DefaultConfig()
		cfg.Chains, cfg.Kernel = chains, "nuts"
		if p := ofLevels(t, cfg, 10, 90); p.Config.Metric != want {
			t.Errorf("%d chains: %s, want %s", chains, p.Config.Metric, want)
		}
	}
}

// TestStoredMetricIsKept checks that stored low-rank runs with many parameters keep the diagonal metric they started
// with.
func TestStoredMetricIsKept(t *testing.T) {
	r := &store.Run{Settings: plan.DefaultConfig().Settings}
	r.Settings.Metric = "low-rank"
	if p := ofLevels(t, plan.ConfigOf(r), 1000, 101); p.Config.Metric != "low-rank" {
		t.Errorf("the run goes on with %s", p.Config.Metric)
	}
}

// ofLevels plans a logistic regression on group levels, with the given number of rows.
func ofLevels(t *testing.T, cfg plan.Config, rows, levels int) *Sampler {
	t.Helper()
	x, y := make([]float64, rows), make([]float64, rows)
	for i := range x {
		x[i], y[i] = float64(i%1009)/1009, float64(i%3/2)
	}
	m, err := model.NewIn(model.F64, "m", func(k *model.Context, d outcomes) {
		b := k.Sample("b", dist.Expand(dist.Normal(0, 1), levels))
		k.Plate("row", d.X.Dim(0)).Observe("y", dist.BernoulliLogits(b.At(d.X.Mul(levels).Floor().Convert(tensor.I32))), d.Y)
	}, model.Data{"x": x, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	cfg.Engine = "wasm"
	p, err := New(cfg, modeldata.Model{Model: m})
	if err != nil {
		t.Fatalf("%s, %d rows, %d levels: %v", cfg.Kernel, rows, levels, err)
	}
	return p
}
