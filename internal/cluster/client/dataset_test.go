package client

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestInBounds checks that a data set beyond the limits is rejected before a long upload.
func TestInBounds(t *testing.T) {
	large, small := filepath.Join(t.TempDir(), "large"), filepath.Join(t.TempDir(), "small")
	f, err := os.Create(large)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Truncate(partSize * (transport.MaxFiles - 1)); err != nil { // a sparse file
		t.Skipf("skipped: this disk has no sparse files: %v", err)
	}
	if err := os.WriteFile(small, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := checkSizes([]string{large, small}); err != nil {
		t.Error(err)
	}
	if err := checkSizes([]string{large, small, small}); err == nil || !strings.Contains(err.Error(), "4097 parts of up to 64 MiB") {
		t.Error(err)
	}
	if err := checkSizes([]string{large + "r"}); err == nil {
		t.Error("a file that isn't there is in bounds")
	}
}
