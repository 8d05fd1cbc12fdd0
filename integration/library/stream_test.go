package library

import (
	"fmt"
	"html"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/store"
)

// TestReportRepeatsStreaming fits a table with little memory and with much, by the command and by the library. The report's
// command must give the same draws with the other amount.
func TestReportRepeatsStreaming(t *testing.T) {
	t.Chdir(t.TempDir())
	const count = 2 * shards.Size
	random := rand.New(rand.NewPCG(1, 2))
	rows := []byte("y,x\n")
	for range count {
		x := random.NormFloat64()
		rows = fmt.Appendf(rows, "%.4f,%.4f\n", x+random.NormFloat64(), x)
	}
	if err := os.WriteFile("rows.csv", rows, 0o600); err != nil {
		t.Fatal(err)
	}
	slopes := func(dir string) []float64 {
		p := must(drey.Open(dir))
		defer p.Close()
		return p.Draws("x").Chains()[0]
	}

	for _, c := range []struct{ stream, memory, other string }{{"yes", "1MB", "1GB"}, {"no", "1GB", "1MB"}} {
		command(t, "run y~x --data rows.csv --kernel nuts --chains 1 --warmup 30 --draws 10 --seed 1 --quiet --memory "+c.memory+" --out "+c.stream)
		want := slopes(c.stream)
		command(t, "report "+c.stream+" --to "+c.stream+".html")
		report := read(c.stream + ".html")
		rerun := html.UnescapeString(regexp.MustCompile(`<pre>drey (run .*)`).FindStringSubmatch(report)[1])
		command(t, strings.ReplaceAll(rerun, "'", "")+" --quiet --overwrite --memory "+c.other)
		if !slices.Equal(slopes("result"), want) {
			t.Errorf("%s gives other draws with --memory %s", rerun, c.other)
		}

		for _, choice := range [][]drey.Option{
			{drey.Setting("memory", c.memory)},
			{drey.Setting("memory", c.other), drey.Setting("stream-rows", c.stream)},
		} {
			options := []drey.Option{drey.DataFile("rows.csv"), drey.Kernel("nuts"), drey.Chains(1), drey.Warmup(30), drey.Draws(10), drey.Seed(1)}
			p := must(drey.Formula(t.Context(), "y~x", nil, slices.Concat(options, choice, []drey.Option{drey.Out("library"), drey.Overwrite()})...))
			run := must(store.ReadRun("library"))
			if run.Settings.StreamRows != c.stream || !slices.Equal(p.Draws("x").Chains()[0], want) {
				t.Errorf("the library has stream %q, or other draws than the command with %q", run.Settings.StreamRows, c.stream)
			}
			predicted := must(p.Predict(t.Context()))
			if shape := predicted.Draws("y").Shape(); shape[2] != count {
				t.Errorf("stream %s: predictions of shape %v", c.stream, shape)
			}
			if err := p.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if slices.Equal(slopes("yes"), slopes("no")) {
		t.Error("the test needs a model whose draws depend on streaming")
	}
}
