package source

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type table struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

// regression returns a model with independent rows. With keepsMeans it stores a value for each.
func regression(keepsMeans bool) Model {
	f := model.FunctionOf(func(c *model.Context, d table) {
		mean := d.X.Mul(c.Sample("slope", dist.Normal(0, 1)))
		if keepsMeans {
			c.Deterministic("mean", mean)
		}
		c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Logistic(mean, 1), d.Y)
	})
	return OfFunction("regression", model.F64, f.New, f.NewOfParts)
}

func TestAttempts(t *testing.T) {
	const rows = 2 * shards.Size
	const (
		columns = 2 * 8 * rows
		tight   = columns / 10 // less than the file itself
		crowded = 4 * columns  // enough for the columns, but not for a run
		ample   = 100 * columns
	)
	text := []byte("x,y\n")
	for i := range rows {
		text = fmt.Appendf(text, "%d.5,%d.5\n", i%7, i%5)
	}
	dir := t.TempDir()
	path, scalars := filepath.Join(dir, "rows.csv"), filepath.Join(dir, "scalars.json")
	large := filepath.Join(dir, "large.parquet")
	for name, content := range map[string][]byte{path: text, large: parquetFile(t, largeTable/16+1), scalars: []byte(`{"x": 1, "y": 2}`)} {
		if err := os.WriteFile(name, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	plain, lossy := regression(false), regression(true)
	whole, reluctant := plain, plain
	whole.NewOfParts, reluctant.PrefersMemory = nil, true
	run, unshared := new(plan.DefaultConfig()), new(plan.DefaultConfig())
	unshared.ShareRows = plan.No
	onGPU := new(plan.DefaultConfig())
	onGPU.Engine = "xla:cuda"
	onXLA := new(plan.DefaultConfig())
	onXLA.Engine = "xla"
	installed := bestXLA
	bestXLA = func() string { return onGPU.Engine }
	t.Cleanup(func() { bestXLA = installed })

	refuse := func(int64) error { return errors.New("too large for this worker") }

	for name, c := range map[string]struct {
		model   Model
		request Request
		want    string
	}{
		"ample memory":         {plain, Request{Path: path, Memory: ample, Run: run}, "in memory"},
		"crowded":              {plain, Request{Path: path, Memory: crowded, Run: run}, "streamed: a run in memory might"},
		"crowded, no run":      {plain, Request{Path: path, Memory: crowded}, "in memory"},
		"crowded, unshared":    {plain, Request{Path: path, Memory: crowded, Run: unshared}, "in memory"},
		"crowded, a lost site": {lossy, Request{Path: path, Memory: crowded, Run: run}, "in memory"},
		"crowded, reluctant":   {reluctant, Request{Path: path, Memory: crowded, Run: run}, "in memory"},
		"tight":                {reluctant, Request{Path: path, Memory: tight}, "streamed: the table exceeds"},
		"tight, all rows":      {whole, Request{Path: path, Memory: tight}, "is larger than --memory"},
		"no":                   {plain, Request{Path: path, Memory: tight, Run: run, StreamRows: plan.No}, "in memory"},
		"yes":                  {plain, Request{Path: path, Memory: ample, StreamRows: plan.Yes}, "streamed: ."},
		"yes, all rows":        {whole, Request{Path: path, StreamRows: plan.Yes}, "needs all rows at once"},
		"yes, no file":         {plain, Request{StreamRows: plan.Yes}, "only files and Arrow streams can be streamed"},
		"yes, no table":        {plain, Request{Path: scalars, StreamRows: plan.Yes}, "scalars.json can't be streamed"},

		"large workers":           {plain, Request{Path: path, ClusterMemory: ample, Run: run, WorkersRead: true}, "in memory"},
		"small workers":           {plain, Request{Path: path, ClusterMemory: crowded, Run: run, Admit: refuse}, "streamed: a run in memory might"},
		"tiny workers":            {reluctant, Request{Path: path, ClusterMemory: tight}, "streamed: the table exceeds"},
		"small workers, --memory": {plain, Request{Path: path, ClusterMemory: tight, Memory: ample, Run: run}, "in memory"},
		"refused":                 {whole, Request{Path: path, ClusterMemory: tight, Run: run, Admit: refuse}, "too large for this worker"},
		"large":                   {plain, Request{Path: large, ClusterMemory: 1e12, Run: run, WorkersRead: true}, "streamed: the table is large"},
		"large, local files":      {plain, Request{Path: large, ClusterMemory: 1e12, Run: run}, "in memory"},
		"large, --memory":         {plain, Request{Path: large, Memory: 1e12, Run: run, WorkersRead: true}, "in memory"},
		"large, a lost site":      {lossy, Request{Path: large, ClusterMemory: 1e12, Run: run, WorkersRead: true}, "in memory"},

		"small, on a GPU":      {plain, Request{Path: path, Memory: ample, Run: onGPU}, "in memory"},
		"large, XLA's GPU":     {plain, Request{Path: large, Memory: 1e12, Run: onXLA}, "streamed: the table is large, and the device"},
		"large, a GPU offered": {plain, Request{Path: large, Memory: 1e12, Run: run}, "in memory"},
		"large, on a GPU":      {plain, Request{Path: large, Memory: 1e12, Run: onGPU}, "streamed: the table is large, and the device"},
	} {
		got := "in memory"
		if m, err := Bind(c.model, c.request); err != nil {
			got = err.Error()
		} else if m.Rows != nil {
			got = "streamed: " + m.Rows.Reason + "."
		}
		if (c.want == "in memory" && got != c.want) || !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
