package freemem

import (
	"runtime"
	"slices"
	"testing"
)

func TestBytes(t *testing.T) {
	if n := Bytes(); n < 1<<20 {
		t.Errorf("%d bytes are free, and this test runs", n)
	}
}

// TestReported checks that every system of a release reports its memory.
func TestReported(t *testing.T) {
	if !slices.Contains([]string{"linux", "darwin", "windows"}, runtime.GOOS) {
		t.Skip("skipped: this system does not report its memory")
	}
	if n, ok := free(); !ok || n < 1<<20 || n > Total() {
		t.Errorf("%d of %d bytes are free; reported: %v", n, Total(), ok)
	}
}
