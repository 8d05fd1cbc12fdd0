package main

import (
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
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
		_, notes := must(t, "drey", "predict", dir, "--data", filepath.Join(all, data))
		if name == "formula" && !strings.Contains(notes, "is taken for the group 1.1") {
			t.Errorf("no note says that 1.10 is matched by its value:\n%s", notes)
		}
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

// TestDateColumns: a run that took decimal commas and seasons for dates, and two-digit years for categories, predicts
// and resumes with that reading.
func TestDateColumns(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(unpack(t, "dates"), "formula")
	must(t, "drey", "predict", dir, "--data", dir+".csv")
	if got, _ := must(t, "drey", "export", filepath.Join(dir, "predictions"), "--format", "csv"); got != read(t, dir+".predictions.csv") {
		t.Errorf("the predictions have changed:\n%.400s", got)
	}
	must(t, "drey", "extend", dir, "--draws", "5")
	stays(t, dir, read(t, dir+".draws.csv"), 15)
}

// TestDeclaredColumns: a run gives the predictions and effects that its release gave, though new runs read its file in
// another way, and it resumes.
func TestDeclaredColumns(t *testing.T) {
	t.Parallel()
	all := unpack(t, "declared")
	for _, c := range []struct{ name, data, of string }{
		{"sav", "labels.sav", "dose"}, {"dta", "labels.dta", "pain"}, {"rds", "factors.rds", "gap"}, {"stan", "factors.rds", ""},
		{"values", "labels.sav", "dose"}, {"contrasts", "factors.rds", "gap"},
	} {
		dir := filepath.Join(all, c.name)
		must(t, "drey", "predict", dir, "--data", filepath.Join(all, c.data))
		if got, _ := must(t, "drey", "export", filepath.Join(dir, "predictions"), "--format", "csv"); got != read(t, dir+".predictions.csv") {
			t.Errorf("%s: the predictions have changed:\n%.400s", c.name, got)
		}
		if c.of != "" {
			text, _ := must(t, "drey", "effects", dir, "--of", c.of, "--json")
			if got, want := meansIn(text), meansIn(read(t, dir+".effects.json")); len(want) == 0 || !near(got, want) {
				t.Errorf("%s: the effects are %v, and were %v", c.name, got, want)
			}
		}
		must(t, "drey", "extend", dir, "--draws", "5")
		stays(t, dir, read(t, dir+".draws.csv"), 15)
	}
}

// meansIn returns the posterior means in the JSON of drey effects.
func meansIn(text string) (means []float64) {
	for _, match := range regexp.MustCompile(`"mean": *([-+.e0-9]+)`).FindAllStringSubmatch(text, -1) {
		x, _ := strconv.ParseFloat(match[1], 64) // a JSON number parses
		means = append(means, x)
	}
	return means
}

func near(got, want []float64) bool {
	return slices.EqualFunc(got, want, func(x, y float64) bool { return math.Abs(x-y) < 1e-9 })
}

// TestStreamedTable: a streamed run resumes with the rows that it was fitted to, though a new run refuses them.
func TestStreamedTable(t *testing.T) {
	t.Parallel()
	all := unpack(t, "tables")
	dir := filepath.Join(all, "streamed")
	relocate(t, dir, all)
	must(t, "drey", "extend", dir, "--draws", "5")
	stays(t, dir, read(t, dir+".draws.csv"), 15)
	// It has no record of its durations, but its survey has the note on its first file.
	if _, said := must(t, "drey", "predict", dir, "--data", filepath.Join(all, "sales", "data", "s.parquet")); !strings.Contains(said, "milliseconds, converted from seconds") {
		t.Errorf("new rows keep their unit:\n%s", said)
	}
}

// relocate tells the streamed run in dir where its table has been unpacked.
func relocate(t *testing.T, dir, unpacked string) {
	t.Helper()
	relocateIn(t, filepath.Join(dir, "data-files.json"), unpacked)
}

// relocateIn does the same for a run's list of files.
func relocateIn(t *testing.T, reference, unpacked string) {
	t.Helper()
	moved := strings.ReplaceAll(read(t, reference), "UNPACKED", filepath.ToSlash(unpacked))
	if err := os.WriteFile(reference, []byte(moved), 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestPartitionCodes: runs that took codes such as 01010 for numbers, and NA among numbers for a level, predict and resume as
// they did.
func TestPartitionCodes(t *testing.T) {
	t.Parallel()
	all := unpack(t, "partitions")
	relocate(t, filepath.Join(all, "streamed"), all)
	for _, name := range []string{"streamed", "held"} {
		dir := filepath.Join(all, name)
		must(t, "drey", "predict", dir, "--data", filepath.Join(all, "sales"))
		if got, _ := must(t, "drey", "export", filepath.Join(dir, "predictions"), "--format", "csv"); got != read(t, dir+".predictions.csv") {
			t.Errorf("%s: the predictions have changed:\n%.400s", name, got)
		}
		must(t, "drey", "extend", dir, "--draws", "5")
		stays(t, dir, read(t, dir+".draws.csv"), 15)
	}
}
