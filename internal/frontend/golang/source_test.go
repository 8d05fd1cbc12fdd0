package golang

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/drey-sampler/drey/internal/version/build"
)

// tinySource stands for drey's embedded source, which takes a minute to compile in a new directory.
func tinySource(word string) fstest.MapFS {
	return fstest.MapFS{
		"go.mod":       {Data: []byte("module " + build.ModulePath + "\n\ngo " + goDirective + "\n")},
		"go.sum":       {},
		"drey.go":      {Data: []byte("package drey\n\nconst Word = \"" + word + "\"\n")},
		"drey_test.go": {Data: []byte("package drey\n")},
	}
}

// useEmptyCache gives drey an empty cache, with a space in its path, and leaves the go command its own.
func useEmptyCache(t *testing.T) {
	t.Helper()
	out, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOCACHE", strings.TrimSpace(string(out)))
	home := filepath.Join(t.TempDir(), "my home")
	for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, home)
	}
}

func mustUnpack(t *testing.T, word string) string {
	t.Helper()
	dir, err := Unpack(tinySource(word))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestUnpack(t *testing.T) {
	useEmptyCache(t)
	dir := mustUnpack(t, "a")
	if !exists(filepath.Join(dir, "drey.go")) || exists(filepath.Join(dir, "drey_test.go")) {
		t.Error("want the source without its tests")
	}
	if mustUnpack(t, "a") != dir || mustUnpack(t, "b") == dir {
		t.Error("want one directory per version")
	}
	if err := os.Remove(filepath.Join(dir, "go.mod")); err != nil {
		t.Fatal(err)
	}
	if mustUnpack(t, "a") != dir || !exists(filepath.Join(dir, "go.mod")) {
		t.Error("a damaged directory was not replaced")
	}
}

// TestSourceIsGone: a model still builds after the source that its go.mod names has been deleted, and go.mod is unchanged.
func TestSourceIsGone(t *testing.T) {
	for _, c := range []struct {
		name, embedded string
		note           bool
	}{{"cleaned cache", "old", false}, {"deleted clone", "new", true}} {
		t.Run(c.name, func(t *testing.T) {
			useEmptyCache(t)
			dir, sourceDir := t.TempDir(), mustUnpack(t, "old")
			goMod, goSum, err := ReplacingModule(dir, sourceDir)
			if err != nil {
				t.Fatal(err)
			}
			main := "package main\n\nimport \"" + build.ModulePath + "\"\n\nfunc main() { print(drey.Word) }\n"
			if err := os.CopyFS(dir, fstest.MapFS{"go.mod": {Data: goMod}, "go.sum": {Data: goSum}, "main.go": {Data: []byte(main)}}); err != nil {
				t.Fatal(err)
			}
			if err := os.RemoveAll(sourceDir); err != nil {
				t.Fatal(err)
			}
			p, _, err := Open(dir)
			if err != nil {
				t.Fatal(err)
			}
			var notes bytes.Buffer
			if err := p.AdaptModule(t.Context(), tinySource(c.embedded), &notes); err != nil {
				t.Fatal(err)
			}
			built, err := p.Build(t.Context(), true, &notes)
			if err != nil {
				t.Fatalf("%v\n%s", err, &notes)
			}
			if out, err := exec.Command(built.path).CombinedOutput(); err != nil || string(out) != c.embedded {
				t.Errorf("the program printed %q (%v), want %q", out, err, c.embedded)
			}
			if strings.Contains(notes.String(), "go mod edit -replace") != c.note {
				t.Errorf("notes: %q", &notes)
			}
			if now, err := os.ReadFile(filepath.Join(dir, "go.mod")); err != nil || !bytes.Equal(now, goMod) {
				t.Errorf("go.mod has changed (%v):\n%s", err, now)
			}
		})
	}
}

// TestSourceIsUpdated: a model still builds after its clone of drey has raised a requirement, and go.mod is unchanged.
func TestSourceIsUpdated(t *testing.T) {
	module := func(goVersion, library string) []byte {
		return []byte("module " + build.ModulePath + "\n\ngo " + goVersion + "\n\nrequire example.org/library " + library + "\n")
	}
	for _, c := range []struct {
		name, goVersion, library string
		workspace, note          bool
	}{
		{name: "unchanged", goVersion: "1.26.0", library: "v1.0.0"},
		{name: "newer Go", goVersion: goDirective, library: "v1.0.0", note: true},
		{name: "newer library", goVersion: "1.26.0", library: "v1.1.0", note: true},
		{name: "workspace", goVersion: goDirective, library: "v1.1.0", workspace: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			useEmptyCache(t)
			dir, clone, source := t.TempDir(), t.TempDir(), tinySource("clone")
			source["go.mod"].Data = module("1.26.0", "v1.0.0")
			if err := os.CopyFS(clone, source); err != nil {
				t.Fatal(err)
			}
			goMod, _, err := ReplacingModule(dir, clone)
			if err != nil {
				t.Fatal(err)
			}
			goMod = append(goMod, "replace example.org/library => ./library\n"...)
			main := "package main\n\nimport (\n_ \"example.org/library\"\n\"" + build.ModulePath + "\"\n)\n\nfunc main() { print(drey.Word) }\n"
			if err := os.CopyFS(dir, fstest.MapFS{
				"go.mod":             {Data: goMod},
				"main.go":            {Data: []byte(main)},
				"library/go.mod":     {Data: []byte("module example.org/library\n")},
				"library/library.go": {Data: []byte("package library\n")},
			}); err != nil {
				t.Fatal(err)
			}
			if c.workspace {
				if err := os.WriteFile(filepath.Join(dir, "go.work"), []byte("go 1.26.0\n\nuse .\n"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if err := os.WriteFile(filepath.Join(clone, "go.mod"), module(c.goVersion, c.library), 0o600); err != nil {
				t.Fatal(err)
			}
			p, _, err := Open(dir)
			if err != nil {
				t.Fatal(err)
			}
			var notes bytes.Buffer
			if err := p.AdaptModule(t.Context(), tinySource("embedded"), &notes); err != nil {
				t.Fatal(err)
			}
			built, err := p.Build(t.Context(), true, &notes)
			if err != nil {
				t.Fatalf("%v\n%s", err, &notes)
			}
			if out, err := exec.Command(built.path).CombinedOutput(); err != nil || string(out) != "clone" {
				t.Errorf("the program printed %q (%v), want clone", out, err)
			}
			if strings.Contains(notes.String(), "go mod tidy") != c.note {
				t.Errorf("notes: %q", &notes)
			}
			if now, err := os.ReadFile(filepath.Join(dir, "go.mod")); err != nil || !bytes.Equal(now, goMod) {
				t.Errorf("go.mod has changed (%v):\n%s", err, now)
			}
		})
	}
}
