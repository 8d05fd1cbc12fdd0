//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package pjrt

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
)

// TestClientOptions: a client of a GPU takes memory as it is needed, at most a part, of every device; others are given no options,
// which they might not know. A plugin without devices says what it was told.
func TestClientOptions(t *testing.T) {
	cc := os.Getenv("CC")
	if cc == "" {
		cc = "cc"
	}
	if _, err := exec.LookPath(cc); err != nil {
		require.Skip(t, "cc", "no C compiler, for a plugin of the test's own")
	}
	path := filepath.Join(t.TempDir(), "refusing.so")
	if out, err := exec.Command(cc, "-shared", "-fPIC", "-o", path, filepath.Join("testdata", "refusing.c")).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	p, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	for part, want := range map[float64]string{0: "0 options", 0.5: "2 options; preallocate false; memory_fraction 0.5"} {
		if _, err := p.NewClient(part); err == nil || err.Error() != want {
			t.Errorf("a client that may take %v of the memory: %v, want %q", part, err, want)
		}
	}
}
