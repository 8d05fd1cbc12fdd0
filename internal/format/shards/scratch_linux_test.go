package shards

import (
	"os"
	"path/filepath"
	"testing"
)

// TestScratch: a home that can't be written to, as a container's, is as none. A directory that the user names is theirs to mend.
func TestScratch(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HOME", file)
	t.Setenv("XDG_CACHE_HOME", "")
	if dir, err := Scratch(); dir != os.TempDir() || err != nil {
		t.Errorf("without a home it is %s, %v", dir, err)
	}
	t.Setenv("XDG_CACHE_HOME", file)
	if dir, err := Scratch(); err == nil {
		t.Errorf("a file is no cache, but it is %s", dir)
	}
	home := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", home)
	if dir, err := Scratch(); dir != filepath.Join(home, "drey", "rows") || err != nil {
		t.Errorf("with a cache it is %s, %v", dir, err)
	}
}
