package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestReplaceOpenFile replaces a file that a reader has open for a moment, which Windows refuses until it is closed.
func TestReplaceOpenFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), runFile)
	if err := errors.Join(os.WriteFile(path, []byte("old"), 0o644), os.WriteFile(path+tempSuffix, []byte("new"), 0o644)); err != nil {
		t.Fatal(err)
	}
	reader, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	closed := make(chan error)
	time.AfterFunc(50*time.Millisecond, func() { closed <- reader.Close() })
	if err := errors.Join(OS{}.Rename(path+tempSuffix, path), <-closed); err != nil {
		t.Fatal(err)
	}
	if b, err := readFile(path); err != nil || string(b) != "new" {
		t.Errorf("the file has %q; error %v", b, err)
	}
}
