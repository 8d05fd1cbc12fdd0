package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestColumns: runs keep the categories, their order and the column types that they were fitted with, also when they
// predict from the file that they were fitted to.
func TestColumns(t *testing.T) {
	t.Parallel()
	all := unpack(t, "columns")
	for name, data := range map[string]string{"formula": "formula.csv", "labels": "labels.dta", "stan": "stan.csv"} {
		dir := filepath.Join(all, name)
		if got, _ := must(t, "drey", "export", dir, "--data"); got != read(t, dir+".data.json") {
			t.Errorf("%s: the data have changed:\n%.400s", name, got)
		}
		must(t, "drey", "predict", dir, "--data", filepath.Join(all, data))
		if got, _ := must(t, "drey", "export", filepath.Join(dir, "predictions"), "--format", "csv"); got != read(t, dir+".predictions.csv") {
			t.Errorf("%s: the predictions have changed:\n%.400s", name, got)
		}
		must(t, "drey", "extend", dir, "--draws", "5")
		stays(t, dir, read(t, dir+".draws.csv"), 15)
	}
	got, _ := must(t, "drey", "effects", filepath.Join(all, "formula"), "--of", "price")
	if first := strings.Index(got, "$12.00"); first < 0 || strings.Index(got, "$4.50") < first {
		t.Errorf("price is not the factor that it was:\n%s", got)
	}
}
