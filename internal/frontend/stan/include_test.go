package stan

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestIncludes(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"first/pre/a.stan":  {Data: []byte("real a;\n#include /pre/b.stan\n")},
		"second/pre/a.stan": {Data: []byte("hidden by the first path")},
		"second/pre/b.stan": {Data: []byte("real b;")},
	}); err != nil {
		t.Fatal(err)
	}
	first, second := filepath.Join(dir, "first"), filepath.Join(dir, "second")
	for _, name := range []string{"pre/a.stan", "/pre/a.stan", `"/pre/a.stan"`, "</pre/a.stan>", filepath.Join(first, "pre", "a.stan")} {
		in := &Includes{Dirs: []string{first, second}}
		p, err := Read("parameters {\n#include "+name+"\n}", in.Read)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := p.Declarations()[1]; len(got) != 2 || len(in.Found) != 2 {
			t.Errorf("%s: got %v from %v, want a and b", name, got, in.Found)
		}
	}
	_, err := Read("#include /pre/c.stan\n", (&Includes{Dirs: []string{first}}).Read)
	if want := "there is no file " + filepath.Join(first, "pre", "c.stan"); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
