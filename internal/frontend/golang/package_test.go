package golang

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// module writes a module with packages in dir.
func module(t *testing.T, dir, declared string, packages ...string) {
	t.Helper()
	for _, p := range append(packages, ".") {
		if err := os.MkdirAll(filepath.Join(dir, p), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "go.mod"), []byte("// a module\nmodule "+declared+" // ours\n\ngo 1.26\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestFind checks that an import path is resolved in the module that encloses a directory, and nowhere else.
func TestFind(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	module(t, dir, `"example.com/all"`, "cmd/a", "runs/1")
	module(t, filepath.Join(dir, "inner"), "example.com/inner")
	for _, c := range []struct{ path, from, want string }{
		{"example.com/all", ".", "."},
		{"example.com/all", "runs/1", "."},
		{"example.com/all/cmd/a", "runs/1", "cmd/a"},
		{"example.com/all/cmd/b", ".", ""},
		{"example.com/alls", ".", ""},
		{"example.com/all", "inner", ""},
		{"example.com/inner", "inner", "inner"},
		{"", ".", ""},
	} {
		p, ok := Find(c.path, filepath.Join(dir, c.from))
		if ok != (c.want != "") || ok && p.Dir != filepath.Join(dir, c.want) {
			t.Errorf("%s from %s: %v, %v, want %q", c.path, c.from, p.Dir, ok, c.want)
		}
	}
}

// TestTarget checks that the go command runs in the user's directory, if that is in the package's module.
func TestTarget(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	module(t, filepath.Join(dir, "m"), "m", "cmd/a")
	if err := os.WriteFile(filepath.Join(dir, "m/cmd/a/main.go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ here, word, dir, target string }{
		{"m", ".", "m", "."}, {"m", "cmd/a", "m", "./cmd/a"}, {"m/cmd", "..", "m/cmd", ".."}, {"m/cmd/a", "main.go", "m/cmd/a", "./main.go"},
		{".", "m", "m", "./"}, {".", "m/cmd/a/main.go", "m/cmd/a", "./main.go"},
	} {
		t.Chdir(filepath.Join(dir, c.here))
		p, ok, err := Open(c.word)
		if err != nil || !ok {
			t.Fatalf("%s: %v, %v", c.word, ok, err)
		}
		from, target, err := p.target()
		if err != nil || from != filepath.Join(dir, c.dir) || filepath.ToSlash(target) != c.target {
			t.Errorf("%s in %s: go build %s in %s (%v), want %s in %s", c.word, c.here, target, from, err, c.target, c.dir)
		}
	}
	t.Chdir(dir)
	for _, word := range []string{"none", "m/go.mod", "eight-schools"} {
		if _, ok, err := Open(word); ok || err != nil {
			t.Errorf("%s is a package: %v", word, err)
		}
	}
}

// TestNoGo checks that without the go command, building a Go model fails with an error that says what to do.
func TestNoGo(t *testing.T) {
	module(t, t.TempDir(), "m")
	t.Setenv("PATH", t.TempDir())
	_, err := Package{}.Build(context.Background(), false, io.Discard)
	if err == nil || !strings.Contains(err.Error(), "https://go.dev/dl") {
		t.Errorf("%v", err)
	}
}

// TestTags checks that the user's build tags are kept.
func TestTags(t *testing.T) {
	t.Setenv("GOFLAGS", "-mod=mod -tags=one,two")
	if got := withUserTags("x"); got != "x,one,two" {
		t.Errorf("tags %s", got)
	}
}
