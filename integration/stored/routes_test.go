package main

import (
	"path/filepath"
	"testing"
)

// TestRoutesOfRelease extends a run of 852b757d for each of its main ways to sample.
func TestRoutesOfRelease(t *testing.T) {
	t.Parallel()
	stored := unpack(t, "852b757d")
	for _, name := range []string{"nuts", "regression-map", "block-map", "file", "stan", "tempering", "hmcecs"} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(stored, name)
			must(t, "drey", "extend", dir, "--draws", "10")
			stays(t, dir, read(t, dir+".csv"), 20)
		})
	}
}
