package main

import (
	"path/filepath"
	"testing"
)

// TestLoops checks that a Stan run resumes although its loops are now compiled with other index tables, which are among
// the model's columns.
func TestLoops(t *testing.T) {
	t.Parallel()
	want := unpack(t, "loops")
	dir := filepath.Join(want, "run")
	must(t, "drey", "extend", dir, "--draws", "10")
	stays(t, dir, read(t, filepath.Join(want, "draws.csv")), 30)
}
