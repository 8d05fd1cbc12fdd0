package main

import (
	"path/filepath"
	"testing"
)

// TestStoredLockstep resumes checkpoints of version 4, which follow a decision with points.
func TestStoredLockstep(t *testing.T) {
	t.Parallel()
	want := unpack(t, "lockstep")
	dir := filepath.Join(want, "run")
	must(t, "drey", "extend", dir, "--draws", "4")
	stays(t, dir, read(t, filepath.Join(want, "draws.csv")), 8)
}
