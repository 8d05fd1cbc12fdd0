package main

import (
	"math"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestMap: a run goes on with the transport map that it stored, whatever map a new run would fit. Its draws are those of
// the version that made it, up to rounding.
func TestMap(t *testing.T) {
	t.Parallel()
	must(t, "drey", "predict", extendMapped(t, "map"))
}

// TestMapOfStanConstants: the same holds for a map that reads constants of a Stan program, which now have other numbers.
func TestMapOfStanConstants(t *testing.T) {
	t.Parallel()
	must(t, "drey", "extend", extendMapped(t, "stanmap"), "--draws", "1") // again, as a run of this version
}

// extendMapped extends the run in an archive, compares its draws with the stored ones, and returns its directory.
func extendMapped(t *testing.T, archive string) string {
	want := unpack(t, archive)
	dir := filepath.Join(want, "run")
	must(t, "drey", "extend", dir, "--draws", "10")
	stays(t, dir, read(t, filepath.Join(want, "draws.csv")), 30)
	table, _ := must(t, "drey", "export", dir, "--format", "csv")
	cells := func(text string) []string { return strings.Split(strings.ReplaceAll(text, "\n", ","), ",") }
	now, was := cells(table), cells(read(t, filepath.Join(want, "extended.csv")))
	if len(now) != len(was) {
		t.Fatalf("%d cells, want %d", len(now), len(was))
	}
	for i := range now {
		x, errX := strconv.ParseFloat(now[i], 64)
		y, errY := strconv.ParseFloat(was[i], 64)
		if now[i] != was[i] && (errX != nil || errY != nil || !(math.Abs(x-y) < 1e-6)) {
			t.Fatalf("cell %d is %s, and was %s", i, now[i], was[i])
		}
	}
	return dir
}
