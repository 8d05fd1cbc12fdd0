package cli

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// TestRoom checks that if a cluster run's directory cannot be created, the run is rejected up front if the user named
// it, and is otherwise downloaded to a temporary directory.
func TestRoom(t *testing.T) {
	t.Chdir(t.TempDir())
	c := &command{}
	defer c.clear()
	dir := filepath.Join(runsDir, "schools")
	if at, err := c.downloadDir(dir, true); err != nil || at != dir {
		t.Errorf("%s, %v, want %s", at, err, dir)
	}
	if left, err := os.ReadDir(runsDir); err != nil || len(left) > 0 {
		t.Errorf("left are %v, %v", left, err)
	}
	if err := errors.Join(os.Remove(runsDir), os.WriteFile(runsDir, nil, 0o600)); err != nil { // simulates a read-only file system
		t.Fatal(err)
	}
	if at, err := c.downloadDir(dir, true); err != nil || !store.Vacant(at) || at == dir {
		t.Errorf("%s, %v, want a directory elsewhere", at, err)
	}
	if at, err := c.downloadDir(dir, false); err == nil {
		t.Errorf("%s, which can't be written", at)
	}
}
