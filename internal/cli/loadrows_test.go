package cli_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestAnalysesLoadStreamedRows fits y = x + noise, where x is the row's position from 0 to 4. One row, which a random
// sample misses, has a level of its own.
func TestAnalysesLoadStreamedRows(t *testing.T) {
	w := newWorkspace(t)
	rare := 0
	for sampled := modeldata.RandomRows(largeRows, shards.Size); slices.Contains(sampled, rare); {
		rare++
	}
	random := rand.New(rand.NewPCG(1, 2))
	var rows strings.Builder
	for i := range largeRows {
		x := 4 * float64(i) / largeRows
		fmt.Fprintf(&rows, "%.4f,%.4f,g%t\n", x+random.NormFloat64(), x, i == rare)
	}
	w.write("rows.csv", "y,x,g\n"+rows.String())
	w.call(cli.ExitDone, "run y~x+g --data rows.csv --memory 1MB --chains 1 --warmup 150 --draws 50 --seed 1 --quiet --out fit")
	w.call(cli.ExitDone, "effects fit --of g", "Averages over all 32769 rows")
	w.call(cli.ExitDone, "r2 fit", "R2")
	w.call(cli.ExitDone, "sensitivity fit", "sigma")
	w.call(cli.ExitDone, "predict fit", "50 posterior predictive draws")
	w.call(cli.ExitDone, "plot fit --x x", "<svg")

	for memory, note := range map[int64]string{0: "all 32769 rows", 1: "a random sample of 16385"} {
		host := fitted.Host{Load: loadStreamedFormula, Memory: memory}
		run, err := host.Open("fit", "fit")
		w.must(err)
		r, err := effects.Compute(t.Context(), run, effects.Options{Of: "g", Prob: 0.9})
		w.must(err)
		// The noise gives the mean a standard error of 0.0055, and the sample one of 0.0064.
		if values, _ := r.Estimates(); len(values) != 2 {
			t.Errorf("%s: %d levels, want 2", note, len(values))
		} else if mean := float64(values[0].Expected.Mean); !(math.Abs(mean-2) < 5*math.Hypot(0.0055, 0.0064)) {
			t.Errorf("%s: the mean is %g, want 2", note, mean)
		}
		if notes := strings.Join(r.AllNotes(), " "); !strings.Contains(notes, note) {
			t.Errorf("want %q in %q", note, notes)
		}
		r2, err := effects.R2(t.Context(), run, 0.9)
		w.must(err)
		if strings.Contains(strings.Join(r2.Notes, " "), "random sample") != (memory > 0) {
			t.Errorf("%s: R² has the notes %q", note, r2.Notes)
		}
		w.must(run.Close())
	}
}

func loadStreamedFormula(in *fitted.Inputs) (m modeldata.Model, err error) {
	text, err := os.ReadFile(in.Dir + "/" + fitted.FormulaFile)
	if err != nil {
		return m, err
	}
	f, err := formula.ReadStored(string(text))
	if err != nil {
		return m, err
	}
	build := func(parts model.Parts) (*model.Model, error) { return f.NewOfParts(model.F64, in.Info.Model, parts) }
	m, err = source.Reopen(context.Background(), source.Model{NewOfParts: build}, in.Info, in.Dir)
	m.File.Text = text
	return m, err
}
