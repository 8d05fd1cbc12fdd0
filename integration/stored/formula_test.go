package main

import (
	"encoding/json"
	"math"
	"path/filepath"
	"strings"
	"testing"
)

// TestFormula: the run of a formula keeps the priors and the meaning that it had. All that reads its model refuses another program.
func TestFormula(t *testing.T) {
	t.Parallel()
	want := unpack(t, "formula")
	dir := filepath.Join(want, "run")
	must(t, "drey", "predict", dir)
	if got, _ := must(t, "drey", "export", filepath.Join(dir, "posterior_predictive"), "--format", "csv"); got != read(t, filepath.Join(want, "predictions.csv")) {
		t.Errorf("the predictions have changed:\n%.400s", got)
	}
	elpd := func(text string) float64 {
		var loo struct {
			ELPD float64 `json:"elpd_loo"`
		}
		if err := json.Unmarshal([]byte(text), &loo); err != nil {
			t.Fatal(err)
		}
		return loo.ELPD
	}
	now, _ := must(t, "drey", "loo", dir, "--json")
	if got, was := elpd(now), elpd(read(t, filepath.Join(want, "loo.json"))); !(math.Abs(got-was) < 1e-9) {
		t.Errorf("elpd_loo is %v, and was %v", got, was)
	}
	must(t, "drey", "effects", dir, "--of", "arm")
	must(t, "drey", "sensitivity", dir)
	page := filepath.Join(want, "report.html")
	if must(t, "drey", "report", dir, "--to", page); !strings.Contains(read(t, page), "--prior bambi") {
		t.Error("the report's command to repeat the run lacks --prior bambi")
	}
	must(t, "drey", "extend", dir, "--draws", "10")
	stays(t, dir, read(t, filepath.Join(want, "draws.csv")), 60)
}
