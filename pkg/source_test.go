package pkg

import (
	"io/fs"
	"strings"
	"testing"
)

// TestSources: all sources that decide programs are there, and no test.
func TestSources(t *testing.T) {
	n := 0
	err := fs.WalkDir(sources, ".", func(path string, d fs.DirEntry, err error) error {
		if strings.HasSuffix(path, "_test.go") {
			t.Errorf("%s is among the sources", path)
		}
		if !d.IsDir() {
			n++
		}
		return err
	})
	if err != nil || n < 150 {
		t.Errorf("%d sources, %v", n, err)
	}
	for _, name := range []string{"dist/beta.go", "dist/constraint.go", "model/bundle.go", "tensor/eval/eval.go"} {
		if _, err := sources.Open(name); err != nil {
			t.Error(err)
		}
	}
	if len(Digest()) != 16 {
		t.Errorf("digest %q", Digest())
	}
}
