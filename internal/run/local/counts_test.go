package local_test

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type measured struct {
	Y tensor.Value `drey:"y"`
}

func subsampled(c *model.Context, d measured) {
	mu := c.Sample("mu", dist.Normal(0, 100))
	row := c.Plate("row", d.Y.Dim(0), model.Subsample(10))
	row.Observe("obs", dist.Normal(mu, 1), row.Rows(d.Y))
	c.Factor("tilt", mu.Mul(0.5))
}

// TestSubsampleIsAllRows checks that a run of a subsampled model samples the full-data posterior and says so once, and
// that check shows the full-data density.
func TestSubsampleIsAllRows(t *testing.T) {
	y, sum := make([]float64, 100), 0.0
	for i := range y {
		y[i] = float64(i%7) - 1
		sum += y[i]
	}
	m := modeldata.Model{Model: localtest.Bind(t, subsampled, model.Data{"y": y})}
	const note = `plate "row": nuts uses all 100 elements, not a subsample of 10`
	cfg, notices := localtest.Short(1), []string(nil)
	m.Notice = func(line string) { notices = append(notices, line) }
	r, err := local.Run(context.Background(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(notices) != 2 || notices[0] != note || !strings.HasPrefix(notices[1], "plan: nuts") {
		t.Errorf("notices %q", notices)
	}
	want := (sum + 0.5) / (100 + 1e-4) // sd 0.1
	if mean, _ := localtest.MeanAndSD(localtest.Elements(t, r.Draws, "mu", 0)); math.Abs(mean-want) > 0.05 {
		t.Errorf("mean of mu is %.3f, want %.3f", mean, want)
	}
	m.Notice = nil
	report, err := check.Model(context.Background(), m, check.Config{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{note, "row: 100 rows → sufficient statistics"}; !slices.Equal(report.Notes, want) {
		t.Errorf("notes %q, want %q", report.Notes, want)
	}
	total, kinds := 0.0, map[model.Kind]int{}
	for _, s := range report.Sites {
		total += s.LogDensity
		kinds[s.Kind]++
	}
	if math.Abs(total-report.LogDensity) > 1e-9*math.Abs(total) || kinds[model.FactorSite] != 1 {
		t.Errorf("log density %v, sites add up to %v: %+v", report.LogDensity, total, report.Sites)
	}
}
