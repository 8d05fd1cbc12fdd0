package effects_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/hypothesis"
	"github.com/drey-sampler/drey/internal/store"
)

// TestKeptTablesOfFormat1: a stored sample of the format is read, and stays when another table is added.
func TestKeptTablesOfFormat1(t *testing.T) {
	run := newTable(24).fit(t, "y ~ x").run()
	if err := os.WriteFile(filepath.Join(run.Dir, store.EstimatesFile), must(os.ReadFile("testdata/estimates-1.json")), 0o600); err != nil {
		t.Fatal(err)
	}
	must(hypothesis.Evaluate(t.Context(), run, []string{"x > 0"}, 0.9))
	all := must(estimate.ReadKept(run))
	if len(all) != 2 || all[0].Rows[0][0] != "b_price < 0" || all[0].Notes[0] != "b_price is price." || all[1].Rows[0][0] != "x > 0" {
		t.Errorf("tables %v", all)
	}
}
